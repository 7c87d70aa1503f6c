package muster.client.internal.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import muster.client.internal.wire.Proof;
import muster.client.internal.wire.Use;
import muster.client.internal.wire.VendorKeys;
import muster.client.internal.wire.VerifiedGrant;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The directories that each release has left, with 3 scans unsent. */
class ReleasedTest {
  static Stream<Path> releases() throws Exception {
    return Files.list(Path.of("../../internal/testing/released/testdata"))
        .filter(path -> Files.exists(path.resolve("spool")));
  }

  @ParameterizedTest
  @MethodSource("releases")
  void readsUsageAndGrant(Path release) throws Exception {
    DeviceState state = DeviceState.decode(NativeFolder.all(release.resolve("spool"), Assertions::fail).get(0)
        .state.encode());
    DeviceState.License license = state.licenses.get(0);
    Proof proof = new Proof(license.proof, new VendorKeys(Files.readString(release.resolve("vendor.pub"))));
    VerifiedGrant grant = new VerifiedGrant(license.grant, proof, state.uuid, Use.decode(license.use));
    assertEquals(List.of(3L, "100001/scan", grant.item), List.of(state.unsent(), grant.itemName(), license.item));
  }
}
