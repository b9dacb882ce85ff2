package io.ottla.cluster.api;

import io.ottla.platform.result.ServiceError;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/** A base for test doubles, with the behaviour of a single node. */
public interface FakeServingCluster extends ServingCluster {
  @Override
  default boolean knows(Predicate<ClusterView> has) {
    return has.test(view()) || provesView();
  }

  @Override
  default boolean provesView() {
    return viewIsCurrent();
  }

  @Override
  default boolean provesLeaders(Duration age) throws InterruptedException {
    return true;
  }

  @Override
  default boolean isSpread() {
    return false;
  }

  @Override
  default boolean isAdministeredHere() {
    return true;
  }

  @Override
  default int dataGroupsHere() {
    return dataGroups().size();
  }

  @Override
  default DataGroup dataGroup(Topic topic, int partition) {
    return dataGroup(topic.groupOfPartition().get(partition));
  }

  @Override
  default int coordinators() {
    return dataGroups().size();
  }

  @Override
  default boolean hasFinishedSplit(int size) {
    return false;
  }

  @Override
  default Optional<KafkaEndpoints> entrances() {
    return Optional.empty();
  }

  @Override
  default boolean isRestoredHere() {
    return false;
  }

  @Override
  default GroupMemoryLimit groupRoom() {
    return GroupMemoryLimit.UNLIMITED;
  }

  @Override
  default double queueMemoryUsed(int moreRuns) {
    return 0;
  }

  @Override
  default boolean allowsTransactions() {
    return true;
  }

  @Override
  default Optional<ServiceError> allowTransactions() {
    return Optional.empty();
  }
}
