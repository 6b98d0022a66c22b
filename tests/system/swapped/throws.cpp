// What swapped.c cannot say in C.
#include <stdexcept>

extern "C" void throw_exception() {
  throw std::runtime_error{"bad luck"};
}
