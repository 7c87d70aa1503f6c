/* An application for a laptop. Without a license key it shows its device code. With one it waits for a seat, and
 * borrows it for a week. */
#include <muster.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static int fail(const muster_error *error) {
  fprintf(stderr, "travel: %s: %s\n", error->text, error->remedy);
  return 1;
}

int main(void) {
  const char *license_key = getenv("LICENSE_KEY"), *vendor_key = getenv("VENDOR_KEY");
  muster_error error = {.struct_size = sizeof error};
  if (!license_key || !*license_key) {
    static muster_device_code code = {.struct_size = sizeof code};
    if (muster_make_device_code("Cad", NULL, "https://licenses.example", &code, &error)) return fail(&error);
    printf("%s\n%s", code.text, code.terminal);
    return 0;
  }

  muster_options options = {.struct_size = sizeof options, .version = 3, .released = "2026-03-01"};
  options.wait_for_seat_ms = 10 * 60 * 1000;
  muster_wait wait;
  muster_progress progress = {.struct_size = sizeof progress};
  if (muster_wait_start(license_key, vendor_key, "Cad", &options, &wait, &error)) return fail(&error);
  while (!progress.granted && !muster_wait_next(wait, 0, &progress, &error))
    if (progress.position) fprintf(stderr, "position %u in the queue\n", progress.position);
  muster_wait_close(wait, NULL);
  if (!progress.granted) return fail(&error);

  muster_value value = {.struct_size = sizeof value};
  for (uint32_t i = 0; !muster_get_value(progress.client, i, &value, NULL); i++)
    printf("%s=%s\n", value.name, value.text);
  muster_grant grant = {.struct_size = sizeof grant};
  if (muster_get_grant(progress.client, &grant, &error)) return fail(&error);
  if (grant.device_license) return 0;
  if (muster_borrow(progress.client, time(NULL) + 7 * 86400, 0, &error)) return fail(&error);
  puts("borrowed");
}
