package io.ottla.replication;

import io.ottla.platform.concurrent.IoScheduler.IoTask;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ReplicaSource;
import io.ottla.replication.transport.ReplicaSource.Needed;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.server.protocol.TermIndex;

/** The link to a broker whose status the test sets. Thread-safe. */
public final class FakeLink implements BrokerLink {
  private final int brokerId;
  public volatile ReplicaStatus status = ReplicaStatus.ABSENT;
  public volatile boolean stopping;

  /** The groups whose replicas were told to rebuild, once for each call. */
  public final List<Integer> rebuilds = new CopyOnWriteArrayList<>();

  /** The entries that the broker's replicas were told to have lost, once for each call. */
  public final List<TermIndex> lost = new CopyOnWriteArrayList<>();

  /** Done when the broker is to force its vote. */
  public volatile IoTask onForceVote = () -> {};

  public FakeLink(int brokerId) {
    this.brokerId = brokerId;
  }

  /** Makes the status that of a replica that runs well and has applied everything up to here. */
  public FakeLink at(long index) {
    status = new ReplicaStatus(true, index, index, 1, false, true, "");
    return this;
  }

  @Override
  public int brokerId() {
    return brokerId;
  }

  @Override
  public boolean isStopping() {
    return stopping;
  }

  @Override
  public ReplicaStatus status(int group) {
    return status;
  }

  @Override
  public Optional<ReplicaSource> source(int group, Needed needed) {
    return Optional.empty();
  }

  @Override
  public void rebuildLagging(int group) {
    rebuilds.add(group);
  }

  @Override
  public void rebuildLost(int group, TermIndex acked) {
    lost.add(acked);
  }

  @Override
  public void forceVote(GroupSpec spec) throws IOException {
    onForceVote.run();
  }

  @Override
  public void voted(GroupSpec spec) {}
}
