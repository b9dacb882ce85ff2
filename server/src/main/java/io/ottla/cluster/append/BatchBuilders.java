package io.ottla.cluster.append;

import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;

/**
 * A pool of record batch builders with their buffers. Thread-safe.
 *
 * <p>A pool needs fewer builders than one per virtual thread, as few threads build at the same
 * time.
 */
final class BatchBuilders {
  private static final int KEPT_PER_COMPRESSION = 8;
  private static final int KEPT_UP_TO_BYTES = 1 << 20;

  private final Map<Compression, Queue<RecordBatchBuilder>> idle = new EnumMap<>(Compression.class);

  BatchBuilders() {
    for (Compression compression : Compression.values()) {
      idle.put(compression, new ArrayBlockingQueue<>(KEPT_PER_COMPRESSION));
    }
  }

  /** Returns a builder without records, which the caller gives back after use. */
  RecordBatchBuilder borrow(Compression compression) {
    RecordBatchBuilder builder = idle.get(compression).poll();
    return builder == null ? new RecordBatchBuilder(compression) : builder;
  }

  /**
   * Takes a builder back.
   *
   * @param usedBytes the size to which its buffer had to grow; very large buffers are not kept
   */
  void giveBack(RecordBatchBuilder builder, Compression compression, int usedBytes) {
    if (usedBytes <= KEPT_UP_TO_BYTES) {
      idle.get(compression).offer(builder);
    }
  }

  /** Builds a batch of these events. */
  ByteBuffer build(PartitionAppend.Events events) {
    RecordBatchBuilder builder = borrow(events.compression());
    append(builder, events);
    int usedBytes = builder.uncompressedSizeBytes();
    ByteBuffer batch = builder.build();
    giveBack(builder, events.compression(), usedBytes);
    return batch;
  }

  /**
   * Adds a share's events to a batch.
   *
   * @return the index of the share's first record in the batch
   */
  static int append(RecordBatchBuilder builder, PartitionAppend.Events share) {
    int first = builder.recordCount();
    List<Event> events = share.events();
    for (int i = 0; i < events.size(); i++) {
      Event event = events.get(i);
      long timestampMs =
          event.timestampMs() == Event.NO_TIMESTAMP ? share.timestampMs() : event.timestampMs();
      builder.append(timestampMs, event.key(), event.value(), event.headers());
    }
    return first;
  }

  /** Returns an upper bound for the size of these events in a batch, before compression. */
  static long recordsBytes(List<Event> events) {
    long bytes = 0;
    for (int i = 0; i < events.size(); i++) {
      Event event = events.get(i);
      bytes += RecordBatchBuilder.maxRecordSizeBytes(event.key(), event.value(), event.headers());
    }
    return bytes;
  }
}
