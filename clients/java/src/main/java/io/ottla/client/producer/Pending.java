package io.ottla.client.producer;

import io.ottla.client.OttlaException;
import io.ottla.client.OttlaException.Appended;
import io.ottla.client.wire.Utf8;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A record from {@code send} until its result. Once it is queued, only its sender changes it. */
final class Pending {
  /** An allowance for the event's partition in a request, and for this object. */
  private static final int OVERHEAD_BYTES = 64;

  final long createdNanos = System.nanoTime();
  final long timestamp;
  final byte[] members;
  final int headers;
  final @Nullable String id;

  /** The hash of the key, or else of the id; null if the record has neither. */
  final @Nullable Integer hash;

  private final Callback result;

  /** Null until the sender has chosen it. All attempts then name the same partition. */
  @Nullable Integer partition;

  boolean maybeAppended;
  boolean done;

  Pending(ProducerRecord record, Callback result) {
    this.timestamp = record.timestamp() == null ? System.currentTimeMillis() : record.timestamp();
    this.members = EventJson.members(record, timestamp);
    this.headers = record.headers().size();
    this.id = record.id();
    byte[] hashed = record.key() == null ? Utf8.bytes(id) : record.key();
    this.hash = hashed == null ? null : Murmur2.hash(hashed);
    this.partition = record.partition();
    this.result = result;
  }

  int sizeBytes() {
    return members.length + OVERHEAD_BYTES;
  }

  void complete(String topic, long offset, boolean repeated) {
    end(
        new RecordMetadata(topic, Objects.requireNonNull(partition), offset, timestamp, repeated),
        null);
  }

  void fail(OttlaException failure) {
    end(null, failure.with(maybeAppended ? Appended.UNKNOWN : Appended.NO));
  }

  private void end(@Nullable RecordMetadata metadata, @Nullable OttlaException failure) {
    if (!done) {
      done = true;
      result.onCompletion(metadata, failure);
      Thread.interrupted(); // an interrupt that a callback leaves must not hit the next record
    }
  }
}
