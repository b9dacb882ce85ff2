package io.ottla.broker.distant;

import io.ottla.broker.serve.LeaderQuestion;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.store.PartitionId;
import io.ottla.broker.store.PartitionReader;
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
public final class DistantGroup {
  private static final Logger LOG = LoggerFactory.getLogger(DistantGroup.class);

  private final SpreadGroup group;
  private final ServingCluster cluster;
  private final Supplier<Optional<PartitionReader>> follower;
  private final PartitionLedger ledger = new PartitionLedger();
  private final AtomicReference<@Nullable DistantReader> reader = new AtomicReference<>();

  DistantGroup(
      SpreadGroup group, ServingCluster cluster, Supplier<Optional<PartitionReader>> follower) {
    this.group = group;
    this.cluster = cluster;
    this.follower = follower;
  }

  public SpreadGroup group() {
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
  public <T> Optional<T> ask(LeaderQuestion<T> question) {
    DistantReader now = current().orElse(null);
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

  private Optional<DistantReader> current() {
    return group
        .line()
        .map(
            line ->
                reader.updateAndGet(
                    known ->
                        known != null
                                && known.line().leadership().term() >= line.leadership().term()
                            ? known
                            : new DistantReader(line, group, cluster, follower)));
  }
}
