/* Sends the waiting usage at Ctrl-C, and when the console closes. Windows calls the handlers on a new thread, the
 * newest first, until one returns TRUE. An older one may keep the process running, so the background work goes on. */
#include <windows.h>

#include "core.h"

static BOOL WINAPI at_control(DWORD kind) {
  (void)kind;
  muster_send_all();
  return FALSE;
}

void muster_finish_at_signals(void) {
  static int registered;
  if (!__atomic_exchange_n(&registered, 1, __ATOMIC_SEQ_CST)) SetConsoleCtrlHandler(at_control, TRUE);
}
