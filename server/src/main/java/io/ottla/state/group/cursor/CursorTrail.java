package io.ottla.state.group.cursor;

import io.ottla.state.group.model.TopicPartition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The cursors along an answer: one before its first event, and one after each event. Their text
 * equals the result of {@link Cursor#encode}, but unchanged parts are encoded only once. Has one
 * owner at a time.
 */
public final class CursorTrail {
  private final byte[] head;
  private final List<CursorPart> steps = new ArrayList<>();
  private final Map<TopicPartition, CursorPart> byPartition = new HashMap<>();
  private final ByteBuffer scratch;

  /** The present positions, if the cursor has so many partitions that its text is packed. */
  private final @Nullable SortedMap<TopicPartition, Cursor.Place> packed;

  private final Cursor start;

  /** A partition's part of the cursor: fixed bytes, then the next offset. */
  private static final class CursorPart {
    private final byte[] fixed;
    private long nextOffset;

    private CursorPart(byte[] fixed, long nextOffset) {
      this.fixed = fixed;
      this.nextOffset = nextOffset;
    }
  }

  /** Creates a trail that begins at this cursor. */
  public CursorTrail(Cursor start) {
    this.start = start;
    this.packed = PackedCursor.isWorthwhile(start) ? new TreeMap<>(start.places()) : null;
    this.head = CursorFormat.head(start);
    this.scratch = ByteBuffer.allocate(packed == null ? addSteps() : 0);
  }

  /**
   * Adds the parts of the text in their order; returns the maximum size of the text in bytes,
   * before base64.
   */
  private int addSteps() {
    int sizeBytes = head.length + CursorFormat.TAIL_BYTES;
    UUID topic = null;
    for (Map.Entry<TopicPartition, Cursor.Place> entry : start.places().entrySet()) {
      TopicPartition partition = entry.getKey();
      boolean isNewTopic = !partition.topicId().equals(topic);
      topic = partition.topicId();
      byte[] fixed = CursorFormat.place(start, partition, isNewTopic);
      CursorPart step = new CursorPart(fixed, entry.getValue().nextOffset());
      steps.add(step);
      byPartition.put(partition, step);
      sizeBytes += fixed.length + CursorFormat.LONGEST_VARLONG_BYTES;
    }
    return sizeBytes;
  }

  /**
   * Moves to the next offset of a partition. Does nothing if the partition is not in the cursor.
   */
  public void moveTo(TopicPartition partition, long nextOffset) {
    if (packed != null) {
      packed.computeIfPresent(partition, (_, place) -> place.at(nextOffset));
      return;
    }
    CursorPart step = byPartition.get(partition);
    if (step != null) {
      step.nextOffset = nextOffset;
    }
  }

  /** Returns the present cursor's text in ASCII, as a new array. */
  public byte[] text() {
    if (packed != null) {
      return PackedCursor.text(start.at(packed));
    }
    scratch.clear();
    scratch.put(head);
    for (CursorPart step : steps) {
      scratch.put(step.fixed);
      CursorFormat.putVarlong(scratch, step.nextOffset);
    }
    return CursorFormat.seal(scratch);
  }
}
