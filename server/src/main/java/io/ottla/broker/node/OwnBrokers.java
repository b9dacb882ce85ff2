package io.ottla.broker.node;

import java.util.Map;
import java.util.UUID;

/** What a node tells the others of its brokers. Thread-safe; never blocks. */
public interface OwnBrokers {
  /** The brokers of a node that has none yet. */
  OwnBrokers NONE =
      new OwnBrokers() {
        @Override
        public boolean allRun() {
          return true;
        }

        @Override
        public Map<UUID, NodeAddress> kafkaAddresses() {
          return Map.of();
        }
      };

  /** Returns whether all brokers run, so that the node can lead. */
  boolean allRun();

  /** Returns where Kafka's clients find the running broker of each cluster, by cluster. */
  Map<UUID, NodeAddress> kafkaAddresses();
}
