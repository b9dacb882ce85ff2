package io.ottla.service.transaction;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The input of a transaction that only publishes.
 *
 * @param coordinatorName the idempotency key or producer id, if the request has one
 */
record NoInput(ServingCluster cluster, Optional<String> coordinatorName)
    implements TransactionInput {
  @Override
  public String fingerprint() {
    return "";
  }

  @Override
  public boolean isUnique() {
    return false;
  }

  @Override
  public TransactionCoordinator selectCoordinator(
      TransactionCoordinators coordinators, List<TransactionPart> parts) {
    if (coordinatorName.isPresent()) {
      return coordinators.coordinatorFor(cluster, coordinatorName.get());
    }
    return coordinators.coordinatorFor(
        cluster,
        Stream.concat(
                parts.stream().map(part -> cluster.dataGroup(part.group())),
                cluster.dataGroups().stream())
            .filter(group -> group.localLeader().isPresent())
            .findFirst()
            .orElse(cluster.dataGroup(parts.getFirst().group())));
  }

  @Override
  public CoordinatorOutcome propose(
      TransactionCoordinator coordinator, CommitTransaction transaction) {
    return TransactionInput.submit(coordinator, transaction);
  }
}
