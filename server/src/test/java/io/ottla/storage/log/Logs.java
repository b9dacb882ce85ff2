package io.ottla.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.storage.segment.ReadResult;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/** Test helpers for building batches and for reading, compacting and corrupting partition logs. */
public final class Logs {
  private Logs() {}

  /**
   * Returns the offset of the first record whose timestamp is at least {@code timestampMs}, or
   * empty if there is none.
   */
  public static OptionalLong offsetForTimestamp(PartitionLog log, long timestampMs)
      throws IOException {
    return log.timestamps()
        .findFirstAtOrAfter(timestampMs)
        .map(result -> OptionalLong.of(result.offset()))
        .orElse(OptionalLong.empty());
  }

  /**
   * Returns every record of the log as {@code offset=value}, reading {@code maxBytes} at a time.
   */
  static List<String> readAll(PartitionLog log, int maxBytes) throws IOException {
    List<String> values = new ArrayList<>();
    long offset = log.startOffset();
    while (true) {
      ReadResult.Batches batches = (ReadResult.Batches) log.read(offset, maxBytes);
      if (!batches.bytes().hasRemaining()) {
        assertThat(offset).isEqualTo(log.endOffset());
        return values;
      }
      assertThat(batches.endOffset()).isEqualTo(log.endOffset());
      for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
        for (StoredRecord record : TestRecords.of(batch)) {
          if (record.offset() >= offset) {
            values.add(record.offset() + "=" + text(record.value()));
          }
        }
        offset = batch.nextOffset();
      }
    }
  }

  /**
   * Compacts {@code segmentCount} segments, starting at index {@code firstSegment}.
   *
   * @param retained selects the offsets to retain
   */
  static boolean compact(
      PartitionLog log,
      int firstSegment,
      int segmentCount,
      Compression compression,
      LongPredicate retained)
      throws IOException {
    List<SegmentSummary> segments = log.segments();
    long firstBaseOffset = segments.get(firstSegment).baseOffset();
    long nextOffset = segments.get(firstSegment + segmentCount).baseOffset();
    RetainedOffsets.Builder builder = new RetainedOffsets.Builder(firstBaseOffset);
    for (long offset = firstBaseOffset; offset < nextOffset; offset++) {
      if (retained.test(offset)) {
        builder.retain(offset);
      } else {
        assertThat(builder.remove(offset)).isTrue();
      }
    }
    return log.compact(new Compaction(firstBaseOffset, nextOffset, compression, builder.build()));
  }

  static String text(ByteBuffer bytes) {
    return bytes == null ? "null" : StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
  }

  /**
   * Builds an uncompressed batch with one keyless record per value, all with the same timestamp.
   */
  public static ByteBuffer batch(long timestampMs, String... values) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    for (String value : values) {
      builder.append(
          timestampMs, null, ByteBuffer.wrap(value.getBytes(StandardCharsets.UTF_8)), List.of());
    }
    return builder.build();
  }

  /** Creates or replaces a file with the given contents. */
  public static void overwrite(Disk disk, Path path, byte[] bytes) throws IOException {
    disk.delete(path);
    try (DiskFile file = disk.open(path, Disk.OpenMode.CREATE)) {
      file.write(ByteBuffer.wrap(bytes), 0);
    }
  }

  /** Returns the contents of the files with the given suffix, keyed by file name. */
  static Map<String, ByteBuffer> readFiles(Disk disk, Path directory, String suffix)
      throws IOException {
    Map<String, ByteBuffer> files = new TreeMap<>();
    for (Path path : disk.list(directory)) {
      String name = path.getFileName().toString();
      if (name.endsWith(suffix)) {
        files.put(name, ByteBuffer.wrap(disk.readAll(path)));
      }
    }
    return files;
  }

  /** Deletes the files that are obsolete as of a capture. */
  public static void deleteObsoleteFiles(LogCapture capture) throws IOException {
    if (capture.obsoleteFiles().isPresent()) {
      capture.obsoleteFiles().get().delete();
    }
  }

  /** Returns the erasure of the records below an offset in the first segment, which it closes. */
  static SegmentErasure prefixErasure(PartitionLog log, long offset) throws IOException {
    if (log.segments().getFirst().baseOffset() >= offset) {
      return SegmentErasure.NONE;
    }
    if (log.segments().size() == 1) {
      log.rollIfNotEmpty();
    }
    List<SegmentSummary> segments = log.segments();
    return SegmentErasure.ofPrefix(segments.getFirst(), offset, segments.get(1).baseOffset());
  }

  static boolean erasePrefix(PartitionLog log, long offset) throws IOException {
    return log.eraser().erase(prefixErasure(log, offset));
  }

  /** Returns the erasure of random records in up to three closed segments, if there are any. */
  static SegmentErasure randomErasure(PartitionLog log, Random random) {
    List<SegmentSummary> segments = log.segments();
    if (segments.size() == 1) {
      return SegmentErasure.NONE;
    }
    int from = random.nextInt(segments.size() - 1);
    int to = Math.min(segments.size() - 1, from + 1 + random.nextInt(3));
    long firstOffset = Math.max(log.startOffset(), segments.get(from).baseOffset());
    long nextOffset = segments.get(to).baseOffset();
    var retained = new RetainedOffsets.Builder(firstOffset);
    for (long offset = firstOffset; offset < nextOffset; offset++) {
      if (random.nextInt(5) > 0 || !retained.remove(offset)) {
        retained.retain(offset);
      }
    }
    return SegmentErasure.of(segments.subList(from, to), firstOffset, nextOffset, retained.build());
  }

  /** Applies an erasure, and removes its records from a model of the log if it took effect. */
  static void erase(PartitionLog log, SegmentErasure erasure, Map<Long, String> committed)
      throws IOException {
    if (log.eraser().erase(erasure)) {
      erasure.retained().removedOffsets(erasure.firstOffset()).forEach(committed::remove);
    }
  }
}
