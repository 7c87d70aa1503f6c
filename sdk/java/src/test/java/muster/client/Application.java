package muster.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Another process with a client: a driver of the conformance suite. */
final class Application implements AutoCloseable {
  final Process process;
  private final BufferedReader out;

  private Application(String... command) throws IOException {
    process = new ProcessBuilder(command).directory(Path.of("../..").toFile())
        .redirectError(ProcessBuilder.Redirect.INHERIT).start();
    out = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8));
  }

  /** With the code that the Java SDK of earlier releases ran in its native library. */
  static Application ofGo(Options options) throws IOException {
    return new Application("go", "run", "./sdk/conformance/driver").opened(options);
  }

  static Application ofJava(Options options) throws IOException {
    return new Application(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-cp", System.getProperty("java.class.path"), Driver.class.getName()).opened(options);
  }

  private Application opened(Options options) throws IOException {
    Map<String, Object> question = new HashMap<>(options.toMap());
    question.putAll(Map.of("op", "open", "version", 3, "instances", 0));
    tell(question);
    expect("{}");
    return run("checkIn");
  }

  void tell(Map<String, Object> question) {
    new PrintStream(process.getOutputStream(), true, UTF_8).println(new Gson().toJson(question));
  }

  private Application expect(String part) throws IOException {
    String answer = out.readLine();
    if (answer == null || !answer.contains(part)) {
      throw new AssertionError("the other application answered " + answer);
    }
    return this;
  }

  Application run(String op) throws IOException {
    tell(Map.of("op", op));
    return expect("{}");
  }

  Application add(int count) throws IOException {
    tell(Map.of("op", "add", "module", "QR", "count", count));
    return expect("{}");
  }

  Application fails(String op) throws IOException {
    tell(Map.of("op", op));
    return expect("error");
  }

  /** Ends it without closing its client. */
  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    process.onExit().join();
  }
}
