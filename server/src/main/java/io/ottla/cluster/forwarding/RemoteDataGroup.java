package io.ottla.cluster.forwarding;

import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a data group needs because its leader may be on another node, and because other nodes use
 * the one here. Thread-safe.
 */
public final class RemoteDataGroup {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteDataGroup.class);

  private final ForwardingReplicationGroup group;
  private final ServingCluster cluster;
  private final Supplier<Optional<PartitionReader>> follower;
  private final PartitionChangeTracker ledger = new PartitionChangeTracker();
  private final AtomicReference<@Nullable RemotePartitionReader> reader = new AtomicReference<>();

  RemoteDataGroup(
      ForwardingReplicationGroup group,
      ServingCluster cluster,
      Supplier<Optional<PartitionReader>> follower) {
    this.group = group;
    this.cluster = cluster;
    this.follower = follower;
  }

  public ForwardingReplicationGroup group() {
    return group;
  }

  Runnable serve() {
    return group.serve(new DataGroupService(group, cluster, ledger));
  }

  /** Wakes the readers of a partition on other nodes. Called by the apply thread. */
  public void changed(PartitionId partition) {
    ledger.touch(partition);
  }

  public void dropped(PartitionId partition) {
    ledger.forget(partition);
  }

  /**
   * Returns a reader with all that was acked before this {@link System#nanoTime}; empty unless
   * another node leads.
   */
  public Optional<PartitionReader> reader(long sinceNanos, boolean waits) {
    return current().filter(now -> now.proves(sinceNanos, waits)).map(PartitionReader.class::cast);
  }

  /** Asks the leader on another node; empty if there is none, or if it does not answer. */
  public <T> Optional<T> ask(LeaderQuery<T> question) {
    RemotePartitionReader now = current().orElse(null);
    if (now == null) {
      return Optional.empty();
    }
    try {
      now.watch();
      return Optional.of(now.ask(question));
    } catch (IOException e) {
      LOG.debug("the leader does not answer: group={}", group.number(), e);
      return Optional.empty();
    }
  }

  private Optional<RemotePartitionReader> current() {
    return group
        .line()
        .map(
            line ->
                reader.updateAndGet(
                    known ->
                        known != null
                                && known.line().leadership().term() >= line.leadership().term()
                            ? known
                            : new RemotePartitionReader(line, group, cluster, follower)));
  }
}
