package io.ottla.broker.poll;

import io.ottla.broker.poll.PollResult.PartitionRecords;
import io.ottla.broker.poll.PollResult.Skipped;
import io.ottla.groups.GroupReply.Delivered;
import io.ottla.groups.GroupReply.PollPlan;
import io.ottla.groups.state.Ownership;
import io.ottla.groups.state.TopicPartition;
import io.ottla.metadata.Consumer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Builds the answer from the events that a poll has read. */
public final class PollAnswers {
  private PollAnswers() {}

  /**
   * Returns the answer, with only the partitions that the coordinator accepted. The other
   * partitions belong to another consumer by now.
   */
  static PollResult result(
      Consumer consumer, PollPlan plan, PartitionPull pull, Delivered delivered) {
    List<PartitionRecords> records = new ArrayList<>();
    List<TopicPartition> order = new ArrayList<>();
    pull.runs()
        .forEach(
            (partition, taken) -> {
              if (delivered.accepted().contains(partition)) {
                records.add(new PartitionRecords(name(plan, partition), taken));
                order.add(partition);
              }
            });
    List<Skipped> skipped = new ArrayList<>();
    pull.skipped()
        .forEach(
            (partition, gap) -> {
              if (delivered.accepted().contains(partition)) {
                skipped.add(new Skipped(name(plan, partition), gap.fromOffset(), gap.toOffset()));
              }
            });
    return new PollResult(
        consumer.id(),
        consumer.group(),
        delivered.membership().generation(),
        names(delivered.membership().assigned()),
        names(delivered.membership().revoking()),
        records,
        delivered.cursor().encode(),
        new EventCursors(delivered.cursor(), pull.startOffsets(), order),
        skipped);
  }

  /** Returns an assigned partition, named by its topic. */
  static PollResult.NamedPartition name(PollPlan plan, TopicPartition partition) {
    Ownership ownership = plan.membership().assigned().get(partition);
    return new PollResult.NamedPartition(ownership.topic(), partition.partition());
  }

  /** Returns the partitions, named by their topics and sorted by topic and number. */
  public static List<PollResult.NamedPartition> names(Map<TopicPartition, Ownership> owned) {
    return owned.entrySet().stream()
        .map(
            entry ->
                new PollResult.NamedPartition(entry.getValue().topic(), entry.getKey().partition()))
        .sorted(
            Comparator.comparing(PollResult.NamedPartition::topic)
                .thenComparingInt(PollResult.NamedPartition::partition))
        .toList();
  }
}
