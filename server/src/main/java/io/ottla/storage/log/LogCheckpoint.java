package io.ottla.storage.log;

import io.ottla.platform.disk.Disk;
import io.ottla.storage.log.LogTransactions.TransactionRange;
import io.ottla.storage.segment.LeaderEpochCache.EpochStart;
import io.ottla.storage.segment.LogFile;
import io.ottla.storage.segment.SegmentNames;
import io.ottla.storage.segment.SegmentSummary;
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
 * byte version (2, or 3) | long startOffset | long endOffset
 * int segments, each: long baseOffset, sizeBytes, lastAppendTimeMs, maxTimestampMs, firstAppendTimeMs
 *                     | int compactions, from version 2 on
 * int epochs, each: int epoch | long startOffset
 * int transactions, each: long producerId, firstOffset, endOffset     only in version 3
 * }</pre>
 *
 * <p>These bytes carry no checksum: the checkpoint file around them does.
 *
 * @param startOffset the first offset that may be read
 * @param endOffset the offset that the next record gets
 * @param segments in the order of their offsets, at least one; the last one is the active one
 * @param epochs the leader epochs that appended the log's records, in order
 * @param transactions the open and the aborted ones; without any, version 2 is written
 */
public record LogCheckpoint(
    long startOffset,
    long endOffset,
    List<SegmentSummary> segments,
    List<EpochStart> epochs,
    List<TransactionRange> transactions) {
  private static final int VERSION = 2;
  private static final int WITH_TRANSACTIONS = 3;

  public LogCheckpoint(
      long startOffset, long endOffset, List<SegmentSummary> segments, List<EpochStart> epochs) {
    this(startOffset, endOffset, segments, epochs, List.of());
  }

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

  /**
   * Gives the files of all records second names in another directory, from which the log can then
   * be restored, too.
   *
   * @return the files that this checkpoint names
   * @throws IllegalStateException unless the active segment is empty
   */
  public List<LogFile> linkInto(Disk disk, Path directory, Path other) throws IOException {
    if (segments.getLast().sizeBytes() > 0) {
      throw new IllegalStateException("two logs must not share an active segment: " + directory);
    }
    for (SegmentSummary closed : segments.subList(0, segments.size() - 1)) {
      for (String suffix :
          List.of(SegmentNames.LOG, SegmentNames.OFFSET_INDEX, SegmentNames.TIME_INDEX)) {
        String name = SegmentNames.name(closed, suffix);
        if (suffix.equals(SegmentNames.LOG) || disk.exists(directory.resolve(name))) {
          disk.link(directory.resolve(name), other.resolve(name));
        }
      }
    }
    disk.open(
            other.resolve(SegmentNames.name(segments.getLast(), SegmentNames.LOG)),
            Disk.OpenMode.CREATE)
        .close();
    return files();
  }

  List<LogFile> files() {
    return segments.stream()
        .map(
            segment ->
                new LogFile(
                    Path.of(SegmentNames.name(segment, SegmentNames.LOG)), segment.sizeBytes()))
        .toList();
  }

  public void writeTo(DataOutput out) throws IOException {
    out.writeByte(transactions.isEmpty() ? VERSION : WITH_TRANSACTIONS);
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
    if (!transactions.isEmpty()) {
      out.writeInt(transactions.size());
    }
    for (TransactionRange range : transactions) {
      out.writeLong(range.producerId());
      out.writeLong(range.firstOffset());
      out.writeLong(range.endOffset());
    }
  }

  public static LogCheckpoint readFrom(DataInput in) throws IOException {
    int version = in.readUnsignedByte();
    if (version != VERSION && version != WITH_TRANSACTIONS) {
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
    List<TransactionRange> transactions = new ArrayList<>();
    for (int left = version == VERSION ? 0 : in.readInt(); left > 0; left--) {
      transactions.add(new TransactionRange(in.readLong(), in.readLong(), in.readLong()));
    }
    return new LogCheckpoint(startOffset, endOffset, segments, epochs, transactions);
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
