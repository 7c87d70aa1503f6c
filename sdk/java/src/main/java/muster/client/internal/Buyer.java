package muster.client.internal;

import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.store.Purchase;

/** Words errors and events for the buyer of a hosted license, who has a page and no operator [HOST-4]. */
final class Buyer {
  private final Purchase purchase;
  /** Why the host gives no grant, in these words; null if that is not known. */
  private final MusterException refusal;
  /** A call is under way that may bring a better sentence. */
  final boolean awaitsWords;

  Buyer(Purchase purchase, MusterException refusal, boolean awaitsWords) {
    this.purchase = purchase;
    this.refusal = refusal;
    this.awaitsWords = awaitsWords;
  }

  /** Rewords a refusal of the host. knowsWay says that the device knows what its license counts. */
  MusterException refusal(MusterException error, boolean knowsWay) {
    boolean unclear = !knowsWay && error.text().equals(Sentences.QUOTA_USED_UP);
    String text = unclear ? fullText() : textOf(error);
    return new MusterException(error.number(), text, remedyAfter(text), error.item());
  }

  /** The text for a full license: seats, uses or both. */
  private String fullText() {
    switch (purchase.counts) {
      case "seats": return Sentences.SEATS_TAKEN;
      case "uses": return Sentences.QUOTA_USED_UP;
      default: return Sentences.BUYER_SEATS_OR_QUOTA;
    }
  }

  private static String textOf(MusterException error) {
    switch (error.code()) {
      case NO_SUCH_PROJECT: case WRONG_PASSWORD: case BAD_PROJECT_ID: case NO_DEFAULT_PROJECT: case PROJECT_OF_OTHER:
      case NO_PROJECT_GIVEN:
        return Sentences.BUYER_NOT_ACCEPTED;
      case PRODUCT_MISMATCH: case VALIDATION_MISMATCH: case CHARGE_WAY_MISMATCH: return Sentences.BUYER_OTHER_PRODUCT;
      case NOTHING_FITS: return Sentences.BUYER_NO_MODULES;
      case EXPIRED: return Sentences.BUYER_EXPIRED;
      case INVALID_ITEM: return Sentences.BUYER_REVOKED;
      case SEAT_FREED: return Sentences.BUYER_DEVICE_FREED;
      case PROJECT_DISABLED: return Sentences.BUYER_SUSPENDED;
      case TOO_MANY_MACHINES: return Sentences.BUYER_TOO_MANY_MACHINES;
      case NOT_ALLOWED: return Sentences.BUYER_NOT_ALLOWED;
      case BORROW_FORBIDDEN: return Refusals.of(Code.BORROW_NOT_LICENSED.number)[0];
      default: return error.text();
    }
  }

  private String remedyAfter(String text) {
    boolean seats = text.startsWith(Sentences.SEATS_TAKEN);
    return String.format(seats ? Sentences.BUYER_SEATS_REMEDY : Sentences.BUYER_REMEDY, purchase.page);
  }

  /** Rewords why a device has no valid grant. The code stays. */
  MusterException reason(MusterException plain, Standing standing) {
    String text;
    if (standing.seatLost && !standing.revoked) {
      text = Sentences.BUYER_DEVICE_FREED + (refusal == null ? "" : ", and " + refusal.text());
    } else if (refusal != null) {
      text = refusal.text();
    } else if (standing.revoked || standing.licenseOver()) {
      text = standing.revoked ? Sentences.BUYER_REVOKED : plain.text();
    } else {
      return plain;
    }
    return new MusterException(plain.number(), text, refusal == null ? remedyAfter(text) : refusal.remedy(),
        plain.item());
  }

  /** The text of an event, with the page. */
  String event(String text) {
    return text + "; " + remedyAfter(text);
  }
}
