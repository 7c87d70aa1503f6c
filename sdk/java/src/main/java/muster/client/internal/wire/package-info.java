/**
 * The bytes of PROTOCOL.md: license keys, the handshake, records, messages and grants. Nothing here has a clock, a
 * socket or a file. Applications do not use this package; it may change in any version.
 */
package muster.client.internal.wire;
