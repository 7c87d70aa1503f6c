package muster.client.internal;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.internal.net.Call;
import muster.client.internal.net.Dialer;
import muster.client.internal.net.Route;
import muster.client.internal.net.Setback;
import muster.client.internal.net.Setback.Step;
import muster.client.internal.wire.Answer;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.LicenseKey.Address;
import muster.client.internal.wire.Malformed;
import muster.client.internal.wire.Proof;
import muster.client.internal.wire.Request;
import muster.client.internal.wire.Ticket;

/** The test of one address of a license key, step by step. It takes no seat and counts nothing. */
public final class Check {
  public final Address address;
  /** The server said yes or no, so an application would ask no further address. */
  public boolean decided;
  /** The project or its item serves only some names, and the check has named none. */
  public boolean restricted;
  /** Null if no step has failed. */
  public Step failed;
  public String what = "";
  public String remedy = "";
  public Code code = Code.OK;
  private String project = "the server accepts the license key";
  private String quota = "";
  private String udpLines = "";

  private Check(Setup setup, Address address, Call call) {
    this.address = address;
    Dialer dialer = new Dialer(setup.platform);
    try (Route route = new Route(dialer, address, call)) {
      // Without a client UUID, a refused handshake is not listed as a refused device.
      Ticket ticket = route.greet(setup.key, null, null).ticket;
      probe(setup, route, ticket);
      if (failed == null && route.getsDatagrams(setup.key)) {
        udpLines = udpLines(route.answersDatagrams(setup.key, ticket));
      }
    } catch (Setback setback) {
      fail(setback.step, setback.getMessage(), dialer.remedy(setback.step, setback.remedy));
      code = setback.notServing() ? Code.NOT_SERVING : Code.OK;
    } catch (MusterException refusal) {
      refused(refusal);
    }
  }

  /** Tests all addresses at once, so that a silent one takes no time from the others. */
  public static List<Check> all(Setup setup, long millis) {
    Threads threads = new Threads();
    List<CompletableFuture<Check>> running = new ArrayList<>();
    for (Address address : setup.key.addresses) {
      if (address.usable()) {
        running.add(CompletableFuture.supplyAsync(() -> new Check(setup, address, new Call(millis, 0)),
            work -> threads.create("muster check", work).start()));
      }
    }
    List<Check> checks = new ArrayList<>();
    running.forEach(check -> checks.add(check.join()));
    threads.awaitEnd();
    return checks;
  }

  private void probe(Setup setup, Route route, Ticket ticket) throws Setback {
    Request probe = new Request(Request.PROBE);
    probe.uuid = setup.clientUuid(setup.uuid == null ? Bytes.random(16) : setup.uuid);
    probe.use = setup.use;
    Answer verdict = route.ask(ticket, probe, Bytes.random32());
    if (verdict == null) {
      fail(Step.PROJECT, "the server does not take the ticket that it gave", "try again");
      return;
    }
    judge(setup, verdict);
    probe.process = Bytes.hex(Bytes.random(16)); // no project lists it
    Answer unlisted = setup.use.validation.isEmpty() ? route.ask(ticket, probe, Bytes.random32()) : null;
    restricted = unlisted != null && unlisted.code != 0;
  }

  private void judge(Setup setup, Answer verdict) {
    decided = true;
    project = "the project has the license item " + verdict.itemName;
    if (verdict.code != 0) {
      throw Mismatches.withRequest(Faults.refusal(verdict), setup.use);
    }
    try {
      if (setup.vendor != null) {
        new Proof(verdict.proof, setup.vendor);
        project += ", signed by the vendor";
      }
      quota = "the item has room";
    } catch (Malformed | MusterException e) {
      fail(Step.PROJECT, "the vendor key does not fit the license item " + verdict.itemName,
          "use the license key of a project with this vendor's license, or ask the vendor which key signed it");
    }
  }

  private void refused(MusterException refusal) {
    decided = true;
    code = refusal.code();
    String item = refusal.item().isEmpty() ? "" : ", item " + refusal.item();
    fail(code == Code.LIMIT_EXCEEDED || code == Code.MORE_THAN_QUOTA ? Step.QUOTA : Step.PROJECT,
        refusal.text() + item + " (error " + refusal.number() + ")", refusal.remedy());
  }

  private void fail(Step step, String text, String help) {
    failed = step;
    what = text;
    remedy = help;
  }

  /** Takes back the failure of a server that does not serve, since another one does. */
  public void excuse() {
    if (code == Code.NOT_SERVING) {
      fail(null, "", "");
      project = "another server serves now; that is normal for a standby or in a cluster";
    }
  }

  public static String name(Step step) {
    return step.name().toLowerCase(Locale.ROOT);
  }

  /** A line for each step, as "muster check" prints them. */
  @Override
  public String toString() {
    Set<Step> steps = EnumSet.allOf(Step.class);
    steps.removeIf(step -> step == Step.HTTP && address.transport.equals("tcp")
        || step == Step.CERTIFICATE && !address.transport.equals("https") && step != failed);
    StringBuilder lines = new StringBuilder(address + (address.standby ? " (standby)\n" : "\n"));
    for (Step step : steps) {
      boolean reached = failed == null || step.compareTo(failed) < 0;
      String text = step == failed ? what : reached ? passed(step) : "";
      String outcome = step == failed ? "FAILED" : text.isEmpty() ? "skipped" : "passed";
      lines.append(line(outcome, name(step), text)).append(step == failed ? remedyLine(remedy) : "");
    }
    return lines + udpLines;
  }

  /** This step never fails, because connections are enough. */
  private static String udpLines(boolean answered) {
    if (answered) {
      return line("passed", "udp", "the server answers datagrams");
    }
    return line("skipped", "udp", "the UDP port does not answer, so applications use TCP")
        + remedyLine("to save the server's CPU, open that port in the firewalls on the way");
  }

  private static String line(String outcome, String step, String text) {
    return String.format("  %-7s  %-11s  %s", outcome, step, text).replaceFirst(" +$", "") + '\n';
  }

  private static String remedyLine(String remedy) {
    return String.format("%24sWhat helps: %s\n", "", remedy);
  }

  private String passed(Step step) {
    switch (step) {
      case NAME: return "the name has an IP address";
      case TCP: return "the port accepts the connection";
      case CERTIFICATE: return "the certificate is trusted";
      case HTTP: return "a license server answers";
      case HANDSHAKE: return "this is the server that the license key names";
      case PROJECT: return project;
      default: return quota;
    }
  }
}
