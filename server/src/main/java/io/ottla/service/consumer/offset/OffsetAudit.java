package io.ottla.service.consumer.offset;

import io.ottla.security.audit.AuditedOperation;
import io.ottla.state.group.model.TopicPartition;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** Describes changes of a group's offsets in the audit log, alike for both protocols. Stateless. */
public final class OffsetAudit {
  private OffsetAudit() {}

  /** Adds the new offsets, such as {@code [orders-0=5, orders-1=7]}. */
  public static <T> void addOffsets(
      AuditedOperation audit,
      SortedMap<TopicPartition, T> targets,
      Function<T, String> topicOf,
      ToLongFunction<T> offsetOf) {
    audit.with(
        "offsets",
        targets.entrySet().stream()
            .map(target ->
                name(topicOf.apply(target.getValue()), target.getKey())
                    + "="
                    + offsetOf.applyAsLong(target.getValue()))
            .toList());
  }

  /** Adds the partitions whose offsets are deleted, given the name of each one's topic. */
  public static void addPartitions(AuditedOperation audit, Map<TopicPartition, String> topicNames) {
    audit.with(
        "partitions",
        topicNames.entrySet().stream()
            .map(entry -> name(entry.getValue(), entry.getKey()))
            .toList());
  }

  private static String name(String topic, TopicPartition partition) {
    return topic + "-" + partition.partition();
  }
}
