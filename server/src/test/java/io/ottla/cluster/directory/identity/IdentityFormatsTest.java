package io.ottla.cluster.directory.identity;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.identity.ClusterFile.BrokerEntry;
import io.ottla.cluster.directory.identity.NodeIncarnations.IncarnationMark;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.time.ClockFile;
import io.ottla.platform.time.ClockHistory;
import io.ottla.platform.time.Gap;
import io.ottla.replication.recovery.RecoverySwap;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterIdentity.BrokerIdentity;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.Rollback;
import io.ottla.state.metadata.TopicClaims;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Pins the on-disk format of the identity files, the recovery file and the clock file. */
class IdentityFormatsTest {
  private final SimulatedDisk disk = new SimulatedDisk();
  private final Golden golden = Golden.named("identity-files");

  @Test
  void filesMatchGoldenBytes() throws IOException {
    int version = FormatVersion.CURRENT;
    add(
        "deployment.json",
        new DeploymentFile(
            version,
            FeatureLevel.V1_0,
            id(1),
            5,
            2,
            List.of("c1"),
            TopicClaims.NONE,
            RestoreLog.EMPTY,
            Optional.empty()));
    add("cluster.json", cluster());
    add("broker.json", BrokerFile.of(cluster(), 1));
    NodeIncarnations incarnations =
        new NodeIncarnations(
            List.of(new IncarnationMark(id(5), 2, id(6), 3)),
            List.of(new IncarnationMark(id(7), 4, id(8), 1)));
    add(
        "node.json",
        new NodeFile(
            version, 6, id(5), id(1), List.of(id(5), id(7)), List.of(2), true, incarnations));
    var member =
        new RecoverySwap.MemberSwap(2, List.of("checkpoints/1"), List.of("topics/liked-0"));
    add(
        "recovery.json",
        new RecoveryFile(
            version, 1, 3, "quarantined", new RecoverySwap(9, 7, 40, List.of(member))));
    Path clock = Path.of("/clock");
    new ClockFile(disk, clock)
        .write(new ClockHistory(5_000, 9_000, List.of(new Gap(1, 2, 3, true))));
    golden.add("clock", disk.readAll(clock));

    golden.verify();
  }

  private static ClusterFile cluster() {
    var brokers = List.of(new BrokerIdentity(1, "127.0.0.1", 8080, 100));
    return new ClusterFile(
        FormatVersion.CURRENT,
        7,
        ClusterFile.ClusterStage.READY,
        new ClusterIdentity(
            id(2),
            1,
            "c1",
            "logs/c1",
            3,
            168,
            id(3),
            brokers,
            100,
            false,
            List.of(),
            Optional.empty(),
            Precedence.FIRST),
        List.of(new BrokerEntry(1, id(4), 8, false, "/data", Optional.empty())),
        9092,
        Optional.of(new ClusterFile.RecoveryState(true, 1_000, List.of(new Rollback(2, 5_000)))));
  }

  private void add(String name, Record file) {
    ChecksummedJson<Record> json = new ChecksummedJson<>(disk, Record.class);
    golden.add(name, json.encode(file));
  }

  private static UUID id(int number) {
    return new UUID(0, number);
  }
}
