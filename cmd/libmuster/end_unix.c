//go:build !windows

/* Sends the waiting usage when a signal ends the process, as from "docker stop" or an uncaught C++ exception. Only
 * signals with their default action get the handler, and they still end the process.
 *
 * The program has to ask for the handler, because others can see it. SDL and ncurses set theirs only over a default
 * action, and a handler that calls its predecessor expects this one to end the process.
 *
 * The handler may have interrupted anything, so it only talks to the Go side over a socket, with a time-out. It blocks
 * its thread meanwhile: the program must not see a signal that it never asked for. */
#include <poll.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "core.h"

/* A second more than muster_finish takes. */
enum { END_SECONDS = 6 };

static int end_socket;
static pid_t owner; /* of the socket: a forked child inherits it, but not the Go side */

static void finish(void) {
  struct pollfd answer = {.fd = end_socket, .events = POLLIN};
  if (__atomic_load_n(&owner, __ATOMIC_ACQUIRE) != getpid() || write(end_socket, "", 1) != 1) return;
  for (time_t end = time(NULL) + END_SECONDS; poll(&answer, 1, END_SECONDS * 1000) < 0 && time(NULL) < end;) {}
}

static void at_signal(int number) {
  struct sigaction action;
  /* A later handler of the host may call its predecessor. The signal is the host's then. */
  if (sigaction(number, NULL, &action) || action.sa_handler != at_signal) return;
  action.sa_handler = SIG_DFL; /* a second signal ends the process at once */
  sigaction(number, &action, NULL);
  finish();
  sigset_t one;
  sigemptyset(&one);
  sigaddset(&one, number);
  pthread_sigmask(SIG_UNBLOCK, &one, NULL);
  raise(number);
  _exit(128 + number); /* the first process of a container ignores it */
}

void muster_finish_at_signals(void) {
  static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGABRT};
  const struct muster_core *core = muster_core_now();
  struct muster_request r = {.operation = OP_END_SOCKET};
  if (!core || __atomic_load_n(&owner, __ATOMIC_ACQUIRE) == getpid()) return;
  core->ask(&r);
  if (r.number < 0) return;
  end_socket = (int)r.number;
  __atomic_store_n(&owner, getpid(), __ATOMIC_RELEASE);
  struct sigaction ours = {.sa_handler = at_signal, .sa_flags = SA_ONSTACK | SA_NODEFER | SA_RESTART}, before;
  sigemptyset(&ours.sa_mask);
  for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
    if (!sigaction(numbers[i], NULL, &before) && before.sa_handler == SIG_DFL) sigaction(numbers[i], &ours, NULL);
}
