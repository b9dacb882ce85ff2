package io.ottla.platform.memory;

/** Changes one limit of a {@link MemoryBudget}. */
public final class TestBudgets {
  private TestBudgets() {}

  /** Returns a copy with the given broker limit. */
  public static MemoryBudget withBrokers(MemoryBudget budget, int limit) {
    return new MemoryBudget(
        budget.connections(),
        budget.requestBytes(),
        budget.responseBytes(),
        budget.stateBytes(),
        budget.producers(),
        budget.consumers(),
        budget.queuePartitionReplicas(),
        budget.partitionReplicas(),
        limit,
        budget.brokerBytes());
  }

  /** Returns a copy with the given limit on the state of data groups. */
  public static MemoryBudget withStateBytes(MemoryBudget budget, long limit) {
    return new MemoryBudget(
        budget.connections(),
        budget.requestBytes(),
        budget.responseBytes(),
        limit,
        budget.producers(),
        budget.consumers(),
        budget.queuePartitionReplicas(),
        budget.partitionReplicas(),
        budget.maxBrokers(),
        budget.brokerBytes());
  }

  /** Returns a copy with the given limit on registered producers. */
  public static MemoryBudget withProducers(MemoryBudget budget, int limit) {
    return new MemoryBudget(
        budget.connections(),
        budget.requestBytes(),
        budget.responseBytes(),
        budget.stateBytes(),
        limit,
        budget.consumers(),
        budget.queuePartitionReplicas(),
        budget.partitionReplicas(),
        budget.maxBrokers(),
        budget.brokerBytes());
  }

  /** Returns a copy with the given limit on registered consumers. */
  public static MemoryBudget withConsumers(MemoryBudget budget, int limit) {
    return new MemoryBudget(
        budget.connections(),
        budget.requestBytes(),
        budget.responseBytes(),
        budget.stateBytes(),
        budget.producers(),
        limit,
        budget.queuePartitionReplicas(),
        budget.partitionReplicas(),
        budget.maxBrokers(),
        budget.brokerBytes());
  }

  /** Returns a copy with the given partition replica limit. */
  public static MemoryBudget withPartitionReplicas(MemoryBudget budget, int limit) {
    return new MemoryBudget(
        budget.connections(),
        budget.requestBytes(),
        budget.responseBytes(),
        budget.stateBytes(),
        budget.producers(),
        budget.consumers(),
        budget.queuePartitionReplicas(),
        limit,
        budget.maxBrokers(),
        budget.brokerBytes());
  }
}
