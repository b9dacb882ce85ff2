package io.ottla.cluster.node.forwarding;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.serving.dispatch.WorkerLender;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The multi-node support of a data group: reads from its leader if that is remote, and serves other
 * nodes if it is local. Thread-safe.
 */
public final class RemoteDataGroup {
  private final ForwardingReplicationGroup group;
  private final ServingCluster cluster;
  private final WorkerLender lender;
  private final Supplier<Optional<PartitionReader>> localReplica;
  private final PartitionChangeTracker changeTracker = new PartitionChangeTracker();
  private final AtomicReference<@Nullable RemotePartitionReader> reader = new AtomicReference<>();

  RemoteDataGroup(
      ForwardingReplicationGroup group,
      ServingCluster cluster,
      Supplier<Optional<PartitionReader>> localReplica) {
    this.group = group;
    this.cluster = cluster;
    this.lender = group.newLender();
    this.localReplica = localReplica;
  }

  public ForwardingReplicationGroup group() {
    return group;
  }

  public WorkerLender lender() {
    return lender;
  }

  Runnable serve() {
    return group.serve(new DataGroupService(group, cluster, changeTracker));
  }

  /** Wakes the readers of a partition on other nodes. Called by the apply thread. */
  public void onPartitionChanged(PartitionId partition) {
    changeTracker.markChanged(partition);
  }

  /** Notifies other nodes that a partition was dropped. */
  public void onPartitionDropped(PartitionId partition) {
    changeTracker.markDropped(partition);
  }

  /**
   * Returns a reader of the remote leader that sees every append acknowledged before the given
   * time.
   *
   * @param sinceNanos a time on the {@link System#nanoTime} scale
   * @param blocking whether to wait for the read barrier rather than only start it
   * @return the reader, or empty if there is no remote leader or the barrier has not completed
   */
  public Optional<PartitionReader> reader(long sinceNanos, boolean blocking) {
    return currentReader()
        .filter(remoteReader -> remoteReader.confirmFresh(sinceNanos, blocking))
        .map(PartitionReader.class::cast);
  }

  /** Implements {@link DataGroup#readBarrierError}. */
  public Optional<ServiceError> readBarrierError() {
    return currentReader()
        .flatMap(RemotePartitionReader::readBarrierFailure)
        .map(LeaderCallException::error);
  }

  /** Runs a query on the remote leader. See {@link DataGroup#queryLeader}. */
  public <T> T queryLeader(LeaderQuery<T> query) {
    RemotePartitionReader remoteReader = currentReader().orElse(null);
    if (remoteReader == null) {
      throw DataGroup.noLeader(group.number());
    }
    try {
      remoteReader.ensurePolling();
      return remoteReader.query(query);
    } catch (LeaderCallException e) {
      throw e.error().exception();
    }
  }

  private Optional<RemotePartitionReader> currentReader() {
    return group
        .leaderClient()
        .map(client ->
            reader.updateAndGet(cached ->
                cached != null && cached.client().leadership().term() >= client.leadership().term()
                    ? cached
                    : new RemotePartitionReader(client, group, cluster, localReplica)));
  }
}
