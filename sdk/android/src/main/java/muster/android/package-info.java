/** Licenses an Android app with a muster server. Begin with {@link muster.android.Muster}. */
package muster.android;
