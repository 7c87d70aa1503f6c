/* The fast path of muster_adder_add. A call to the Go side takes some 70 µs, so only the first addition of
 * a module in each interval goes there. The Go side then lends a counter, to which the host's threads add
 * by themselves, and takes it back when it writes. There is no lock: a stopped thread blocks no other one. */
#include <string.h>

#include "core.h"

/* The word of a counter: a bit that says it is lent, a generation, and the sum. The generation changes with
 * each owner, so an addition that has compared the module of an earlier one fails. */
#define LENT (UINT64_C(1) << 63)
#define SUM ((UINT64_C(1) << MUSTER_SUM_BITS) - 1)
#define GENERATIONS ((UINT32_C(1) << (63 - MUSTER_SUM_BITS)) - 1)
#define CLAIMED UINT64_MAX /* an owner while the module is written */

enum { COUNTERS = 256 }; /* beyond them, each addition goes to the Go side */
static struct muster_counter counters[COUNTERS];
static uint32_t ever_used;

#define LOAD(at) __atomic_load_n(at, __ATOMIC_SEQ_CST)
#define STORE(at, value) __atomic_store_n(at, value, __ATOMIC_SEQ_CST)
#define REPLACE(at, seen, value) __atomic_compare_exchange_n(at, seen, value, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)

int muster_counter_add(muster_adder adder, const char *module, uint64_t count) {
  for (uint32_t i = 0, used = LOAD(&ever_used); i < used; i++) {
    struct muster_counter *c = &counters[i];
    uint64_t word = LOAD(&c->word);
    const uint64_t head = word & ~SUM;
    if (!(word & LENT) || LOAD(&c->owner) != adder || strcmp(c->module, module)) continue;
    while ((word & ~SUM) == head && (word & SUM) + count <= SUM)
      if (REPLACE(&c->word, &word, word + count)) return 1;
  }
  return 0;
}

/* is_free: in a forked child, that includes the counters of its parent. */
static int is_free(uint64_t owner) { return !owner || (owner != CLAIMED && owner >> 32 != muster_forks()); }

struct muster_counter *muster_counter_claim(muster_adder adder, const char *module, uint64_t *word) {
  if (strlen(module) >= sizeof counters->module) return NULL;
  for (uint32_t i = 0; i < COUNTERS; i++) {
    struct muster_counter *c = &counters[i];
    uint64_t owner = LOAD(&c->owner);
    if (!is_free(owner) || !REPLACE(&c->owner, &owner, CLAIMED)) continue;
    c->generation = c->generation % GENERATIONS + 1;
    STORE(&c->word, *word = (uint64_t)c->generation << MUSTER_SUM_BITS);
    strcpy(c->module, module);
    STORE(&c->owner, adder);
    for (uint32_t used = LOAD(&ever_used); used <= i && !REPLACE(&ever_used, &used, i + 1);) {}
    return c;
  }
  return NULL;
}

void muster_counter_settle(struct muster_counter *counter, uint64_t word, int attached) {
  if (attached)
    REPLACE(&counter->word, &word, word | LENT); /* which fails if the Go side has taken it back already */
  else
    STORE(&counter->owner, 0);
}
