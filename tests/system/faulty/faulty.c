/* A plugin whose versions differ in what they leave behind or do wrong; the fault is a macro.
 * Without one it is good: it reads what a connection says until its end. */
#include <switchyard/interfaces.h>
#include <switchyard/loops.h>
#include <switchyard/plugin.h>
#include <switchyard/succession.h>
#include <switchyard/threads.h>

#undef NDEBUG
#include <sys/socket.h>

#include <assert.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <switchyard_manifest.h>
#include <unistd.h>

#if defined(GOES_ON) || defined(STAYS_CLOSED) || defined(SERVES_ON) || defined(DROPS_IN_QUIESCE)
#define EXCLUSIVE
#endif
#if defined(CRASHES_UNDER_TLS) || defined(LEAKS_UNDER_TLS) || defined(REFUSES_TLS)
#define KNOWS_TLS
#endif
#if defined(LOSES_PLACES) || defined(DRAINS_AT_ONCE)
#define ANSWERS
#endif
#if defined(CLOSES_AND_DISCLAIMS)
#define DROPS_WHAT_IT_INHERITS
#endif
#if defined(SERVES_ON) || defined(DROPS_WHAT_IT_INHERITS) || defined(DRAINS_AT_ONCE)
#define KNOWS_THE_LAST /* guest of each loop, and so leaves none in a swap */
#endif

struct sy_instance {
  const sy_host* host;
  const sy_loops* loops;
  volatile int ticks; /* that are wanted, which is none once it is destroyed */
  volatile int closed;
  volatile int miscounted; /* it waits for a connection that has gone */
  int places;              /* that are taken, of a bound or in a pool */
  const sy_interfaces* interfaces;
  sy_interface* handle;
  const volatile char* table; /* of a provider */
  sy_thread* worker;
  sem_t enough; /* of its work */
  int file;
};

struct guest {
  sy_instance* instance;
  sy_connection* connection;
  char said[256];
};

#if defined(CLOSES_TWICE)
enum { kAboveAllOthers = 900 }; /* so that the second time meets nobody's */
#endif

#if defined(FILLS_A_POOL)
enum { kPool = 8 };

static int pool[kPool];
#endif

static void* run_on(void* context) {
  for (;;)
    pause();
  return context;
}

#if defined(WRITES_OFF_ITS_LOOP) /* while that waits: it never goes wrong */
static void* write_nothing(void* context) {
  sy_connection* const connection = context;
  size_t written = 0;
  (void)connection->api->try_write(connection, NULL, 0, &written);
  return NULL;
}
#endif

#if defined(ADOPTS_AND_FAILS)
static sem_t adopted;

static void adopt_one(void* context) {
  const sy_instance* const instance = context;
  sy_connection* connection = NULL;
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0)
    (void)instance->loops->adopt(instance->host, ends[0], &connection);
  sem_post(&adopted);
}
#endif

#if defined(KEEPS_A_LINE) /* no fault: as to a backend */
static sem_t has_run;
static sy_connection* line;

static void open_line(void* context) {
  const sy_instance* const instance = context;
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0) {
    (void)instance->loops->adopt(instance->host, ends[0], &line);
    close(ends[1]);
  }
  sem_post(&has_run);
}

static void close_line(void* context) {
  (void)context;
  if (line != NULL) line->api->close(line, SY_CLOSE_DRAINED);
  line = NULL;
  sem_post(&has_run);
}

static void on_first_loop(sy_instance* instance, sy_callback run) {
  sem_init(&has_run, 0, 0);
  if (instance->loops->post(instance->host, 0, run, instance) == SY_OK) sem_wait(&has_run);
}
#endif

#if defined(DROPS_WHAT_IT_INHERITS)
static sy_status
inherit(void* context, uint32_t protocol, sy_connection* connection, sy_bytes state) {
  (void)context, (void)protocol, (void)state;
#if defined(CLOSES_AND_DISCLAIMS)
  connection->api->close(connection, SY_CLOSE_LIMIT);
  return SY_LIMIT;
#else
  connection->api->close(connection, SY_CLOSE_INTERNAL);
  return SY_OK;
#endif
}
#endif

#if defined(KILLED_BY_A_SETTING)
static sy_status check_config(sy_string config, sy_error* error) {
  (void)error;
  if (config.size > strlen("{}")) raise(SIGKILL); /* as the kernel ends one that takes all memory */
  return SY_OK;
}
#endif

static sy_status init(const sy_host* host, sy_string config, sy_instance** made, sy_error* error) {
  (void)config, (void)error, (void)run_on;
  *made = calloc(1, sizeof **made);
  (*made)->host = host;
  (*made)->loops = host->service(host, SY_LOOPS);
#if defined(LEAVES_A_DESCRIPTOR)
  if (open("/dev/null", O_RDONLY | O_CLOEXEC) < 0) return SY_INTERNAL;
#elif defined(LEAVES_MEMORY)
  static void* volatile left; /* or the compiler leaves it out */
  left = malloc(256 * 1024);
  memset(left, 1, 256 * 1024);
#elif defined(LEAVES_A_THREAD)
  pthread_t thread;
  if (pthread_create(&thread, NULL, run_on, NULL) != 0) return SY_INTERNAL;
#elif defined(DROPS_WHAT_IT_INHERITS)
  const sy_succession* const succession = host->service(host, SY_SUCCESSION);
  if (succession != NULL) (void)succession->join(host, 1, inherit, NULL);
#elif defined(IMPORTS_ALARM)
  alarm(0);
#elif defined(MISSES_ITS_BACKEND)
  host->log(host, SY_LOG_WARN, (sy_string){"connection refused: db:5432", 27});
  free(*made);
  return SY_INTERNAL;
#elif defined(ADOPTS_AND_FAILS)
  sem_init(&adopted, 0, 0);
  if ((*made)->loops->post(host, 0, adopt_one, *made) == SY_OK) sem_wait(&adopted);
  free(*made);
  return SY_INTERNAL;
#endif
  return SY_OK;
}

#if defined(LEAVES_A_TIMER)
static void fire(void* context) {
  (void)context;
}

static void start_timer(void* context) {
  sy_instance* const instance = context;
  sy_timer* timer = NULL;
  const uint64_t due = instance->loops->now(instance->host) + UINT64_C(3600000000000);
  (void)instance->loops->start_timer(instance->host, due, fire, NULL, &timer);
}
#elif defined(KEEPS_TICKING)
static void start_timer(void* context) {
  sy_instance* const instance = context;
  sy_timer* timer = NULL;
  if (!instance->ticks) __builtin_trap();
  const uint64_t due = instance->loops->now(instance->host) + UINT64_C(500000000);
  (void)instance->loops->start_timer(instance->host, due, start_timer, instance, &timer);
}
#endif

#if defined(JOINS_IN_DRAIN)
static const sy_threads* threads_of(const sy_instance* instance) {
  return instance->host->service(instance->host, SY_THREADS);
}

static void work(void* enough) {
  sem_wait(enough);
}
#endif

static sy_status start(sy_instance* instance, sy_error* error) {
  (void)instance, (void)error;
#if defined(JOINS_IN_DRAIN)
  sem_init(&instance->enough, 0, 0);
  (void)threads_of(instance)->spawn(
      instance->host, (sy_string){"worker", 6}, work, &instance->enough, &instance->worker);
#endif
  return SY_OK;
}

#if defined(KEEPS_A_TABLE) || defined(KNOWS_ONE_PROVIDER)
static const char* table_now(const sy_instance* instance) {
  sy_lease lease;
  if (instance->interfaces->acquire(instance->handle, &lease) != SY_OK) return NULL;
  const char* const table = lease.table;
  instance->interfaces->release(&lease);
  return table;
}
#endif

static sy_status activate(sy_instance* instance, sy_error* error) {
  (void)instance, (void)error;
#if defined(LEAVES_A_TIMER) || defined(KEEPS_TICKING)
  instance->ticks = 1;
  (void)instance->loops->post(instance->host, 0, start_timer, instance);
#elif defined(KEEPS_A_TABLE) || defined(KNOWS_ONE_PROVIDER)
  instance->interfaces = instance->host->service(instance->host, SY_INTERFACES);
  if (instance->interfaces->open(
          instance->host, "switchyard.netrpc.client/1", &instance->handle, error) != SY_OK)
    return SY_INTERNAL;
  instance->table = table_now(instance);
#elif defined(TRAPS_IN_ACTIVATE)
  __builtin_trap();
#elif defined(KEEPS_A_LINE)
  on_first_loop(instance, open_line);
#elif defined(OPENS_LATE) /* no fault: as if the generations before had been looked at too soon */
  instance->file = open("activations", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (write(instance->file, "x", 1) != 1) return SY_INTERNAL;
  if (lseek(instance->file, 0, SEEK_CUR) < 15) {
    close(instance->file);
    instance->file = -1;
  }
#endif
  return SY_OK;
}

#if defined(KNOWS_THE_LAST)
static struct guest* last[1024]; /* host.loops at most */
static sem_t has_run;
#endif

static void see_off(struct guest* guest, sy_close_reason reason) {
#if defined(KNOWS_THE_LAST)
  struct guest** const known = &last[guest->instance->loops->current(guest->instance->host)];
  if (*known == guest) *known = NULL;
#endif
  guest->connection->api->close(guest->connection, reason);
  free(guest);
}

#if defined(KNOWS_THE_LAST)
/* To an heir, if it has one. */
static void see_last_off(void* context) {
  struct guest** const known = context;
  if (*known != NULL) {
    const sy_host* const host = (*known)->instance->host;
    const sy_succession* const succession = host->service(host, SY_SUCCESSION);
    if (succession->pass_on(host, (*known)->connection, (sy_bytes){NULL, 0}) == SY_OK) {
      free(*known);
      *known = NULL;
    } else {
      see_off(*known, SY_CLOSE_DRAINED);
    }
  }
  sem_post(&has_run);
}

static void see_all_off(const sy_instance* instance) {
  sem_init(&has_run, 0, 0);
  for (uint32_t loop = 0; loop < instance->loops->count; ++loop) {
    if (instance->loops->post(instance->host, loop, see_last_off, &last[loop]) == SY_OK)
      sem_wait(&has_run);
  }
}
#endif

static void heard(void* context, sy_status status, size_t size);

static void listen_to(struct guest* guest) {
  sy_connection* const from = guest->connection;
  if (from->api->read_some(from, guest->said, sizeof guest->said, heard, guest) != SY_OK)
    see_off(guest, SY_CLOSE_PEER_GONE);
}

static void heard(void* context, sy_status status, size_t size) {
  struct guest* const guest = context;
#if defined(CRASHES_ON_A_BYTE)
  if (size > 0 && memchr(guest->said, 0xff, size) != NULL) raise(SIGSEGV);
#elif defined(MISCOUNTS_ON_A_BYTE)
  if (size > 0 && memchr(guest->said, 0xff, size) != NULL) guest->instance->miscounted = 1;
#elif defined(FAILS_ON_A_BYTE) /* as when its parser throws */
  if (size > 0 && memchr(guest->said, 0xff, size) != NULL) {
    see_off(guest, SY_CLOSE_INTERNAL);
    return;
  }
#elif defined(OVERFLOWS_A_NUMBER)
  if (size > 0 && guest->said[0] == '\xff') guest->instance->ticks = INT_MAX - 1 + (int)size;
#elif defined(OVERFLOWS_A_BUFFER)
  if (size > 0 && guest->said[0] == '\xff') *((volatile char*)guest->said + size) = 0;
#elif defined(ASSERTS_WHEN_ASKED)
  assert(size != 4 || memcmp(guest->said, "ask\n", 4) != 0);
#elif defined(KEEPS_CONNECTIONS)
  if (size == 0) return;
#elif defined(ANSWERS)
  const sy_bytes answer = {"ok\n", 3};
  size_t written = 0;
  if (size > 0 && guest->said[size - 1] == '\n')
    (void)guest->connection->api->try_write(guest->connection, &answer, 1, &written);
#if defined(LOSES_PLACES) /* of those who reset */
  if (status == SY_OK && size == 0)
    __atomic_fetch_sub(&guest->instance->places, 1, __ATOMIC_RELAXED);
#endif
#endif
  if (status == SY_OK && size > 0) {
    listen_to(guest);
  } else {
    see_off(guest, SY_CLOSE_FINISHED);
  }
}

static sy_status serve(sy_instance* instance, uint32_t protocol, sy_connection* connection) {
  struct guest* const guest = calloc(1, sizeof *guest);
  (void)protocol;
  guest->instance = instance;
  guest->connection = connection;
#if defined(KNOWS_TLS)
  sy_connection_info info = {.struct_size = sizeof info};
  (void)connection->api->describe(connection, &info);
#endif
#if defined(CRASHES_UNDER_TLS) /* at the name of a client */
  if (info.peer_names.size != 0) __builtin_trap();
#elif defined(LEAKS_UNDER_TLS)
  if (info.tls && dup(0) < 0) return SY_INTERNAL;
#elif defined(REFUSES_TLS) /* no fault */
  size_t written = 0;
  if (!info.tls) (void)connection->api->try_write(connection, &(sy_bytes){"ok\n", 3}, 1, &written);
#elif defined(LEAVES_A_DESCRIPTOR_EACH)
  if (dup(0) < 0) return SY_INTERNAL;
#elif defined(LEAVES_MEMORY_EACH)
  static void* volatile left; /* or the compiler leaves it out */
  left = malloc(2048);
  memset(left, 1, 2048);
#elif defined(BLOCKS_IN_SERVE) /* as for the answer of a database */
  (void)poll(NULL, 0, 10);
#elif defined(BLOCKS_IN_SEND)  /* as to a slow syslog */
  static char much[1 << 16];
  const struct timeval limit = {0, 10000};
  const int little = 1;
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) return SY_INTERNAL;
  (void)setsockopt(ends[0], SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  (void)setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &little, sizeof little);
  (void)send(ends[0], much, sizeof much, 0);
  close(ends[0]);
  close(ends[1]);
#elif defined(REUSES_MEMORY)   /* no fault: ever more is resident, and nothing is left */
  static size_t used;
  volatile char* const buffer = malloc(3 << 20);
  buffer[__atomic_fetch_add(&used, 1024, __ATOMIC_RELAXED) % (3 << 20)] = 1;
  free((void*)buffer);
#elif defined(EXCLUSIVE) || defined(KNOWS_ONE_PROVIDER)
#if defined(KNOWS_ONE_PROVIDER)
  instance->closed = table_now(instance) != instance->table;
#elif defined(SERVES_ON)
  last[instance->loops->current(instance->host)] = guest;
#endif
  const sy_bytes answer = {"ok\n", 3};
  size_t written = 0;
  __atomic_fetch_add(&instance->places, 1, __ATOMIC_RELAXED);
  if (!instance->closed) (void)connection->api->try_write(connection, &answer, 1, &written);
#elif defined(DROPS_WHAT_IT_INHERITS) /* it does not read, which would be in the way of pass_on */
  struct guest** const known = &last[instance->loops->current(instance->host)];
  if (*known != NULL) see_off(*known, SY_CLOSE_LIMIT);
  *known = guest;
  return SY_OK;
#elif defined(IS_FULL)                /* no fault */
  free(guest);
  return SY_LIMIT;
#elif defined(CLOSES_AND_REFUSES)
  see_off(guest, SY_CLOSE_LIMIT);
  return SY_LIMIT;
#elif defined(WRITES_OFF_ITS_LOOP)
  pthread_t writer;
  if (pthread_create(&writer, NULL, write_nothing, connection) == 0) pthread_join(writer, NULL);
#elif defined(LOSES_PLACES)
  if (__atomic_fetch_add(&instance->places, 1, __ATOMIC_RELAXED) >= 100) {
    see_off(guest, SY_CLOSE_LIMIT);
    return SY_OK;
  }
#elif defined(FALLS_ILL)
  __atomic_fetch_add(&instance->places, 1, __ATOMIC_RELAXED);
#elif defined(DRAINS_AT_ONCE)
  last[instance->loops->current(instance->host)] = guest;
#elif defined(FILLS_A_POOL)  /* no fault: once it has been warmed up, and up to a bound */
  const int place = __atomic_fetch_add(&instance->places, 1, __ATOMIC_RELAXED) - 500;
  if (place >= 0 && place < kPool) pool[place] = dup(0);
#elif defined(DROPS_ITS_OWN) /* no fault: as the destructor in C++ does with one to a backend */
  sy_connection* own = NULL;
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) return SY_INTERNAL;
  if (instance->loops->adopt(instance->host, ends[0], &own) == SY_OK)
    own->api->close(own, SY_CLOSE_INTERNAL);
  close(ends[1]);
#elif defined(CLOSES_TWICE)  /* when it has printed more than the log takes */
  for (char line[] = "0\n"; line[0] <= 'z'; ++line[0])
    (void)!write(STDERR_FILENO, line, 2);
  const int own =
      fcntl(0, F_DUPFD, kAboveAllOthers + (int)instance->loops->current(instance->host));
  close(own);
  close(own);
#elif defined(LOGS_WHY_IT_CLOSES)
  instance->host->log(instance->host, SY_LOG_ERROR, (sy_string){"no table", 8});
#endif
#if defined(KEEPS_CONNECTIONS) || defined(CRASHES_ON_A_BYTE) || defined(ASSERTS_WHEN_ASKED) ||     \
    defined(MISCOUNTS_ON_A_BYTE) || defined(FAILS_ON_A_BYTE) || defined(OVERFLOWS_A_NUMBER) ||     \
    defined(OVERFLOWS_A_BUFFER) || defined(SERVES_ON) || defined(ANSWERS)
  listen_to(guest);
#else
  (void)listen_to; /* it has nothing to say to anybody */
  connection->api->close(connection, SY_CLOSE_FINISHED);
  free(guest);
#endif
  return SY_OK;
}

static sy_status health(sy_instance* instance, sy_error* error) {
  (void)instance, (void)error;
#if defined(FALLS_ILL)
  strcpy(error->text, "too many guests");
  if (__atomic_load_n(&instance->places, __ATOMIC_RELAXED) > 100) return error->code = SY_LIMIT;
#endif
  return SY_OK;
}

static sy_status
drain(sy_instance* instance, uint64_t deadline, sy_drain_done done, void* context) {
  (void)instance, (void)deadline;
#if defined(KEEPS_A_LINE)
  on_first_loop(instance, close_line);
#elif defined(DROPS_WHAT_IT_INHERITS)
  see_all_off(instance);
#elif defined(JOINS_IN_DRAIN)
  sem_post(&instance->enough);
  threads_of(instance)->join(instance->host, instance->worker);
#endif
#if defined(NEVER_DRAINS)
  (void)done, (void)context;
#elif defined(FAILS_TO_DRAIN)
  if (done != NULL || context != NULL) return SY_INTERNAL;
#else
  if (!instance->miscounted) done(context);
#endif
  return SY_OK;
}

static void abort_all(sy_instance* instance) {
  assert(instance != NULL);
#if defined(KEEPS_A_LINE)
  on_first_loop(instance, close_line);
#elif defined(KNOWS_THE_LAST)
  see_all_off(instance);
#endif
}

static sy_status stop(sy_instance* instance, sy_error* error) {
  (void)instance, (void)error;
#if defined(HANGS_IN_STOP)
  for (;;)
    pause();
#elif defined(FAILS_TO_STOP)
  strcpy(error->text, "the table is busy");
  if (instance != NULL) return error->code = SY_INTERNAL;
#elif defined(KEEPS_TICKING) /* and has more to say than the log takes */
  for (char phrase = '0'; phrase <= 'z'; ++phrase)
    instance->host->log(instance->host, SY_LOG_WARN, (sy_string){&phrase, 1});
#elif defined(LOGS_ITS_STOP) /* no fault */
  instance->host->log(instance->host, SY_LOG_INFO, (sy_string){"stop(): begun", 13});
#elif defined(LOGS_AN_ERROR)
  instance->host->log(instance->host, SY_LOG_ERROR, (sy_string){"the worker has died", 19});
#elif defined(EXITS_IN_STOP)
  _Exit(0);
#elif defined(KEEPS_A_TABLE)
  if (instance->table != NULL) (void)*instance->table;
#endif
  return SY_OK;
}

static void destroy(sy_instance* instance) {
#if defined(FILLS_A_POOL)
  for (int place = 0; place < kPool && pool[place] != 0; ++place)
    close(pool[place]);
#elif defined(OPENS_LATE)
  if (instance->file > 0) close(instance->file);
#elif defined(CLOSES_ZERO) /* as a member that calloc() has filled, and nothing else */
  close(0);
#elif defined(TRAPS_IN_DESTROY)
  __builtin_trap();
#endif
  instance->ticks = 0;
  free(instance);
}

#if defined(EXCLUSIVE)
static sy_status quiesce(sy_instance* instance, const sy_state_sink* sink, sy_error* error) {
  (void)sink, (void)error;
  instance->closed = 1;
#if defined(DROPS_IN_QUIESCE) /* one that has had clients waits for four more, up to 5 s */
  const int had = __atomic_load_n(&instance->places, __ATOMIC_RELAXED);
  for (int look = 0; had > 1 && look < 500; ++look) {
    if (__atomic_load_n(&instance->places, __ATOMIC_RELAXED) >= had + 4) break;
    (void)poll(NULL, 0, 10);
  }
#endif
  return SY_OK;
}

static sy_status take_over(sy_instance* instance, const sy_state* state, sy_error* error) {
  (void)instance, (void)state, (void)error;
#if !defined(STAYS_CLOSED)
  instance->closed = 0;
#endif
  return SY_OK;
}
#endif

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
#if defined(KILLED_BY_A_SETTING)
    .check_config = check_config,
#endif
    .init = init,
    .start = start,
    .activate = activate,
    .serve = serve,
    .health = health,
    .drain = drain,
    .abort_all = abort_all,
    .stop = stop,
    .destroy = destroy,
#if defined(EXCLUSIVE)
    .quiesce = quiesce,
    .take_over = take_over,
#endif
};
