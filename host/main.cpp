#include <host/command/command_line.hpp>
#include <host/inherited_signals.hpp>
#include <host/own_processes.hpp>

int main(int argc, char** argv) {
  using namespace switchyard::host;
  reset_inherited_signals();
  if (const auto code = run_own_process(argc, argv)) return *code;
  return run_command_line(argc, argv);
}
