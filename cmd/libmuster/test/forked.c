/* forked DIRECTORY: where no second copy of the library can be loaded, a forked child gets errors,
 * and its parent goes on. It counts 1. */
#include <sys/wait.h>
#include <unistd.h>

#include "test.h"

int main(int argc, char **argv) {
  CHECK(argc == 2);
  muster_client parents = granted(argv[1]), own;
  pid_t child = fork();
  if (child == 0) {
    muster_options options = reader(argv[1]);
    WANT(MUSTER_FORKED, muster_add(parents, "QR", 1, &error));
    WANT(MUSTER_FORKED, muster_open(&options, &own, &error));
    exit(0);
  }
  int status;
  CHECK(waitpid(child, &status, 0) == child && status == 0);
  WANT(MUSTER_OK, muster_add(parents, "QR", 1, &error));
  WANT(MUSTER_OK, muster_send(parents, 0, &error));
  WANT(MUSTER_OK, muster_close(parents, 0, &error));
  return 0;
}
