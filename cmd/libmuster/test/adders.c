/* Adders, codes and events. libmuster_test.go compares what the server has counted. */
#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

#include "test.h"

static muster_adder adder;

static void *add_often(void *module) {
  for (int i = 0; i < 500000; i++) CHECK(muster_adder_add(adder, module, 1, NULL) == MUSTER_OK);
  return NULL;
}

static void threads(muster_client c) {
  char *modules[] = {"QR", "1D", "", NULL};
  pthread_t all[8];
  WANT(MUSTER_OK, muster_adder_open(c, 1, &adder, &error));
  for (int i = 0; i < 8; i++) CHECK(!pthread_create(&all[i], NULL, add_often, modules[i % 4]));
  for (int i = 0; i < 8; i++) CHECK(!pthread_join(all[i], NULL));
  WANT(MUSTER_OK, muster_adder_close(adder, &error));
  WANT(MUSTER_CLOSED, muster_adder_add(adder, "QR", 1, &error));
}

/* More adders than there are counters. Closing their client writes their sums. */
static void many(muster_client c) {
  for (int i = 0; i < 300; i++) {
    WANT(MUSTER_OK, muster_adder_open(c, 86400000, &adder, &error));
    WANT(MUSTER_OK, muster_adder_add(adder, "QR", 1, &error));
  }
  WANT(MUSTER_OK, muster_close(c, 0, &error));
  WANT(MUSTER_CLOSED, muster_adder_add(adder, "QR", 1, &error));
}

static void wrong_calls(muster_client c) {
  muster_adder none;
  muster_event unsized = {0};
  WANT(MUSTER_BAD_TIMEOUT, muster_adder_open(c, -1, &none, &error));
  WANT(MUSTER_NULL_ARGUMENT, muster_adder_open(c, 0, NULL, &error));
  WANT(MUSTER_CLOSED, muster_adder_add(0, "QR", 1, &error));
  WANT(MUSTER_CLOSED, muster_adder_add(c, "QR", 1, &error));
  WANT(MUSTER_BAD_COUNT, muster_adder_add(adder, "QR", 0, &error));
  WANT(MUSTER_BAD_COUNT, muster_adder_add(adder, "QR", (1 << 30) + 1, &error));
  WANT(MUSTER_NO_SUCH_MODULE, muster_adder_add(adder, "Aztec", 1, &error));
  WANT(MUSTER_NULL_ARGUMENT, muster_add_code(c, "QR", NULL, 1, NULL, &error));
  WANT(MUSTER_STRUCT_SIZE, muster_next_event(c, 1, &unsized, &error));
}

static void codes_and_events(muster_client c) {
  uint32_t counted;
  muster_event event = {.struct_size = sizeof event};
  WANT(MUSTER_OK, muster_add_code(c, "QR", "a\0b", 3, &counted, &error));
  CHECK(counted);
  WANT(MUSTER_OK, muster_adder_add_code(adder, "QR", "a\0c", 3, &counted, &error));
  CHECK(counted);
  WANT(MUSTER_OK, muster_adder_add_code(adder, "QR", "a\0c", 3, &counted, &error));
  CHECK(!counted);
  WANT(MUSTER_OK, muster_next_event(c, 0, &event, &error)); /* this client began with the grant of the last */
  CHECK(event.kind == MUSTER_EVENT_RENEWED && !strcmp(event.name, "renewed") && *event.text);
  WANT(MUSTER_OK, muster_next_event(c, 1, &event, &error));
  CHECK(event.kind == MUSTER_EVENT_NONE);
}

int main(int count, char **args) {
  int status;
  CHECK(count == 2);
  muster_client c = granted(args[1]);
  threads(c);
  many(c);
  c = granted(args[1]);
  WANT(MUSTER_OK, muster_adder_open(c, 86400000, &adder, &error));
  for (int i = 0; i < 7; i++) WANT(MUSTER_OK, muster_adder_add(adder, "QR", 1, &error));
  wrong_calls(c);
  codes_and_events(c);
  if (fork() == 0) { /* the parent's sums count once */
    WANT(MUSTER_FORKED, muster_adder_add(adder, "QR", 1, &error));
    exit(0);
  }
  CHECK(wait(&status) > 0 && status == 0);
  return 0; /* exit writes the sums */
}
