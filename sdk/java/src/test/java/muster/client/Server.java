package muster.client;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A real license server: sdk/testserver, as a child process. */
public final class Server implements AutoCloseable {
  public final String licenseKey;
  public final String vendorKey;
  private final String json;
  private final Process process;
  private final PrintStream in;
  private final BufferedReader out;

  public Server() throws IOException {
    this("serve");
  }

  /** The command "shop" is a vendor who hosts. It has no license key. */
  Server(String command) throws IOException {
    process = new ProcessBuilder("go", "run", "./sdk/testserver/" + command).directory(Path.of("../..").toFile())
        .redirectError(ProcessBuilder.Redirect.INHERIT).start();
    in = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
    out = new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
    json = out.readLine();
    licenseKey = command.equals("shop") ? "" : field("licenseKey");
    vendorKey = field("vendorKey").replace("\\n", "\n");
  }

  /** Of the line that it prints first. */
  String field(String name) {
    Matcher m = Pattern.compile("\"" + name + "\":\"([^\"]*)\"").matcher(json);
    if (!m.find()) {
      throw new IllegalStateException("the test server said " + json);
    }
    return m.group(1);
  }

  public String ask(String line) {
    in.println(line);
    try {
      return out.readLine();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  public long uses() {
    return Long.parseLong(ask("uses scans"));
  }

  /** What the reader application opens its client with. */
  Options reader(Path directory) {
    return new Options().directory(directory).licenseKey(licenseKey).vendorKey(vendorKey).product("Reader").version(3)
        .modules("QR");
  }

  Client checkedIn(Path directory) {
    Client client = Client.open(reader(directory));
    client.checkIn(Duration.ofMinutes(1));
    return client;
  }

  @Override
  public void close() {
    in.close();
    process.onExit().join();
  }
}
