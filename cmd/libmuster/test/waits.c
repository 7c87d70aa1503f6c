/* Waiting for a seat, and wrong calls of the functions for terms and device codes. The item Kiosk has one seat. */
#include <pthread.h>

#include "test.h"

static void *close_wait(void *wait) {
  WANT(MUSTER_OK, muster_wait_close(*(muster_wait *)wait, &error));
  return NULL;
}

static void in_queue(muster_wait wait) {
  muster_progress progress = {.struct_size = sizeof progress};
  while (!progress.position) WANT(MUSTER_OK, muster_wait_next(wait, 0, &progress, &error));
  CHECK(progress.position == 1 && !progress.granted);
}

static void ended_waits(const muster_options *o) {
  muster_client c;
  muster_wait wait;
  muster_progress progress = {.struct_size = sizeof progress};
  pthread_t other;
  WANT(MUSTER_OK, muster_wait_start(o->license_key, o->vendor_key, o->product, o, &wait, &error));
  in_queue(wait);
  CHECK(!pthread_create(&other, NULL, close_wait, &wait));
  WANT(MUSTER_CLOSED, muster_wait_next(wait, 60000, &progress, &error));
  CHECK(!pthread_join(other, NULL));
  WANT(MUSTER_CLOSED, muster_wait_close(wait, &error));

  WANT(MUSTER_OK, muster_open(o, &c, &error));
  WANT(MUSTER_OK, muster_wait_check_in(c, 600000, 0, &wait, &error));
  in_queue(wait);
  WANT(MUSTER_OK, muster_close(c, 0, &error));
  WANT(MUSTER_CLOSED, muster_wait_next(wait, 60000, &progress, &error));
  WANT(MUSTER_OK, muster_wait_close(wait, &error));
}

static void wrong_calls(muster_client c, muster_options o) {
  static muster_device_code code = {.struct_size = sizeof code}, unsized;
  muster_value value = {.struct_size = sizeof value};
  muster_wait wait;
  WANT(MUSTER_BAD_TIMEOUT, muster_wait_check_in(c, -1, 0, &wait, &error));
  WANT(MUSTER_NULL_ARGUMENT, muster_wait_check_in(c, 1, 0, NULL, &error));
  WANT(MUSTER_NULL_ARGUMENT, muster_wait_next(1, 0, NULL, &error));
  WANT(MUSTER_CLOSED, muster_wait_close(c, &error));
  WANT(MUSTER_BAD_OPTION, muster_borrow(c, INT64_MIN, 0, &error));
  WANT(MUSTER_BORROW_NOT_LICENSED, muster_borrow(c, INT64_MAX, 0, &error));
  WANT(MUSTER_BAD_OPTION, muster_get_value(c, 0, &value, &error));
  WANT(MUSTER_NULL_ARGUMENT, muster_get_remaining(c, NULL, &error));
  WANT(MUSTER_STRUCT_SIZE, muster_get_device_code(c, NULL, &unsized, &error));
  WANT(MUSTER_BAD_OPTION, muster_get_device_code(c, "no address", &code, &error));
  WANT(MUSTER_BAD_OPTION, muster_make_device_code(NULL, &o, NULL, &code, &error));
  o.released = "yesterday";
  WANT(MUSTER_BAD_OPTION, muster_open(&o, &c, &error));
}

int main(int count, char **args) {
  CHECK(count == 3);
  muster_options o = reader(args[1]);
  muster_client holder, c;
  o.product = "Kiosk";
  o.modules = NULL;
  o.license_key = getenv("KIOSK_KEY");
  WANT(MUSTER_OK, muster_start_client(o.license_key, o.vendor_key, o.product, &o, &holder, &error));
  wrong_calls(holder, o);
  o.directory = args[2];
  o.wait_for_seat_ms = 600000;
  ended_waits(&o);
  o.wait_for_seat_ms = 200;
  WANT(MUSTER_LIMIT_EXCEEDED, muster_start_client(o.license_key, o.vendor_key, o.product, &o, &c, &error));
  return 0;
}
