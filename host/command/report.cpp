#include "report.hpp"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/nowide/utf/convert.hpp>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

namespace switchyard::host {

namespace json = boost::json;

void print(const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stdout);
}

void print(const json::object& value) {
  const auto text = json::serialize(value) + "\n";
  // Paths are any bytes, JSON is UTF-8: U+FFFD stands for what is not.
  print(boost::nowide::utf::convert_string<char>(text.data(), text.data() + text.size()));
}

ExitCode report(Output output, ExitCode code, const std::string& sentence) {
  if (output == Output::Json) {
    print(json::object{{"error", sentence}});
  } else {
    std::fprintf(stderr, "switchyard: %s\n", sentence.c_str());
  }
  return code;
}

ExitCode report(Output output, const ConfigError& error) {
  if (output == Output::Json) {
    print(to_json(error));
  } else {
    std::fputs(describe(error).c_str(), stderr);
  }
  return kFailed;
}

ConfigError refusals(const std::string& file, const std::vector<std::string>& sentences) {
  ConfigError error{file, {}};
  for (const auto& sentence : sentences)
    error.problems.push_back({0, {}, sentence});
  return error;
}

json::object to_json(const ConfigError& error) {
  json::array problems;
  for (const auto& problem : error.problems) {
    problems.push_back(json::object{
        {"file", error.file},
        {"line", problem.line},
        {"key", problem.key},
        {"text", problem.text}});
  }
  auto lines = describe(error);
  if (lines.ends_with('\n')) lines.pop_back();
  return {{"ok", false}, {"error", lines}, {"problems", std::move(problems)}};
}

ExitCode once_written(ExitCode code) {
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return code;
  return report(
      Output::Text, kFailed, std::string{"the answer cannot be written: "} + std::strerror(errno));
}

} // namespace switchyard::host
