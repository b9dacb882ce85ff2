package io.ottla.broker.administer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.host.Cluster;
import io.ottla.metadata.Topic;
import java.util.function.BooleanSupplier;

/** Waits until the data groups have followed a change of the metadata. Stateless. */
final class PartitionChanges {
  private PartitionChanges() {}

  /**
   * Waits until every partition of the topic can be written. Returns {@code NOT_READY} if that
   * takes too long; the topic exists and becomes writable later.
   */
  static Answer<Topic> awaitServed(Cluster cluster, Topic topic, long deadlineNanos) {
    return await(cluster, () -> cluster.upkeep().reconciler().isServed(topic), deadlineNanos)
        ? Answer.ok(topic)
        : Answer.refused(
            RefusalCode.NOT_READY,
            "topic "
                + topic.name()
                + " is created, but not all of its partitions have a leader yet");
  }

  /**
   * Waits until every partition of the topic can be written and has the topic's settings. Returns
   * {@code NOT_READY} if that takes too long.
   */
  static Answer<Topic> awaitConfigured(Cluster cluster, Topic topic, long deadlineNanos) {
    return await(cluster, () -> cluster.upkeep().reconciler().isConfigured(topic), deadlineNanos)
        ? Answer.ok(topic)
        : Answer.refused(
            RefusalCode.NOT_READY,
            "topic "
                + topic.name()
                + " is changed, but not all of its partitions have a leader yet");
  }

  /**
   * Waits until no group's leader holds a partition of the topic; returns false if that takes too
   * long.
   */
  static boolean awaitGone(Cluster cluster, Topic topic, long deadlineNanos) {
    return await(cluster, () -> cluster.upkeep().reconciler().isGone(topic), deadlineNanos);
  }

  /** Asks for one pass of the reconciler. Later ones follow by themselves, after each change. */
  private static boolean await(Cluster cluster, BooleanSupplier reached, long deadlineNanos) {
    try {
      cluster.upkeep().reconciler().nudge();
      while (System.nanoTime() < deadlineNanos) {
        long seen = cluster.upkeep().reconciler().passes();
        if (reached.getAsBoolean()) {
          return true;
        }
        cluster.upkeep().reconciler().awaitPassAfter(seen, deadlineNanos);
      }
      return reached.getAsBoolean();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
