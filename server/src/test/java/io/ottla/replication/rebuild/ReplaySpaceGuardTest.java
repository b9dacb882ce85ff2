package io.ottla.replication.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.FakeLink;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.rebuild.ReplicaRebuilds.ReplicaHost;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Checks that a replica is rebuilt if its replay would fill the disk with records that later
 * entries delete.
 */
class ReplaySpaceGuardTest {
  private static final long RESERVE_BYTES = 100;

  private final FaultInjectingDisk disk = new FaultInjectingDisk();
  private final GroupSpec spec = new GroupSpec(1, UUID.randomUUID(), List.of(1, 2, 3), 1);
  private final FakeLink follower = new FakeLink(2).caughtUpTo(50);

  @Test
  void replayEndsWhenItHasUsedHalfOfTheSpaceAboveTheReserve() {
    ReplaySpaceGuard guard = startWithFreeBytes(200);

    setFreeBytes(150);
    assertThat(guard.shouldRebuild(1)).isFalse();
    setFreeBytes(149);
    assertThat(guard.shouldRebuild(1)).as("nothing was replayed").isFalse();
    assertThat(guard.shouldRebuild(2)).isTrue();
  }

  @Test
  void replayContinuesIfTheReplicaIsNeededForAMajority() {
    ReplaySpaceGuard guard = startWithFreeBytes(200);

    setFreeBytes(50);
    follower.status = ReplicaStatus.ABSENT;

    assertThat(guard.shouldRebuild(1)).isFalse();
  }

  @Test
  void replayContinuesIfItStartedNearTheReserve() {
    ReplaySpaceGuard guard = startWithFreeBytes(110);

    setFreeBytes(50);

    assertThat(guard.shouldRebuild(1)).isFalse();
  }

  @Test
  void replayContinuesIfTheOtherFollowerIsFurtherBehind() {
    ReplaySpaceGuard guard = startWithFreeBytes(200);

    setFreeBytes(50);
    follower.caughtUpTo(5);

    assertThat(guard.shouldRebuild(10)).isFalse();
  }

  @Test
  void replicaThatFallsBehindWithoutARestartIsGuarded() throws IOException {
    FakeLink local = new FakeLink(3).caughtUpTo(1);
    ReplicaRebuilds rebuilds = new ReplicaRebuilds(config(), ownerOf(local));
    setFreeBytes(1_000);
    rebuilds.onCatchUpStarted(spec);
    rebuilds.checkCatchUp(spec, true);

    setFreeBytes(200);
    local.caughtUpTo(2);
    rebuilds.checkCatchUp(spec, false);
    assertThat(rebuilds.isInProgress(1)).isFalse();
    assertThat(rebuilds.startedCount()).isZero();

    setFreeBytes(149);
    local.caughtUpTo(3);
    rebuilds.checkCatchUp(spec, false);
    rebuilds.join();
    assertThat(rebuilds.startedCount()).isEqualTo(1);
  }

  /** Returns an owner that reports the link's status, and fails a rebuild at its first step. */
  private static ReplicaHost ownerOf(FakeLink local) {
    return (ReplicaHost)
        Proxy.newProxyInstance(
            ReplicaHost.class.getClassLoader(),
            new Class<?>[] {ReplicaHost.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "status" -> local.status;
                  case "isTerminated" -> false;
                  case "fail" -> null;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private void setFreeBytes(long bytes) {
    disk.setSpace(_ -> new DiskSpace(bytes, 1_000));
  }

  private ReplaySpaceGuard startWithFreeBytes(long bytes) {
    setFreeBytes(bytes);
    return ReplaySpaceGuard.start(config(), spec, 0);
  }

  private RaftBrokerConfig config() {
    ClusterNetwork network = new ClusterNetwork(UUID.randomUUID(), List.of(spec));
    network.join(new FakeLink(1).caughtUpTo(50));
    network.join(follower);
    return new RaftBrokerConfig(
        3,
        Path.of("broker-3"),
        network,
        disk,
        GuardedClock.withoutHistory(InstantSource.system()),
        TestReplicationSettings.create(),
        true,
        new CopyContext(_ -> RESERVE_BYTES),
        /* enforcesErasure= */ false);
  }
}
