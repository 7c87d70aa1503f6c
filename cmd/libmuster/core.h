/* What the C side asks of the Go side: one request at a time from each thread. */
#ifndef MUSTER_CORE_H
#define MUSTER_CORE_H

#include "muster.h"

enum muster_operation {
  OP_VERSION, OP_OPEN, OP_CHECK_IN, OP_VALID, OP_ADD, OP_SEND, OP_START, OP_PROBLEM, OP_RELEASE, OP_CLOSE, OP_GRANT,
  OP_MODULE, OP_STATE, OP_START_CLIENT, OP_FINISH, OP_CHECK, OP_EVENT, OP_ADD_CODE, OP_ADDER_OPEN, OP_ADDER_ADD,
  OP_ADDER_ADD_CODE, OP_ADDER_FLUSH, OP_ADDER_CLOSE, OP_WAIT_CHECK_IN, OP_WAIT_START, OP_WAIT_NEXT, OP_WAIT_CLOSE,
  OP_BORROW, OP_MAKE_DEVICE_CODE, OP_DEVICE_CODE, OP_VALUE, OP_REMAINING, OP_SEND_ALL, OP_END_SOCKET,
  OP_FEATURE_OPEN, OP_WAIT_FEATURE, OP_FEATURE_VALID, OP_FEATURE_ADD, OP_FEATURE_CLOSE
};

/* A request lives on the stack of the thread that waits for it. Structures have their full
 * size here. */
struct muster_request {
  int32_t operation;
  int32_t code;         /* the answer */
  uint64_t client;      /* the Go side's number, also of an adder; what opens one answers it */
  int64_t number;       /* time-out, count or index */
  int64_t time;         /* how long to wait for a seat, or until when to borrow one */
  const char *module;   /* OP_ADD; or the address of a portal */
  char *text;           /* room for an answer */
  size_t size;          /* of text, or of a code */
  void *structure;      /* one of muster.h, a muster_counter, or a code */
  uint32_t yes;         /* the answer: a code was counted, or a counter attached */
  muster_diagnosis *diagnosis; /* OP_CHECK */
  muster_device_code *device_code;
  muster_error error;

  struct muster_request *next; /* of those that wait for the Go side */
  uint32_t done;
};

struct muster_core {
  uint32_t request_size; /* a copy of another build has another one */
  void (*ask)(struct muster_request *request);
};

/* The Go side of this library. */
extern const struct muster_core muster_own_core;

/* muster_take waits for the next request of a lane, for the one thread of the Go side that serves
 * it. muster_done wakes the thread that waits for its answer: the request is gone then. */
enum { MUSTER_LANES = 2 };
struct muster_request *muster_take(int32_t lane);
void muster_done(struct muster_request *request);

/* muster_core_now returns the Go side that lives in this process, NULL if there is none since
 * a fork. muster_core_load loads one then; NULL and a reason if it can't. */
const struct muster_core *muster_core_now(void);
const struct muster_core *muster_core_load(const char **reason);

/* muster_forks says how often this process was forked since the library was loaded. */
uint32_t muster_forks(void);

/* A sum of one adder and module that threads of the host add to; see counters.c. */
enum { MUSTER_SUM_BITS = 40 };
struct muster_counter {
  uint64_t owner; /* the adder; 0: it is free */
  uint64_t word;
  uint32_t generation;
  char module[256];
};

/* muster_counter_add returns 0 if the adder has no counter for the module. The caller then claims one, which
 * may be NULL, offers it to the Go side with its addition, and settles it with the word of the claim. */
int muster_counter_add(muster_adder adder, const char *module, uint64_t count);
struct muster_counter *muster_counter_claim(muster_adder adder, const char *module, uint64_t *word);
void muster_counter_settle(struct muster_counter *counter, uint64_t word, int attached);

#endif
