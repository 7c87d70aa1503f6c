package muster.client.internal;

import java.net.MalformedURLException;
import java.net.URL;
import muster.client.Code;
import muster.client.MusterException;
import muster.client.Platform;
import muster.client.internal.net.Call;
import muster.client.internal.net.Dialer;
import muster.client.internal.net.HttpPost;
import muster.client.internal.net.Setback;
import muster.client.internal.store.Json;
import muster.client.internal.store.Purchase;
import muster.client.internal.wire.Bytes;
import muster.client.internal.wire.Malformed;

/** The customers' portal, which gives the license key for an activation code [HOST-4]. One thread uses it at a time. */
final class Portal {
  private static final String ADDRESS = "(?i)https?://[^\\s/?#@]+(/[^\\s?#]*)?";
  private static final int DETAIL_MAX = 600;
  private static final int PAGE_MAX = 300;
  private static final int TOO_MANY_REQUESTS = 429;

  /** Without a slash at its end. */
  final String address;
  private final URL route;
  private final Dialer dialer;

  /** A purchase, or why there is none. */
  static final class Reply {
    Purchase purchase;
    MusterException error;
    /** The host does not have the license yet. */
    boolean notReady;
    /** The vendor has given the license a new code. */
    boolean replaced;

    /** Whether the portal has said nothing about the code. */
    boolean isSilent() {
      return error != null && error.code() == Code.UNREACHABLE && !notReady;
    }
  }

  Portal(String given, Platform platform) {
    address = given.replaceFirst("/+$", "");
    dialer = new Dialer(platform);
    try {
      Malformed.unless(address.matches(ADDRESS), "it is no address");
      route = new URL(address + "/api/v1/license-key");
    } catch (MalformedURLException | Malformed e) {
      throw Faults.of(Code.BAD_OPTION, "the portal \"" + given + "\" is no address such as https://licenses.example");
    }
  }

  /** Asks for at most so many milliseconds. A call that tries again waits for a license that is not ready. */
  Reply ask(Call call, long millis, String code) {
    Call time = new Call(millis, 0);
    Reply reply = askOnce(call, time, code);
    while (reply.notReady && time.remaining() > Timing.PORTAL_RETRY_MILLIS && call.pause(Timing.PORTAL_RETRY_MILLIS)) {
      Reply next = askOnce(call, time, code);
      reply = next.isSilent() ? reply : next;
    }
    return reply;
  }

  private Reply askOnce(Call call, Call time, String code) {
    Reply reply = Threads.onPlatformThread(() -> {
      try {
        byte[] body = Bytes.utf8("{\"code\":" + Json.quote(code) + "}");
        HttpPost.Response response = new HttpPost(dialer, call, time, route).sendJson(body);
        if (response.status / 100 == 3) {
          return redirected();
        }
        Json answer = Json.parse(Bytes.text(response.body));
        return response.status == 200 ? purchase(code, answer) : problem(response.status, answer);
      } catch (Setback | Malformed | MusterException e) {
        return away(e);
      }
    });
    call.checkCanceled();
    return reply;
  }

  private Reply purchase(String code, Json answer) {
    Setup.usableKey(answer.text("licenseKey")); // throws if it is none
    String page = clean(answer.text("page"), PAGE_MAX);
    Reply reply = new Reply();
    reply.purchase = new Purchase(code, answer.text("licenseKey"), page.matches(ADDRESS) ? page : address,
        answer.text("counts"));
    return reply;
  }

  /** Other problems than those of this route are not written for buyers. */
  private Reply problem(int status, Json answer) {
    String kind = answer.text("type").replaceFirst("^urn:muster:problem:", "");
    Code code = status == TOO_MANY_REQUESTS ? Code.UNREACHABLE : codeOf(kind);
    String[] parts = clean(answer.text("detail"), DETAIL_MAX).split("; ", 2);
    Malformed.unless(code != null && !parts[0].isEmpty(), "status " + status);
    Reply reply = new Reply();
    reply.notReady = kind.equals("not-ready");
    reply.replaced = kind.equals("replaced-code");
    reply.error = new MusterException(code, parts[0],
        parts.length > 1 ? parts[1] : String.format(Sentences.BUYER_REMEDY, address), "");
    return reply;
  }

  private static Code codeOf(String kind) {
    switch (kind) {
      case "mistyped-code": case "unknown-code": case "replaced-code": case "not-hosted": return Code.BAD_CODE;
      case "revoked": return Code.INVALID_ITEM;
      case "suspended": return Code.PROJECT_DISABLED;
      case "ended": return Code.EXPIRED;
      case "not-ready": return Code.UNREACHABLE;
      default: return null;
    }
  }

  private Reply redirected() {
    Reply reply = new Reply();
    reply.error = new MusterException(Code.UNREACHABLE, String.format(Sentences.PORTAL_REDIRECTS, address),
        Sentences.PORTAL_REDIRECTS_REMEDY, "");
    return reply;
  }

  private Reply away(Exception why) {
    boolean untrusted = why instanceof Setback && ((Setback) why).step == Setback.Step.CERTIFICATE;
    String text = String.format(Sentences.PORTAL_AWAY, address)
        + (untrusted ? " with a certificate that this machine trusts" : "");
    Reply reply = new Reply();
    reply.error = new MusterException(Code.UNREACHABLE, text, Sentences.PORTAL_AWAY_REMEDY, "");
    reply.error.initCause(why);
    return reply;
  }

  /** Makes a text fit to be shown: on one line, without control characters, and of at most so many characters. */
  private static String clean(String text, int most) {
    return text.substring(0, Math.min(text.length(), most)).replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", " ").trim();
  }
}
