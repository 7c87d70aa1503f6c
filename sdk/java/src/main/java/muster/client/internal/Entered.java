package muster.client.internal;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.Platform;
import muster.client.internal.net.Call;
import muster.client.internal.store.LastEntry;
import muster.client.internal.store.Purchase;
import muster.client.internal.wire.ActivationCode;
import muster.client.internal.wire.VendorKeys;

/** The text that a program starts with. With a portal it is kept, and an empty one stands for the last [HOST-4]. */
public final class Entered {
  /** These say nothing about a license. */
  private static final Set<Code> OF_DIRECTORY = EnumSet.of(Code.DISK_FAILED, Code.TOO_MANY_PROCESSES);

  private final boolean empty;
  /** One for each vendor key, and one for the portal: an update may change either of them. None without a portal. */
  private final List<Path> files = new ArrayList<>();
  private String text;
  private Portal portal;
  private Hosted hosted;

  public Entered(String text) {
    this.text = text;
    empty = text.trim().isEmpty();
  }

  /**
   * Finds the license that the text stands for. Without a call, the portal is not asked.
   *
   * @param directory the application's; null for the default
   */
  public void resolve(String address, String vendorKey, String product, Path directory, Platform platform, Call call) {
    portal = new Portal(address, platform);
    Path folder = directory == null ? Setup.defaultParent(platform) : directory;
    if (!vendorKey.isEmpty()) {
      new VendorKeys(vendorKey).inHex().forEach(key -> files.add(LastEntry.fileIn(folder, product, key)));
    }
    files.add(LastEntry.fileIn(folder, product, portal.address));
    LastEntry last = LastEntry.read(files);
    text = empty ? last.licenseKey : text;
    if (!isKey(text)) {
      Path own = Purchase.fileIn(folder, product, portal.address);
      Path formerFile = Purchase.fileIn(folder, product, last.portal);
      Purchase former = Purchase.read(formerFile);
      if (empty && former == null && Purchase.read(own) == null) {
        files.forEach(LastEntry::checkReadable);
        LastEntry.checkReadable(own);
        LastEntry.checkReadable(formerFile);
      }
      hosted = Hosted.find(text, portal, own, former == null ? null : former.moved(last.portal, portal.address), call);
    }
  }

  /** Whether a text has a license key or a device license, also a damaged one. */
  public static boolean isKey(String text) {
    return ActivationCode.find(text) == null && ActivationCode.isKey(text);
  }

  /** Null unless the text stands for an activation code. */
  public Hosted hosted() {
    return hosted;
  }

  public String licenseKey() {
    return hosted == null ? text : hosted.licenseKey();
  }

  /** Whether the text itself has an activation code. */
  public boolean hasCode() {
    return hosted != null && !empty;
  }

  /** Follows a start, whose failure may be null. A key is kept if it works, or if it only lacks room. */
  public void keep(RuntimeException failure, Consumer<MusterException> problems) {
    boolean keeps = hosted == null ? failure == null || lacksRoom(failure) : hosted.keepNew(problems);
    if (portal == null || !keeps) {
      return;
    }
    try {
      new LastEntry(portal.address, hosted == null ? text : "").write(files);
    } catch (IOException e) { // work goes on without the files
      problems.accept(Faults.of(Code.DISK_FAILED, "the entered license can't be kept in " + files.get(0), e));
    }
  }

  /** No portal can replace a kept key that fails. The error is then BAD_CODE, so the program asks its user again. */
  public RuntimeException explain(RuntimeException failure) {
    boolean keptKey = empty && hosted == null;
    if (!keptKey || !(failure instanceof MusterException) || lacksRoom(failure)
        || OF_DIRECTORY.contains(((MusterException) failure).code())) {
      return failure;
    }
    return new MusterException(Code.BAD_CODE, String.format(Sentences.KEPT_KEY_FAILS, failure.getMessage()),
        Sentences.KEPT_KEY_FAILS_REMEDY, "");
  }

  private static boolean lacksRoom(RuntimeException failure) {
    return failure instanceof MusterException && Hosted.NO_ROOM.contains(((MusterException) failure).code());
  }
}
