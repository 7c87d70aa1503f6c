package muster.client;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import muster.client.internal.Check;
import muster.client.internal.Sentences;

/** The result of {@link Client#check}. It holds no password, so it can go to a help desk. */
public final class Diagnosis {
  /** An application would be served. */
  public final boolean ok;
  /** If not, the step that fails, such as "tcp" or "quota". For a device license it is "license". */
  public final String step;
  /** If the server refused, why. */
  public final Code code;
  /** What helps with that step. */
  public final String remedy;
  /** The result in one sentence. */
  public final String summary;
  /** All steps of all addresses. */
  public final String report;

  /** As for an application, the first address that decides counts. */
  Diagnosis(List<Check> checks) {
    Check deciding = checks.stream().filter(check -> check.decided).findFirst().orElse(null);
    if (deciding != null) {
      checks.forEach(Check::excuse);
    }
    List<Check> failures = checks.stream().filter(check -> check.failed != null).collect(Collectors.toList());
    ok = deciding != null && deciding.failed == null;
    Check furthest = ok ? deciding : Collections.max(failures, Comparator.comparing(check -> check.failed));
    step = ok ? "" : Check.name(furthest.failed);
    code = furthest.code;
    remedy = furthest.remedy;
    summary = summary(deciding, failures.size(), checks.size())
        + (ok && deciding.restricted ? " " + Sentences.NAME_NOT_TESTED : "");
    report = checks.stream().map(check -> check + "\n").collect(Collectors.joining()) + summary + "\n";
  }

  /** Of a device license. The fault is null if it holds. */
  Diagnosis(String sentence, MusterException fault) {
    ok = fault == null;
    step = ok ? "" : "license";
    code = ok ? Code.OK : fault.code();
    remedy = ok ? "" : fault.remedy();
    summary = sentence;
    report = summary + (ok ? "" : "\nWhat helps: " + remedy) + "\n";
  }

  private static String summary(Check deciding, int failed, int addresses) {
    if (deciding == null) {
      return "No address of the license key leads to a server that serves.";
    } else if (deciding.failed != null) {
      return "The server is reached, but an application gets no license: " + deciding.what + ".";
    }
    return failed == 0 ? "Applications reach the server, and no step failed."
        : "Applications reach the server, but " + failed + " of " + addresses + " addresses failed.";
  }

  /** The report. */
  @Override
  public String toString() {
    return report;
  }
}
