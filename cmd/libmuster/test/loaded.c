/* loaded LIBRARY DIRECTORY: loads the library by dlopen, as Python and .NET do, and counts 1. */
#include <dlfcn.h>

#include "test.h"

#define CALL(function, ...) CHECK(((__typeof__(function) *)dlsym(library, #function))(__VA_ARGS__, NULL) == MUSTER_OK)

int main(int argc, char **argv) {
  CHECK(argc == 3);
  void *library = dlopen(argv[1], RTLD_NOW);
  if (!library) {
    puts(dlerror());
    return 1;
  }
  muster_options options = reader(argv[2]);
  muster_client client;
  CALL(muster_open, &options, &client);
  CALL(muster_check_in, client, 0);
  CALL(muster_add, client, "QR", 1);
  CALL(muster_send, client, 0);
  CALL(muster_close, client, 0);
  return 0;
}
