package io.ottla.service.consumer.poll;

import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.cursor.CursorEncoder;
import io.ottla.state.group.model.TopicPartition;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** The cursors before and after each event of a poll result. Not thread-safe. */
final class EventCursors implements EventIds {
  private final byte[] start;
  private final CursorEncoder cursorEncoder;
  private final List<TopicPartition> partitionOrder;

  /**
   * Creates the cursors for one poll result.
   *
   * @param endCursor the cursor after the last event
   * @param fetcher the completed fetch. A partition in which it found nothing to report is at its
   *     end position in all cursors
   * @param partitionOrder the partitions that have events, in result order. A partition may occur
   *     several times
   */
  EventCursors(Cursor endCursor, PollFetcher fetcher, List<TopicPartition> partitionOrder) {
    SortedMap<TopicPartition, Cursor.CursorPosition> positions =
        new TreeMap<>(endCursor.positions());
    Set<TopicPartition> withEvents = new HashSet<>(partitionOrder);
    positions.replaceAll((partition, position) -> {
      boolean isReported =
          withEvents.contains(partition) || fetcher.skipped().containsKey(partition);
      return isReported ? position.withOffset(fetcher.startOffsets().get(partition)) : position;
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
