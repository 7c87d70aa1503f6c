/* Threads of the host run the Go side themselves, as on Windows. A Go runtime does not survive
 * fork, and macOS can't load a second copy of a library from memory: a forked child gets an error. */
#include <pthread.h>

#include "core.h"

#include "_cgo_export.h"

static void ask(struct muster_request *request) { coreServe(request); }

const struct muster_core muster_own_core = {sizeof(struct muster_request), ask};

struct muster_request *muster_take(int32_t lane) {
  (void)lane;
  return NULL;
}
void muster_done(struct muster_request *request) { (void)request; }

static uint32_t forks;

static void in_child(void) { forks++; }

__attribute__((constructor)) static void watch_forks(void) { pthread_atfork(NULL, NULL, in_child); }

uint32_t muster_forks(void) { return forks; }

const struct muster_core *muster_core_now(void) { return forks ? NULL : &muster_own_core; }

const struct muster_core *muster_core_load(const char **reason) {
  *reason = "this process was forked after the library was loaded, and macOS can't load it a second time";
  return muster_core_now();
}
