/** The work behind {@link muster.client.Client}. Applications do not use this package; it may change in any version. */
package muster.client.internal;
