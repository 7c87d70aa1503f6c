/* The library as a guest in a process. Arguments: a case, a directory, a number. */
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "test.h"

enum { THREADS = 64, FORKS = 20 };

static int number;

static int entries(const char *path) {
  int n = 0;
  DIR *d = opendir(path);
  CHECK(d);
  while (readdir(d)) n++;
  closedir(d);
  return n - 2;
}

static long resident_kib(void) {
  long pages;
  FILE *f = fopen("/proc/self/statm", "r");
  CHECK(f && fscanf(f, "%*s %ld", &pages) == 1);
  fclose(f);
  return pages * (sysconf(_SC_PAGESIZE) / 1024);
}

static void *worker(void *client) {
  for (int i = 0; i < number; i++) {
    WANT(MUSTER_OK, muster_add(*(muster_client *)client, "QR", 1, &error));
    WANT(MUSTER_OK, muster_valid(*(muster_client *)client, &error));
    if (i % 16 == 0) WANT(MUSTER_OK, muster_send(*(muster_client *)client, 60000, &error));
  }
  return NULL;
}

static void threads(const char *directory) {
  pthread_t all[THREADS];
  muster_client c = granted(directory);
  for (int i = 0; i < THREADS; i++) CHECK(!pthread_create(&all[i], NULL, worker, &c));
  for (int i = 0; i < THREADS; i++) pthread_join(all[i], NULL);
  WANT(MUSTER_OK, muster_close(c, 60000, &error));
}

/* Opens and closes without growth of memory, threads or open files. */
static void openings(const char *directory) {
  muster_options o = reader(directory);
  muster_client c = granted(directory);
  muster_close(c, 0, NULL);
  long before = 0;
  int files = 0;
  for (int i = 0; i < number; i++) {
    if (i == number / 5) {
      before = resident_kib();
      files = entries("/proc/self/fd");
    }
    WANT(MUSTER_OK, muster_open(&o, &c, &error));
    WANT(MUSTER_OK, muster_valid(c, &error));
    if (i % 8 == 0) WANT(MUSTER_OK, muster_start(c, &error));
    WANT(MUSTER_OK, muster_close(c, 0, &error));
  }
  fprintf(stderr, "%d openings: %ld KiB, then %ld KiB; %d threads\n", number, before, resident_kib(), entries("/proc/self/task"));
  CHECK(resident_kib() < before + 4096);
  CHECK(entries("/proc/self/fd") <= files + 4);
  CHECK(entries("/proc/self/task") <= 16);
}

/* A forked process refuses the parent's client, and works with one of its own. Every second
 * one forks again. */
static void family(muster_client parents, const char *directory, int depth) {
  int status;
  pid_t pid = fork();
  if (pid) {
    CHECK(waitpid(pid, &status, 0) == pid && status == 0);
    return;
  }
  muster_state state = {.struct_size = sizeof state};
  WANT(MUSTER_FORKED, muster_add(parents, "QR", 1, &error));
  WANT(MUSTER_FORKED, muster_valid(parents, &error));
  WANT(MUSTER_FORKED, muster_get_state(parents, &state, &error));
  WANT(MUSTER_FORKED, muster_close(parents, 1000, &error));
  muster_client own = granted(directory);
  WANT(MUSTER_FORKED, muster_add(parents, "QR", 1, &error));
  WANT(MUSTER_OK, muster_add(own, "QR", 1, &error));
  if (depth) family(own, directory, depth - 1);
  WANT(MUSTER_OK, muster_close(own, 10000, &error));
  _exit(0);
}

static void forks(const char *directory) {
  muster_client c = granted(directory);
  WANT(MUSTER_OK, muster_start(c, &error));
  for (int i = 0; i < FORKS; i++) {
    family(c, directory, i % 2);
    WANT(MUSTER_OK, muster_add(c, "QR", 1, &error));
  }
  WANT(MUSTER_OK, muster_close(c, 10000, &error));
}

/* Ends without muster_close, while other threads work: the next run sends what was added. */
static void leave(const char *directory) {
  pthread_t other;
  static muster_client c;
  c = granted(directory);
  WANT(MUSTER_OK, muster_start(c, &error));
  WANT(MUSTER_OK, muster_add(c, "QR", number, &error));
  number = 1 << 30;
  if (getenv("BUSY")) CHECK(!pthread_create(&other, NULL, worker, &c));
  exit(0);
}

static muster_client started(const char *directory) {
  muster_options o = reader(directory);
  muster_client c;
  WANT(MUSTER_OK, muster_start_client(o.license_key, o.vendor_key, o.product, &o, &c, &error));
  WANT(MUSTER_OK, muster_add(c, "QR", number, &error));
  return c;
}

/* Four clients that stay open: two of this process, and one of each of two children. A third child only exits. */
static void starts(const char *directory) {
  muster_client c = started(directory);
  started(directory);
  for (int child = 0; child < 3; child++) {
    int status;
    pid_t pid = fork();
    if (!pid) {
      WANT(MUSTER_FORKED, muster_add(c, "QR", 1, &error));
      if (child) started(directory);
      exit(0);
    }
    CHECK(waitpid(pid, &status, 0) == pid && status == 0);
  }
}

/* A second copy of the library beside this one, as two plug-ins bring it. */
static void twice(const char *directory) {
  typedef int32_t (*opener)(const muster_options *, muster_client *, muster_error *);
  typedef int32_t (*adder)(muster_client, const char *, int64_t, muster_error *);
  typedef int32_t (*ender)(muster_client, int64_t, muster_error *);
  void *library = dlopen(getenv("SECOND_LIBRARY"), RTLD_NOW | RTLD_LOCAL);
  CHECK(library);
  muster_client mine = granted(directory), theirs;
  muster_options o = reader(directory);
  WANT(MUSTER_OK, ((opener)dlsym(library, "muster_open"))(&o, &theirs, &error));
  WANT(MUSTER_OK, ((ender)dlsym(library, "muster_check_in"))(theirs, 0, &error));
  for (int i = 0; i < number; i++) {
    WANT(MUSTER_OK, muster_add(mine, "QR", 1, &error));
    WANT(MUSTER_OK, ((adder)dlsym(library, "muster_add"))(theirs, "QR", 1, &error));
  }
  WANT(MUSTER_OK, ((ender)dlsym(library, "muster_close"))(theirs, 10000, &error));
  CHECK(dlclose(library) == 0);
  WANT(MUSTER_OK, muster_close(mine, 10000, &error));
}

static volatile sig_atomic_t taken[NSIG];

static void take(int signal) { taken[signal]++; }

static void take_fault(int signal, siginfo_t *about, void *context) {
  (void)context;
  taken[signal]++;
  /* As a JVM does: the page becomes readable, and the access is tried again. */
  CHECK(mprotect((void *)((uintptr_t)about->si_addr & ~4095UL), 4096, PROT_READ) == 0);
}

static void install(int signal) {
  struct sigaction a = {.sa_flags = SA_ONSTACK | SA_RESTART};
  a.sa_handler = take;
  if (signal == SIGSEGV) {
    a.sa_sigaction = take_fault;
    a.sa_flags |= SA_SIGINFO;
  }
  CHECK(sigaction(signal, &a, NULL) == 0);
}

static void provoke(void) {
  int ends[2], status;
  char *page = mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  memset((void *)taken, 0, sizeof taken);
  CHECK(page != MAP_FAILED && *(volatile char *)page == 0 && taken[SIGSEGV] == 1);
  munmap(page, 4096);
  CHECK(pipe(ends) == 0 && close(ends[0]) == 0 && write(ends[1], "x", 1) == -1 && errno == EPIPE && taken[SIGPIPE] == 1);
  close(ends[1]);
  pid_t pid = fork();
  if (!pid) _exit(0);
  while (waitpid(pid, &status, 0) < 0) {}
  for (int i = 0; i < 60000 && !taken[SIGCHLD]; i++) usleep(1000); /* another thread may run the handler */
  CHECK(taken[SIGCHLD] == 1);
}

/* Handlers of the host stay in place. With "before" the library is loaded after them. */
static void signals(const char *directory, int before) {
  int all[] = {SIGSEGV, SIGPIPE, SIGCHLD};
  struct timespec second = {1, 0}, left;
  muster_options o = reader(directory);
  muster_client c;
  typedef int32_t (*opener)(const muster_options *, muster_client *, muster_error *);
  typedef int32_t (*caller)(muster_client, int64_t, muster_error *);
  for (int i = 0; i < 3; i++) install(all[i]);
  void *library = before ? dlopen(getenv("SECOND_LIBRARY"), RTLD_NOW | RTLD_LOCAL) : dlopen(NULL, RTLD_NOW);
  CHECK(library);
  WANT(MUSTER_OK, ((opener)dlsym(library, "muster_open"))(&o, &c, &error));
  for (int i = 0; i < number; i++) {
    WANT(MUSTER_OK, ((caller)dlsym(library, "muster_check_in"))(c, 0, &error));
    provoke();
  }
  CHECK(nanosleep(&second, &left) == 0); /* no signal of the library wakes this thread */
  WANT(MUSTER_OK, ((caller)dlsym(library, "muster_close"))(c, 1000, &error));
}

static volatile sig_atomic_t strayed;

static void on_alarm(int signal) {
  (void)signal;
  taken[SIGALRM]++;
  if (syscall(SYS_gettid) != getpid()) strayed++;
}

/* Signals for the process run their handlers on the host's threads, of which this has one. */
static void alarms(const char *directory) {
  struct itimerval often = {{0, 500}, {0, 500}}, never = {{0, 0}, {0, 0}};
  struct sigaction a = {.sa_flags = SA_RESTART};
  a.sa_handler = on_alarm;
  muster_client c = granted(directory);
  WANT(MUSTER_OK, muster_start(c, &error));
  CHECK(sigaction(SIGALRM, &a, NULL) == 0 && setitimer(ITIMER_REAL, &often, NULL) == 0);
  for (int i = 0; i < number; i++) {
    WANT(MUSTER_OK, muster_add(c, "QR", 1, &error));
    WANT(MUSTER_OK, muster_send(c, 0, &error));
  }
  CHECK(setitimer(ITIMER_REAL, &never, NULL) == 0);
  fprintf(stderr, "%d signals, %d on threads of the library\n", (int)taken[SIGALRM], (int)strayed);
  CHECK(taken[SIGALRM] > 10 && !strayed);
  WANT(MUSTER_OK, muster_close(c, 1000, &error));
}

enum { STOPPED = 16 };
static sem_t stopped, resumed;

static void stop_here(int signal) {
  sigset_t others;
  (void)signal;
  sem_post(&stopped);
  sigfillset(&others);
  sigdelset(&others, SIGUSR2);
  sigsuspend(&others);
  sem_post(&resumed);
}

static void stopped_well(sem_t *done) {
  struct timespec end;
  clock_gettime(CLOCK_REALTIME, &end);
  end.tv_sec += 60;
  for (int i = 0; i < STOPPED; i++)
    while (sem_timedwait(done, &end)) CHECK(errno == EINTR);
}

/* Stops all threads of the host by signals, wherever they are, as Mono does to collect garbage. */
static void stops(const char *directory) {
  pthread_t all[STOPPED];
  struct sigaction stop = {.sa_flags = SA_RESTART}, go = {.sa_flags = SA_RESTART};
  sigset_t resume;
  muster_client c = granted(directory);
  stop.sa_handler = stop_here;
  sigfillset(&stop.sa_mask);
  go.sa_handler = take;
  CHECK(!sigaction(SIGUSR1, &stop, NULL) && !sigaction(SIGUSR2, &go, NULL) && !sem_init(&stopped, 0, 0) && !sem_init(&resumed, 0, 0));
  sigemptyset(&resume);
  sigaddset(&resume, SIGUSR2); /* it waits until sigsuspend lets it in */
  pthread_sigmask(SIG_BLOCK, &resume, NULL);
  int rounds = number;
  number = 1 << 30;
  for (int i = 0; i < STOPPED; i++) CHECK(!pthread_create(&all[i], NULL, worker, &c));
  for (int k = 0; k < rounds; k++) {
    for (int i = 0; i < STOPPED; i++) pthread_kill(all[i], SIGUSR1);
    stopped_well(&stopped);
    for (int i = 0; i < STOPPED; i++) pthread_kill(all[i], SIGUSR2);
    stopped_well(&resumed);
  }
  _exit(0);
}

/* What the library costs the host: it is loaded, a client has its first grant. */
static void cost(const char *directory) {
  muster_client c = granted(directory);
  WANT(MUSTER_OK, muster_start(c, &error));
  for (int i = 0; i < number; i++) WANT(MUSTER_OK, muster_add(c, "QR", 1, &error));
  printf("{\"memoryKiB\": %ld, \"threads\": %d}\n", resident_kib(), entries("/proc/self/task") - 1);
  WANT(MUSTER_OK, muster_close(c, 60000, &error));
}

/* Without handlers of the host, signals end it as ever. */
static void die(const char *directory) {
  int ends[2];
  granted(directory);
  if (number == SIGPIPE) {
    CHECK(pipe(ends) == 0 && close(ends[0]) == 0);
    CHECK(write(ends[1], "x", 1) == 1);
  } else if (number == SIGSEGV)
    *(volatile int *)8 = 1;
  else
    raise(number);
}

/* Other libraries find the default actions, until the program asks for the handler. */
static void defaults(const char *directory) {
  static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGABRT};
  enum { COUNT = sizeof numbers / sizeof *numbers };
  muster_options o = reader(directory);
  muster_client c;
  muster_adder adder;
  struct sigaction action;
  for (int i = 0; i < COUNT; i++) signal(numbers[i], SIG_DFL);
  WANT(MUSTER_OK, muster_start_client(o.license_key, o.vendor_key, o.product, &o, &c, &error));
  WANT(MUSTER_OK, muster_adder_open(c, 0, &adder, &error));
  for (int i = 0; i < COUNT; i++) CHECK(!sigaction(numbers[i], NULL, &action) && action.sa_handler == SIG_DFL);
  muster_finish_at_signals();
  for (int i = 0; i < COUNT; i++) CHECK(!sigaction(numbers[i], NULL, &action) && action.sa_handler != SIG_DFL);
}

int main(int argc, char **argv) {
  CHECK(argc == 4);
  number = atoi(argv[3]);
  if (!strcmp(argv[1], "threads")) threads(argv[2]);
  else if (!strcmp(argv[1], "openings")) openings(argv[2]);
  else if (!strcmp(argv[1], "forks")) forks(argv[2]);
  else if (!strcmp(argv[1], "leave")) leave(argv[2]);
  else if (!strcmp(argv[1], "starts")) starts(argv[2]);
  else if (!strcmp(argv[1], "twice")) twice(argv[2]);
  else if (!strcmp(argv[1], "signals-before")) signals(argv[2], 1);
  else if (!strcmp(argv[1], "signals-after")) signals(argv[2], 0);
  else if (!strcmp(argv[1], "defaults")) defaults(argv[2]);
  else if (!strcmp(argv[1], "alarms")) alarms(argv[2]);
  else if (!strcmp(argv[1], "stops")) stops(argv[2]);
  else if (!strcmp(argv[1], "die")) die(argv[2]);
  else if (!strcmp(argv[1], "cost")) cost(argv[2]);
  else CHECK(!"a case of this program");
  return 0;
}
