/** Licenses an application with a muster server. */
module muster.client {
  requires java.logging;

  exports muster.client;
}
