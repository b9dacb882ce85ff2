package io.ottla.cluster.serving.append;

import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;

/**
 * The pool of record batch builders and their buffers, for all groups in the process. Thread-safe.
 *
 * <p>Few threads build at the same time, so a pool uses far fewer builders than one per virtual
 * thread would.
 */
final class BatchBuilders {
  /** Seven with the default heap, and one with the smallest. */
  private static final int MAX_POOLED_PER_COMPRESSION =
      Math.clamp(Runtime.getRuntime().maxMemory() / (70 << 20), 1, 8);

  private static final int MAX_POOLED_BUFFER_BYTES = 1 << 20;

  private static final Map<Compression, Queue<RecordBatchBuilder>> IDLE =
      new EnumMap<>(Compression.class);

  static {
    for (Compression compression : Compression.values()) {
      IDLE.put(compression, new ArrayBlockingQueue<>(MAX_POOLED_PER_COMPRESSION));
    }
  }

  private BatchBuilders() {}

  /** Returns an empty builder. The caller passes it to {@link #release} after use. */
  static RecordBatchBuilder borrow(Compression compression) {
    RecordBatchBuilder builder = IDLE.get(compression).poll();
    return builder == null ? new RecordBatchBuilder(compression) : builder;
  }

  /**
   * Returns a builder to the pool.
   *
   * @param usedBytes the size to which its buffer grew; builders with very large buffers are
   *     discarded
   */
  static void release(RecordBatchBuilder builder, Compression compression, int usedBytes) {
    if (usedBytes <= MAX_POOLED_BUFFER_BYTES) {
      IDLE.get(compression).offer(builder);
    }
  }

  /**
   * Builds a record batch from the events.
   *
   * @param maxUncompressedBytes the size above which compression is tried even if it may gain
   *     little
   */
  static ByteBuffer build(PartitionAppend.Events events, int maxUncompressedBytes) {
    RecordBatchBuilder builder = borrow(events.compression());
    append(builder, events);
    int usedBytes = builder.uncompressedSizeBytes();
    ByteBuffer batch = builder.build(BatchFormat.HEADER_BYTES + usedBytes > maxUncompressedBytes);
    release(builder, events.compression(), usedBytes);
    return batch;
  }

  /**
   * Adds the events to a batch.
   *
   * @return the index of the first added record within the batch
   */
  static int append(RecordBatchBuilder builder, PartitionAppend.Events payload) {
    int firstIndex = builder.recordCount();
    List<Event> events = payload.events();
    for (int i = 0; i < events.size(); i++) {
      Event event = events.get(i);
      long timestampMs =
          event.timestampMs() == Event.NO_TIMESTAMP ? payload.timestampMs() : event.timestampMs();
      builder.append(timestampMs, event.key(), event.value(), event.headers());
    }
    return firstIndex;
  }

  /** Returns an upper bound for the size of these events in a batch, before compression. */
  static long estimateSizeBytes(List<Event> events) {
    long bytes = 0;
    for (int i = 0; i < events.size(); i++) {
      Event event = events.get(i);
      bytes += RecordBatchBuilder.maxRecordSizeBytes(event.key(), event.value(), event.headers());
    }
    return bytes;
  }
}
