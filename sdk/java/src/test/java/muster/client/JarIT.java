package muster.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The jar as it is shipped. */
class JarIT {
  private static final String JAR = System.getProperty("jar");
  private static final String CLASSES = JAR + File.pathSeparator + Path.of("target/test-classes").toAbsolutePath();
  private static final String JAVA = Path.of(System.getProperty("java.home"), "bin", "java").toString();

  /** The example of the manual runs with the jar alone, also where the platform has no curves, as Java 8 has none. */
  @ParameterizedTest
  @ValueSource(strings = {"", "security.provider.3=SunEC"})
  void theExampleCounts(String curves, @TempDir Path home) throws Exception {
    Path providers = Files.writeString(home.resolve("security"),
        "securerandom.source=file:/dev/urandom\nsecurity.provider.1=SUN\nsecurity.provider.2=SunJCE\n" + curves);
    try (Server server = new Server()) {
      Files.writeString(home.resolve("vendor.key.pub"), server.vendorKey);
      ProcessBuilder reader = new ProcessBuilder(JAVA,
          "-Djava.security.properties==" + providers, "-Xlog:class+load:file=classes",
          "-cp", CLASSES, "example.Reader", "4");
      reader.directory(home.toFile()).redirectErrorStream(true).environment().put("LICENSE_KEY", server.licenseKey);
      assertEquals("licensed by 1001/scans\n4 scans counted\n",
          new String(reader.start().getInputStream().readAllBytes(), UTF_8));
      assertEquals(4, server.uses());
      boolean platform = !curves.isEmpty() && Runtime.version().feature() >= 15;
      assertEquals(!platform, Files.readString(home.resolve("classes")).contains("bouncycastle"));
    }
  }

  @Test
  void theCameraCountsEachCodeOnce(@TempDir Path home) throws Exception {
    try (Server server = new Server()) {
      ProcessBuilder camera = new ProcessBuilder(JAVA, "-cp", CLASSES, "example.Camera", server.licenseKey,
          server.vendorKey, "a", "a", "b");
      camera.redirectErrorStream(true).environment().put("XDG_STATE_HOME", home.toString());
      assertEquals("", new String(camera.start().getInputStream().readAllBytes(), UTF_8));
      assertEquals(2, server.uses());
    }
  }

  /** With the default directories, in which a device license finds the client UUID that it names. */
  @Test
  void theWorkstationTakesBothKindsOfKeys(@TempDir Path home) throws Exception {
    try (Server server = new Server()) {
      String key = server.ask("item cad Cad concurrent-device 1; Borrow: 14d; Values: MaxCores=16");
      String shown = workstation(home, "", server);
      assertTrue(shown.lines().count() > 20, shown);
      assertEquals("cores: 16\n", workstation(home, server.ask("device cad " + shown.split("\\s")[5]), server));

      Path other = home.resolve("other");
      assertEquals("cores: 16\n", workstation(other, key, server));
      Options options = new Options().directory(other.resolve("muster").toFile().listFiles()[0].toPath());
      String license = server.ask("device cad " + Client.deviceCode("Cad", options));
      assertEquals("cores: 16\n", workstation(other, license, server));
    }
  }

  /** Each device needs the whole pool. */
  @Test
  void theSolverGivesItsTokensBack(@TempDir Path home) throws Exception {
    try (Server server = new Server()) {
      String key = server.ask("item pool Cad concurrent-instance 10; Tokens: none=2, CFD=8");
      assertEquals("solving\n", example("Solver", home.resolve("a"), key, server));
      assertEquals("solving\n", example("Solver", home.resolve("b"), key, server));
    }
  }

  private static String workstation(Path home, String key, Server server) throws Exception {
    return example("Workstation", home, key, server);
  }

  private static String example(String name, Path home, String key, Server server) throws Exception {
    ProcessBuilder program = new ProcessBuilder(JAVA, "-cp", CLASSES, "example." + name, key, server.vendorKey);
    program.redirectErrorStream(true).environment().put("XDG_STATE_HOME", home.toString());
    return new String(program.start().getInputStream().readAllBytes(), UTF_8);
  }

  @Test
  void aRuntimeMadeByJlinkCounts(@TempDir Path home) throws Exception {
    Process jlink = new ProcessBuilder(Path.of(JAVA).resolveSibling("jlink").toString(), "--module-path", JAR,
        "--add-modules", "muster.client", "--output", home + "/runtime").redirectErrorStream(true).start();
    assertEquals("", new String(jlink.getInputStream().readAllBytes(), UTF_8));
    try (Server server = new Server()) {
      ProcessBuilder camera = new ProcessBuilder(home + "/runtime/bin/java", "-cp", "target/test-classes",
          "example.Camera", server.licenseKey, server.vendorKey, "a", "a", "b");
      camera.redirectErrorStream(true).environment().put("XDG_STATE_HOME", home.toString());
      assertEquals("", new String(camera.start().getInputStream().readAllBytes(), UTF_8));
      assertEquals(2, server.uses());
    }
  }

  @Test
  void hasSmallClassesOfJava8AndNothingElse() throws Exception {
    long own = new File(JAR).length();
    try (JarFile jar = new JarFile(JAR)) {
      for (JarEntry entry : Collections.list(jar.entries())) {
        String name = entry.getName();
        assertTrue(entry.isDirectory() || name.matches("META-INF/.*|muster/client/.*\\.class"), name);
        boolean forJava8 = name.endsWith(".class") && !name.equals("META-INF/versions/9/module-info.class");
        assertTrue(!forJava8 || jar.getInputStream(entry).readAllBytes()[7] <= 52, name);
        own -= name.contains("/bouncycastle/") ? entry.getCompressedSize() : 0;
      }
    }
    System.out.printf("The jar has %d kB, %d kB without Bouncy Castle.%n", new File(JAR).length() / 1000, own / 1000);
    assertTrue(own <= 410_000);
    assertEquals(System.getProperty("version"), Client.version());
  }
}
