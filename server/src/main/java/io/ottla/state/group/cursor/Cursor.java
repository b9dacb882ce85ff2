package io.ottla.state.group.cursor;

import io.ottla.state.group.model.TopicPartition;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The positions of a member after an answer. {@link CursorFormat} describes its text. Immutable.
 *
 * @param memberId the member that received the answer
 * @param groupCreatedAtMs the creation time of the group, which tells it from others of the same
 *     name
 * @param places the next offset of each partition
 */
public record Cursor(
    String memberId, long groupCreatedAtMs, SortedMap<TopicPartition, Place> places) {
  public Cursor {
    places = Collections.unmodifiableSortedMap(new TreeMap<>(places));
  }

  /**
   * The position in one partition.
   *
   * @param epoch the epoch of the ownership under which the events were delivered
   * @param nextOffset the next offset to read
   * @param leaderEpoch the leader epoch up to which the partition was read, -1 if not known
   */
  public record Place(int epoch, long nextOffset, int leaderEpoch) {
    /** Returns the same place further on, in an answer that was read up to the same epoch. */
    public Place at(long otherOffset) {
      return new Place(epoch, otherOffset, leaderEpoch);
    }
  }

  /** Returns the same member's cursor with only these places. */
  public Cursor at(SortedMap<TopicPartition, Place> otherPlaces) {
    return new Cursor(memberId, groupCreatedAtMs, otherPlaces);
  }

  /** Returns the cursor as text: letters, digits, {@code -} and {@code _}. */
  public String encode() {
    return new String(new CursorTrail(this).text(), StandardCharsets.US_ASCII);
  }

  /** Reads a cursor from text; empty if the text is not a valid cursor. */
  public static Optional<Cursor> decode(String text) {
    return CursorFormat.decode(text);
  }
}
