package io.ottla.client.producer;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.Utf8;
import org.jspecify.annotations.Nullable;

/**
 * An encoded record whose send has not completed. Once it is buffered, it is modified under the
 * buffer's lock while it waits, and then only by the thread that sends its batch.
 */
final class PendingRecord {
  /** Estimated size of this object and of the event's partition field in the request. */
  private static final int OVERHEAD_BYTES = 64;

  final long createdNanos = System.nanoTime();
  final long timestamp;
  final byte[] encodedFields;
  final int headerCount;
  final @Nullable String id;

  /** The hash of the key, or else of the id; null if the record has neither. */
  final @Nullable Integer hash;

  final boolean hasExplicitPartition;
  final boolean hasKey;
  final boolean hasKeySchemaId;

  private final Callback callback;

  /**
   * Null until assigned by the application or the sender. It stays the same across retries, as long
   * as it exists. The sender assigns none to a record with an id, or whose key the server may
   * encode.
   */
  @Nullable Integer partition;

  /** Set at most once, for a record without an id whose sequence the server has refused. */
  @Nullable String generatedId;

  /** The position among the records of its topic, in the order of their sends. */
  long number;

  /** The partition by which its lane was chosen; see {@link TopicQueue}. */
  int expectedPartition;

  boolean mayBeAppended;
  boolean done;

  PendingRecord(ProducerRecord record, Callback callback) {
    this.timestamp = record.timestamp() == null ? System.currentTimeMillis() : record.timestamp();
    this.encodedFields = EventJson.encodeFields(record, timestamp);
    this.headerCount = record.headers().size();
    this.id = record.id();
    byte[] partitionKey = record.key() == null ? Utf8.bytes(id) : record.key();
    this.hash = partitionKey == null ? null : Murmur2.hash(partitionKey);
    this.hasExplicitPartition = record.partition() != null;
    this.hasKey = record.key() != null;
    this.hasKeySchemaId = record.keySchemaId() != null;
    this.partition = record.partition();
    this.callback = callback;
  }

  int sizeBytes() {
    return encodedFields.length + OVERHEAD_BYTES;
  }

  void complete(String cluster, String topic, int storedPartition, long offset, boolean repeated) {
    finish(new RecordMetadata(cluster, topic, storedPartition, offset, timestamp, repeated), null);
  }

  void fail(OttlaException failure) {
    finish(null, failure.withMayBeAppended(mayBeAppended));
  }

  private void finish(@Nullable RecordMetadata metadata, @Nullable OttlaException failure) {
    if (!done) {
      done = true;
      callback.onCompletion(metadata, failure);
      // Clear any interrupt set by the callback, so that it does not affect the next record.
      Thread.interrupted();
    }
  }
}
