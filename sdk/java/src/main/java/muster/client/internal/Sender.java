package muster.client.internal;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.host.Host;
import muster.client.internal.net.Call;
import muster.client.internal.net.Link;
import muster.client.internal.store.Change;
import muster.client.internal.store.DeviceState;
import muster.client.internal.store.Facts;
import muster.client.internal.store.Projects;
import muster.client.internal.store.Stream;
import muster.client.internal.wire.Answer;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.GrantSummary;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.Proof;
import muster.client.internal.wire.Request;
import muster.client.internal.wire.Use;
import muster.client.internal.wire.User;
import muster.client.internal.wire.VerifiedGrant;

/** Sends the changes of one stream in order, and stores what the server answers. One thread uses it at a time. */
final class Sender {
  /** Answers in a row that decide nothing. Other processes of the device cause some. */
  private static final int VAIN_MAX = 32;
  private static final int BORROW_TRIES = 3;
  /** How long a grant must still last for a renewal by datagram: the wait for the answer, and a connection. */
  private static final long RENEWAL_MARGIN_MILLIS = 5_000;
  /** The label mark of a refusal that asks for the check-in again, with the label. */
  private static final long LABEL_NOW = 2;

  private final Device device;
  private final Link link;
  private final Stream stream;
  private final String label;
  /** Refusals of reports, and of check-ins that no caller waits for. */
  private final List<MusterException> refusals = new ArrayList<>();
  /** The proof that the last request named. */
  private byte[] knownProof;
  /** A check-in of this run has brought the label, and the mark of the machine. */
  volatile boolean labelSent;
  volatile boolean machineSent;
  /** The server has refused the last check-in, which left the label out, and wants the label [USER-2]. */
  private boolean labelAsked;
  /** The last exchange of this run that could bring a revision, and the newest revision that it has asked for. */
  private long refreshed;
  private long revisionAsked;
  /** The next refresh checks in, however young the grant is. */
  volatile boolean refreshDue;
  /** By the answer to the last release. */
  private boolean seatKept;

  Sender(Device device, Link link) {
    this.device = device;
    this.link = link;
    stream = new Stream(device.use);
    label = device.setup.labelOf(device.uuid);
  }

  /** Asks for a grant, behind the changes that wait. */
  void checkIn(Call call, Wish wish) {
    byte[] before = device.store.read(state -> state.license(device.use).grant);
    device.join();
    if (!device.standing().valid() && !device.store.read(device::coveringIn).isPresent()) {
      link.connect(call); // a check-in that can't leave the machine is not stored [APP-12]
    }
    boolean greeted = false;
    for (int tries = 0; tries < VAIN_MAX; tries++) {
      long tag = device.update(call.remaining(), stream::checkIn);
      Answer answer = drain(call, state -> { }, tag, wish);
      if (answer != null && answer.type == Answer.REFUSED) {
        if (labelAsked) {
          continue;
        }
        if (link.answeredByDatagram() && grantLasts(0)) {
          link.restRenewals();
          continue;
        }
        wish.note(answer);
        if (answer.code != Code.WRONG_PASSWORD.number || greeted) {
          throw refusal(answer, device.setup.use);
        }
        link.forgetTicket(); // it may be of an earlier password than the license key has
        greeted = true;
      } else if (answer != null && answer.type == Answer.GRANTED ? hasGrant(Bytes.NONE) : hasGrant(before)) {
        return; // the second: another process has sent it
      }
    }
    throw inVain();
  }

  /**
   * Asks for a grant that lasts until a unix second [BORROW-1]. Another process may send the stored check-in first, as
   * an ordinary one. So it is tried several times.
   */
  void borrow(Call call, long until) {
    drain(call, state -> { }); // a check-in that waits may have been decided already
    Wish wish = new Wish();
    wish.borrowUntil = until;
    for (int tries = 1; ; tries++) {
      checkIn(call, wish);
      VerifiedGrant grant = device.standing().grant;
      boolean borrowed = grant != null && grant.borrowed;
      if (borrowed && (grant.activeUntil >= Math.min(until, grant.proof.expiry) || tries == BORROW_TRIES)) {
        change(call, state -> device.programs.noteBorrowed(grant.item, grant.activeUntil));
        return;
      } else if (tries == BORROW_TRIES) {
        throw Faults.refusal(Code.BORROW_NOT_LICENSED.number, grant == null ? "" : grant.itemName());
      }
    }
  }

  private void change(Call call, Consumer<DeviceState> change) {
    device.update(call.remaining(), state -> {
      change.accept(state);
      return null;
    });
  }

  /**
   * Checks in after a day without contact, or when another use has got a newer revision. It pings first: a check-in
   * without an answer would wait in the queue.
   */
  void refresh(Call call) {
    Standing standing = device.standing();
    VerifiedGrant grant = standing.grant;
    if (grant == null || grant.borrowed) {
      return;
    }
    long newest = device.store.read(state -> state.revisionOf(grant.item));
    boolean revised = newest > Math.max(revisionAsked, new GrantSummary(grant.signed).revision);
    if (revised || refreshDue || standing.now >= Math.max(grant.issued * 1000, refreshed) + Timing.REFRESH_MILLIS) {
      link.exchange(call, new Request(Request.PING));
      refreshed = standing.now;
      revisionAsked = newest;
      refreshDue = false;
      checkIn(call, new Wish());
    }
  }

  /** Asks where a place in the server's queue stands now. */
  void askPosition(Call call, Wish wish) {
    Request request = new Request(Request.WAIT);
    request.uuid = device.uuid;
    request.place = wish.place;
    wish.note(link.exchange(call, request));
  }

  private boolean grantLasts(long millis) {
    Standing standing = device.standing();
    return standing.grant != null && standing.thisMachine && standing.now + millis < standing.grant.activeUntil * 1000;
  }

  private boolean hasGrant(byte[] otherThan) {
    Standing standing = device.standing();
    return standing.grant != null && !Arrays.equals(standing.grant.signed, otherThan);
  }

  /** Sends all that was counted up to now. It ends although other threads count on. */
  void send(Call call) {
    device.store.collect(call.remaining());
    if (device.store.read(DeviceState::idle)) {
      return;
    }
    // The state may come from a backup. The next run would take a report that is numbered now for one from before it.
    link.reach(call);
    int[] reports = {device.store.read(Stream::lines) + 1};
    drain(call, state -> {
      if (reports[0] > 0 && stream.report(state)) {
        reports[0] = Stream.lines(state) == 0 ? 0 : reports[0] - 1;
      }
    });
  }

  /** Gives the seat back. While no server answers it fails, and the grant stays. True: it stays taken [DEV-6]. */
  boolean release(Call call) {
    VerifiedGrant grant = device.standing().grant;
    if (grant == null) {
      device.leave();
      return false;
    }
    seatKept = false;
    link.exchange(call, new Request(Request.PING));
    device.leave(); // first, so that one of two programs that release together finds no other
    Projects projects = device.setup.projects();
    try {
      boolean twinHolds = projects != null && projects.twinHolds(device.setup.directory, device.uuid, grant.item);
      change(call, state -> stream.release(state, device.programs, device.setup.sharesUuid(), twinHolds));
    } catch (MusterException e) {
      device.join();
      throw e;
    }
    if (projects != null && device.store.read(state -> state.releases(grant.item))) {
      projects.endTwinGrants(device.setup.directory, device.uuid, grant.item);
    }
    change(call, state -> device.programs.forgetBorrowers(state, grant.item));
    drain(call, state -> { });
    return seatKept;
  }

  /** The link has got the license key of another host. */
  void changeHost() {
    stream.changeHost();
  }

  /** The refusals since the last call. */
  List<MusterException> takeRefusals() {
    List<MusterException> taken = new ArrayList<>(refusals);
    refusals.clear();
    return taken;
  }

  private void drain(Call call, Consumer<DeviceState> refill) {
    drain(call, refill, -1, null);
  }

  /**
   * Sends until no change waits. Before each one, refill may queue another. It returns the answer that decided the
   * change with the tag, or null if another process got that. The wish goes with that change.
   */
  private Answer drain(Call call, Consumer<DeviceState> refill, long tag, Wish wish) {
    Request last = null;
    Answer answer = null;
    for (int vain = 0; vain < VAIN_MAX; vain++) {
      Request request = device.update(call.remaining(), state -> {
        refill.accept(state);
        return next(state, tag);
      });
      if (request == null) {
        return null;
      }
      if (request.tag == tag) {
        request.borrowUntil = wish.borrowUntil;
        request.wait = wish.wait;
        request.place = wish.place;
        request.renewal = wish.background && grantLasts(RENEWAL_MARGIN_MILLIS);
      }
      if (request.abandoned) {
        link.leaveHandshake(call);
      }
      request.challenge = last != null && samePlace(last, request) ? answer.challenge : 0;
      last = request;
      answer = link.exchange(call, request);
      if (request.abandoned && answer.challenge != 0) {
        change(call, state -> stream.withdraw(state, request.tag));
        continue;
      }
      if (answer.challenge != 0 && answer.challenge != request.challenge || !settle(call, request, answer)) {
        continue;
      }
      vain = 0;
      if (request.tag == tag || answer.type == Answer.REFUSED && !labelAsked && noteRefusal(request, answer)) {
        return answer;
      }
    }
    throw inVain();
  }

  private static boolean samePlace(Request a, Request b) {
    return a.tag == b.tag && a.sequence == b.sequence && a.stream == b.stream;
  }

  /**
   * Returns whether sending has to end: a device without a stream or a known item keeps its usage. Otherwise, the
   * refusal of a check-in with another use says nothing about this application's license.
   */
  private boolean noteRefusal(Request request, Answer answer) {
    boolean checkIn = request.type == Request.CHECK_IN;
    boolean ends = checkIn && (answer.stream == 0 || device.store.read(DeviceState::waitsForGrant));
    if (ends || !checkIn || Arrays.equals(request.use.encode(), device.use)) {
      refusals.add(refusal(answer, checkIn ? request.use : device.setup.use));
    }
    return ends;
  }

  /**
   * The request for the first change, or null. An empty release replaces an abandoned check-in with a number: the
   * server takes whichever arrives first, and sees a resend in the other [APP-12]. The caller waits for the tag.
   */
  private Request next(DeviceState state, long tag) {
    Change change = stream.next(state);
    if (change == null) {
      return null;
    }
    boolean abandoned = change.tag != tag && stream.abandoned(state, device.programs);
    if (abandoned && change.number != 0) {
      return request(state, change.emptyRelease());
    }
    Request request = request(state, change);
    request.abandoned = abandoned;
    return request;
  }

  private Request request(DeviceState state, Change change) {
    Request request = new Request(change.type);
    request.uuid = device.uuid;
    request.stream = state.stream;
    request.token = state.token;
    request.sequence = change.number;
    request.tag = change.tag;
    request.item = change.item;
    request.lines = change.lines;
    request.terms = change.terms;
    request.position = state.position; // in each report: datagrams do not show that the server has restarted [LEDG-3]
    if (change.type != Request.REPORT && User.is(device.uuid)) {
      request.userMachine = User.machine(device.uuid, device.setup.deviceUuid, Facts.toBind(device.machine));
    }
    if (change.type == Request.CHECK_IN) {
      knownProof = state.license(change.use).proof;
      request.use = Use.decode(change.use);
      request.use.released = Arrays.equals(change.use, device.use) ? device.setup.use.released : 0;
      request.bootClock = device.clock.boot();
      request.knownProof = Proof.nameOf(knownProof);
      request.deviceKey = state.deviceKey;
      request.label = sendsLabel(state) ? label : null;
      request.terms = Request.TERM_CREDIT | Request.TERM_ITEM_V2 | Request.TERM_REMAINING | Request.TERM_REASONS
          | (label.isEmpty() ? 0 : Request.TERM_LABEL);
      request.machine = Facts.toBind(device.machine);
      if (request.use.goesByProcess()) { // the name is not stored, so a renamed program keeps its grant
        request.process = Host.processName();
        request.terms |= Request.TERM_PROCESS;
      }
    } else if (change.type == Request.REPORT && isMetered(state, change.item)) {
      request.terms = Request.TERM_REMAINING;
    }
    return request;
  }

  private boolean isMetered(DeviceState state, long item) {
    VerifiedGrant grant = device.standingIn(state).grant;
    return state.knowsRemaining(item) || grant != null && grant.item == item && Use.metered(grant.chargeWay);
  }

  /** The server keeps one label for all machines of a user, so another machine may have replaced it. */
  private boolean sendsLabel(DeviceState state) {
    if (User.is(device.uuid)) {
      return state.labelMark != 0 && !label.isEmpty();
    }
    return labelAsked || labelDue(state.labelMark, state.labelled);
  }

  /** Whether the server wants a label, and has another one than this application's. */
  boolean labelDue(long known, boolean labelled) {
    return known != 0 && known != labelMark() && (labelled || !label.isEmpty());
  }

  private long labelMark() {
    byte[] bytes = Bytes.utf8(label);
    return Math.max(1, Bytes.crc32(bytes, 0, bytes.length));
  }

  /** Stores an answer, and returns whether it has decided the change. */
  private boolean settle(Call call, Request request, Answer answer) {
    boolean own = request.use != null && Arrays.equals(request.use.encode(), device.use);
    byte[] proof = answer.proof.length > 0 ? answer.proof : knownProof;
    VerifiedGrant former = device.lastGrant;
    MusterException forged = own && answer.type == Answer.GRANTED ? faultOf(answer.grant, proof) : null;
    boolean decided = device.update(call.remaining(), state -> {
      List<Change> sent = stream.sentToFormerHost(state);
      if (stream.settle(state, request, answer) && request.type == Request.CHECK_IN) {
        keepNews(state, answer);
        if (own && answer.type == Answer.GRANTED && forged == null && !state.releases(answer.item)) {
          if (device.setup.hosted != null && answer.token != request.token) {
            followMove(state, sent, former, answer.grant, proof);
          }
          state.keepGrant(device.use, answer.grant, proof, answer.item);
        }
        state.keepCredit(answer.item, answer.credit);
        if (answer.type == Answer.GRANTED) {
          state.keepRemaining(answer.item, answer.remaining);
        }
      }
      return !state.waits(request.tag);
    });
    noteSent(request, answer, own);
    if (forged != null) {
      throw forged;
    }
    return decided;
  }

  /** A hosted license may have moved to another host. That one gets the usage that waits [HOST-4]. */
  private void followMove(DeviceState state, List<Change> sent, VerifiedGrant former, byte[] grant, byte[] proof) {
    DeviceState.License license = state.license(device.use);
    // Not lastGrant: until the new grant is stored, any thread that reads the state sets that back to the old one.
    VerifiedGrant present = device.verify(grant, proof);
    boolean revokedHere = license.revoked() && former != null && former.proof.sameServer(present.proof);
    if (revokedHere || Proof.sameServer(license.proof, proof)) { // a revoked license keeps no proof
      return;
    }
    Map<Integer, Integer> modules = new HashMap<>();
    if (former != null) {
      former.modules.forEach((name, ordinal) -> modules.put(ordinal, present.modules.getOrDefault(name, 0)));
    }
    state.moveUsage(license, sent, present.item, ordinal -> modules.getOrDefault(ordinal, 0));
  }

  private MusterException faultOf(byte[] grant, byte[] proof) {
    try {
      device.verify(grant, proof);
      return null;
    } catch (Malformed e) {
      return Faults.of(Code.NOT_GENUINE, "the server's grant does not verify", e);
    } catch (MusterException explained) {
      return explained;
    }
  }

  private void keepNews(DeviceState state, Answer answer) {
    state.deviceKey = answer.deviceKey == 0 ? state.deviceKey : answer.deviceKey;
    state.position = answer.position.length == 0 ? state.position : answer.position;
    if (answer.type == Answer.GRANTED || answer.labelMark != 0) {
      state.labelMark = answer.labelMark;
      state.labelled = answer.labelMark == labelMark() ? !label.isEmpty() : state.labelled;
    }
  }

  private void noteSent(Request request, Answer answer, boolean own) {
    if (answer.type == Answer.GRANTED || answer.type == Answer.REFUSED) {
      labelAsked = answer.type == Answer.REFUSED && answer.labelMark == LABEL_NOW && request.label == null
          && (request.terms & Request.TERM_LABEL) != 0;
    }
    if (own && (answer.type == Answer.GRANTED || answer.type == Answer.REFUSED)) {
      labelSent = answer.type == Answer.GRANTED && (labelSent || request.label != null);
      machineSent = true;
      device.noRoom = answer.code == Code.LIMIT_EXCEEDED.number ? refusal(answer, device.setup.use) : null;
      device.quotaUsedUp &= answer.type != Answer.GRANTED;
    } else if (request.type == Request.REPORT && answer.type == Answer.ACCEPTED) {
      device.quotaUsedUp = answer.quotaUsedUp;
      noteReport(request.item);
    } else if (request.type == Request.RELEASE) {
      seatKept = answer.seatKept;
    }
  }

  private void noteReport(long item) {
    Standing standing = device.standing();
    if (standing.grant == null || standing.grant.item != item) {
      return;
    }
    device.remainingAt = standing.now / 1000;
    if (device.store.read(state -> state.grantedLast(device.use))) { // a revision comes once for the whole stream
      refreshed = standing.now;
    }
  }

  /** A code may have several causes. Where the device knows which one holds, the text names only that one. */
  private MusterException refusal(Answer answer, Use asked) {
    MusterException general = Faults.refusal(answer);
    boolean explained = !general.remedy().equals(Refusals.of(answer.code)[1]);
    Standing standing = device.standing();
    VerifiedGrant last = device.lastGrant; // the refusal may have ended it
    boolean known = last != null && last.itemName().equals(answer.itemName);
    int way = known ? last.chargeWay : device.setup.use.chargeWay;
    boolean seats = Use.countsSeats(way) || !Use.metered(way) && answer.place.length > 0;
    if (general.code() == Code.LIMIT_EXCEEDED && Use.metered(way) && !explained) {
      return new MusterException(general.code(), general.text(), Faults.LARGER_QUOTA, general.item());
    } else if (general.code() == Code.LIMIT_EXCEEDED && seats) {
      return Faults.refusal(answer, new String[] {Sentences.SEATS_TAKEN, Sentences.SEATS_TAKEN_REMEDY});
    } else if (general.code() == Code.VALIDATION_MISMATCH && device.setup.use.goesByProcess()) {
      return new MusterException(general.code(), general.text(),
          String.format(Sentences.ALLOW_PROCESS, Host.processName()), "");
    } else if (general.code() == Code.EXPIRED && known && standing.licenseOver()) {
      return new MusterException(general.code(), "the license has expired", Sentences.LICENSE_ENDED_REMEDY,
          general.item());
    }
    return Mismatches.withRequest(general, asked);
  }

  private static MusterException inVain() {
    return new MusterException(Code.UNREACHABLE, "the license server's answers lead nowhere",
        "try again later, and tell the operator if this stays", "");
  }
}
