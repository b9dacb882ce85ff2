package io.ottla.cluster.api;

import io.ottla.cluster.serving.dispatch.JobDispatcher;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntPredicate;

/** A base for {@link DataGroup} test doubles, with single-node defaults. */
public interface FakeDataGroup extends DataGroup {
  @Override
  default JobDispatcher dispatcher() {
    throw new UnsupportedOperationException("this data group has no queues");
  }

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
  default <T> T queryLeader(LeaderQuery<T> query) {
    LeaderReplica replica =
        !query.needsReadBarrier() || confirmLeadership() ? localLeader().orElse(null) : null;
    if (replica == null) {
      throw DataGroup.noLeader(number());
    }
    try {
      return query.execute(replica);
    } catch (IOException e) {
      throw new ServiceException(ErrorCode.NOT_READY, "the leader failed to read: " + e);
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

  @Override
  default Optional<LeaderReplica> localReplica(IntPredicate brokerId) {
    return Optional.empty();
  }
}
