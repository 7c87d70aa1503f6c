package muster.client;

import muster.client.internal.Session;
import muster.client.internal.Setup;
import muster.client.internal.Standing;

/** {@link Client#check} for a device license: there is no server to test, so it reports on the license. */
final class DeviceCheck {
  private DeviceCheck() {}

  static Diagnosis of(Setup setup, Options options) {
    try {
      if (!setup.completeUse()) {
        return new Diagnosis("The device license is whole. Give the vendor key to verify it.", null);
      }
      Standing standing = standingOf(options.inDirectory(setup));
      if (!standing.valid()) {
        throw standing.reason();
      }
      Grant grant = new Grant(standing.grant);
      return new Diagnosis("The device license for " + standing.grant.itemName() + " holds on this device until "
          + grant.activeUntil + (standing.left < 0 ? "."
              : ", with " + standing.left + (standing.left == 1 ? " use left." : " uses left.")), null);
    } catch (MusterException e) {
      return new Diagnosis("An application gets no license: " + e.text() + ".", e);
    }
  }

  private static Standing standingOf(Setup setup) {
    Session session = new Session(setup, problem -> { });
    try {
      return session.standing();
    } finally {
      session.close();
    }
  }
}
