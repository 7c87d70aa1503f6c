/* The functions of muster.h: they check pointers and struct sizes, and that this process
 * was not forked, and leave the rest to the Go side. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core.h"

/* The sizes of the structures in version 1 of the interface. They may grow, and applications
 * that were built before go on. */
enum { OPTIONS_FIRST = 96, ERROR_FIRST = 1416, GRANT_FIRST = 864, STATE_FIRST = 1104, DIAGNOSIS_FIRST = 17952 };
enum { EVENT_FIRST = 280, PROGRESS_FIRST = 24, VALUE_FIRST = 520, DEVICE_CODE_FIRST = 45640, COUNT_MAX = 1 << 30 };
_Static_assert(sizeof(muster_progress) >= PROGRESS_FIRST, "a structure has shrunk");
_Static_assert(sizeof(muster_value) >= VALUE_FIRST, "a structure has shrunk");
_Static_assert(sizeof(muster_device_code) >= DEVICE_CODE_FIRST, "a structure has shrunk");
_Static_assert(sizeof(muster_event) >= EVENT_FIRST, "a structure has shrunk");
_Static_assert(sizeof(muster_diagnosis) >= DIAGNOSIS_FIRST, "a structure has shrunk");
_Static_assert(sizeof(muster_options) >= OPTIONS_FIRST && sizeof(muster_error) >= ERROR_FIRST, "a structure has shrunk");
_Static_assert(sizeof(muster_grant) >= GRANT_FIRST && sizeof(muster_state) >= STATE_FIRST, "a structure has shrunk");

static int32_t fail(muster_error *e, int32_t code, const char *text, const char *remedy) {
  e->code = code;
  snprintf(e->text, sizeof e->text, "%s", text);
  snprintf(e->remedy, sizeof e->remedy, "%s", remedy);
  return code;
}

/* fits checks a structure of the caller's. */
static int32_t fits(const void *caller, size_t first, size_t known, const char *name, muster_error *e) {
  char text[128];
  uint32_t size;
  if (!caller) {
    snprintf(text, sizeof text, "the pointer to %s is NULL", name);
    return fail(e, MUSTER_NULL_ARGUMENT, text, "pass the address of one");
  }
  memcpy(&size, caller, sizeof size);
  if (size < first || size > known || size % _Alignof(muster_options)) { /* no compiler makes others */
    snprintf(text, sizeof text, "struct_size of %s is %u, and this library knows %zu to %zu", name, size, first, known);
    return fail(e, MUSTER_STRUCT_SIZE, text, "set struct_size to the size of the structure, or ship the library of your muster.h");
  }
  return MUSTER_OK;
}

/* give copies a result to the caller, as much as it has room for. */
static void give(void *caller, void *full) {
  uint32_t size;
  memcpy(&size, caller, sizeof size);
  memcpy(full, &size, sizeof size);
  memcpy(caller, full, size);
}

/* begin makes a request. The caller's error is checked first: without it nothing can be told. */
static int32_t begin(struct muster_request *r, int32_t operation, muster_error *caller) {
  memset(r, 0, sizeof *r);
  r->operation = operation;
  if (caller && fits(caller, ERROR_FIRST, sizeof *caller, "muster_error", &r->error)) return MUSTER_STRUCT_SIZE;
  return MUSTER_OK;
}

static int32_t end(struct muster_request *r, int32_t code, muster_error *caller) {
  if (caller) give(caller, &r->error);
  return code;
}

/* ask has the Go side do something with a client. The upper half of a client says to which
 * fork it belongs, the lower one is the Go side's number. */
static int32_t ask(struct muster_request *r, muster_client client, muster_error *caller) {
  const struct muster_core *core = muster_core_now();
  if (core && client >> 32 == muster_forks()) {
    r->client = client & UINT32_MAX;
    core->ask(r);
  } else if (client && client >> 32 < muster_forks()) {
    r->code = fail(&r->error, MUSTER_FORKED, "this client belongs to the process that this one was forked from", "open a client in the child process");
  } else {
    r->code = fail(&r->error, MUSTER_CLOSED, "this client was closed, or never opened", "open a new client");
  }
  return end(r, r->code, caller);
}

uint32_t muster_abi_version(void) { return MUSTER_ABI_VERSION; }

const char *muster_version(void) {
  static char text[64];
  const char *reason;
  const struct muster_core *core = muster_core_load(&reason);
  struct muster_request r = {.operation = OP_VERSION, .text = text, .size = sizeof text};
  if (core) core->ask(&r);
  return text;
}

static const muster_options no_options = {.struct_size = sizeof no_options};

/* with_options makes a request with the caller's options in their full size. */
static int32_t with_options(struct muster_request *r, int32_t operation, const muster_options *options,
                            muster_options *full, muster_error *error) {
  int32_t code = begin(r, operation, error);
  if (code) return code;
  if ((code = fits(options, OPTIONS_FIRST, sizeof *full, "muster_options", &r->error))) return end(r, code, error);
  memcpy(full, options, options->struct_size);
  r->structure = full;
  return MUSTER_OK;
}

/* prepare makes a request for a new client. */
static int32_t prepare(struct muster_request *r, int32_t operation, const muster_options *options, muster_options *full,
                       muster_client *client, muster_error *error) {
  if (client) *client = 0;
  int32_t code = with_options(r, operation, options, full, error);
  if (code || client) return code;
  code = fail(&r->error, MUSTER_NULL_ARGUMENT, "the pointer to the client is NULL", "pass the address of one");
  return end(r, code, error);
}

/* ask_anew has the Go side do what needs no client. After a fork it loads a Go side first. */
static int32_t ask_anew(struct muster_request *r, muster_error *error) {
  const char *reason = "";
  const struct muster_core *core = muster_core_load(&reason);
  if (core)
    core->ask(r);
  else
    r->code = fail(&r->error, MUSTER_FORKED, reason, "open the first client after the fork, or call exec in the child");
  return end(r, r->code, error);
}

static int32_t make_client(struct muster_request *r, muster_client *client, muster_error *error) {
  if (ask_anew(r, error) == MUSTER_OK) *client = (uint64_t)muster_forks() << 32 | r->client;
  return r->code;
}

int32_t muster_open(const muster_options *options, muster_client *client, muster_error *error) {
  struct muster_request r;
  muster_options full = {0};
  int32_t code = prepare(&r, OP_OPEN, options, &full, client, error);
  return code ? code : make_client(&r, client, error);
}

/* A forked child inherits the exit handler, and has no Go side unless it has made a client of its own. */
static void tell_all(int32_t operation) {
  const struct muster_core *core = muster_core_now();
  struct muster_request r = {.operation = operation};
  if (core) core->ask(&r);
}

static void finish(void) { tell_all(OP_FINISH); }

void muster_finish(void) { finish(); }

void muster_send_all(void) { tell_all(OP_SEND_ALL); }

/* Windows ends the threads of the Go side before it runs the exit handlers of a DLL: one would wait for ever. */
static void finish_at_exit(void) {
#ifndef _WIN32
  static int registered;
  if (!__atomic_exchange_n(&registered, 1, __ATOMIC_SEQ_CST)) atexit(finish);
#endif
}

/* start makes a client in one call, or a wait for that. */
static int32_t start(int32_t operation, const char *license_key, const char *vendor_key, const char *product,
                     const muster_options *options, muster_client *client, muster_error *error) {
  struct muster_request r;
  muster_options full = {0};
  int32_t code = prepare(&r, operation, options ? options : &no_options, &full, client, error);
  if (code) return code;
  full.license_key = license_key;
  full.vendor_key = vendor_key;
  full.product = product;
  if ((code = make_client(&r, client, error)) == MUSTER_OK) finish_at_exit();
  return code;
}

int32_t muster_start_client(const char *license_key, const char *vendor_key, const char *product,
                            const muster_options *options, muster_client *client, muster_error *error) {
  return start(OP_START_CLIENT, license_key, vendor_key, product, options, client, error);
}

int32_t muster_wait_start(const char *license_key, const char *vendor_key, const char *product,
                          const muster_options *options, muster_wait *wait, muster_error *error) {
  return start(OP_WAIT_START, license_key, vendor_key, product, options, wait, error);
}

int32_t muster_check(const char *license_key, const muster_options *options, int64_t timeout_ms,
                     muster_diagnosis *diagnosis, muster_error *error) {
  struct muster_request r;
  muster_options full = {0};
  muster_diagnosis found = {0};
  int32_t code = with_options(&r, OP_CHECK, options ? options : &no_options, &full, error);
  if (code) return code;
  if ((code = fits(diagnosis, DIAGNOSIS_FIRST, sizeof found, "muster_diagnosis", &r.error)))
    return end(&r, code, error);
  full.license_key = license_key;
  r.number = timeout_ms;
  r.diagnosis = &found;
  if ((code = ask_anew(&r, error)) == MUSTER_OK) give(diagnosis, &found);
  return code;
}

static int32_t simple(int32_t operation, muster_client client, int64_t number, const char *module, muster_error *error) {
  struct muster_request r;
  int32_t code = begin(&r, operation, error);
  r.number = number;
  r.module = module;
  return code ? code : ask(&r, client, error);
}

int32_t muster_check_in(muster_client client, int64_t timeout_ms, muster_error *error) { return simple(OP_CHECK_IN, client, timeout_ms, NULL, error); }
int32_t muster_valid(muster_client client, muster_error *error) { return simple(OP_VALID, client, 0, NULL, error); }
int32_t muster_add(muster_client client, const char *module, int64_t count, muster_error *error) { return simple(OP_ADD, client, count, module, error); }
int32_t muster_send(muster_client client, int64_t timeout_ms, muster_error *error) { return simple(OP_SEND, client, timeout_ms, NULL, error); }
int32_t muster_start(muster_client client, muster_error *error) { return simple(OP_START, client, 0, NULL, error); }
int32_t muster_problem(muster_client client, muster_error *error) { return simple(OP_PROBLEM, client, 0, NULL, error); }
int32_t muster_release(muster_client client, int64_t timeout_ms, muster_error *error) { return simple(OP_RELEASE, client, timeout_ms, NULL, error); }
int32_t muster_close(muster_client client, int64_t timeout_ms, muster_error *error) { return simple(OP_CLOSE, client, timeout_ms, NULL, error); }

int32_t muster_module(muster_client client, uint32_t index, char *name, size_t size, muster_error *error) {
  struct muster_request r;
  int32_t code = begin(&r, OP_MODULE, error);
  if (code) return code;
  if (!name || !size) return end(&r, fail(&r.error, MUSTER_NULL_ARGUMENT, "there is no room for the module's name", "pass the address and size of a text"), error);
  r.number = index;
  r.text = name;
  r.size = size;
  return ask(&r, client, error);
}

/* read_into has the Go side fill a structure of the caller's. full has room for the longest. */
static int32_t read_into(int32_t operation, muster_client client, int64_t number, void *to, size_t first, void *full,
                         size_t known, const char *name, muster_error *error) {
  struct muster_request r;
  int32_t code = begin(&r, operation, error);
  if (code) return code;
  if ((code = fits(to, first, known, name, &r.error))) return end(&r, code, error);
  r.number = number;
  r.structure = full;
  if ((code = ask(&r, client, error)) == MUSTER_OK) give(to, full);
  return code;
}

int32_t muster_get_grant(muster_client client, muster_grant *grant, muster_error *error) {
  muster_grant full = {0};
  return read_into(OP_GRANT, client, 0, grant, GRANT_FIRST, &full, sizeof full, "muster_grant", error);
}

int32_t muster_get_state(muster_client client, muster_state *state, muster_error *error) {
  muster_state full = {0};
  return read_into(OP_STATE, client, 0, state, STATE_FIRST, &full, sizeof full, "muster_state", error);
}

int32_t muster_next_event(muster_client client, int64_t timeout_ms, muster_event *event, muster_error *error) {
  muster_event full = {0};
  return read_into(OP_EVENT, client, timeout_ms, event, EVENT_FIRST, &full, sizeof full, "muster_event", error);
}

int32_t muster_get_value(muster_client client, uint32_t index, muster_value *value, muster_error *error) {
  muster_value full = {0};
  return read_into(OP_VALUE, client, index, value, VALUE_FIRST, &full, sizeof full, "muster_value", error);
}

/* no_room answers a call whose pointer to its result is NULL. */
static int32_t no_room(struct muster_request *r, muster_error *error) {
  const char *text = "the pointer to the result is NULL";
  return end(r, fail(&r->error, MUSTER_NULL_ARGUMENT, text, "pass the address of one"), error);
}

int32_t muster_get_remaining(muster_client client, int64_t *remaining, muster_error *error) {
  struct muster_request r;
  int32_t code = begin(&r, OP_REMAINING, error);
  if (code) return code;
  if (!remaining) return no_room(&r, error);
  code = ask(&r, client, error);
  *remaining = code ? -1 : r.number;
  return code;
}

int32_t muster_wait_check_in(muster_client client, int64_t wait_ms, int64_t timeout_ms, muster_wait *wait,
                             muster_error *error) {
  struct muster_request r;
  if (wait) *wait = 0;
  int32_t code = begin(&r, OP_WAIT_CHECK_IN, error);
  if (code) return code;
  if (!wait) return no_room(&r, error);
  r.time = wait_ms;
  r.number = timeout_ms;
  if ((code = ask(&r, client, error)) == MUSTER_OK) *wait = (uint64_t)muster_forks() << 32 | r.client;
  return code;
}

int32_t muster_wait_next(muster_wait wait, int64_t timeout_ms, muster_progress *progress, muster_error *error) {
  muster_progress full = {0};
  int32_t code =
      read_into(OP_WAIT_NEXT, wait, timeout_ms, progress, PROGRESS_FIRST, &full, sizeof full, "muster_progress", error);
  if (!code && full.client) progress->client |= (uint64_t)muster_forks() << 32;
  return code;
}

int32_t muster_wait_close(muster_wait wait, muster_error *error) { return simple(OP_WAIT_CLOSE, wait, 0, NULL, error); }

/* open_feature makes a feature, or a wait for one. */
static int32_t open_feature(int32_t operation, muster_client client, const char *module, uint64_t *made,
                            muster_error *error) {
  struct muster_request r;
  if (made) *made = 0;
  int32_t code = begin(&r, operation, error);
  if (code) return code;
  if (!made) return no_room(&r, error);
  r.module = module;
  if ((code = ask(&r, client, error)) == MUSTER_OK) *made = (uint64_t)muster_forks() << 32 | r.client;
  return code;
}

int32_t muster_feature_open(muster_client client, const char *module, muster_feature *feature, muster_error *error) {
  return open_feature(OP_FEATURE_OPEN, client, module, feature, error);
}

int32_t muster_wait_feature(muster_client client, const char *module, muster_wait *wait, muster_error *error) {
  return open_feature(OP_WAIT_FEATURE, client, module, wait, error);
}

int32_t muster_feature_valid(muster_feature feature, muster_error *error) {
  return simple(OP_FEATURE_VALID, feature, 0, NULL, error);
}

int32_t muster_feature_add(muster_feature feature, int64_t count, muster_error *error) {
  return simple(OP_FEATURE_ADD, feature, count, NULL, error);
}

int32_t muster_feature_close(muster_feature feature, muster_error *error) {
  return simple(OP_FEATURE_CLOSE, feature, 0, NULL, error);
}

int32_t muster_borrow(muster_client client, int64_t until, int64_t timeout_ms, muster_error *error) {
  struct muster_request r;
  int32_t code = begin(&r, OP_BORROW, error);
  r.time = until;
  r.number = timeout_ms;
  return code ? code : ask(&r, client, error);
}

/* device_code reads the code of a client, or of the options of the request. */
static int32_t device_code(struct muster_request *r, muster_client client, const char *portal, muster_device_code *to,
                           muster_error *error) {
  muster_device_code full = {0};
  int32_t code = fits(to, DEVICE_CODE_FIRST, sizeof full, "muster_device_code", &r->error);
  if (code) return end(r, code, error);
  r->module = portal;
  r->device_code = &full;
  if ((code = r->structure ? ask_anew(r, error) : ask(r, client, error)) == MUSTER_OK) give(to, &full);
  r->device_code = NULL;
  return code;
}

int32_t muster_make_device_code(const char *product, const muster_options *options, const char *portal,
                                muster_device_code *code, muster_error *error) {
  struct muster_request r;
  muster_options full = {0};
  int32_t bad = with_options(&r, OP_MAKE_DEVICE_CODE, options ? options : &no_options, &full, error);
  full.product = product;
  return bad ? bad : device_code(&r, 0, portal, code, error);
}

int32_t muster_get_device_code(muster_client client, const char *portal, muster_device_code *code,
                               muster_error *error) {
  struct muster_request r;
  int32_t bad = begin(&r, OP_DEVICE_CODE, error);
  return bad ? bad : device_code(&r, client, portal, code, error);
}

/* add_code counts a code for a client or an adder. */
static int32_t add_code(int32_t operation, uint64_t owner, const char *module, const void *bytes, size_t size,
                        uint32_t *counted, muster_error *error) {
  struct muster_request r;
  if (counted) *counted = 0;
  int32_t code = begin(&r, operation, error);
  if (code) return code;
  if ((!bytes && size) || size > PTRDIFF_MAX) {
    code = fail(&r.error, MUSTER_NULL_ARGUMENT, "there is no code of this size", "pass the address and size of one");
    return end(&r, code, error);
  }
  r.module = module;
  r.structure = (void *)bytes;
  r.size = size;
  code = ask(&r, owner, error);
  if (counted) *counted = r.yes;
  return code;
}

int32_t muster_add_code(muster_client client, const char *module, const void *code, size_t size, uint32_t *counted,
                        muster_error *error) {
  return add_code(OP_ADD_CODE, client, module, code, size, counted, error);
}

int32_t muster_adder_add_code(muster_adder adder, const char *module, const void *code, size_t size,
                              uint32_t *counted, muster_error *error) {
  return add_code(OP_ADDER_ADD_CODE, adder, module, code, size, counted, error);
}

int32_t muster_adder_open(muster_client client, int64_t interval_ms, muster_adder *adder, muster_error *error) {
  struct muster_request r;
  if (adder) *adder = 0;
  int32_t code = begin(&r, OP_ADDER_OPEN, error);
  if (code) return code;
  if (!adder) {
    code = fail(&r.error, MUSTER_NULL_ARGUMENT, "the pointer to the adder is NULL", "pass the address of one");
    return end(&r, code, error);
  }
  r.number = interval_ms;
  if ((code = ask(&r, client, error))) return code;
  *adder = (uint64_t)muster_forks() << 32 | r.client;
  finish_at_exit();
  return MUSTER_OK;
}

/* add_by_core is the first addition of an interval, or one that can't be made in a counter. */
static int32_t add_by_core(muster_adder adder, const char *module, int64_t count, int lend, muster_error *error) {
  struct muster_request r;
  uint64_t word = 0;
  int32_t code = begin(&r, OP_ADDER_ADD, error);
  if (code) return code;
  r.module = module;
  r.number = count;
  r.structure = lend ? muster_counter_claim(adder, module, &word) : NULL;
  code = ask(&r, adder, error);
  if (r.structure) muster_counter_settle(r.structure, word, (int)r.yes);
  return code;
}

int32_t muster_adder_add(muster_adder adder, const char *module, int64_t count, muster_error *error) {
  if (!module) module = "";
  const int lend = adder && adder >> 32 == muster_forks() && count >= 1 && count <= COUNT_MAX;
  const int sized = !error || (error->struct_size >= ERROR_FIRST && error->struct_size <= sizeof *error);
  if (!lend || !sized || !muster_counter_add(adder, module, (uint64_t)count))
    return add_by_core(adder, module, count, lend, error);
  if (error) error->code = error->item[0] = error->text[0] = error->remedy[0] = 0;
  return MUSTER_OK;
}

int32_t muster_adder_flush(muster_adder adder, muster_error *error) {
  return simple(OP_ADDER_FLUSH, adder, 0, NULL, error);
}

int32_t muster_adder_close(muster_adder adder, muster_error *error) {
  return simple(OP_ADDER_CLOSE, adder, 0, NULL, error);
}

#define NAME(code) \
  case MUSTER_##code: return #code;

const char *muster_code_name(int32_t code) {
  switch (code) {
    NAME(OK) NAME(NULL_ARGUMENT) NAME(STRUCT_SIZE) NAME(NOT_UTF8) NAME(BAD_OPTION) NAME(BAD_COUNT) NAME(BAD_TIMEOUT)
    NAME(BAD_LICENSE_KEY) NAME(NEWER_LICENSE_KEY) NAME(BAD_VENDOR_KEY) NAME(UNKNOWN_VENDOR_KEY) NAME(NOT_GENUINE)
    NAME(BAD_CODE)
    NAME(BAD_DIRECTORY) NAME(DISK_FAILED) NAME(SPOOL_FULL) NAME(NEWER_FILES) NAME(TOO_MANY_PROCESSES) NAME(COPIED)
    NAME(CLOSED) NAME(FORKED) NAME(NO_GRANT) NAME(GRANT_OVER) NAME(NO_SUCH_MODULE) NAME(CREDIT_USED) NAME(UNREACHABLE) NAME(SERVER_BUSY)
    NAME(SERVER_CLOCK) NAME(INTERNAL) NAME(NOT_SERVING) NAME(NO_SUCH_PROJECT) NAME(WRONG_PASSWORD) NAME(DOMAIN_MISMATCH)
    NAME(NOTHING_FITS) NAME(BAD_PROJECT_ID) NAME(PRODUCT_MISMATCH) NAME(VERSION_MISMATCH) NAME(DEPLOYMENT_MISMATCH)
    NAME(EDITION_MISMATCH) NAME(EXPIRED) NAME(NOT_YET_EFFECTIVE) NAME(INVALID_ITEM) NAME(VALIDATION_MISMATCH)
    NAME(CHARGE_WAY_MISMATCH) NAME(LIMIT_EXCEEDED) NAME(NO_DEFAULT_PROJECT) NAME(PROJECT_OF_OTHER) NAME(NO_PROJECT_GIVEN)
    NAME(REQUIREMENT_MISSING) NAME(MORE_THAN_QUOTA) NAME(CLONE) NAME(SEAT_FREED) NAME(CLIENT_BLOCKED) NAME(PROJECT_DISABLED)
    NAME(UPDATES_ENDED) NAME(BORROW_NOT_LICENSED) NAME(BORROW_TOO_LONG) NAME(BORROW_FORBIDDEN)
    NAME(TOO_MANY_MACHINES) NAME(NOT_ALLOWED)
  }
  return "UNKNOWN";
}
