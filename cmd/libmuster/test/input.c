/* Bad input gets an error of its own, and never ends the host. Argument: a directory. */
#include <limits.h>

#include "test.h"

static void options(const char *directory) {
  muster_client c = 7;
  muster_options good = reader(directory), o;
#define BAD(code, field, value)                      \
  o = good;                                          \
  o.field = value;                                   \
  WANT(code, muster_open(&o, &c, &error));           \
  CHECK(c == 0)
  WANT(MUSTER_NULL_ARGUMENT, muster_open(NULL, &c, &error));
  WANT(MUSTER_NULL_ARGUMENT, muster_open(&good, NULL, &error));
  BAD(MUSTER_STRUCT_SIZE, struct_size, 0);
  BAD(MUSTER_STRUCT_SIZE, struct_size, sizeof o + 8);
  BAD(MUSTER_STRUCT_SIZE, struct_size, UINT32_MAX);
  BAD(MUSTER_STRUCT_SIZE, struct_size, sizeof o - 3); /* half a pointer */
  BAD(MUSTER_BAD_OPTION, directory, NULL);
  BAD(MUSTER_BAD_OPTION, product, "");
  BAD(MUSTER_BAD_OPTION, charge_way, "by-the-pound");
  BAD(MUSTER_BAD_OPTION, client_uuid, "me");
  BAD(MUSTER_BAD_OPTION, copied, 3);
  BAD(MUSTER_BAD_OPTION, label, "two\nlines");
  char text[301] = "";
  memset(text, 'x', sizeof text - 1);
  BAD(MUSTER_BAD_OPTION, product, text);
  BAD(MUSTER_BAD_OPTION, modules, text);
  BAD(MUSTER_NOT_UTF8, product, "Gr\xf6\xdf" "e");
  BAD(MUSTER_NOT_UTF8, directory, "\xff");
  BAD(MUSTER_BAD_LICENSE_KEY, license_key, "muster1-nonsense");
  BAD(MUSTER_NEWER_LICENSE_KEY, license_key, getenv("NEWER_LICENSE_KEY"));
  BAD(MUSTER_BAD_VENDOR_KEY, vendor_key, "muster vendor key\nVendor: A");
  BAD(MUSTER_BAD_VENDOR_KEY, vendor_key, "no key at all");
  BAD(MUSTER_BAD_DIRECTORY, directory, "/proc/muster");
  BAD(MUSTER_BAD_DIRECTORY, directory, "/dev/null/muster");
  o = good; /* of an application that was built before options had a label */
  o.struct_size = offsetof(muster_options, label);
  o.label = "two\nlines";
  WANT(MUSTER_OK, muster_open(&o, &c, &error));
  WANT(MUSTER_OK, muster_close(c, 0, &error));
}

static void calls(const char *directory) {
  muster_options o = reader(directory);
  muster_grant grant = {.struct_size = sizeof grant};
  muster_state state = {.struct_size = sizeof state};
  muster_error small = {.struct_size = 8};
  muster_client c;
  char name[256], tiny[2];
  WANT(MUSTER_OK, muster_open(&o, &c, &error));
  WANT(MUSTER_NO_GRANT, muster_valid(c, &error));
  WANT(MUSTER_NO_GRANT, muster_add(c, "QR", 1, &error));
  WANT(MUSTER_NO_GRANT, muster_get_grant(c, &grant, &error));
  WANT(MUSTER_BAD_TIMEOUT, muster_check_in(c, -1, &error));
  WANT(MUSTER_BAD_TIMEOUT, muster_check_in(c, INT64_MAX, &error));
  CHECK(muster_check_in(c, 0, &small) == MUSTER_STRUCT_SIZE);
  WANT(MUSTER_OK, muster_check_in(c, 0, &error));
  WANT(MUSTER_OK, muster_valid(c, &error));
  CHECK(muster_valid(c, NULL) == MUSTER_OK);
  int64_t counts[] = {0, -1, INT64_MIN /* 2^63 */, INT64_MAX, (1 << 30) + 1};
  for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) WANT(MUSTER_BAD_COUNT, muster_add(c, "QR", counts[i], &error));
  WANT(MUSTER_NOT_UTF8, muster_add(c, "\xc3", 1, &error));
  WANT(MUSTER_NO_SUCH_MODULE, muster_add(c, "Größe", 1, &error));
  WANT(MUSTER_NULL_ARGUMENT, muster_get_grant(c, NULL, &error));
  WANT(MUSTER_NULL_ARGUMENT, muster_get_state(c, NULL, &error));
  WANT(MUSTER_NULL_ARGUMENT, muster_module(c, 0, NULL, 5, &error));
  WANT(MUSTER_OK, muster_get_grant(c, &grant, &error));
  CHECK(grant.struct_size == sizeof grant && grant.modules == 3 && !strcmp(grant.item_id, "scans") && !strcmp(grant.charge_way, "scan"));
  WANT(MUSTER_OK, muster_module(c, 2, name, sizeof name, &error));
  CHECK(!strcmp(name, "PDF417"));
  WANT(MUSTER_OK, muster_module(c, 2, tiny, sizeof tiny, &error));
  CHECK(!strcmp(tiny, "P"));
  WANT(MUSTER_NO_SUCH_MODULE, muster_module(c, 3, name, sizeof name, &error));
  WANT(MUSTER_OK, muster_add(c, "PDF417", 1 << 30, &error));
  WANT(MUSTER_OK, muster_add(c, NULL, 2, &error));
  WANT(MUSTER_OK, muster_get_state(c, &state, &error));
  CHECK(state.unsent == (1 << 30) + 2 && !*state.damaged && strlen(state.client_uuid) == 36 && state.now_ms > 0);
  WANT(MUSTER_OK, muster_problem(c, &error));
  WANT(MUSTER_OK, muster_release(c, 0, &error));
  WANT(MUSTER_NO_GRANT, muster_valid(c, &error));
  WANT(MUSTER_OK, muster_close(c, 5000, &error));
  muster_client gone[] = {c, 0, 1, UINT64_MAX, c + 1};
  for (size_t i = 0; i < sizeof gone / sizeof *gone; i++) {
    WANT(MUSTER_CLOSED, muster_close(gone[i], 0, &error));
    WANT(MUSTER_CLOSED, muster_add(gone[i], "QR", 1, &error));
    WANT(MUSTER_CLOSED, muster_check_in(gone[i], 0, &error));
    WANT(MUSTER_CLOSED, muster_get_state(gone[i], &state, &error));
  }
}

static void checks(void) {
  static muster_diagnosis d = {.struct_size = sizeof d}, unsized;
  const char *key = getenv("LICENSE_KEY");
  muster_options other = {.struct_size = sizeof other, .product = "Other"};
  muster_client c;
  WANT(MUSTER_OK, muster_check(key, NULL, 0, &d, &error));
  CHECK(d.ok && !*d.step && strstr(d.report, "passed   handshake") && strstr(d.report, d.summary));
  WANT(MUSTER_OK, muster_check(key, &other, 0, &d, &error));
  CHECK(!d.ok && !strcmp(d.step, "project") && d.code == MUSTER_PRODUCT_MISMATCH && *d.remedy);
  WANT(MUSTER_BAD_OPTION, muster_check(NULL, NULL, 0, &d, &error));
  WANT(MUSTER_BAD_TIMEOUT, muster_check(key, NULL, -1, &d, &error));
  WANT(MUSTER_NULL_ARGUMENT, muster_check(key, NULL, 0, NULL, &error));
  WANT(MUSTER_STRUCT_SIZE, muster_check(key, NULL, 0, &unsized, &error));
  WANT(MUSTER_BAD_OPTION, muster_start_client(NULL, NULL, NULL, NULL, &c, &error));
  WANT(MUSTER_NULL_ARGUMENT, muster_start_client(key, "", "Reader", NULL, NULL, &error));
}

int main(int argc, char **argv) {
  CHECK(argc == 2 && muster_abi_version() == MUSTER_ABI_VERSION && *muster_version());
  CHECK(!strcmp(muster_code_name(120), "LIMIT_EXCEEDED") && !strcmp(muster_code_name(-5), "UNKNOWN"));
  options(argv[1]);
  calls(argv[1]);
  checks();
  return 0;
}
