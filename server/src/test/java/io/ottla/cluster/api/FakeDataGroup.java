package io.ottla.cluster.api;

import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalInt;

/** A base for {@link DataGroup} test doubles, with single-node defaults. */
public interface FakeDataGroup extends DataGroup {
  @Override
  default Optional<Leadership> leader() {
    return replication().leadership();
  }

  @Override
  default OptionalInt leaderNode() {
    return OptionalInt.empty();
  }

  @Override
  default boolean hasRemoteLeader() {
    return false;
  }

  @Override
  default boolean confirmLeadership() {
    return true;
  }

  @Override
  default <T> Optional<T> queryLeader(LeaderQuery<T> query) {
    LeaderReplica replica =
        !query.needsReadBarrier() || confirmLeadership() ? localLeader().orElse(null) : null;
    try {
      return replica == null ? Optional.empty() : Optional.of(query.execute(replica));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  @Override
  default Optional<PartitionReader> leaderReader(long sinceNanos) {
    return leaderReader();
  }

  @Override
  default Optional<PartitionReader> tryLeaderReader(long sinceNanos) {
    return leaderReader();
  }

  @Override
  default Optional<String> diskFullReason() {
    return Optional.empty();
  }
}
