/* For LD_PRELOAD: fdatasync() of a file waits at a FIFO called "still" beside it, until that is
 * opened for writing.
 */
#define _GNU_SOURCE

#include <sys/syscall.h>

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

__attribute__((visibility("default"))) int fdatasync(int descriptor) {
  static const char kStill[] = "/still";
  char link[32];
  char path[PATH_MAX + sizeof kStill] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  char* name = readlink(link, path, PATH_MAX) > 0 ? strrchr(path, '/') : NULL;
  if (name != NULL) {
    memcpy(name, kStill, sizeof kStill);
    const int fifo = open(path, O_RDONLY | O_CLOEXEC);
    if (fifo >= 0) close(fifo);
  }
  return (int)syscall(SYS_fdatasync, descriptor);
}
