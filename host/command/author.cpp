#include "author.hpp"

#include "command_line.hpp"
#include "project.hpp"
#include "report.hpp"

#include <host/check/check.hpp>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <iostream>
#include <sstream>
#include <string>
#include <string_view>

namespace switchyard::host {
namespace {

std::string unless_object(const std::string& text) {
  boost::system::error_code wrong;
  const auto value = boost::json::parse(text, wrong);
  return !wrong && value.is_object() ? std::string{} : "takes a JSON object, not " + text;
}

void add_check(CLI::App& parent, CheckOrder& wanted, std::function<ExitCode()>& carry_out) {
  auto* check = parent.add_subcommand(
      "check", "Put a plugin through what a host would, in processes of their own");
  check->add_option("file", wanted.file, "The plugin")->type_name("FILE")->required();
  check->add_option("--config", wanted.config, "Its configuration, a JSON object")
      ->type_name("JSON")
      ->capture_default_str()
      ->check(unless_object);
  check
      ->add_option(
          "--with",
          wanted.with,
          "Another plugin, whose interfaces it requires, and its configuration; may be repeated")
      ->type_name("FILE[=JSON]")
      ->allow_extra_args(false)
      ->check([](const std::string& text) {
        const auto at = text.find("={");
        return at == text.npos ? std::string{} : unless_object(text.substr(at + 1));
      });
  check->add_flag("--quick", wanted.quick, "20 swaps and 200 connections, some seconds in all");
  check
      ->add_option(
          "--swaps", wanted.swaps, "How often it is replaced by itself [1000; 20 with --quick]")
      ->type_name("NUMBER")
      ->transform(without_leading_zeros)
      ->check(CLI::Range(1, 1'000'000));
  check->add_option("--seed", wanted.seed, "What malformed connections say depends on it")
      ->type_name("NUMBER")
      ->transform(without_leading_zeros)
      ->capture_default_str();
  check->add_flag_callback(
      "--isolated",
      [&wanted] { wanted.isolation = Isolation::Process; },
      "In a process of its own, as isolation = \"process\" has it");
  check->add_option("--only", wanted.only, "One case, to see soon whether its finding is mended")
      ->type_name("CASE")
      ->check(CLI::IsMember(case_names()));
  add_json(*check, wanted.output);
  check->footer("\nIt exits with 0 when it has passed, with 1 when there are findings.");
  check->callback(
      [&wanted, &carry_out] { carry_out = [&wanted] { return plugin_check(wanted); }; });
}

} // namespace

std::string without_leading_zeros(std::string number) {
  while (number.size() > 1 && number[0] == '0' && number[1] != 'x')
    number.erase(0, 1);
  return number;
}

void add_json(CLI::App& command, Output& output) {
  command.add_flag_callback(
      "--json",
      [&output] { output = Output::Json; },
      "Print JSON for machines, an object a line; the last is the answer");
}

Output output_asked_for(int argc, char** argv) {
  const std::vector<std::string_view> words(argv, argv + argc);
  const auto options_end = std::ranges::find(words, "--");
  const bool asked = std::find(words.begin(), options_end, "--json") != options_end;
  return asked ? Output::Json : Output::Text;
}

ExitCode report(Output output, const CLI::App& app, const CLI::ParseError& error) {
  if (output == Output::Json && error.get_exit_code() != 0)
    return report(output, kUsage, error.what());
  std::ostringstream help;
  const auto code = app.exit(error, help, std::cerr) == 0 ? kDone : kUsage;
  print(help.str());
  return once_written(code);
}

void add_author_commands(
    CLI::App& parent, AuthorOrder& order, std::function<ExitCode()>& carry_out) {
  auto* project =
      parent.add_subcommand("new", "Begin a plugin: a project that builds and tests itself");
  auto& wanted = order.project;
  project
      ->add_option(
          "name", wanted.id, "Its id, such as com.example.hello; the last word names files")
      ->type_name("NAME")
      ->required()
      ->check([](const std::string& id) {
        const auto fault = project_id_fault(id);
        return fault.empty() ? fault : '"' + id + "\" " + fault;
      });
  project->add_option("--lang", wanted.language, "What it is written in")
      ->type_name("LANGUAGE")
      ->check(CLI::IsMember({"c", "cpp", "rust"}))
      ->capture_default_str();
  project->add_option("--dir", wanted.folder, "Where it goes [./ and the last word of its name]")
      ->type_name("DIR");
  add_json(*project, wanted.output);
  project->callback(
      [&wanted, &carry_out] { carry_out = [&wanted] { return plugin_new(wanted); }; });
  add_check(parent, order.check, carry_out);
}

int run_author_command_line(int argc, char** argv) {
  CLI::App app{"Begins plugins for the switchyard server, and checks them.", "switchyard-plugin"};
  app.set_version_flag("--version", version_text(app.get_name()), "Print the version and exit");
  app.require_subcommand(1);
  AuthorOrder order;
  std::function<ExitCode()> carry_out;
  add_author_commands(app, order, carry_out);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return report(output_asked_for(argc, argv), app, error);
  }
  return once_written(carry_out());
}

} // namespace switchyard::host
