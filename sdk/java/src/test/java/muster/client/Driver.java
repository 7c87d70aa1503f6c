package muster.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Paths;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** This SDK for the conformance suite, sdk/conformance. It needs nothing but Java 8, and starts thousands of times. */
public final class Driver {
  private static final Pattern FIELD = Pattern.compile("\"(\\w+)\":(?:\"((?:[^\"\\\\]++|\\\\.)*+)\"|(-?\\d+))");
  private static final Pattern ESCAPE = Pattern.compile("\\\\(?:u(....)|(.))");

  private final String name;
  private final UnaryOperator<Options> defaults;
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
  private Client client;

  /** The operator sets the defaults of a platform. */
  public Driver(String name, UnaryOperator<Options> defaults) {
    this.name = name;
    this.defaults = defaults;
  }

  public static void main(String[] args) throws IOException {
    new Driver("Java", options -> options).run();
  }

  /** Answers the lines of the standard input, until that ends. */
  public void run() throws IOException {
    BufferedReader in = new BufferedReader(new InputStreamReader(new FileInputStream(FileDescriptor.in), UTF_8));
    PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), false, "UTF-8");
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String answer;
      try {
        answer = answer(parse(line));
      } catch (MusterException e) {
        answer = object("error", e.code().name(), "item", e.item(), "text", e.getMessage());
      }
      out.print(answer + "\n");
    }
  }

  private String answer(Map<String, String> q) {
    switch (q.get("op")) {
      case "sdk":
        return object("name", name, "processes", 0, "version", 2);
      case "valid":
        return client.isValid()
            ? object("valid", 1) : object("valid", 0, "reason", client.reason().get().code().name());
      case "events":
        List<String> kinds = new ArrayList<>();
        events.drainTo(kinds);
        return object("events", String.join(",", kinds));
      case "addCode":
        return object("counted", client.addCode(q.get("module"), q.get("code")) ? 1 : 0);
      case "load":
        long began = System.nanoTime();
        Client.version();
        return object("microseconds", (System.nanoTime() - began) / 1000);
      case "time":
        return object("nanoseconds", medianAdd(q.get("module"), number(q, "count")));
      default:
        act(q);
        return object();
    }
  }

  private void act(Map<String, String> q) {
    switch (q.get("op")) {
      case "open":
        client = Client.open(options(q));
        break;
      case "checkIn":
        client.checkIn();
        break;
      case "start":
        client.addListener(event -> events.add(event.kind.name().toLowerCase(Locale.ROOT).replace('_', '-')));
        client.start();
        break;
      case "add":
        client.add(q.get("module"), Long.parseLong(q.get("count")));
        break;
      case "adder":
        try (Adder adder = client.adder()) {
          for (int i = number(q, "count"); i > 0; i--) {
            adder.add(q.get("module"));
          }
        }
        break;
      case "send":
        client.send();
        break;
      case "release":
        client.release();
        break;
      case "close":
        client.close(Duration.ZERO);
        break;
      default:
        throw new IllegalArgumentException(q.get("op"));
    }
  }

  private Options options(Map<String, String> q) {
    Options options = defaults.apply(new Options()).directory(Paths.get(q.get("directory")))
        .licenseKey(q.get("licenseKey")).vendorKey(q.get("vendorKey")).product(q.get("product"))
        .version(number(q, "version")).modules(q.get("modules")).chargeWay(q.get("chargeWay")).edition(q.get("edition"))
        .instances(number(q, "instances")).label(q.get("label"));
    if (q.containsKey("deployment")) {
      options.deployment(q.get("deployment"));
    }
    return q.containsKey("validation") ? options.validation(q.get("validation")) : options;
  }

  private long medianAdd(String module, int calls) {
    long[] times = new long[calls];
    for (int i = 0; i < calls; i++) {
      long began = System.nanoTime();
      client.add(module, 1);
      times[i] = System.nanoTime() - began;
    }
    Arrays.sort(times);
    return times[calls / 2];
  }

  private static int number(Map<String, String> q, String field) {
    return Integer.parseInt(q.getOrDefault(field, "0"));
  }

  private static String object(Object... namesAndValues) {
    List<String> fields = new ArrayList<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      Object value = namesAndValues[i + 1];
      String json = value instanceof String ? '"' + ((String) value).replaceAll("[\"\\\\\n]", "'")
          + '"' : value.toString();
      fields.add('"' + namesAndValues[i].toString() + "\": " + json);
    }
    return "{" + String.join(", ", fields) + "}";
  }

  private static Map<String, String> parse(String line) {
    Map<String, String> fields = new HashMap<>();
    for (Matcher m = FIELD.matcher(line); m.find();) {
      fields.put(m.group(1), m.group(2) == null ? m.group(3) : unescape(m.group(2)));
    }
    return fields;
  }

  private static String unescape(String json) {
    StringBuffer text = new StringBuffer();
    Matcher e = ESCAPE.matcher(json);
    while (e.find()) {
      char c = e.group(1) != null ? (char) Integer.parseInt(e.group(1), 16) : e.group(2).replace('n', '\n').charAt(0);
      e.appendReplacement(text, Matcher.quoteReplacement(String.valueOf(c)));
    }
    return e.appendTail(text).toString();
  }
}
