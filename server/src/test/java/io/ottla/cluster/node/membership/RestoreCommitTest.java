package io.ottla.cluster.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.state.metadata.RestoreRecord.Event.Aborted;
import io.ottla.state.metadata.RestoreRecord.Event.ClusterCreated;
import io.ottla.state.metadata.RestoreRecord.Event.ClusterReady;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Applies the commands of competing rewinds late, twice and out of order. */
class RestoreCommitTest {
  private static final ServiceError INTERRUPTED =
      ServiceError.of(ErrorCode.RESTORE_FAILED, "interrupted");

  private DeploymentView view = DeploymentView.EMPTY;
  private final DeploymentState state = new DeploymentState(Optional.of(view), next -> view = next);
  private long index;

  @Test
  void clusterIsReplacedExactlyWhenItsRewindIsCommitted() throws IOException {
    Random random = new Random(Seeds.current());
    apply(DeploymentCommand.create(NodesTest.cluster("c"), 0, List.of(1)));
    List<DeploymentCommand> inFlight = new ArrayList<>();
    Set<Boolean> outcomes = new HashSet<>();

    for (int step = 0; step < 2000; step++) {
      if (step % 20 == 0) {
        inFlight
            .subList(0, Math.max(0, inFlight.size() - 4))
            .removeIf(this::hasNoUnfinishedRestore);
        inFlight.addAll(commandsOfRewind(new UUID(1, step)));
      }
      DeploymentView before = view;
      DeploymentCommand command = inFlight.get(random.nextInt(inFlight.size()));
      apply(command);

      RestoreLog log = view.restores();
      assertThat(log.records()).hasSizeLessThanOrEqualTo(RestoreLog.MAX_RECORDS);
      assertThat(log.records()).filteredOn(record -> !record.hasEnded()).hasSizeLessThan(2);
      assertThat(view.clusters()).hasSize(1);
      for (RestoreRecord record : log.records()) {
        boolean wasCreated =
            view.cluster(record.id()).isPresent() || view.deletedClusterIds().contains(record.id());
        assertThat(record.isCommitted()).as("%s", record).isEqualTo(wasCreated);
        before
            .restores()
            .find(record.id())
            .filter(RestoreRecord::hasEnded)
            .ifPresent(ended -> assertThat(record).isEqualTo(ended));
        if (record.hasEnded()) {
          outcomes.add(record.isCommitted());
        }
      }
    }

    assertThat(outcomes).containsExactlyInAnyOrder(true, false);
    assertThat(view.restores().records()).hasSize(RestoreLog.MAX_RECORDS);
  }

  private boolean hasNoUnfinishedRestore(DeploymentCommand command) {
    return view.restores()
        .find(command.restore().orElseThrow().id())
        .filter(record -> !record.hasEnded())
        .isEmpty();
  }

  /** Its beginning, its commit, its success, and the failure that a controller may declare. */
  private List<DeploymentCommand> commandsOfRewind(UUID id) {
    ClusterIdentity old = view.clusters().getFirst().identity();
    ClusterIdentity restored =
        old.restoredAs(
            id,
            new ClusterIdentity.RestoreInfo(old.backupId(), false, List.of(), List.of()),
            old.precedence());
    var running = RestoreRecord.running(id, 1, 0, false, Optional.of(old.clusterId()));
    RestoreRecord committed = running.after(new ClusterCreated("{}"));
    return List.of(
        DeploymentCommand.recordRestore(running),
        DeploymentCommand.create(restored, 0, List.of(1)).with(Optional.of(committed)),
        DeploymentCommand.recordRestore(committed.after(new ClusterReady())),
        DeploymentCommand.recordRestore(running.after(new Aborted(INTERRUPTED))));
  }

  private void apply(DeploymentCommand command) throws IOException {
    // A restore reports its success only after it has seen its commit.
    RestoreRecord record = command.restore().orElse(null);
    if (record == null
        || !record.hasEnded()
        || !record.isCommitted()
        || view.cluster(record.id()).isPresent()) {
      state.apply(TestEntries.of(++index, 1, 7, ByteBuffer.wrap(NodeJson.write(command))));
    }
  }
}
