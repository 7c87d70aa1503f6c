package muster.client;

/** The result of {@link Client#check}. It holds no password, so it can go to a help desk. */
public final class Diagnosis {
  /** An application would be served. */
  public final boolean ok;
  /** If not, the step that fails, such as "tcp" or "quota". */
  public final String step;
  /** If the server refused, why. */
  public final Code code;
  /** What helps with that step. */
  public final String remedy;
  /** The result in one sentence. */
  public final String summary;
  /** All steps of all addresses. */
  public final String report;

  Diagnosis(Native.Diagnosis d) {
    ok = d.ok != 0;
    step = Native.text(d.step);
    code = Code.of(d.code);
    remedy = Native.text(d.remedy);
    summary = Native.text(d.summary);
    report = Native.text(d.report);
  }

  /** The report. */
  @Override
  public String toString() {
    return report;
  }
}
