/* An application with an add-on: it holds the module CFD only while it solves. */
#include <muster.h>
#include <stdio.h>
#include <stdlib.h>

static int fail(const muster_error *error) {
  fprintf(stderr, "solver: %s: %s\n", error->text, error->remedy);
  return 1;
}

int main(void) {
  muster_error error = {.struct_size = sizeof error};
  muster_options options = {.struct_size = sizeof options, .version = 3};
  muster_client client;
  if (muster_start_client(getenv("LICENSE_KEY"), getenv("VENDOR_KEY"), "Cad", &options, &client, &error))
    return fail(&error);

  muster_feature cfd;
  if (muster_feature_open(client, "CFD", &cfd, &error)) return fail(&error);
  if (muster_feature_valid(cfd, NULL) == MUSTER_OK) puts("solving");
  muster_feature_close(cfd, NULL);
}
