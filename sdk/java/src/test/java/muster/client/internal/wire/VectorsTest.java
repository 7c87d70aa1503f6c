package muster.client.internal.wire;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import muster.client.Code;
import muster.client.MusterException;
import org.junit.jupiter.api.Test;

/** The test vectors of docs/internals/PROTOCOL.md, section 13. */
class VectorsTest {
  private static JsonElement vectors(String name) throws IOException {
    return JsonParser.parseString(Files.readString(Path.of("../../protocol/testdata/vectors", name + ".json")));
  }

  private static String text(JsonElement json, String path) {
    JsonElement found = json;
    for (String name : path.split("\\.")) {
      found = found.getAsJsonObject().get(name);
    }
    return found.getAsString();
  }

  private static byte[] bytes(JsonElement json, String path) {
    return Bytes.fromHex(text(json, path));
  }

  private static Frame frame(byte[] record) throws IOException {
    return Frame.read(new ByteArrayInputStream(record));
  }

  @Test
  void licenseKey() throws Exception {
    JsonObject v = vectors("license_key").getAsJsonObject();
    v.getAsJsonArray("copied").add(text(v, "string"));
    for (JsonElement copied : v.getAsJsonArray("copied")) {
      LicenseKey key = LicenseKey.parse(copied.getAsString());
      assertEquals(List.of(text(v, "project_id"), text(v, "organization_id"), text(v, "password")),
          List.of(key.project, key.organization, key.password));
      assertEquals("[tcp://license.example:8443, udp://license.example:8443, http://license.example:80/licenses, "
          + "https://[2001:db8::1]:443]", key.addresses.toString());
      assertEquals(2, key.addresses.get(3).serverKey[0]);
    }
    String word = text(v, "string");
    for (String bad : List.of("", word.substring(0, 40), word.replaceFirst("aaa", "aba"), "x".repeat(1 << 20))) {
      assertEquals(Code.BAD_LICENSE_KEY, assertThrows(MusterException.class, () -> LicenseKey.parse(bad)).code());
    }
    assertEquals(Code.NEWER_LICENSE_KEY, assertThrows(MusterException.class, () -> LicenseKey.parse("muster2abc"))
        .code());
  }

  @Test
  void handshakeAndRecords() throws Exception {
    JsonElement v = vectors("handshake");
    byte[] server = bytes(v, "server_public_key");
    byte[] plain = Msgpack.pack(text(v, "hello.project"), text(v, "hello.organization"), text(v, "hello.password"),
        bytes(v, "hello.client_uuid"), null);
    Handshake handshake = new Handshake(server, Curves.agreeBy(bytes(v, "ephemeral_private_key"), server), plain);
    assertArrayEquals(bytes(v, "hello.record"), handshake.hello.encode());
    Handshake.Welcome welcome = handshake.open(frame(bytes(v, "reply.record")));
    assertEquals(text(v, "reply.time"), String.valueOf(welcome.time));

    JsonElement r = vectors("records");
    assertArrayEquals(bytes(r, "request.record"),
        welcome.ticket.seal(bytes(r, "request.messages"), bytes(r, "request.nonce")).encode());
    assertEquals(welcome.time, welcome.ticket.open(frame(bytes(r, "reply.record"))).get(1).time);
    assertEquals(Frame.NO_TICKET, frame(bytes(r, "reject.record")).rejection());
    Frame again = handshake.again(new Frame(Frame.REJECT, new byte[] {Frame.BUSY}, new byte[16]));
    assertArrayEquals(Bytes.concat(new byte[16], handshake.hello.body), again.body);
  }

  @Test
  void bothWaysToAgreeFitTogether() throws Exception {
    byte[] secretKey = Bytes.random(32);
    Curves.Agreement platform = Curves.agreeByPlatform(Curves.agreeBy(secretKey, Bytes.random(32)).publicKey);
    assertArrayEquals(platform.secret, Curves.agreeBy(secretKey, platform.publicKey).secret);
  }

  /** The Java field for one of the vectors, such as labelMark for label_mark; null if the class has none. */
  private static Field field(Object of, String name) {
    String camel = Pattern.compile("_(.)").matcher(name.replaceAll("^(request|client)_|_value$", ""))
        .replaceAll(m -> m.group(1).toUpperCase());
    return Arrays.stream(of.getClass().getFields()).filter(f -> f.getName().equals(camel)).findFirst().orElse(null);
  }

  private static Object value(Field field, JsonElement json) {
    if (field.getType() == long.class) {
      return json.getAsJsonPrimitive().isString() ? Long.parseUnsignedLong(json.getAsString(), 16) : json.getAsLong();
    }
    return field.getType() == byte[].class ? Bytes.fromHex(json.getAsString()) : new Gson()
        .fromJson(json, field.getGenericType());
  }

  @Test
  void requests() throws Exception {
    List<JsonElement> all = new ArrayList<>(vectors("requests").getAsJsonArray().asList());
    all.addAll(vectors("probe").getAsJsonObject().getAsJsonArray("requests").asList());
    all.addAll(vectors("terms").getAsJsonObject().getAsJsonArray("requests").asList());
    all.addAll(vectors("user").getAsJsonObject().getAsJsonArray("requests").asList());
    for (JsonElement v : all) {
      JsonObject fields = v.getAsJsonObject().getAsJsonObject("fields");
      Request request = new Request(fields.remove("type").getAsInt());
      request.use = new Use();
      for (Map.Entry<String, JsonElement> entry : fields.entrySet()) {
        for (Object target : List.of(request, request.use)) {
          Field field = field(target, entry.getKey());
          if (field != null) {
            field.set(target, value(field, entry.getValue()));
          }
        }
      }
      boolean sent = request.type != 5 && !(fields.has("partial") && !fields.get("partial").getAsBoolean());
      if (sent) { // this SDK asks for no receipts, and its probes are partial
        assertEquals(text(v, "message"), Bytes.hex(request.encode(fields.get("request_id").getAsLong())),
            text(v, "name"));
      }
    }
  }

  @Test
  void users() throws Exception {
    JsonObject all = vectors("user").getAsJsonObject();
    for (JsonElement v : all.getAsJsonArray("users")) {
      User user = new User(text(v, "given"));
      byte[] uuid = user.uuid(text(v, "organization"));
      long machine = User.machine(uuid, bytes(v, "device_uuid"), Long.parseUnsignedLong(text(v, "machine"), 16));
      assertTrue(user.valid() && User.is(uuid) && !User.is(bytes(v, "device_uuid")), user.name);
      assertEquals(List.of(text(v, "name"), text(v, "client_uuid"), text(v, "label"), text(v, "user_machine")),
          List.of(user.name, Bytes.hex(uuid), user.label(text(v, "device_label")), String.format("%016x", machine)));
    }
    for (JsonElement name : all.getAsJsonArray("refused_names")) {
      assertFalse(new User(name.getAsString()).valid(), name.toString());
    }
  }

  @Test
  void answers() throws Exception {
    List<JsonElement> all = new ArrayList<>(vectors("answers").getAsJsonArray().asList());
    all.addAll(vectors("flags").getAsJsonArray().asList());
    all.addAll(vectors("probe").getAsJsonObject().getAsJsonArray("answers").asList());
    all.addAll(vectors("terms").getAsJsonObject().getAsJsonArray("answers").asList());
    all.removeIf(v -> text(v, "fields.type").equals("41"));
    for (JsonElement v : all) {
      Answer answer = new Answer(new Msgpack(new Reader(bytes(v, "message"))));
      for (Map.Entry<String, JsonElement> entry : v.getAsJsonObject().getAsJsonObject("fields").entrySet()) {
        Field field = field(answer, entry.getKey());
        Object[] want = {field == null ? entry.getValue().getAsInt() % 2 == 1 : value(field, entry.getValue())};
        assertArrayEquals(want, new Object[] {field == null ? answer.quotaUsedUp : field.get(answer)}, text(v, "name"));
      }
    }
  }

  @Test
  void fieldsOfLaterVersionsAreSkipped() {
    String later = "c2" + "ff" + "d1ffff" + "cb0000000000000000" + "81a16101" + "de0001c0c0" + "d5010000"
        + "c70205abcd" + "9191c3";
    Reader two = new Reader(Bytes.fromHex("9c250407" + later + "93250509"));
    assertEquals(List.of(7L, 9L), List.of(new Answer(new Msgpack(two)).time, new Answer(new Msgpack(two)).time));
  }

  @Test
  void noiseIsMalformedOrAnAnswer() {
    Random random = new Random(1);
    for (int i = 0; i < 20_000; i++) {
      byte[] noise = new byte[1 + random.nextInt(40)];
      random.nextBytes(noise);
      try {
        assertTrue(new Answer(new Msgpack(new Reader(Bytes.concat(new byte[] {(byte) 0x99, (byte) (33 + i % 10)},
            noise)))).type > 0);
      } catch (Malformed expected) {
        // Anything else fails the test.
      }
    }
    assertThrows(Malformed.class, () -> new Msgpack(new Reader(Bytes.fromHex("91".repeat(60_000)))));
    assertThrows(Malformed.class, () -> new Msgpack(new Reader(Bytes.fromHex("ddffffffff00"))));
  }

  @Test
  void wordsInPastedTexts() throws Exception {
    JsonElement v = vectors("pasted");
    byte[] key = Word.bodyIn(text(v, "license_key"), Word.KEY);
    v.getAsJsonObject().getAsJsonObject("with_license_key").entrySet().forEach(form -> {
      assertArrayEquals(key, Word.bodyIn(form.getValue().getAsString(), Word.KEY), form.getKey());
      assertEquals(false, DeviceLicense.is(form.getValue().getAsString()), form.getKey());
    });
    byte[] grant = DeviceLicense.parse(text(v, "device_license")).grant;
    v.getAsJsonObject().getAsJsonObject("with_device_license").entrySet().forEach(form -> {
      assertArrayEquals(grant, DeviceLicense.parse(form.getValue().getAsString()).grant, form.getKey());
      assertEquals(true, DeviceLicense.is(form.getValue().getAsString()), form.getKey());
    });
    for (JsonElement two : v.getAsJsonObject().getAsJsonArray("with_two")) {
      assertEquals(Code.BAD_LICENSE_KEY, codeOf(() -> LicenseKey.parse(two.getAsString())));
      assertEquals(Code.BAD_LICENSE_KEY, codeOf(() -> DeviceLicense.parse(two.getAsString())));
    }
  }

  @Test
  void activationCodeInPastedTexts() throws Exception {
    JsonObject v = vectors("activation_code").getAsJsonObject();
    v.getAsJsonObject("with_code").entrySet().forEach(
        form -> assertEquals(text(v, "code"), ActivationCode.find(form.getValue().getAsString()), form.getKey()));
    v.getAsJsonObject("refused").entrySet().forEach(
        form -> assertEquals(null, ActivationCode.find(form.getValue().getAsString()), form.getKey()));
  }

  @Test
  void deviceLicense() throws Exception {
    JsonElement v = vectors("terms_license");
    byte[] uuid = bytes(v, "client_uuid");
    assertEquals(text(v, "device_code"), DeviceLicense.code(uuid, Long.parseUnsignedLong(text(v, "machine"), 16)));
    String word = text(v, "device_license");
    DeviceLicense license = DeviceLicense.parse(" '" + word.toUpperCase().replaceAll(".{60}", "$0\r\n") + "'");
    assertArrayEquals(bytes(v, "signed"), license.grant);
    assertArrayEquals(uuid, license.namedDevice());
    for (String bad : List.of(word.substring(0, 99), "musterdevice1", "musterdevice")) {
      assertEquals(Code.BAD_LICENSE_KEY, codeOf(() -> DeviceLicense.parse(bad)));
    }
    assertEquals(Code.NEWER_LICENSE_KEY, codeOf(() -> DeviceLicense.parse("musterdevice2abc")));

    VendorKeys vendor = new VendorKeys(Base64.getEncoder().encodeToString(bytes(v, "vendor.public_key")));
    Proof proof = new Proof(license.proof, vendor);
    Use use = new Use();
    proof.complete(use);
    use.released = proof.updatesUntil / 86_400 - 1;
    VerifiedGrant grant = new VerifiedGrant(license.grant, proof, uuid, use);
    assertEquals(List.of(true, 500L, "month", text(v, "terms.updates_until"), text(v, "terms.values.Region")), List.of(
        grant.deviceLicense, grant.credit, proof.every, "" + proof.updatesUntil, proof.values.get("Region")));
    Proof older = new Proof(bytes(v, "proof_of_version_1"), vendor);
    assertEquals(Code.NOT_GENUINE, codeOf(() -> new VerifiedGrant(license.grant, older, uuid, use)));
    use.released++;
    assertEquals(Code.UPDATES_ENDED, codeOf(() -> new VerifiedGrant(license.grant, proof, uuid, use)));
  }

  private static Code codeOf(Runnable failing) {
    return assertThrows(MusterException.class, failing::run).code();
  }

  @Test
  void grant() throws Exception {
    JsonElement v = vectors("grant");
    VendorKeys vendor = new VendorKeys(Base64.getEncoder().encodeToString(bytes(v, "vendor.public_key")));
    Use use = new Use();
    use.product = "barcode-reader";
    use.version = 10;
    use.edition = "mobile";
    use.deployment = "mobile";
    byte[] uuid = bytes(v, "client_uuid");
    byte[] signed = bytes(v, "signed");
    byte[] proof = bytes(v, "proof");
    Proof verified = new Proof(proof, vendor);
    VerifiedGrant grant = new VerifiedGrant(signed, verified, uuid, use);
    assertEquals(List.of("ACME-2026-001/scan-2026", 1768694400L, Map.of("1D", 1, "QR", 2)),
        List.of(grant.itemName(), grant.activeUntil, grant.modules));
    assertEquals(text(v, "known_proof"), Long.toHexString(Proof.nameOf(proof)));

    for (byte[] bytes : List.of(signed, proof, uuid)) {
      for (int at = 0; at < bytes.length; at++) {
        bytes[at] ^= (byte) (1 << at % 8);
        RuntimeException refusal = assertThrows(RuntimeException.class,
            () -> new VerifiedGrant(signed, bytes == proof ? new Proof(proof, vendor) : verified, uuid, use));
        assertTrue(refusal instanceof Malformed || refusal instanceof MusterException, refusal.toString());
        bytes[at] ^= (byte) (1 << at % 8);
      }
    }
    for (Map.Entry<String, ?> other : Map.of("product", "cheap", "version", 99L, "edition", "pro", "deployment",
        "server",
        "chargeWay", 2, "modules", List.of("Aztec")).entrySet()) {
      Use changed = Use.decode(use.encode());
      Use.class.getField(other.getKey()).set(changed, other.getValue());
      assertThrows(Malformed.class, () -> new VerifiedGrant(signed, verified, uuid, changed), other.getKey());
    }
  }
}
