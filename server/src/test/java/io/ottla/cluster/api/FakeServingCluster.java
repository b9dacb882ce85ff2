package io.ottla.cluster.api;

import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.Topic;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/** A base for {@link ServingCluster} test doubles, with single-node defaults. */
public interface FakeServingCluster extends ServingCluster {
  @Override
  default QueueSignals queueSignals() {
    return new QueueSignals();
  }

  @Override
  default boolean canResolve(Predicate<ClusterView> isPresent) {
    return isPresent.test(view()) || awaitCurrentView();
  }

  @Override
  default boolean awaitCurrentView() {
    return isViewCurrent();
  }

  @Override
  default boolean confirmLeaders(Duration maxAge) throws InterruptedException {
    return true;
  }

  @Override
  default boolean isMultiNode() {
    return false;
  }

  @Override
  default boolean isController() {
    return true;
  }

  @Override
  default DataGroup dataGroup(Topic topic, int partition) {
    return dataGroup(topic.groupOfPartition().get(partition));
  }

  @Override
  default int coordinatorCount() {
    return dataGroups().size();
  }

  @Override
  default boolean hasFinishedSplit(int groupCount) {
    return false;
  }

  @Override
  default Optional<KafkaEndpoints> kafkaEndpoints() {
    return Optional.empty();
  }

  @Override
  default boolean hasLocalRestore() {
    return false;
  }

  @Override
  default Precedence precedence() {
    return Precedence.FIRST;
  }
}
