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

/** Builds poll results from fetched events. */
public final class PollResponses {
  private PollResponses() {}

  /**
   * Builds the result from the partitions that the coordinator accepted. The other partitions have
   * since been reassigned to another consumer, and are dropped.
   */
  static PollResult build(
      Consumer consumer, PollPlan plan, PollFetcher fetcher, Delivered delivered) {
    List<PartitionRecords> records = new ArrayList<>();
    List<TopicPartition> partitionOrder = new ArrayList<>();
    fetcher
        .runs()
        .forEach(
            (partition, runs) -> {
              if (delivered.accepted().contains(partition)) {
                records.add(
                    new PartitionRecords(fetcher.topicOf(partition), partition.partition(), runs));
                partitionOrder.add(partition);
              }
            });
    List<Skipped> skipped = new ArrayList<>();
    fetcher
        .skipped()
        .forEach(
            (partition, gap) -> {
              if (delivered.accepted().contains(partition)) {
                skipped.add(
                    new Skipped(
                        toNamedPartition(plan, partition), gap.fromOffset(), gap.toOffset()));
              }
            });
    return new PollResult(
        consumer.id(),
        consumer.group(),
        delivered.membership().generation(),
        toNamedPartitions(delivered.membership().assigned()),
        toNamedPartitions(delivered.membership().revoking()),
        records,
        delivered.cursor().withSpan(span(records)).encode(),
        new EventCursors(delivered.cursor(), fetcher.startOffsets(), partitionOrder),
        skipped);
  }

  /** Returns the number of offsets from each partition's first record to its last, in total. */
  private static long span(List<PartitionRecords> partitions) {
    return partitions.stream()
        .mapToLong(
            records ->
                records.nextOffset() - records.runs().getFirst().records().getFirst().offset())
        .sum();
  }

  /** Resolves the topic name of an assigned partition. */
  static PollResult.NamedPartition toNamedPartition(PollPlan plan, TopicPartition partition) {
    Ownership ownership = plan.membership().assigned().get(partition);
    return new PollResult.NamedPartition(ownership.topic(), partition.partition());
  }

  /** Returns the partitions with their topic names, sorted by topic and partition. */
  public static List<PollResult.NamedPartition> toNamedPartitions(
      Map<TopicPartition, Ownership> owned) {
    return owned.entrySet().stream()
        .map(
            entry ->
                new PollResult.NamedPartition(entry.getValue().topic(), entry.getKey().partition()))
        .sorted(
            Comparator.comparing(PollResult.NamedPartition::topic)
                .thenComparingInt(PollResult.NamedPartition::partition))
        .toList();
  }

  /** The cursors before and after each event of a poll result. Not thread-safe. */
  private static final class EventCursors implements EventIds {
    private final byte[] start;
    private final CursorEncoder cursorEncoder;
    private final List<TopicPartition> partitionOrder;

    /**
     * Creates the cursors for one poll result.
     *
     * @param endCursor the member's cursor after the last event
     * @param startOffsets the offset at which the fetch started in each partition
     * @param partitionOrder the partitions that have events, in result order
     */
    EventCursors(
        Cursor endCursor,
        Map<TopicPartition, Long> startOffsets,
        List<TopicPartition> partitionOrder) {
      SortedMap<TopicPartition, Cursor.CursorPosition> positions =
          new TreeMap<>(endCursor.positions());
      positions.replaceAll(
          (partition, position) -> {
            Long startOffset = startOffsets.get(partition);
            return startOffset == null ? position : position.withOffset(startOffset);
          });
      this.cursorEncoder = new CursorEncoder(endCursor.withPositions(positions));
      this.start = cursorEncoder.encode();
      this.partitionOrder = partitionOrder;
    }

    @Override
    public byte[] start() {
      return start;
    }

    @Override
    public byte[] after(int index, long nextOffset) {
      cursorEncoder.moveTo(partitionOrder.get(index), nextOffset);
      return cursorEncoder.encode();
    }
  }
}
