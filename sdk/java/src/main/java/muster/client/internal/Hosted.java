package muster.client.internal;

import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.net.Call;
import muster.client.internal.store.Purchase;
import muster.client.internal.wire.ActivationCode;

/**
 * A license on a server of the vendor [HOST-4]. Its key comes from the portal. When a call to the host fails, the
 * portal is asked again: it has a new key, or a sentence for the buyer.
 */
public final class Hosted {
  /** These come from a host that serves the license. */
  private static final Set<Code> SERVED = EnumSet.of(Code.LIMIT_EXCEEDED, Code.MORE_THAN_QUOTA, Code.UPDATES_ENDED,
      Code.CLONE, Code.SEAT_FREED, Code.CLIENT_BLOCKED, Code.BORROW_NOT_LICENSED, Code.BORROW_TOO_LONG,
      Code.BORROW_FORBIDDEN, Code.TOO_MANY_MACHINES, Code.NOT_ALLOWED);
  /** These say nothing against the code. */
  static final Set<Code> NO_ROOM = EnumSet.of(Code.LIMIT_EXCEEDED, Code.TOO_MANY_MACHINES, Code.NOT_ALLOWED);

  private final Portal portal;
  private final Path file;
  private volatile Purchase purchase;
  /** The file has this code. */
  private volatile boolean kept;
  /** When the portal was asked since the last grant, by the server's clock. The key is the host's refusal. */
  private final Map<Code, Long> asked = new ConcurrentHashMap<>();
  /** Since the last grant: the portal's reply, and why the host gives no grant in the buyer's words. */
  private volatile Portal.Reply verdict;
  private volatile MusterException refusal;
  private volatile boolean calling;
  private volatile boolean closing;

  private Hosted(Portal portal, Path file, Purchase purchase, boolean kept) {
    this.portal = portal;
    this.file = file;
    this.purchase = purchase;
    this.kept = kept;
  }

  /**
   * The license of the code in a text, or of the kept code if the text is empty. Null if the text has a new code and
   * there is no call to ask with.
   *
   * @param former the purchase under the portal that the program named before; null for none
   */
  static Hosted find(String text, Portal portal, Path file, Purchase former, Call call) {
    String code = ActivationCode.find(text);
    if (code == null && !text.isEmpty()) {
      throw new MusterException(Code.BAD_CODE, Sentences.CODE_MISTYPED,
          String.format(Sentences.CODE_MISTYPED_REMEDY, portal.address), "");
    }
    Purchase own = Purchase.read(file);
    Purchase stored = own == null ? former : own;
    if (stored != null && (code == null || code.equals(stored.code))) {
      return new Hosted(portal, file, stored, own != null);
    } else if (code == null) {
      throw new MusterException(Code.BAD_CODE, Sentences.CODE_MISSING, Sentences.CODE_MISSING_REMEDY, "");
    }
    return call == null ? null : new Hosted(portal, file, fetch(portal, call, code), false);
  }

  private static Purchase fetch(Portal portal, Call call, String code) {
    Portal.Reply reply = portal.ask(call, call.remaining(), code);
    if (reply.error != null) {
      throw reply.error;
    }
    return reply.purchase;
  }

  public String licenseKey() {
    return purchase.licenseKey;
  }

  /**
   * Keeps a code that was entered, unless the host has refused it, as one of another product. The code of a full
   * license is kept: the buyer frees a device, and starts again. It returns whether the code is accepted.
   */
  synchronized boolean keepNew(Consumer<MusterException> problems) {
    MusterException refused = refusal;
    boolean accepted = refused == null || NO_ROOM.contains(refused.code());
    if (accepted && !kept) {
      kept = true;
      write(problems);
    }
    return accepted;
  }

  /** A code that another process has kept since stays in the file. */
  private synchronized void update(Purchase next, Consumer<MusterException> problems) {
    purchase = next;
    Purchase there = Purchase.read(file);
    if (kept && (there == null || there.code.equals(next.code))) {
      write(problems);
    }
  }

  /** Writes the file again if it was deleted with the directory. */
  synchronized void restore(Consumer<MusterException> problems) {
    if (kept && Purchase.read(file) == null) {
      write(problems);
    }
  }

  private void write(Consumer<MusterException> problems) {
    try {
      purchase.write(file);
    } catch (IOException e) { // work goes on without the file
      problems.accept(Faults.of(Code.DISK_FAILED, "the activation code can't be kept in " + file, e));
    }
  }

  Buyer buyer() {
    return new Buyer(purchase, refusal, calling);
  }

  /** Forgets what was refused before a new grant. */
  void granted() {
    verdict = null;
    refusal = null;
    asked.clear();
  }

  /** The portal is not asked any more: the program ends. */
  void prepareClose() {
    closing = true;
  }

  boolean closing() {
    return closing;
  }

  /** Runs work with the host. If that fails, it asks the portal, and runs the work again with a new key. */
  void contact(Session session, Call call, Runnable work) {
    boolean shortened = call.triesAgain() && mayAsk(Code.UNREACHABLE, session.standing());
    calling = true;
    try {
      MusterException failure = attempt(shortened ? () -> call.briefly(work) : work);
      if (failure != null && (askPortal(session, call, failure) || shortened && Faults.isAway(failure))) {
        failure = attempt(work);
      }
      if (failure != null) {
        throw judge(session, failure);
      }
    } finally {
      calling = false;
    }
  }

  private static MusterException attempt(Runnable work) {
    try {
      work.run();
      return null;
    } catch (MusterException e) {
      return e;
    }
  }

  static boolean isRefusal(MusterException error) {
    return error.number() > Code.NOT_SERVING.number;
  }

  private static boolean portalMayHelp(MusterException error) {
    Code code = error.code();
    return code == Code.UNREACHABLE || code == Code.NOT_SERVING || isRefusal(error) && !SERVED.contains(code);
  }

  /** The long pause is kept on disk, since it also holds for programs that start often. */
  private boolean mayAsk(Code after, Standing standing) {
    long since = Math.abs(System.currentTimeMillis() - purchase.asked * 1000);
    boolean idle = standing.borrows() || standing.valid() && since < Timing.PORTAL_IDLE_MILLIS;
    Long last = asked.get(after);
    return !closing && !(after == Code.UNREACHABLE && idle)
        && (last == null || Math.abs(standing.now - last) >= Timing.RETRY_MAX_MILLIS);
  }

  /** Takes over what the portal says of the code, and returns whether the host is worth another try. */
  private boolean askPortal(Session session, Call call, MusterException failure) {
    Code after = isRefusal(failure) ? failure.code() : Code.UNREACHABLE;
    if (!portalMayHelp(failure) || call.remaining() == 0 || !mayAsk(after, session.standing())) {
      return false;
    }
    asked.put(after, session.standing().now);
    if (after == Code.UNREACHABLE) {
      update(purchase.askedAt(System.currentTimeMillis() / 1000), session.problems);
    }
    Portal.Reply reply = portal.ask(call, Math.min(Timing.CALL_TIMEOUT_MILLIS, call.remaining()) / 2, purchase.code);
    verdict = reply.isSilent() ? verdict : reply;
    if (reply.purchase == null || reply.purchase.licenseKey.equals(purchase.licenseKey)) {
      return false;
    }
    session.rekey(reply.purchase.licenseKey);
    update(purchase.updatedBy(reply.purchase), session.problems);
    return true;
  }

  /** Words a failure for the buyer, and ends the grant after a refund, a suspension or a new code. */
  private MusterException judge(Session session, MusterException failure) {
    Portal.Reply reply = portalMayHelp(failure) ? verdict : null;
    MusterException ofPortal = reply == null ? null : reply.error;
    if (ofPortal == null && !isRefusal(failure)) {
      return failure;
    }
    MusterException words = ofPortal == null ? session.forBuyer(failure)
        : new MusterException(ofPortal.number(), ofPortal.text(), ofPortal.remedy(), failure.item());
    if (portalMayHelp(failure) || failure.code() != Code.SEAT_FREED && !session.standing().valid()) {
      refusal = words;
    }
    if (endsGrant(failure, ofPortal != null && withdraws(reply))) {
      session.endGrant();
    }
    return words;
  }

  /**
   * That needs a refusal of the host, since the portal's answer is not signed. The host's 113 alone is not enough: a
   * restored host sends it too, and a revocation ends the grant by itself.
   */
  private static boolean endsGrant(MusterException ofHost, boolean withdrawn) {
    return ofHost.code() == Code.PROJECT_DISABLED || isRefusal(ofHost) && withdrawn;
  }

  /** Once another process has kept a new code, the device's grant may be that code's. */
  private boolean withdraws(Portal.Reply reply) {
    if (reply.replaced) {
      Purchase there = Purchase.read(file);
      return there == null || there.code.equals(purchase.code);
    }
    return reply.error.code() == Code.INVALID_ITEM || reply.error.code() == Code.PROJECT_DISABLED;
  }
}
