package io.ottla.service.transaction;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Owner;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.datagroup.DataCommand.OfQueue;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Leased queue events that a transaction accepts. Their partition's data group is the coordinator.
 *
 * @param ackEntry the encoded command that accepts the events
 * @param owner the caller
 */
record LeaseInput(QueuePartition partition, ByteBuffer ackEntry, String fingerprint, Owner owner)
    implements TransactionInput {
  /** Returns the input. Rejects leases that are not from one partition of the queue. */
  static LeaseInput of(ServedQueue queue, List<Lease> leases, Owner owner) {
    long partitionHash = leases.getFirst().partitionHash();
    QueuePartition partition =
        queue.partitions().stream()
            .filter(candidate -> Lease.partitionHashOf(candidate.key()) == partitionHash)
            .findAny()
            .orElse(null);
    if (leases.stream().anyMatch(lease -> lease.partitionHash() != partitionHash)) {
      throw ServiceException.invalid(
          "accept", "accept must contain leases returned by a single take from this queue");
    }
    if (partition == null) {
      throw new ServiceException(
          ErrorCode.LEASE_LOST,
          "the lease is for another queue, or for a topic that was deleted or removed from this"
              + " queue: take the next events");
    }
    List<Ack> acks = new ArrayList<>();
    for (Lease lease : leases) {
      lease
          .ranges()
          .forEach((first, end) -> acks.add(new Ack(AckType.ACCEPT, lease.id(), first, end)));
    }
    ByteBuffer ackEntry =
        DataEntryCodec.encode(
            List.of(new OfQueue(partition.key(), AckAndTake.ofAcks(partition.rules(), acks))));
    String fingerprint =
        leases.stream()
            .map(lease -> partitionHash + "/" + lease.id() + lease.ranges())
            .collect(Collectors.joining());
    return new LeaseInput(partition, ackEntry, fingerprint, owner);
  }

  @Override
  public ServingCluster cluster() {
    return partition.cluster();
  }

  @Override
  public boolean isUnique() {
    return true;
  }

  @Override
  public TransactionCoordinator selectCoordinator(
      TransactionCoordinators coordinators, List<TransactionPart> parts) {
    return coordinators.coordinatorFor(cluster(), partition.group());
  }

  @Override
  public CoordinatorOutcome propose(
      TransactionCoordinator coordinator, CommitTransaction transaction) {
    var ackPart =
        new TransactionPart(
            owner, coordinator.group().number(), TransactionPart.ANY_GROUP_COUNT, ackEntry);
    return TransactionInput.submit(
        coordinator, transaction.merge(new CommitTransaction(Optional.empty(), List.of(ackPart))));
  }
}
