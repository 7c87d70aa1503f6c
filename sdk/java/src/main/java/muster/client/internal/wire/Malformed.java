package muster.client.internal.wire;

/** Bytes or a text do not have the layout that was expected, or do not verify. */
public final class Malformed extends RuntimeException {
  private static final long serialVersionUID = 1;

  public Malformed(String what) {
    super(what);
  }

  public static void unless(boolean holds, String otherwise) {
    if (!holds) {
      throw new Malformed(otherwise);
    }
  }
}
