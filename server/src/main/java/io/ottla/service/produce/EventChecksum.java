package io.ottla.service.produce;

import io.ottla.cluster.serving.append.Event;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Computes the running checksum of the events that one producer sequence writes to one partition.
 * It detects a sequence number that is reused for different events. Not thread-safe.
 *
 * <p>The checksum has 64 bits: the CRC-32 and CRC-32C of an event are concatenated and mixed into
 * the checksum of the preceding events. It is persisted in journals and checkpoints, so the
 * algorithm and its big-endian input format must not change:
 *
 * <pre>{@code
 * event   long line | key | value | long timestampMs | int headers | headers × (name | value)
 *         | long delayMs, if positive
 * bytes   int length (-1 for null) | content             used for every key, name and value
 * }</pre>
 */
final class EventChecksum {
  private static final long MIX_MULTIPLIER = 0x9e3779b97f4a7c15L; // 2^64 / golden ratio, odd
  private static final int NULL_LENGTH = -1;

  /** Smaller parts are collected, because each update of a checksum has a fixed cost. */
  private static final int SCRATCH_BYTES = 512;

  private final CRC32 crc32 = new CRC32();
  private final CRC32C crc32c = new CRC32C();
  private final ByteBuffer scratch = ByteBuffer.allocate(SCRATCH_BYTES);

  /**
   * Returns the line number and running checksum after one more event.
   *
   * @param line the zero-based index of the event in its request or stream
   */
  Mark advance(Mark previous, long line, Event event) {
    addLong(line);
    add(event.submittedKey());
    add(event.submittedValue());
    addLong(event.timestampMs());
    List<Header> headers = event.ownHeaders();
    addInt(headers.size());
    for (Header header : headers) {
      add(ByteBuffer.wrap(header.name().getBytes(StandardCharsets.UTF_8)));
      add(header.value() == null ? null : ByteBuffer.wrap(header.value()));
    }
    if (event.delayMs() > 0) {
      addLong(event.delayMs());
    }
    long eventChecksum = finish();
    return new Mark(
        line, (Long.rotateLeft(previous.checksum(), 23) ^ eventChecksum) * MIX_MULTIPLIER);
  }

  /**
   * Returns the checksum of {@code id | key | value}, followed by the delay or else the due time,
   * if the event has one. A delay is compared as sent, since a retry converts it to a later due
   * time. The timestamp and other headers are excluded because they may differ in a retry, as
   * tracing headers do.
   */
  long checksumWithId(byte[] id, Event event) {
    add(ByteBuffer.wrap(id));
    add(event.submittedKey());
    add(event.submittedValue());
    long delayOrDueMs = event.delayMs() > 0 ? event.delayMs() : DueTime.of(event.headers());
    if (delayOrDueMs != DueTime.NONE) {
      addLong(delayOrDueMs);
    }
    return finish();
  }

  /**
   * Returns the checksum of {@code topic | int partition}, with -1 if the event has no explicit
   * partition.
   */
  long checksumOfDestination(String topic, Event event) {
    add(ByteBuffer.wrap(topic.getBytes(StandardCharsets.UTF_8)));
    addInt(event.partition() == null ? -1 : event.partition());
    return finish();
  }

  private void add(@Nullable ByteBuffer bytes) {
    addInt(bytes == null ? NULL_LENGTH : bytes.remaining());
    if (bytes != null && bytes.remaining() <= scratch.remaining()) {
      scratch.put(scratch.position(), bytes, bytes.position(), bytes.remaining());
      scratch.position(scratch.position() + bytes.remaining());
    } else if (bytes != null) {
      flush();
      crc32.update(bytes.duplicate());
      crc32c.update(bytes.duplicate());
    }
  }

  private void addLong(long value) {
    addInt((int) (value >> Integer.SIZE));
    addInt((int) value);
  }

  private void addInt(int value) {
    if (scratch.remaining() < Integer.BYTES) {
      flush();
    }
    scratch.putInt(value);
  }

  private void flush() {
    crc32.update(scratch.array(), 0, scratch.position());
    crc32c.update(scratch.array(), 0, scratch.position());
    scratch.clear();
  }

  /** Returns the checksum of what has been added, and starts the next. */
  private long finish() {
    flush();
    long checksum = crc32.getValue() << 32 | crc32c.getValue();
    crc32.reset();
    crc32c.reset();
    return checksum;
  }
}
