package io.ottla.cli.offset;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.JsonObject;
import io.ottla.cli.terminal.Table;
import io.ottla.client.OttlaException;
import io.ottla.client.admin.GroupOffsets;
import io.ottla.client.admin.PartitionProgress;
import io.ottla.client.admin.TopicDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The changes that an offset reset would make. Immutable.
 *
 * @param changes one entry per affected partition; other partitions are unchanged
 */
record ResetPlan(String group, String topic, List<Change> changes) {
  /**
   * A change to one partition's committed offset.
   *
   * @param from the current committed offset; null if there is none
   */
  record Change(int partition, @Nullable Long from, long to) {}

  /** Builds a plan from the current and the target offsets, both keyed by partition. */
  static ResetPlan of(
      TopicDescription topic, String group, Map<Integer, Long> from, Map<Integer, Long> to) {
    List<Change> changes = new ArrayList<>();
    to.forEach((partition, offset) -> {
      if (partition >= topic.partitions()) {
        throw CommandFailure.usage(topic.name() + " has no partition " + partition);
      }
      changes.add(new Change(partition, from.get(partition), offset));
    });
    return new ResetPlan(group, topic.name(), changes);
  }

  /**
   * Returns a group's committed offsets by partition, or an empty map if the group does not exist.
   */
  static Map<Integer, Long> committedOffsets(Supplier<GroupOffsets> fetchOffsets) {
    try {
      return fetchOffsets.get().partitions().stream()
          .filter(progress -> progress.committed() != null)
          .collect(Collectors.toMap(PartitionProgress::partition, PartitionProgress::committed));
    } catch (OttlaException e) {
      if (e.code().equals("group_not_found")) {
        return Map.of();
      }
      throw e;
    }
  }

  Table table() {
    Table table = new Table("TOPIC", "PARTITION", "FROM", "TO");
    changes.forEach(change -> table.addRow(topic, change.partition(), change.from(), change.to()));
    return table;
  }

  /** Returns the plan as JSON, using the field names of the HTTP API. */
  String json() {
    return new JsonObject()
        .put("group", group)
        .put("dry_run", true)
        .putArray("offsets", changes, this::toJson)
        .toString();
  }

  private String toJson(Change change) {
    return new JsonObject()
        .put("topic", topic)
        .put("partition", change.partition())
        .put("committed", change.from())
        .put("offset", change.to())
        .toString();
  }
}
