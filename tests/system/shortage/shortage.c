/* For LD_PRELOAD: makes the C library fail as it does when the system has run out of descriptors,
 * memory, threads or disk, or the disk is broken. The file that SHORTAGE names is a Plan, which the
 * server, its children and the test share.
 */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE /* it would define open() and read() as well */

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/uio.h>

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

typedef struct Plan {
  atomic_int calls; /* that could have failed, since the test has set this to 0 */
  atomic_int first; /* the first and the last of them that fail, counted from 1; 0: none does */
  atomic_int last;
  char said[244]; /* which was the first */
} Plan;

static Plan* plan;

__attribute__((constructor)) static void map_plan(void) {
  const int file = open(getenv("SHORTAGE"), O_RDWR | O_CLOEXEC);
  Plan* mapped = mmap(NULL, sizeof *plan, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) abort();
  close(file);
  plan = mapped;
}

static bool fails(const char* function, int error, const void* caller) {
  if (plan == NULL || plan->first == 0) return false;
  const int number = ++plan->calls;
  if (number < plan->first || number > plan->last) return false;
  Dl_info from;
  if (number == plan->first && dladdr(caller, &from) != 0) {
    const long offset = (const char*)caller - (const char*)from.dli_fbase;
    snprintf(plan->said, sizeof plan->said, "%s from %s+%#lx", function, from.dli_fname, offset);
  }
  errno = error;
  return true;
}

/* Neither sockets nor pipes; and a file that is read or written whole counts once. */
static bool at_start_of_file(int descriptor) {
  struct stat found;
  return fstat(descriptor, &found) == 0 && S_ISREG(found.st_mode) &&
         lseek(descriptor, 0, SEEK_CUR) == 0;
}

/* The body of `function`: where `counts`, it may return `failed` with errno `error`. */
#define OR_FAIL(function, counts, error, failed, ...)                                              \
  if ((counts) && fails(#function, error, __builtin_return_address(0))) return failed;             \
  __typeof__(function)* real;                                                                      \
  *(void**)&real = dlsym(RTLD_NEXT, #function);                                                    \
  return real(__VA_ARGS__)

/* The one argument that may follow `last`, whatever its type. */
#define THIRD(last)                                                                                \
  va_list more;                                                                                    \
  va_start(more, last);                                                                            \
  void* third = va_arg(more, void*);                                                               \
  va_end(more)

/* clang-format off */
#pragma GCC visibility push(default)

/* Descriptors */
int open(const char* path, int flags, ...) { THIRD(flags); OR_FAIL(open, true, EMFILE, -1, path, flags, third); }
int openat(int at, const char* path, int flags, ...) { THIRD(flags); OR_FAIL(openat, true, EMFILE, -1, at, path, flags, third); }
int fcntl(int of, int what, ...) { THIRD(what); OR_FAIL(fcntl, what == F_DUPFD_CLOEXEC, EMFILE, -1, of, what, third); }
FILE* fopen(const char* path, const char* mode) { OR_FAIL(fopen, true, EMFILE, NULL, path, mode); }
FILE* fopen64(const char* path, const char* mode) { OR_FAIL(fopen64, true, EMFILE, NULL, path, mode); }
int mkostemp(char* pattern, int flags) { OR_FAIL(mkostemp, true, EMFILE, -1, pattern, flags); }
DIR* opendir(const char* path) { OR_FAIL(opendir, true, EMFILE, NULL, path); }
int socket(int family, int type, int protocol) { OR_FAIL(socket, true, EMFILE, -1, family, type, protocol); }
int socketpair(int family, int type, int protocol, int ends[2]) { OR_FAIL(socketpair, true, EMFILE, -1, family, type, protocol, ends); }
int pipe2(int ends[2], int flags) { OR_FAIL(pipe2, true, EMFILE, -1, ends, flags); }
int eventfd(unsigned count, int flags) { OR_FAIL(eventfd, true, EMFILE, -1, count, flags); }
int epoll_create1(int flags) { OR_FAIL(epoll_create1, true, EMFILE, -1, flags); }
int timerfd_create(int clock, int flags) { OR_FAIL(timerfd_create, true, EMFILE, -1, clock, flags); }
int memfd_create(const char* name, unsigned flags) { OR_FAIL(memfd_create, true, EMFILE, -1, name, flags); }
int pidfd_open(pid_t process, unsigned flags) { OR_FAIL(pidfd_open, true, EMFILE, -1, process, flags); }
int epoll_ctl(int set, int what, int of, struct epoll_event* event) { OR_FAIL(epoll_ctl, what == EPOLL_CTL_ADD, ENOSPC, -1, set, what, of, event); }

/* Memory, threads and processes */
void* mmap(void* at, size_t size, int access, int flags, int of, off_t offset) { OR_FAIL(mmap, true, ENOMEM, MAP_FAILED, at, size, access, flags, of, offset); }
int pthread_create(pthread_t* thread, const pthread_attr_t* how, void* (*run)(void*), void* with) { OR_FAIL(pthread_create, true, EAGAIN, EAGAIN, thread, how, run, with); }
int posix_spawn(pid_t* process, const char* path, const posix_spawn_file_actions_t* files, const posix_spawnattr_t* how, char* const words[], char* const environment[]) { OR_FAIL(posix_spawn, true, EAGAIN, EAGAIN, process, path, files, how, words, environment); }

/* The disk */
ssize_t read(int from, void* bytes, size_t size) { OR_FAIL(read, at_start_of_file(from), EIO, -1, from, bytes, size); }
ssize_t pread(int from, void* bytes, size_t size, off_t offset) { OR_FAIL(pread, true, EIO, -1, from, bytes, size, offset); }
struct dirent* readdir(DIR* directory) { OR_FAIL(readdir, true, EIO, NULL, directory); }
ssize_t write(int to, const void* bytes, size_t size) { OR_FAIL(write, at_start_of_file(to), ENOSPC, -1, to, bytes, size); }
ssize_t pwrite(int to, const void* bytes, size_t size, off_t offset) { OR_FAIL(pwrite, true, ENOSPC, -1, to, bytes, size, offset); }
int ftruncate(int file, off_t size) { OR_FAIL(ftruncate, true, ENOSPC, -1, file, size); }
int fallocate(int file, int mode, off_t offset, off_t size) { OR_FAIL(fallocate, true, ENOSPC, -1, file, mode, offset, size); }
int posix_fallocate(int file, off_t offset, off_t size) { OR_FAIL(posix_fallocate, true, ENOSPC, ENOSPC, file, offset, size); }
int fsync(int file) { OR_FAIL(fsync, true, EIO, -1, file); }
int fdatasync(int file) { OR_FAIL(fdatasync, true, EIO, -1, file); }
int mkdir(const char* path, mode_t mode) { OR_FAIL(mkdir, access(path, F_OK) != 0, ENOSPC, -1, path, mode); }
int link(const char* from, const char* to) { OR_FAIL(link, true, ENOSPC, -1, from, to); }
int rename(const char* from, const char* to) { OR_FAIL(rename, true, ENOSPC, -1, from, to); }

#pragma GCC visibility pop
/* clang-format on */
