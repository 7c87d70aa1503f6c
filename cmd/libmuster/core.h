/* What the C side asks of the Go side: one request at a time from each thread. */
#ifndef MUSTER_CORE_H
#define MUSTER_CORE_H

#include "muster.h"

enum muster_operation {
  OP_VERSION, OP_OPEN, OP_CHECK_IN, OP_VALID, OP_ADD, OP_SEND, OP_START, OP_PROBLEM, OP_RELEASE, OP_CLOSE, OP_GRANT,
  OP_MODULE, OP_STATE, OP_START_CLIENT, OP_FINISH, OP_CHECK
};

/* A request lives on the stack of the thread that waits for it. Structures have their full
 * size here. */
struct muster_request {
  int32_t operation;
  int32_t code;         /* the answer */
  uint64_t client;      /* the Go side's number; OP_OPEN and OP_START_CLIENT answer it */
  int64_t number;       /* time-out, count or index */
  const char *module;   /* OP_ADD */
  char *text;           /* room for an answer */
  size_t size;          /* of text */
  void *structure;      /* muster_options, muster_grant or muster_state */
  muster_diagnosis *diagnosis; /* OP_CHECK */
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

#endif
