/**
 * The way to a server: connections, datagrams, proxies, tickets, other addresses and retries (PROTOCOL.md, sections
 * 2, 4 and 11). Applications do not use this package; it may change in any version.
 */
package muster.client.internal.net;
