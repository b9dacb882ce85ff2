package io.ottla.replication;

import io.ottla.platform.concurrent.IoScheduler.IoTask;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ReplicaSource;
import io.ottla.replication.transport.ReplicaSource.Requirement;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * A fake broker link that returns a status set by the test and records rebuild requests.
 * Thread-safe.
 */
public final class FakeLink implements BrokerLink {
  private final int brokerId;
  public volatile ReplicaStatus status = ReplicaStatus.ABSENT;
  public volatile boolean stopping;
  public volatile boolean lowOnSpace;
  public volatile int brokenLinkCount;
  public volatile Duration responseLatency = Duration.ZERO;

  /** The group number passed to each call of {@link #rebuildLagging}. */
  public final List<Integer> laggingRebuilds = new CopyOnWriteArrayList<>();

  /** The acked entry passed to each call of {@link #rebuildIfMissing}. */
  public final List<TermIndex> lostEntries = new CopyOnWriteArrayList<>();

  /** Runs whenever the broker would fsync its vote. */
  public volatile IoTask onForceVote = () -> {};

  public FakeLink(int brokerId) {
    this.brokerId = brokerId;
  }

  /**
   * Sets the status to that of a healthy follower that has applied all entries up to {@code index}.
   */
  public FakeLink caughtUpTo(long index) {
    status = new ReplicaStatus(true, index, index, 1, false, true, List.of());
    return this;
  }

  @Override
  public int brokerId() {
    return brokerId;
  }

  @Override
  public boolean declinesLeadership() {
    return stopping;
  }

  @Override
  public Duration responseLatency() {
    return responseLatency;
  }

  @Override
  public boolean isLowOnSpace() {
    return lowOnSpace;
  }

  @Override
  public int brokenLinkCount() {
    return brokenLinkCount;
  }

  @Override
  public ReplicaStatus status(int group) {
    return status;
  }

  @Override
  public Optional<ReplicaSource> openSource(int group, Requirement requirement) {
    return Optional.empty();
  }

  @Override
  public void rebuildLagging(int group) {
    laggingRebuilds.add(group);
  }

  @Override
  public void rebuildIfMissing(int group, TermIndex acked) {
    lostEntries.add(acked);
  }

  @Override
  public void syncVote(GroupSpec spec) throws IOException {
    onForceVote.run();
  }

  @Override
  public void onVoted(GroupSpec spec) {}
}
