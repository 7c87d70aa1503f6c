/**
 * The {@link muster.client.Platform} of a JVM on Linux, Windows, macOS and other systems. Applications do not use this
 * package; it may change in any version.
 */
package muster.client.internal.host;
