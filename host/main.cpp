#include <host/command/command_line.hpp>
#include <host/inherited_signals.hpp>
#include <host/own_processes.hpp>
#include <host/standard_streams.hpp>

int main(int argc, char** argv) {
  using namespace switchyard::host;
  reset_inherited_signals();
  hold_closed_standard_streams();
  if (const auto code = run_own_process(argc, argv)) return *code;
  return run_command_line(argc, argv);
}
