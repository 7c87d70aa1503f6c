package muster.client.internal;

import muster.client.MusterException;
import muster.client.internal.wire.Use;

/** Adds the value that the application asked for to a refusal. */
final class Mismatches {
  private Mismatches() {}

  /** Returns other refusals unchanged. */
  static MusterException withRequest(MusterException refusal, Use use) {
    switch (refusal.code()) {
      case PRODUCT_MISMATCH: return otherProduct(refusal, use.product);
      case VERSION_MISMATCH: return required(refusal, use.version == 0 ? "" : Long.toString(use.version), "version");
      case DEPLOYMENT_MISMATCH: return required(refusal, use.deployment, "deployment");
      case EDITION_MISMATCH: return required(refusal, use.edition, "edition");
      case NOTHING_FITS: return passed(refusal, String.join(", ", use.modules));
      case UPDATES_ENDED: return use.released == 0 ? required(refusal, "", Sentences.RELEASED_OPTION) : refusal;
      case DOMAIN_MISMATCH: case VALIDATION_MISMATCH: return passed(refusal, use.validation);
      default: return refusal;
    }
  }

  /** Leaves out the item, which belongs to another product. */
  private static MusterException otherProduct(MusterException refusal, String product) {
    String text = "the project has no license for \"" + product + '"';
    return new MusterException(refusal.code(), text, refusal.remedy(), "");
  }

  private static MusterException required(MusterException refusal, String value, String option) {
    if (!value.isEmpty()) {
      return passed(refusal, value);
    }
    return new MusterException(refusal.code(), String.format(Sentences.NOT_PASSED, option),
        String.format(Sentences.NOT_PASSED_REMEDY, option), refusal.item());
  }

  private static MusterException passed(MusterException refusal, String value) {
    if (value.isEmpty()) {
      return refusal;
    }
    String text = String.format(Sentences.PASSED, refusal.text(), value);
    return new MusterException(refusal.code(), text, refusal.remedy(), refusal.item());
  }
}
