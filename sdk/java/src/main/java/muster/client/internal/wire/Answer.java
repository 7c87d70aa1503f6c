package muster.client.internal.wire;

/** A message of the server (docs/internals/PROTOCOL.md, section 6). Fields that its type lacks are 0 or empty. */
public final class Answer {
  public static final int GRANTED = 33;
  public static final int ACCEPTED = 34;
  public static final int REFUSED = 35;
  public static final int OUT_OF_STEP = 36;
  public static final int PONG = 37;
  public static final int BUSY = 38;
  public static final int NO_STREAM = 39;
  public static final int TOO_LARGE = 40;
  public static final int VERDICT = 42;
  public static final int WAITING = 43;

  public static final int CAUSE_CAP = 2;
  public static final int CAUSE_RESERVE = 3;
  public static final int CAUSE_REVOKED = 7;
  /** The revision of an ended grant whose seat was freed. */
  private static final long EVERY_REVISION = 0xffffffffL;

  public final int type;
  public final long id;
  public long sequence;
  public long stream;
  public long token;
  /** The server's clock, in unix milliseconds. */
  public long time;
  public long item;
  public String itemName = "";
  public int code;
  public byte[] grant = Bytes.NONE;
  public byte[] proof = Bytes.NONE;
  public long deviceKey;
  public byte[] position = Bytes.NONE;
  public long labelMark;
  /** Uses that are set aside for the stream; -1 where the answer does not say. */
  public long credit = -1;
  /** Uses that are left of the quota; -1 where the answer does not say. */
  public long remaining = -1;
  public boolean quotaUsedUp;
  /** A release was beyond the license's FreeCap. */
  public boolean seatKept;
  public long challenge;
  /** Milliseconds. */
  public long retryAfter;
  /** In the queue for a seat, from 1; 0 says to check in now. */
  public long queuePosition;
  /** Milliseconds. */
  public long askAgain;
  public byte[] place = Bytes.NONE;
  /** Why it is a refusal, and the figure for that [SOLD-2]. */
  public int cause;
  public long amount;
  /** When the quota starts again, in unix seconds. */
  public long nextPeriod;
  /** Items, each followed by its revision. */
  public long[] ended = {};

  /** An answer without fields. */
  public Answer(int type) {
    this.type = type;
    id = 0;
  }

  Answer(Msgpack fields) {
    type = (int) fields.number(0);
    id = fields.number(1);
    switch (type) {
      case GRANTED:
        readGranted(fields);
        break;
      case REFUSED:
        readRefused(fields);
        break;
      case ACCEPTED:
        sequence = fields.number(2);
        credit = fields.optional(3);
        quotaUsedUp = fields.has(4) && (fields.number(4) & 1) != 0;
        seatKept = fields.has(4) && (fields.number(4) & 2) != 0;
        remaining = fields.optional(5);
        break;
      case OUT_OF_STEP:
        sequence = fields.number(2);
        break;
      case PONG:
        time = fields.number(2);
        break;
      case BUSY:
        retryAfter = fields.number(2);
        break;
      case NO_STREAM:
        challenge = fields.number(2);
        break;
      case VERDICT:
        code = (int) fields.number(2);
        itemName = Bytes.text(fields.bytes(3));
        proof = fields.bytes(4);
        readReason(fields, 5);
        break;
      case WAITING:
        readQueue(fields, 2);
        break;
      default: // TooLarge has no further field, and this SDK sends no request that has another answer
        break;
    }
  }

  private void readPlace(Msgpack fields) {
    sequence = fields.number(2);
    stream = fields.number(3);
    token = fields.number(4);
  }

  private void readGranted(Msgpack fields) {
    readPlace(fields);
    time = fields.number(5);
    item = fields.number(6);
    grant = fields.bytes(7);
    proof = fields.bytes(8);
    deviceKey = fields.has(9) ? fields.number(9) : 0;
    position = fields.has(10) ? fields.bytes(10) : Bytes.NONE;
    Malformed.unless(position.length <= 255, "a ledger position is too long");
    labelMark = fields.has(11) ? fields.number(11) : 0;
    credit = fields.optional(12);
    remaining = fields.optional(13);
  }

  private void readRefused(Msgpack fields) {
    readPlace(fields);
    code = (int) fields.number(5);
    item = fields.number(6);
    itemName = Bytes.text(fields.bytes(7));
    labelMark = fields.has(8) ? fields.number(8) : 0;
    if (fields.has(11)) {
      readQueue(fields, 9);
    }
    readReason(fields, 12);
    ended = fields.has(15) ? fields.numbers(15) : ended;
  }

  private void readReason(Msgpack fields, int first) {
    if (fields.has(first + 2)) {
      cause = (int) Math.min(fields.number(first), 255);
      amount = fields.number(first + 1);
      nextPeriod = fields.number(first + 2);
    }
  }

  /** Whether this refusal of a check-in ends a grant for the same use [SOLD-4]. */
  public boolean ends(long grantedItem, long revision) {
    for (int i = 0; i + 1 < ended.length; i += 2) {
      if (ended[i] == grantedItem && revision < ended[i + 1]) {
        return true;
      }
    }
    return false;
  }

  /** Whether this refusal of a check-in says that the seat of an item was freed [SEAT-2]. */
  public boolean frees(long grantedItem) {
    return ends(grantedItem, EVERY_REVISION - 1);
  }

  private void readQueue(Msgpack fields, int first) {
    queuePosition = fields.number(first);
    askAgain = fields.number(first + 1);
    place = fields.bytes(first + 2);
    Malformed.unless(place.length <= 255, "a place in the queue is too long");
  }
}
