/** Licenses an application with a muster server. Begin with {@link muster.client.Client}. */
package muster.client;
