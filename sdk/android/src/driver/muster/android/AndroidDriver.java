package muster.android;

import android.content.Context;
import java.io.IOException;
import java.security.Security;
import muster.client.Driver;

/**
 * The classes of the AAR for the conformance suite. That starts and kills thousands of processes, and Robolectric needs
 * ten seconds for each. So here the framework has stand-ins, which give the clock and the id of this machine. The
 * platform has no curves, as on Android up to version 12.
 */
public final class AndroidDriver {
  public static void main(String[] args) throws IOException {
    Security.removeProvider("SunEC");
    // The suite makes several devices on one machine, by their directories.
    new Driver("Android", plain -> Muster.options(new Context()).clientUuid("").validation("")).run();
  }
}
