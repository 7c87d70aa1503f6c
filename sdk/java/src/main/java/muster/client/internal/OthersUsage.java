package muster.client.internal;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.net.Call;
import muster.client.internal.net.Link;
import muster.client.internal.store.Directory;
import muster.client.internal.store.Projects;
import muster.client.internal.store.Store;
import muster.client.internal.wire.LicenseKey;
import muster.client.internal.wire.Request;
import muster.client.internal.wire.User;

/** The usage outside of a device's own state: of native SDKs, other users, machines and projects. */
final class OthersUsage {
  private static final Set<Code> KEY_REFUSALS =
      EnumSet.of(Code.NO_SUCH_PROJECT, Code.WRONG_PASSWORD, Code.PROJECT_DISABLED);

  private final Device device;
  private final Directory directory;
  /** Null unless the directory is a default one. */
  private final Projects projects;

  OthersUsage(Device device, Directory directory) {
    this.device = device;
    this.directory = directory;
    projects = device.setup.projects();
  }

  boolean waitsInOtherDirectories() {
    List<Directory> found = new ArrayList<>();
    if (projects != null) {
      projects.eachWithUsage(directory, device.store, (other, key) -> found.add(other));
    }
    return !found.isEmpty();
  }

  /** The refusals of other users, machines and projects say nothing about this application's license. */
  void send(Call call, Link link, List<MusterException> refusals) {
    if (directory.unsentElsewhere(device.store) > 0) {
      link.exchange(call, new Request(Request.PING));
      directory.sendElsewhere(device.store, (store, uuid) -> {
        boolean ours = Arrays.equals(uuid, device.uuid) || device.setup.user == null && !User.is(uuid);
        try {
          sendState(call, store, uuid, device.setup.key, ours ? refusals : new ArrayList<>());
        } catch (MusterException e) {
          if (ours || !Hosted.isRefusal(e)) {
            throw e;
          }
        }
      });
    }
    if (projects != null) {
      projects.eachWithUsage(directory, device.store, (other, key) -> {
        link.exchange(call, new Request(Request.PING));
        sendDirectory(call, other, key);
      });
    }
  }

  private void sendDirectory(Call call, Directory other, LicenseKey key) {
    try {
      other.sendElsewhere(device.store, (store, uuid) -> sendState(call, store, uuid, key, new ArrayList<>()));
    } catch (MusterException e) {
      if (Faults.isAway(e)) {
        throw e;
      } else if (KEY_REFUSALS.contains(e.code())) {
        projects.forgetKey(key);
      }
    }
  }

  private void sendState(Call call, Store store, byte[] uuid, LicenseKey key, List<MusterException> refusals) {
    Link link = new Link(device.setup.platform, key, uuid, device.clock::listen);
    Sender sender = new Sender(new Device(device.setup, directory.machine, store, uuid, device.clock), link);
    try {
      sender.send(call);
    } finally {
      refusals.addAll(sender.takeRefusals());
      link.close();
      link.hangUp();
    }
  }
}
