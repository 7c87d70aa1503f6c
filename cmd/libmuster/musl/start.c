/* Starts the Go runtime under musl. The runtime expects the program's arguments, environment and
 * auxiliary vector as arguments of its constructor. glibc passes them; musl passes nothing, and the
 * runtime would crash. So build.sh moves that constructor to the section muster_runtime, and this
 * one calls it with a list in the kernel's layout. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>

extern char **environ;
extern void (*const __start_muster_runtime[])(int, char **) __attribute__((visibility("hidden")));

static const unsigned long wanted[] = {AT_PAGESZ, AT_HWCAP, AT_HWCAP2, AT_SECURE, AT_SYSINFO_EHDR};
enum { WANTED = sizeof wanted / sizeof *wanted };

/* After the constructor of signals_linux.c that blocks signals, and before the one that unblocks them. */
__attribute__((constructor(102))) static void start_runtime(void) {
  size_t variables = 0;
  while (environ && environ[variables]) variables++;
  /* The runtime keeps the list. Each of its three parts ends with zeros. */
  char **list = calloc(2 + variables + 1 + 2 * (WANTED + 1), sizeof *list);
  if (!list) abort();
  list[0] = "libmuster";
  if (variables) memcpy(list + 2, environ, variables * sizeof *list);
  char **pair = list + 2 + variables + 1;
  for (size_t i = 0; i < WANTED; i++) {
    *pair++ = (char *)(uintptr_t)wanted[i];
    *pair++ = (char *)(uintptr_t)getauxval(wanted[i]);
  }
  __start_muster_runtime[0](1, list);
}
