package io.ottla.service.consumer.poll;

import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.PollEvents.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollEvents.PollResult.Skipped;
import io.ottla.state.group.GroupReply.Delivered;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.cursor.CursorEncoder;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Consumer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Builds the answer from the events that a poll has read. */
public final class PollResponses {
  private PollResponses() {}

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

  /** The cursors before and after each event of a poll's answer. One owner at a time. */
  private static final class EventCursors implements EventIds {
    private final byte[] start;
    private final CursorEncoder trail;
    private final List<TopicPartition> order;

    /**
     * @param end the member's cursor after the answer
     * @param startOffsets the offsets at which the answer's partitions began
     * @param order the partitions of the answer's events, in the order of the answer
     */
    EventCursors(Cursor end, Map<TopicPartition, Long> startOffsets, List<TopicPartition> order) {
      SortedMap<TopicPartition, Cursor.CursorPosition> places = new TreeMap<>(end.positions());
      places.replaceAll(
          (partition, place) -> {
            Long startOffset = startOffsets.get(partition);
            return startOffset == null ? place : place.withOffset(startOffset);
          });
      this.trail = new CursorEncoder(end.withPositions(places));
      this.start = trail.encode();
      this.order = order;
    }

    @Override
    public byte[] start() {
      return start;
    }

    @Override
    public byte[] after(int index, long nextOffset) {
      trail.moveTo(order.get(index), nextOffset);
      return trail.encode();
    }
  }
}
