package muster.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import java.nio.file.Paths;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** This SDK for the conformance suite, sdk/conformance. It needs nothing but Java 8, and starts thousands of times. */
public final class Driver {
  private static final Pattern FIELD = Pattern.compile("\"(\\w+)\":(?:\"((?:[^\"\\\\]++|\\\\.)*+)\"|(-?\\d+))");
  private static final Pattern ESCAPE = Pattern.compile("\\\\(?:u(....)|(.))");

  private final String name;
  private final UnaryOperator<Options> defaults;
  private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final List<String> positions = new CopyOnWriteArrayList<>();
  private final AtomicInteger signals = new AtomicInteger();
  /** The open features of each module; the newest comes first. */
  private final Map<String, Deque<Feature>> features = new HashMap<>();
  private Client client;
  private CompletableFuture<Grant> waiting;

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
        int version = name.equals("Android") ? 6 : 8; // an app has no home
        return object("name", name, "processes", 0, "version", version, "datagrams", 1, "features", 1);
      case "valid":
        return client.reason().map(why -> object("valid", 0, "reason", why.code().name(), "text", why.getMessage()))
            .orElse(object("valid", 1));
      case "events":
        return object("events", takeEvents(",", Driver::kind));
      case "heard":
        return object("events",
            takeEvents("|", e -> kind(e) + (e.position > 0 ? " " + e.position : "") + ": " + e.text));
      case "handled":
        return object("signals", signals.get());
      case "close":
        client.close(Duration.ZERO);
        return object("threads",
            Thread.getAllStackTraces().keySet().stream().filter(t -> t.getName().startsWith("muster")).count());
      case "addCode":
        return object("counted", client.addCode(q.get("module"), q.get("code")) ? 1 : 0);
      case "load":
        long began = System.nanoTime();
        Client.version();
        return object("microseconds", (System.nanoTime() - began) / 1000);
      case "time":
        return object("nanoseconds", medianAdd(q.get("module"), number(q, "count")));
      case "feature": case "featureValid": case "featureAdd": case "closeFeature":
        return answerOfFeature(q, features.computeIfAbsent(q.get("module"), module -> new ArrayDeque<>()));
      default:
        return answerOfTerms(q);
    }
  }

  private String answerOfFeature(Map<String, String> q, Deque<Feature> open) {
    switch (q.get("op")) {
      case "feature":
        open.push(client.feature(q.get("module")));
        return object();
      case "featureAdd":
        open.peek().add(number(q, "count"));
        return object();
      case "closeFeature":
        open.pop().close();
        return object();
      default:
        return open.peek().isValid() ? object("valid", 1)
            : object("valid", 0, "reason", open.peek().reason().map(why -> why.code().name()).orElse(""));
    }
  }

  private String takeEvents(String separator, Function<Event, String> describe) {
    List<Event> taken = new ArrayList<>();
    events.drainTo(taken);
    return taken.stream().map(describe).collect(Collectors.joining(separator));
  }

  private static String kind(Event event) {
    return event.kind.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private void launch(Map<String, String> q) {
    if (number(q, "handles") == 1) {
      countSignal("TERM");
      countSignal("INT");
    }
    Options options = options(q).waitForSeat(Duration.ofSeconds(number(q, "waitForSeat"))).portal(q.get("portal"));
    options.keepSeat(q.containsKey("keepSeat"));
    client = Client.start(q.get("licenseKey"), q.get("vendorKey"), q.get("product"), options);
    client.addListener(events::add);
  }

  /** The compiler hides sun.misc.Signal from code for Java 8, although each JVM has it. */
  private void countSignal(String signalName) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      Object counter = Proxy.newProxyInstance(Driver.class.getClassLoader(), new Class<?>[] {handler},
          (proxy, method, arguments) -> signals.incrementAndGet());
      signal.getMethod("handle", signal, handler)
          .invoke(null, signal.getConstructor(String.class).newInstance(signalName), counter);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  private String answerOfTerms(Map<String, String> q) {
    switch (q.get("op")) {
      case "grant":
        return describe(client.grant());
      case "remaining":
        return object("remaining", client.remaining().orElse(-1), "left", client.left().orElse(-1));
      case "borrow":
        client.borrow(Instant.ofEpochSecond(Long.parseLong(q.get("until"))));
        return object();
      case "wait":
        beginToWait(client, Duration.ofSeconds(number(q, "seconds")));
        return object();
      case "waiting":
        int granted = isGranted() ? 1 : 0;
        return object("positions", String.join(",", positions), "granted", granted);
      case "deviceCode":
        Options options = defaults.apply(new Options()).directory(Paths.get(q.get("directory")));
        return object("code", Client.deviceCode(q.get("product"), options).text);
      case "ownCode":
        return object("code", client.deviceCode().text);
      default:
        act(q);
        return object();
    }
  }

  private static String describe(Grant grant) {
    List<String> values = new ArrayList<>();
    new TreeMap<>(grant.values).forEach((key, value) -> values.add(key + "=" + value));
    return object("item", grant.licenseId + "/" + grant.itemId, "edition", grant.edition,
        "values", String.join(",", values), "activeUntil", grant.activeUntil.getEpochSecond(),
        "updatesUntil", grant.updatesUntil == null ? 0 : grant.updatesUntil.getEpochSecond(),
        "borrowFor", grant.borrowFor.getSeconds(), "every", grant.every, "borrowed", grant.borrowed ? 1 : 0,
        "deviceLicense", grant.deviceLicense ? 1 : 0);
  }

  private void beginToWait(Client waiter, Duration longest) {
    positions.clear();
    waiting = CompletableFuture.supplyAsync(
        () -> waiter.checkIn(Duration.ZERO, longest, position -> positions.add(String.valueOf(position))), work -> {
          Thread thread = new Thread(work);
          thread.setDaemon(true);
          thread.start();
        });
  }

  private boolean isGranted() {
    try {
      return waiting.getNow(null) != null;
    } catch (CompletionException e) {
      throw (RuntimeException) e.getCause();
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
        client.addListener(events::add);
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
      case "launch":
        launch(q);
        break;
      case "hold":
        client.adder(Duration.ofHours(1)).add(q.get("module"), number(q, "count"));
        break;
      case "end":
        client.close();
        break;
      case "exit":
        System.exit(0);
        break;
      case "throw":
        throw new IllegalStateException("the suite asks for an exception that nothing catches");
      default:
        throw new IllegalArgumentException(q.get("op"));
    }
  }

  private Options options(Map<String, String> q) {
    Options options = defaults.apply(new Options())
        .licenseKey(q.get("licenseKey")).vendorKey(q.get("vendorKey")).product(q.get("product"))
        .version(number(q, "version")).modules(q.get("modules")).chargeWay(q.get("chargeWay")).edition(q.get("edition"))
        .instances(number(q, "instances")).label(q.get("label")).released(q.get("released")).user(q.get("user"));
    if (!q.get("directory").isEmpty()) {
      options.directory(Paths.get(q.get("directory")));
    }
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
