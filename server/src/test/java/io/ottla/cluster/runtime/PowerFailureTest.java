package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.DurabilityHistory.Event;
import io.ottla.cluster.runtime.DurabilityHistory.Guarantees;
import io.ottla.cluster.runtime.PowerFailureWorkload.Layout;
import io.ottla.cluster.runtime.PowerFailureWorkload.Snapshot;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionReader;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates power failures of entire brokers, including their journals, and verifies that nothing
 * acknowledged before a failure is lost.
 *
 * <p>{@link DurabilityVerifier} checks the disk after every failure. After some failures the test
 * also starts a cluster, reads all events and publishes new ones.
 *
 * <p>{@code -Dottla.power.cuts} sets the number of failures and {@code -Dottla.seed} the random
 * seed. A seed does not control thread scheduling, so a rerun may take different snapshots.
 */
@Tag("soak")
class PowerFailureTest {
  private static final int FAILURES = Integer.getInteger("ottla.power.cuts", 120);
  private static final long SEED = Seeds.current();
  private static final int FAILURES_PER_RESTART = 60;
  private static final int FAILURES_PER_SNAPSHOT = 4;

  @TempDir Path data;

  private int failures;
  private int restarts;

  @Test
  @Timeout(value = 6, unit = TimeUnit.HOURS)
  void ackedDataSurvivesPowerFailureAtAnyPoint() throws IOException {
    boolean isShort = FAILURES <= 500;
    for (int run = 0; failures < FAILURES; run++) {
      Path root = data.resolve("life-" + run).toAbsolutePath();
      PowerFailureWorkload workload = new PowerFailureWorkload(SEED + run, root);
      List<Snapshot> snapshots =
          isShort
              ? workload.run(2, Duration.ofMillis(1_500), 20)
              : workload.run(3, Duration.ofMillis(2_500), 50);
      verifySnapshots(workload.layout(), root, snapshots, SEED + run);
      new SystemDisk().deleteTree(root);
      System.out.println(
          "power failures: " + failures + ", restarts: " + restarts + ", seed: " + SEED);
    }
    assertThat(restarts).isPositive();
  }

  private void verifySnapshots(Layout layout, Path root, List<Snapshot> snapshots, long seed)
      throws IOException {
    Random random = new Random(seed);
    DurabilityVerifier verifier = new DurabilityVerifier(root, layout);
    for (int index = 0; index < snapshots.size() && failures < FAILURES; index++) {
      for (int i = 0; i < FAILURES_PER_SNAPSHOT && failures < FAILURES; i++) {
        String context = "seed %d snapshot %d failure %d".formatted(seed, index, i);
        SimulatedDisk disk = snapshots.get(index).disk().fork();
        Guarantees guarantees = snapshots.get(index).guarantees();
        int victim = random.nextInt(4);
        if (victim == 0) {
          disk.powerCycle(new Random(random.nextLong()), root.resolve("c1/broker-" + (1 + i % 3)));
        } else {
          disk.powerCycle(new Random(random.nextLong()));
        }
        failures++;
        boolean shouldRestart = failures % FAILURES_PER_RESTART == 0;
        SimulatedDisk diskCopy = shouldRestart ? disk.fork() : null;
        verifier.verify(disk, guarantees, context);
        if (shouldRestart) {
          restartAndVerify(diskCopy, root, layout, guarantees, context);
        }
      }
    }
  }

  /**
   * Starts a cluster from the disk and asserts that it has all acknowledged events and accepts new
   * ones.
   */
  private void restartAndVerify(
      SimulatedDisk disk, Path root, Layout layout, Guarantees guarantees, String context)
      throws IOException {
    Path restored = data.resolve("left");
    disk.copyTo(root, new SystemDisk(), restored);
    try (var deployment =
        TestDeployment.open(PowerFailureWorkload.config(new SystemDisk(), restored))) {
      deployment.awaitReady();
      await()
          .untilAsserted(() -> assertContainsAll(deployment, layout, guarantees.events(), context));
      AckedEvents newEvents = new AckedEvents(PowerFailureWorkload.CLUSTER);
      deployment.createTopic("t", 3);
      newEvents.publish(deployment, 5);
      newEvents.awaitAll(deployment);
      restarts++;
    } catch (Throwable e) {
      throw new AssertionError(context, e);
    }
    new SystemDisk().deleteTree(restored);
  }

  private static void assertContainsAll(
      TestDeployment deployment, Layout layout, List<Event> acked, String context)
      throws IOException {
    Cluster cluster = PowerFailureWorkload.cluster(deployment);
    for (Topic topic : layout.topics()) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        int number = partition;
        PartitionReader reader =
            TestDeployment.awaitLeaderReader(
                cluster.dataGroup(topic.groupOfPartition().get(partition)));
        List<Event> expected = new ArrayList<>(acked);
        expected.removeIf(e -> !e.topic().equals(topic.name()) || e.partition() != number);
        DurabilityVerifier.assertContains(reader, topic, partition, expected, context);
      }
    }
  }
}
