/* A plugin whose versions differ in what is wrong with them: a connection gets the word GOOD or the
 * name of the fault, and is closed. The fault is a macro. */
#include <switchyard/metrics.h>
#include <switchyard/plugin.h>
#include <switchyard/tls.h>

#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <dlfcn.h>
#include <fcntl.h>
#include <libgen.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <switchyard_manifest.h>
#include <unistd.h>

#if !defined(SAYS)
#define SAYS "good\n"
#endif

struct sy_instance {
  atomic_uint checks; /* of its health */
  atomic_uint open;
#if defined(LEAK_CONNECTIONS)
  sy_connection* _Atomic last; /* which it remembers too late, as a member's destructor would */
#endif
#if defined(LINGER_ON_LOOP)
  atomic_uintptr_t told; /* of its drain, once there is one */
  void* context;
#endif
};

static sy_instance only;

static sy_status failure(sy_error* error, const char* text) {
  error->code = SY_INTERNAL;
  snprintf(error->text, sizeof error->text, "%s", text);
  return SY_INTERNAL;
}

#if defined(NICE_IN_PROBE) || defined(NICE_IN_INIT)
static sy_status tell_nice(sy_error* error) {
  char text[32];
  const int policy = sched_getscheduler(0);
  if (policy == SCHED_FIFO || policy == SCHED_RR) return failure(error, "real time");
  snprintf(text, sizeof text, "nice %d", getpriority(PRIO_PROCESS, 0));
  return failure(error, text);
}
#endif

static sy_status check_config(sy_string config, sy_error* error) {
  static const char refused[] = "{\"refuse\":true}";
  if (config.size == sizeof refused - 1 && memcmp(config.data, refused, config.size) == 0)
    return failure(error, "as it is told");
#if defined(CRASH_IN_PROBE)
  raise(SIGSEGV);
#elif defined(NICE_IN_PROBE)
  return tell_nice(error);
#elif defined(NOT_REHEARSED) /* the next trial process loads nothing from a directory like that */
  Dl_info own;
  char copy[4096];
  if (dladdr(refused, &own) == 0) return failure(error, "it does not find its file");
  snprintf(copy, sizeof copy, "%s", own.dli_fname);
  if (chmod(dirname(copy), 0750) != 0) return failure(error, "its directory stays as it is");
#endif
  return SY_OK;
}

#if defined(NAMED)
static sy_string text(const char* of) {
  return (sy_string){of, strlen(of)};
}

static sy_status install_name(const sy_host* host, sy_error* error) {
  const sy_tls* tls = host->service(host, SY_TLS);
  if (tls == NULL) return SY_OK; /* in a trial */
  const sy_tls_identity identity = {
      .struct_size = sizeof identity,
      .server_name = text("named.test"),
      .certificate = text(getenv("NAMED_CERTIFICATE")),
      .key = text(getenv("NAMED_KEY"))};
  sy_tls_certificate* installed = NULL;
  const sy_status status = tls->install(host, &identity, &installed, error);
  if (status != SY_OK) return status;
  return tls->install(host, &identity, &installed, error) == SY_EXISTS ? SY_OK : SY_INVALID;
}
#endif

/* Before each of init, start and activate. */
static void take_its_time(void) {
#if defined(SLOW_TO_BEGIN)
  (void)poll(NULL, 0, 1200);
#endif
}

#if defined(COUNTS_MUCH)
enum { kCounters = 1000 };

static const sy_metrics* metrics;
static sy_metric* counters[kCounters];
#endif

#if defined(LOGS_MUCH)
/* Error number `at` behind more than any channel holds. */
static void bury_error(const sy_host* host, int at) {
  char line[32];
  for (int times = 0; times < 5000; ++times)
    host->log(host, SY_LOG_WARN, (sy_string){"noise", 5});
  host->log(
      host, SY_LOG_ERROR, (sy_string){line, (size_t)snprintf(line, sizeof line, "buried %d", at)});
}
#endif

#if defined(GIVES_UP)
/* Writes until the peer has taken nothing for a while. */
static sy_status give_up_on(sy_connection* connection) {
  static const char zeros[16384] = {0};
  const sy_bytes bytes = {zeros, sizeof zeros};
  size_t written = 0;
  for (int refusals = 0; refusals < 50; (void)poll(NULL, 0, refusals == 0 ? 0 : 10))
    refusals =
        connection->api->try_write(connection, &bytes, 1, &written) == SY_OK ? 0 : refusals + 1;
  connection->api->close(connection, SY_CLOSE_TIMED_OUT);
  fputs("has given up\n", stderr);
  return SY_OK;
}
#endif

static sy_status init(const sy_host* host, sy_string config, sy_instance** made, sy_error* error) {
  (void)host, (void)config;
  take_its_time();
#if defined(CRASH_IN_INIT)
  raise(SIGKILL); /* a sanitizer makes an exit of the others */
#elif defined(FAIL_IN_INIT)
  return failure(error, "the table is locked");
#elif defined(NICE_IN_INIT)
  return tell_nice(error);
#elif defined(HANG_IN_INIT)
  for (;;)
    pause();
#elif defined(SHOUT_IN_INIT)
  for (;;)
    fputs("waiting\n", stderr);
#elif defined(NAMED)
  if (install_name(host, error) != SY_OK) return SY_INVALID;
#elif defined(LOGS_MUCH)
  for (int at = 0; at < 10; ++at)
    bury_error(host, at);
#elif defined(OVERFLOWS)
  const sy_metrics* const metrics = host->service(host, SY_METRICS);
  const sy_string name = {"sum", 3};
  sy_metric* sum = NULL;
  if (metrics->gauge(host, name, name, &sum) != SY_OK) return SY_INVALID;
  metrics->add(sum, 1e308);
  metrics->add(sum, 1e308);
#elif defined(IS_GAUGED)
  const sy_metrics* const metrics = host->service(host, SY_METRICS);
  const sy_string name = {"alive", 5};
  sy_metric* alive = NULL;
  if (metrics->gauge(host, name, name, &alive) != SY_OK) return SY_INVALID;
  metrics->add(alive, 1);
#elif defined(COUNTS_MUCH)
  metrics = host->service(host, SY_METRICS);
  for (int at = 0; at < kCounters; ++at) {
    char name[32];
    const sy_string named = {name, (size_t)snprintf(name, sizeof name, "served_%d_total", at)};
    if (metrics->counter(host, named, named, &counters[at]) != SY_OK) return SY_INVALID;
  }
#endif
  (void)error;
  *made = &only;
  return SY_OK;
}

static sy_status start(sy_instance* instance, sy_error* error) {
  (void)instance, (void)error;
  take_its_time();
  return SY_OK;
}

static sy_status activate(sy_instance* instance, sy_error* error) {
  (void)instance, (void)error;
  take_its_time();
#if defined(CRASH_IN_ACTIVATE)
  raise(SIGKILL);
#elif defined(TRAP_IN_ACTIVATE)
  __builtin_trap();
#endif
  return SY_OK;
}

static sy_status stop(sy_instance* instance, sy_error* error) {
  (void)instance, (void)error;
#if defined(CRASH_IN_STOP)
  raise(SIGKILL);
#endif
  return SY_OK;
}

#if defined(THREAD_KEY)
static void destroy_specific(void* value) {
  (void)value;
}
#endif

#if defined(THREAD_LOCAL)
/* What a compiler makes of something thread_local with a destructor; Itanium C++ ABI, 3.3.5.4. */
extern int __cxa_thread_atexit_impl(void (*destroy)(void*), void* object, void* of); /* NOLINT */
extern void* __dso_handle;                                                           /* NOLINT */

static void destroy_thread_local(void* object) {
  (void)object;
}
#endif

#if defined(LINGER_ON_LOOP)
/* The peer has gone. Whoever ends last says so, and is still here for a while. */
static void gone(void* connection, sy_status status, size_t transferred) {
  volatile unsigned turns = 0;
  (void)status, (void)transferred;
  ((sy_connection*)connection)->api->close(connection, SY_CLOSE_FINISHED);
  if (atomic_fetch_sub(&only.open, 1) != 1 || only.told == 0) return;
  ((sy_drain_done)only.told)(only.context);
  while (turns < 300000000)
    ++turns;
}
#endif

#if defined(FAILS_LATE)
static void fail_now(void* connection, sy_status status, size_t transferred) {
  (void)status, (void)transferred;
  ((sy_connection*)connection)->api->close(connection, SY_CLOSE_INTERNAL);
}
#endif

#if defined(DEADLOCKS)
/* Once it has had a second connection, whoever comes for its lock stays. */
static void take_the_lock(void) {
  while (atomic_load(&only.open) >= 2)
    pause();
}

/* Says one byte, the number of the connection's loop. */
static void tell_loop(sy_connection* connection) {
  sy_connection_info info = {.struct_size = sizeof info};
  unsigned char loop = 0;
  const sy_bytes says = {&loop, 1};
  size_t written = 0;
  (void)connection->api->describe(connection, &info);
  loop = (unsigned char)info.loop;
  (void)connection->api->try_write(connection, &says, 1, &written);
}

static void readable(void* connection, sy_status status, size_t transferred) {
  (void)status, (void)transferred;
  tell_loop(connection);
  take_the_lock();
}
#endif

#if defined(RECURSES)
static int descend(const volatile char* above, int depth) {
  volatile char room[512] = {0};
  room[0] = *above;
  return depth > 100000000 ? 0 : descend(room, depth + 1) + room[1];
}
#endif

#if defined(CRASH_IN_DESTRUCTOR)
__attribute__((destructor)) static void unloaded(void) {
  abort(); /* as a static std::thread does that nobody has joined */
}
#endif

#if defined(HANG_IN_DESTRUCTOR)
static int has_served; /* so that no trial process finds it */

__attribute__((destructor)) static void unloaded(void) {
  while (has_served)
    pause();
}
#endif

void throw_exception(void); /* throws.cpp */

static sy_status serve(sy_instance* instance, uint32_t protocol, sy_connection* connection) {
  const sy_bytes says = {SAYS, sizeof SAYS - 1};
  size_t written = 0;
#if defined(CRASH_IN_SERVE)
  (void)puts("last words");
  __builtin_trap();
#elif defined(BACKTRACE)
  for (int frame = 0; frame < 40; ++frame)
    (void)fprintf(stderr, "frame %d\n", frame);
  (void)fprintf(stderr, "%2000s", "a last line, long and without its end");
  __builtin_trap();
#elif defined(THROW_IN_SERVE)
  throw_exception();
#elif defined(EXIT_IN_SERVE)
  (void)atexit(abort); /* as the destructor of any plugin's static std::thread */
  exit(0);
#elif defined(CHILD_CRASHES)
  const pid_t child = fork();
  if (child == 0) abort();
  (void)waitpid(child, NULL, 0);
#elif defined(COUNTS_MUCH)
  for (int at = 0; at < kCounters; ++at)
    metrics->add(counters[at], 1);
#elif defined(SLOW_IN_SERVE)
  (void)poll(NULL, 0, 300);
#elif defined(HANG_IN_SERVE)
  fputs("hangs\n", stderr);
  for (;;)
    pause();
#elif defined(HANG_IN_DESTRUCTOR)
  has_served = 1;
#elif defined(RECURSES)
  if (descend(SAYS, (int)protocol) != 0) return SY_INTERNAL;
#endif
  (void)instance, (void)protocol, (void)connection;
#if defined(THREAD_LOCAL)
  __cxa_thread_atexit_impl(destroy_thread_local, NULL, &__dso_handle);
#elif defined(THREAD_KEY) /* as std::thread::current() of a newer Rust */
  pthread_key_t key;
  if (pthread_key_create(&key, destroy_specific) != 0 || pthread_setspecific(key, &only) != 0)
    return SY_INTERNAL;
#endif
#if defined(REFUSE_CONNECTIONS)
  return SY_LIMIT;
#elif defined(GIVES_UP)
  return give_up_on(connection);
#elif defined(FAILS_LATE)
  (void)connection->api->try_write(connection, &says, 1, &written);
  return connection->api->wait_readable(connection, fail_now, connection);
#endif
#if defined(LINGER_ON_LOOP)
  (void)connection->api->try_write(connection, &says, 1, &written);
  atomic_fetch_add(&only.open, 1);
  return connection->api->wait_readable(connection, gone, connection);
#endif
#if defined(DEADLOCKS)
  atomic_fetch_add(&only.open, 1);
  tell_loop(connection);
  return connection->api->wait_readable(connection, readable, connection);
#endif
#if !defined(NO_ANSWER) && !defined(CLOSE_AT_ONCE)
  (void)connection->api->try_write(connection, &says, 1, &written);
#endif
  (void)says, (void)written;
#if defined(WAITS_AT_GATE)
  close(open(getenv("GATE"), O_RDONLY)); /* a FIFO: until somebody opens it for writing */
#endif
#if defined(LEAK_CONNECTIONS)
  only.last = connection;
#elif !defined(NO_ANSWER)
  connection->api->close(connection, SY_CLOSE_FINISHED);
#endif
  return SY_OK;
}

/* UNWELL_AFTER: how many times it says that it is well. */
static sy_status health(sy_instance* instance, sy_error* error) {
#if defined(DEADLOCKS)
  take_the_lock();
#elif defined(HANG_IN_HEALTH)
  for (;;)
    pause();
#elif defined(CRASH_IN_FIRST_HEALTH)
  raise(SIGKILL);
#elif defined(CRASH_IN_HEALTH)
  if (atomic_fetch_add(&instance->checks, 1) >= 3) __builtin_trap(); /* after the flip */
#elif defined(UNWELL_AFTER)
  if (atomic_fetch_add(&instance->checks, 1) >= UNWELL_AFTER) {
    return failure(error, "the table is full");
  }
#endif
  (void)instance, (void)error, (void)failure;
  return SY_OK;
}

static sy_status
drain(sy_instance* instance, uint64_t deadline, sy_drain_done done, void* context) {
  (void)instance, (void)deadline;
#if defined(HANG_IN_DRAIN)
  (void)done, (void)context;
#elif defined(BLOCK_IN_DRAIN)
  (void)done, (void)context;
  for (;;)
    pause();
#elif defined(LINGER_ON_LOOP)
  only.context = context;
  only.told = (uintptr_t)done;
#else
  done(context);
#endif
  return SY_OK;
}

static void abort_all(sy_instance* instance) {
  (void)instance;
}

static void destroy(sy_instance* instance) {
#if defined(LEAK_CONNECTIONS)
  if (only.last != NULL) only.last->api->close(only.last, SY_CLOSE_FINISHED);
#endif
  (void)instance;
}

SY_MANIFEST_NOTE(SY_MANIFEST_JSON);

SY_EXPORT const sy_plugin switchyard_plugin_v0;

const sy_plugin switchyard_plugin_v0 = {
    .magic = SY_PLUGIN_MAGIC,
    .struct_size = sizeof(sy_plugin),
    .abi_major = SY_ABI_MAJOR,
    .abi_minor = SY_ABI_MINOR,
    .id = SY_MANIFEST_ID,
    .version = SY_MANIFEST_VERSION,
    .manifest = SY_MANIFEST_JSON,
    .check_config = check_config,
    .init = init,
    .start = start,
    .activate = activate,
    .serve = serve,
    .health = health,
    .drain = drain,
    .abort_all = abort_all,
    .stop = stop,
    .destroy = destroy,
};
