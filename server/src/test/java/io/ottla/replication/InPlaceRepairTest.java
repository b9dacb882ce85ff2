package io.ottla.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that damage that loses no acked entries is repaired in place, so that the replica rejoins
 * its group without a rebuild.
 */
@Tag("merge")
class InPlaceRepairTest {
  @TempDir Path directory;
  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final List<String> acked = new ArrayList<>();

  private void write(TestCluster cluster, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      String payload = acked.size() + "-" + "x".repeat(1_000);
      cluster.submitUntilApplied(1, payload);
      acked.add(payload);
    }
  }

  private TestCluster startCluster(int brokerCount) throws Exception {
    TestCluster cluster =
        new TestCluster(directory, brokerCount, 1, TestReplicationSettings.create()).startAll();
    write(cluster, 10);
    cluster.awaitConvergence(1);
    return cluster;
  }

  @FunctionalInterface
  private interface FileFault {
    void inject(Path path) throws IOException;
  }

  private static FileFault overwriteWith(byte[] bytes) {
    return path -> Files.write(path, bytes);
  }

  private List<FileFault> faultsFor(Path path) throws IOException {
    byte[] intact = Files.exists(path) ? Files.readAllBytes(path) : new byte[60];
    byte[] flipped = intact.clone();
    flipped[random.nextInt(intact.length)] ^= (byte) (1 << random.nextInt(8));
    return List.of(
        overwriteWith(flipped),
        overwriteWith(Arrays.copyOf(intact, random.nextInt(intact.length))),
        overwriteWith(new byte[intact.length]),
        overwriteWith(new byte[0]),
        Files::deleteIfExists);
  }

  private void assertRepairedWithoutRebuild(TestCluster cluster, Path path) throws Exception {
    for (int kind = 0; kind < 5; kind++) {
      cluster.crash(2);
      faultsFor(path).get(kind).inject(path);
      int initialStateCount = cluster.createdStateCount();

      cluster.start(2, true);

      write(cluster, 1);
      cluster.awaitConvergence(1);
      assertThat(cluster.createdStateCount())
          .as("seed %d kind %d", seed, kind)
          .isEqualTo(initialStateCount + 1);
      assertThat(cluster.state(2, 1).payloads()).containsExactlyElementsOf(acked);
      assertThat(cluster.failures).as("seed %d kind %d", seed, kind).isEmpty();
    }
  }

  @Test
  void repairsDamagedVoteFile() throws Exception {
    try (TestCluster cluster = startCluster(3)) {
      assertRepairedWithoutRebuild(cluster, new ReplicaDamage(cluster, 2).voteFile());
    }
  }

  @Test
  void singleReplicaSurvivesJournalDamageCoveredByCheckpoint() throws Exception {
    try (TestCluster cluster = startCluster(1)) {
      for (int round = 0; round < 8; round++) {
        write(cluster, 1 + random.nextInt(25));
        cluster.stop(1);
        List<Path> files = new ReplicaDamage(cluster, 1).journalFiles();
        String fault =
            ReplicaDamage.damageRandomly(files.get(random.nextInt(files.size())), random);

        cluster.startConcurrently(List.of(1));

        cluster.awaitLeader(1);
        assertThat(cluster.state(1, 1).payloads())
            .as("seed %d round %d: %s", seed, round, fault)
            .containsExactlyElementsOf(acked);
      }
      write(cluster, 1);
      assertThat(cluster.failures).isEmpty();
    }
  }

  @Test
  void corruptionBeforeCheckpointPreservesLaterEntries() throws Exception {
    for (int round = 0; round < 4; round++) {
      acked.clear();
      try (TestCluster cluster =
          new TestCluster(
                  directory.resolve("round-" + round), 1, 1, ReplicationSettings.production())
              .startAll()) {
        write(cluster, 10);
        cluster.brokers.get(1).checkpoint(1);
        write(cluster, 10);
        cluster.crash(1);
        Path openSegment = new ReplicaDamage(cluster, 1).journalFiles().getLast();
        byte[] bytes = Files.readAllBytes(openSegment);
        bytes[8 + random.nextInt(9_000)] ^= 0x10;
        Files.write(openSegment, bytes);

        cluster.start(1, true);

        cluster.awaitLeader(1);
        write(cluster, 1);
        assertThat(cluster.state(1, 1).payloads())
            .as("seed %d round %d", seed, round)
            .containsExactlyElementsOf(acked);
        cluster.crash(1);
        cluster.start(1, true);
        write(cluster, 1);
        assertThat(cluster.state(1, 1).payloads()).containsExactlyElementsOf(acked);
      }
    }
  }

  @Test
  void journalOfKilledProcessIsFsyncedBeforeReplicaStarts() throws Exception {
    try (TestCluster cluster = startCluster(3)) {
      cluster.crashAll();
      List<String> events = new CopyOnWriteArrayList<>();
      cluster.disk = recordingDisk(events);
      cluster.beforeNewState = () -> events.add("replica starts");

      cluster.start(1, true);

      List<String> eventsBeforeStart =
          List.copyOf(events).subList(0, events.indexOf("replica starts"));
      ReplicaDamage damage = new ReplicaDamage(cluster, 1);
      for (Path path : damage.journalFiles()) {
        assertThat(eventsBeforeStart).contains("fsync " + path);
      }
      assertThat(eventsBeforeStart).contains("fsync " + damage.journalDirectory());
    }
  }

  /** Returns a disk that records each fsync of a file or directory in {@code events}. */
  private static Disk recordingDisk(List<String> events) {
    Disk disk = new SystemDisk();
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (_, method, arguments) -> {
              if (method.getName().equals("forceDirectory")) {
                events.add("fsync " + arguments[0]);
              }
              Object result = method.invoke(disk, arguments);
              return method.getName().equals("open")
                  ? recordingFile(events, (Path) arguments[0], result)
                  : result;
            });
  }

  private static Object recordingFile(List<String> events, Path path, Object file) {
    return Proxy.newProxyInstance(
        Disk.class.getClassLoader(),
        new Class<?>[] {DiskFile.class},
        (_, method, arguments) -> {
          if (method.getName().equals("force")) {
            events.add("fsync " + path);
          }
          return method.invoke(file, arguments);
        });
  }
}
