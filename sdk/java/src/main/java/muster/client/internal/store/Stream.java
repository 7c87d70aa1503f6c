package muster.client.internal.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.ListIterator;
import java.util.Set;
import muster.client.Code;
import muster.client.internal.store.DeviceState.License;
import muster.client.internal.wire.Answer;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.GrantSummary;
import muster.client.internal.wire.Line;
import muster.client.internal.wire.Request;

/**
 * Numbers changes, and applies answers to them (PROTOCOL.md, section 7). Each method works on the newest state,
 * which is then stored in one piece, so processes that do this at the same time agree.
 */
public final class Stream {
  private static final int REPORT_LINES = 64;
  /** Refusals after which a device without a stream may still have a seat. */
  private static final List<Integer> KEEP_SEATS = Arrays.asList(Code.NO_SUCH_PROJECT.number,
      Code.WRONG_PASSWORD.number, Code.CLONE.number, Code.CLIENT_BLOCKED.number, Code.PROJECT_DISABLED.number,
      Code.NOT_ALLOWED.number);

  private final byte[] use;
  /** Tags of the changes that this process has numbered: no earlier copy of the state can have sent them. */
  private final Set<Long> numberedHere = new HashSet<>();

  /** The encoded use is what this process asks for. */
  public Stream(byte[] use) {
    this.use = use;
  }

  /** Puts a check-in behind all changes, unless one for this use waits already, and returns its tag. */
  public long checkIn(DeviceState state) {
    for (Change change : state.queue) {
      if (Arrays.equals(change.use, use)) {
        return change.tag;
      }
    }
    Change change = newCheckIn();
    state.queue.add(change);
    return change.tag;
  }

  private Change newCheckIn() {
    Change change = new Change(Request.CHECK_IN, Bytes.random32());
    change.use = use;
    return change;
  }

  /**
   * Gives up the grant, and queues the release of its seat, unless other programs still use that [CLI-6], [SOLD-6].
   * With sharedUuid, other directories may have the same seat.
   */
  public void release(DeviceState state, Programs programs, boolean sharedUuid, boolean twinHolds) {
    License license = state.license(use);
    if (license.grant.length == 0) {
      return;
    }
    if (state.hasLoan(license.item)) {
      leaveLoan(state, programs, sharedUuid, twinHolds);
    } else if (!twinHolds && state.holding(license.item).stream().noneMatch(programs::runs)) {
      license.freed = false;
      state.loseSeat(license.item);
      queueRelease(state, 0);
    }
  }

  /** The use that has borrowed the seat ends all grants. Another use ends only its own. */
  private void leaveLoan(DeviceState state, Programs programs, boolean sharedUuid, boolean twinHolds) {
    License license = state.license(use);
    long now = state.times.seen / 1000;
    boolean borrower = programs.hasBorrowed(license, now);
    license.freed = false;
    license.grant = Bytes.NONE;
    if (borrower) {
      state.loseSeat(license.item);
    }
    if (borrower && !sharedUuid) {
      queueRelease(state, Request.TERM_WHOLE_SEAT);
    } else if (sharedUuid
        || !twinHolds && state.holding(license.item).stream().noneMatch(l -> programs.hasBorrowed(l, now))) {
      state.queue.add(newCheckIn()); // all uses share the stream, and the server releases that of its last check-in
      queueRelease(state, 0);
    }
  }

  private void queueRelease(DeviceState state, int terms) {
    Change change = new Change(Request.RELEASE, Bytes.random32());
    change.item = state.license(use).item;
    change.terms = terms;
    state.queue.add(change);
  }

  /** Lines of usage that are in no report yet. */
  public static int lines(DeviceState state) {
    return state.lines.size();
  }

  /** Makes a report of usage that waits, if no change does, and returns whether it has. */
  public boolean report(DeviceState state) {
    if (!state.queue.isEmpty() || state.lines.isEmpty()) {
      return false;
    } else if (state.itemUnknown) {
      checkIn(state);
      return false;
    }
    Change report = new Change(Request.REPORT, Bytes.random32());
    report.item = state.lines.get(0).item;
    report.lines = new ArrayList<>();
    ListIterator<Line> newest = state.lines.listIterator(state.lines.size());
    while (newest.hasPrevious() && report.lines.size() < REPORT_LINES) {
      Line line = newest.previous();
      if (line.item == report.item) {
        report.lines.add(0, line);
        newest.remove();
      }
    }
    return state.queue.add(report);
  }

  /** The change to send now, with its number; null if none waits. */
  public Change next(DeviceState state) {
    if (state.queue.isEmpty()) {
      numberedHere.clear();
      return null;
    }
    if (state.stream == 0 && state.queue.get(0).type != Request.CHECK_IN) {
      state.queue.add(0, newCheckIn());
    }
    Change first = state.queue.get(0);
    if (!first.numbered) {
      first.numbered = true;
      first.collided = false;
      first.number = state.stream == 0 ? 0 : state.taken + 1;
      numberedHere.add(first.tag);
    }
    return first;
  }

  /**
   * Whether the first change is the check-in of a program that has ended [APP-12]. One before a release belongs to that
   * release. One for this use and without a number asks for the place that the other changes need.
   */
  public boolean abandoned(DeviceState state, Programs programs) {
    Change first = state.queue.get(0);
    boolean releases = state.queue.size() > 1 && state.queue.get(1).type == Request.RELEASE;
    boolean asks = first.number == 0 && Arrays.equals(first.use, use);
    return first.type == Request.CHECK_IN && !releases && !asks && !programs.runsWith(first.use);
  }

  /**
   * Ends an abandoned check-in that the server has challenged, and so has not decided. In a stream it keeps its tag,
   * and asks for this use: with another tag, a device that the server has just forgiven would look like a clone.
   */
  public void withdraw(DeviceState state, long tag) {
    if (state.stream == 0) {
      state.queue.removeIf(change -> change.tag == tag);
    } else {
      state.queue.stream().filter(change -> change.tag == tag).forEach(change -> change.use = use);
    }
  }

  /** Applies the answer to a request. False: another process has settled it meanwhile, and nothing changes. */
  public boolean settle(DeviceState state, Request sent, Answer answer) {
    Change first = state.queue.isEmpty() ? null : state.queue.get(0);
    if (first == null || !first.numbered || first.tag != sent.tag || first.number != sent.sequence
        || state.stream != sent.stream || state.token != sent.token) {
      return false;
    }
    if (answer.type == Answer.OUT_OF_STEP) { // the server was restored from a backup
      state.taken = answer.sequence - 1;
      first.number = answer.sequence;
    } else if (answer.type == Answer.NO_STREAM || overtaken(state, first, answer)) {
      losePlace(state, first);
    } else {
      state.queue.remove(0);
      decided(state, first, answer);
    }
    return true;
  }

  /** Another copy of this device has used numbers that this one never gave [CLI-5]. */
  private boolean overtaken(DeviceState state, Change first, Answer answer) {
    return answer.type == Answer.ACCEPTED && answer.sequence > Math.max(first.number, state.taken) && isNew(first);
  }

  /** The license has moved to another host. Changes that have their numbers may have reached the former one. */
  public void changeHost() {
    numberedHere.clear();
  }

  /** The reports that a former host may have counted. Ask before the answer of the new host is settled. */
  public List<Change> sentToFormerHost(DeviceState state) {
    List<Change> reports = new ArrayList<>(state.queue);
    reports.removeIf(change -> change.type != Request.REPORT || !change.numbered || isNew(change));
    return reports;
  }

  /** Whether a change was numbered since the state may have been restored. */
  private boolean isNew(Change change) {
    return change.collided || numberedHere.contains(change.tag);
  }

  private void decided(DeviceState state, Change change, Answer answer) {
    if (answer.type == Answer.ACCEPTED) {
      state.taken = Math.max(state.taken, answer.sequence);
      state.keepCredit(change.item, answer.credit);
      if (change.type == Request.REPORT) {
        state.keepRemaining(change.item, answer.remaining);
      }
    } else if (answer.stream != 0) {
      takePlace(state, answer);
    } else if (state.stream == 0 && !KEEP_SEATS.contains(answer.code)) {
      state.queue.removeIf(c -> c.type == Request.RELEASE); // it has no seat, and each try would ask for one
    }
    if (change.type == Request.RELEASE) {
      if (change.terms != 0 || !state.hasLoan(change.item)) {
        state.loseSeat(change.item); // an earlier version keeps the grant that asking for the place has brought
      }
    } else if (change.type == Request.REPORT && answer.cause == Answer.CAUSE_REVOKED) {
      state.licenses.stream().filter(license -> license.item == change.item).forEach(License::revoke);
    } else if (change.type == Request.REPORT) {
      state.itemUnknown |= answer.code == Code.INVALID_ITEM.number;
      for (License license : state.licenses) {
        license.freed |= answer.code == Code.SEAT_FREED.number && license.item == change.item;
      }
    } else if (answer.type == Answer.GRANTED) {
      state.itemUnknown = false;
    } else if (answer.type == Answer.REFUSED) {
      refused(state, state.license(change.use), answer);
    }
  }

  private static void refused(DeviceState state, License license, Answer answer) {
    for (License any : state.licenses) {
      if (any.grant.length > 0 && answer.frees(any.item)) {
        any.grant = Bytes.NONE;
        any.freed = true;
      }
    }
    if (answer.ends(license.item, new GrantSummary(license.grant).revision)) {
      license.revoke();
    } else if (license.freed && !license.revoked()) {
      state.loseSeat(license.item);
    }
  }

  /** The server does not know where the device is. A check-in asks for the old stream, then for a new one. */
  private void losePlace(DeviceState state, Change first) {
    first.collided = isNew(first);
    if (first.type != Request.CHECK_IN) {
      Change ask = newCheckIn();
      ask.numbered = true;
      state.queue.add(0, ask);
    } else if (first.number != 0) {
      first.number = 0;
    } else {
      state.stream = 0;
      state.token = 0;
      state.taken = 0;
    }
  }

  /**
   * Takes the place that the server names. Changes that went out in the same stream up to there were counted, unless
   * they are new: those met numbers that another copy had used.
   */
  private void takePlace(DeviceState state, Answer at) {
    boolean same = at.stream == state.stream;
    boolean clone = at.code == Code.CLONE.number; // copies share the token, and their numbers collide
    state.queue.removeIf(c -> same && c.numbered && !isNew(c) && c.number <= at.sequence);
    for (Change change : state.queue) {
      change.numbered &= same && (clone ? !isNew(change) : at.token == state.token);
    }
    state.stream = at.stream;
    state.token = at.token;
    state.taken = at.sequence;
  }
}
