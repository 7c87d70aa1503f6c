package muster.client.internal.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.IntUnaryOperator;
import muster.client.Code;
import muster.client.internal.Faults;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.GrantSummary;
import muster.client.internal.wire.Line;
import muster.client.internal.wire.Reader;
import muster.client.internal.wire.Request;
import muster.client.internal.wire.Use;
import muster.client.internal.wire.Writer;

/** All that a device keeps for one license server. It is stored in one piece. */
public final class DeviceState {
  /** Half a year of three modules that are used in every slot. */
  static final int LINES_MAX = 262_144;
  /** The newest lines, among which one of the same slot and module is looked for. */
  private static final int LINES_SEARCHED = 512;
  /** A client with all its features has 65, and other programs may share the directory. */
  private static final int LICENSES_MAX = 128;

  /** Empty in a new state. */
  byte[] uuid = Bytes.NONE;
  /** Keys of the servers, in hexadecimal. */
  List<String> servers = new ArrayList<>();
  /** 0 before the first grant. */
  public long stream;
  public long token;
  /** The last number that the server has taken. */
  long taken;
  public long deviceKey;
  /** Of the server's ledger. */
  public byte[] position = Bytes.NONE;
  /** The mark of the label that the server has, 0 if it wants none. */
  public long labelMark;
  /** The server has a label of this device. */
  public boolean labelled;
  /** The server did not know the item of a report, as after a restore. Further usage waits for a new grant. */
  boolean itemUnknown;
  public Times times = new Times();
  /** The newest comes last. */
  List<License> licenses = new ArrayList<>();
  /** Not answered yet, in order. */
  List<Change> queue = new ArrayList<>();
  /** Usage that is in no report yet. */
  List<Line> lines = new ArrayList<>();
  /** Names of the inbox's files whose usage is counted here already. */
  List<String> collected = new ArrayList<>();
  /** Only the state of device licenses has any. */
  public Spent spent = new Spent();

  /** The newest grant for one use. Applications that share a directory may need different things. */
  public static final class License {
    byte[] use;
    /** Empty once the seat is gone. */
    public byte[] grant;
    public byte[] proof;
    long item;
    /** Uses that the server has set aside, as of its newest answer. Usage that waits is not taken from it yet. */
    public long credit;
    /** The operator has freed the seat, and the device has not asked for another one yet. */
    public boolean freed;
    /** Uses that are left of the quota, as of the server's newest answer; -1 if it does not tell. */
    long remaining = -1;

    License(byte[] use, byte[] grant, byte[] proof, long item) {
      this.use = use;
      this.grant = grant;
      this.proof = proof;
      this.item = item;
    }

    /** A revision ends the grant. It is stored as a lost seat without a proof, which earlier versions read too. */
    public void revoke() {
      if (grant.length > 0) {
        grant = Bytes.NONE;
        proof = Bytes.NONE;
        freed = true;
      }
    }

    public boolean revoked() {
      return freed && proof.length == 0;
    }

    /** Whether a program has released the seat. The proof stays then. */
    public boolean givenBack() {
      return grant.length == 0 && proof.length > 0 && !freed;
    }

    static License read(Reader in) {
      License license = new License(in.bytes16(), in.bytes16(), in.bytes16(), in.u32());
      license.credit = in.u32();
      license.freed = in.flag();
      return license;
    }

    void write(Writer out) {
      out.bytes16(use).bytes16(grant).bytes16(proof).u32(item).u32(credit).flag(freed);
    }
  }

  boolean blank() {
    return uuid.length == 0;
  }

  boolean belongsTo(byte[] client, List<String> anyOfServers) {
    return Arrays.equals(uuid, client) && servedBy(anyOfServers);
  }

  boolean servedBy(List<String> anyOfServers) {
    return !Collections.disjoint(servers, anyOfServers);
  }

  /** The license for an encoded use; an empty one if there is none. */
  public License license(byte[] use) {
    for (License license : licenses) {
      if (Arrays.equals(license.use, use)) {
        return license;
      }
    }
    return new License(use, Bytes.NONE, Bytes.NONE, 0);
  }

  /** The license of another use whose grant lasts longest, among those that pass a test with that use. */
  public Optional<License> otherLicense(byte[] use, BiPredicate<License, Use> serves) {
    return licenses.stream()
        .filter(other -> !Arrays.equals(other.use, use) && !other.freed && serves.test(other, Use.decode(other.use)))
        .max(Comparator.comparingLong(other -> new GrantSummary(other.grant).activeUntil));
  }

  /** Gives a use the grant of another one. */
  public void shareGrant(byte[] use, License other) {
    keepGrant(use, other.grant, other.proof, other.item);
    keepCredit(other.item, other.credit);
    keepRemaining(other.item, other.remaining);
  }

  public void keepGrant(byte[] use, byte[] grant, byte[] proof, long item) {
    licenses.remove(license(use));
    licenses.add(new License(use, grant, proof, item));
    if (licenses.size() > LICENSES_MAX) {
      licenses.remove(0);
    }
  }

  /**
   * Gives the waiting usage of a license the numbers that its item and its modules have on another server. It drops the
   * reports that the former server may have counted, and usage under a credit, which that server has charged.
   */
  public void moveUsage(License from, List<Change> sent, long item, IntUnaryOperator module) {
    if (!licenses.contains(from)) {
      return;
    }
    queue.removeAll(sent);
    if (from.credit > 0) {
      lines.removeIf(line -> line.item == from.item);
      queue.removeIf(change -> change.type == Request.REPORT && change.item == from.item);
    }
    lines.replaceAll(l -> l.item == from.item ? new Line(item, l.slot, module.applyAsInt(l.module), l.count) : l);
    for (Change change : queue) {
      if (change.type == Request.REPORT && change.item == from.item) {
        change.item = item;
        change.lines.replaceAll(l -> new Line(item, l.slot, module.applyAsInt(l.module), l.count));
      }
    }
  }

  /** Notes what the server has set aside of an item; -1 says nothing. */
  public void keepCredit(long item, long uses) {
    for (License license : licenses) {
      if (license.item == item && uses >= 0) {
        license.credit = uses;
      }
    }
  }

  /** Notes what the server says is left of an item's quota; -1 if it does not tell. */
  public void keepRemaining(long item, long uses) {
    for (License license : licenses) {
      if (license.item == item) {
        license.remaining = uses;
      }
    }
  }

  /** What is left of the quota once the server has all that was counted here; -1 if that is not known [VAL-1]. */
  public long remaining(License license) {
    return license.remaining < 0 ? -1 : Math.max(0, license.remaining - unsent(license.item));
  }

  /** Whether the server has told what is left of an item. */
  public boolean knowsRemaining(long item) {
    return licenses.stream().anyMatch(license -> license.item == item && license.remaining >= 0);
  }

  /** The licenses with a grant for an item that lasts now. */
  List<License> holding(long item) {
    List<License> found = new ArrayList<>(licenses);
    found.removeIf(license -> license.item != item || new GrantSummary(license.grant).activeUntil <= times.seen / 1000);
    return found;
  }

  public boolean hasLoan(long item) {
    return holding(item).stream().anyMatch(license -> new GrantSummary(license.grant).borrowed);
  }

  /** Whether a release of an item waits. */
  public boolean releases(long item) {
    return queue.stream().anyMatch(change -> change.type == Request.RELEASE && change.item == item);
  }

  /** Whether the newest grant is that of a use. */
  public boolean grantedLast(byte[] use) {
    return !licenses.isEmpty() && Arrays.equals(licenses.get(licenses.size() - 1).use, use);
  }

  /** The newest revision among the grants of an item. */
  public long revisionOf(long item) {
    return holding(item).stream().mapToLong(license -> new GrantSummary(license.grant).revision).max().orElse(0);
  }

  void loseSeat(long item) {
    for (License license : licenses) {
      if (license.item == item) {
        license.grant = Bytes.NONE;
      }
    }
  }

  /** Whether the device should check in at once, since an answer to a report has shown that its grant is outdated. */
  public boolean outdated(License license) {
    return license.freed || itemUnknown;
  }

  /** Whether there is nothing to send. */
  public boolean idle() {
    return queue.isEmpty() && lines.isEmpty();
  }

  /** Whether the change with a tag is not decided yet. */
  public boolean waits(long tag) {
    return queue.stream().anyMatch(change -> change.tag == tag);
  }

  /** Whether usage can go out only after a new grant. */
  public boolean waitsForGrant() {
    return itemUnknown;
  }

  /** How much may be used before it is reported, where the license limits that [SCAN-4]. */
  public long left(License license) {
    return Math.max(0, license.credit - unsent(license.item));
  }

  /** Uses that the server has not acknowledged. */
  public long unsent() {
    return unsent(-1);
  }

  private long unsent(long item) {
    long uses = sum(lines, item);
    for (Change change : queue) {
      uses += sum(change.lines, item);
    }
    return uses;
  }

  static long sum(List<Line> some, long item) {
    long uses = 0;
    for (Line line : some) {
      uses += item < 0 || line.item == item ? line.count : 0;
    }
    return uses;
  }

  /** Counts new usage, unless too much waits. */
  public void count(Line more) {
    count(more, LINES_MAX);
  }

  /** Counts usage that was confirmed to the application before. A full state takes it too, or it could not be sent. */
  void countConfirmed(Line more) {
    count(more, Integer.MAX_VALUE);
  }

  private void count(Line more, int linesMax) {
    for (int i = lines.size() - 1; i >= Math.max(0, lines.size() - LINES_SEARCHED); i--) {
      Line line = lines.get(i);
      long sum = line.count + more.count;
      if (line.slot == more.slot && line.module == more.module && line.item == more.item && sum <= Line.COUNT_MAX) {
        lines.set(i, new Line(line.item, line.slot, line.module, sum));
        return;
      }
    }
    if (lines.size() >= linesMax) {
      throw Faults.of(Code.SPOOL_FULL, lines.size() + " lines of usage wait for the server");
    }
    lines.add(more);
  }

  static DeviceState decode(byte[] bytes) {
    DeviceState state = new DeviceState();
    if (bytes.length == 0) {
      return state;
    }
    Reader in = new Reader(bytes);
    state.lines = in.list(in.u32(), Line::read);
    state.queue = in.list(in.u32(), Change::read);
    state.collected = in.list(in.u32(), Reader::string8);
    state.licenses = in.list8(License::read);
    state.servers = in.list8(Reader::string8);
    state.uuid = in.bytes16();
    state.stream = in.u32();
    state.token = in.u64();
    state.taken = in.u32();
    state.deviceKey = in.u64();
    state.position = in.bytes16();
    state.labelMark = in.u32();
    state.labelled = in.flag();
    state.itemUnknown = in.flag();
    state.times = Times.read(in);
    if (in.remaining() > 0) { // format 1 ends here
      state.licenses.forEach(license -> license.remaining = in.u64());
      state.spent = Spent.read(in);
    }
    in.end();
    return state;
  }

  /** The lines come first: most of a long backlog then stays where it is, and is not written again. */
  byte[] encode() {
    Writer out = new Writer(16 * lines.size() + 2048).u32(lines.size());
    for (Line line : lines) {
      line.write(out);
    }
    out.u32(queue.size());
    for (Change change : queue) {
      change.write(out);
    }
    out.u32(collected.size());
    for (String name : collected) {
      out.string8(name);
    }
    out.u8(licenses.size());
    for (License license : licenses) {
      license.write(out);
    }
    out.u8(servers.size());
    for (String server : servers) {
      out.string8(server);
    }
    out.bytes16(uuid).u32(stream).u64(token).u32(taken).u64(deviceKey).bytes16(position);
    times.write(out.u32(labelMark).flag(labelled).flag(itemUnknown));
    licenses.forEach(license -> out.u64(license.remaining));
    return spent.write(out).done();
  }
}
