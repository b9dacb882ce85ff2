package io.ottla.log;

import io.ottla.disk.Disk;
import io.ottla.log.segment.EpochHistory.EpochStart;
import io.ottla.log.segment.SegmentNames;
import io.ottla.log.segment.SegmentSummary;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The state of a log at one moment, sufficient to cut its files back to that state. Immutable.
 *
 * <pre>{@code
 * byte version (2) | long startOffset | long endOffset
 * int segments, each: long baseOffset, sizeBytes, lastAppendTimeMs, maxTimestampMs, firstAppendTimeMs
 *                     | int compactions, from version 2 on
 * int epochs, each: int epoch | long startOffset
 * }</pre>
 *
 * <p>These bytes carry no checksum: the checkpoint file around them does.
 *
 * @param startOffset the first offset that may be read
 * @param endOffset the offset that the next record gets
 * @param segments in the order of their offsets, at least one; the last one is the active one
 * @param epochs the leader epochs that appended the log's records, in order
 */
public record LogCheckpoint(
    long startOffset, long endOffset, List<SegmentSummary> segments, List<EpochStart> epochs) {
  private static final int VERSION = 2;

  public LogCheckpoint {
    segments = List.copyOf(segments);
    epochs = List.copyOf(epochs);
    if (segments.isEmpty() || startOffset < 0 || endOffset < startOffset) {
      throw new IllegalArgumentException(
          "no log is like this: startOffset=%d endOffset=%d segments=%d"
              .formatted(startOffset, endOffset, segments.size()));
    }
  }

  /** Returns the state of a log without records whose first record gets this offset. */
  public static LogCheckpoint emptyAt(long firstOffset) {
    SegmentSummary active = new SegmentSummary(firstOffset, 0, 0, 0, -1, 0);
    return new LogCheckpoint(firstOffset, firstOffset, List.of(active), List.of());
  }

  /**
   * Returns whether a directory has a long enough file for each segment. Reads none of the files.
   */
  public boolean isIn(Disk disk, Path directory) throws IOException {
    for (SegmentSummary segment : segments) {
      Path file = directory.resolve(SegmentNames.name(segment, SegmentNames.LOG));
      if (!disk.exists(file) || disk.sizeBytes(file) < segment.sizeBytes()) {
        return false;
      }
    }
    return true;
  }

  public void writeTo(DataOutput out) throws IOException {
    out.writeByte(VERSION);
    out.writeLong(startOffset);
    out.writeLong(endOffset);
    out.writeInt(segments.size());
    for (SegmentSummary segment : segments) {
      out.writeLong(segment.baseOffset());
      out.writeLong(segment.sizeBytes());
      out.writeLong(segment.lastAppendTimeMs());
      out.writeLong(segment.maxTimestampMs());
      out.writeLong(segment.firstAppendTimeMs());
      out.writeInt(segment.compactions());
    }
    out.writeInt(epochs.size());
    for (EpochStart epoch : epochs) {
      out.writeInt(epoch.epoch());
      out.writeLong(epoch.startOffset());
    }
  }

  public static LogCheckpoint readFrom(DataInput in) throws IOException {
    int version = in.readUnsignedByte();
    if (version != VERSION) {
      throw new IOException("log checkpoint of unknown version " + version);
    }
    long startOffset = in.readLong();
    long endOffset = in.readLong();
    int segmentCount = in.readInt();
    List<SegmentSummary> segments = new ArrayList<>();
    for (int i = 0; i < segmentCount; i++) {
      segments.add(readSegment(in));
    }
    int epochCount = in.readInt();
    List<EpochStart> epochs = new ArrayList<>();
    for (int i = 0; i < epochCount; i++) {
      epochs.add(new EpochStart(in.readInt(), in.readLong()));
    }
    return new LogCheckpoint(startOffset, endOffset, segments, epochs);
  }

  private static SegmentSummary readSegment(DataInput in) throws IOException {
    long baseOffset = in.readLong();
    long sizeBytes = in.readLong();
    long lastAppendTimeMs = in.readLong();
    long maxTimestampMs = in.readLong();
    long firstAppendTimeMs = in.readLong();
    int compactions = in.readInt();
    return new SegmentSummary(
        baseOffset, compactions, sizeBytes, lastAppendTimeMs, maxTimestampMs, firstAppendTimeMs);
  }
}
