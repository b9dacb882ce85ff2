package io.ottla.broker.poll;

import io.ottla.groups.cursor.Cursor;
import io.ottla.groups.cursor.CursorTrail;
import io.ottla.groups.state.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The cursors before and after each event of a poll's answer. One owner at a time. */
final class EventCursors implements EventIds {
  private final byte[] start;
  private final CursorTrail trail;
  private final List<TopicPartition> order;

  /**
   * @param end the member's cursor after the answer
   * @param startOffsets the offsets at which the answer's partitions began
   * @param order the partitions of the answer's events, in the order of the answer
   */
  EventCursors(Cursor end, Map<TopicPartition, Long> startOffsets, List<TopicPartition> order) {
    SortedMap<TopicPartition, Cursor.Place> places = new TreeMap<>(end.places());
    places.replaceAll(
        (partition, place) -> {
          Long startOffset = startOffsets.get(partition);
          return startOffset == null ? place : place.at(startOffset);
        });
    this.trail = new CursorTrail(end.at(places));
    this.start = trail.text();
    this.order = order;
  }

  @Override
  public byte[] start() {
    return start;
  }

  @Override
  public byte[] after(int index, long nextOffset) {
    trail.moveTo(order.get(index), nextOffset);
    return trail.text();
  }
}
