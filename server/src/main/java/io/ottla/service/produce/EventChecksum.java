package io.ottla.service.produce;

import io.ottla.cluster.append.Event;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.jspecify.annotations.Nullable;

/**
 * The running checksum of a sequence's events in one partition. It reveals other events that are
 * sent under the same sequence. It has 64 bits: the CRC-32 and the CRC-32C of an event's content,
 * mixed into the checksum of the events before. Journals and checkpoints store the checksum, so its
 * format must not change. One owner at a time.
 *
 * <pre>{@code
 * of one event   long line | key | value | long timestampMs | int headers | headers × (name | value)
 * bytes          int length, -1 if there are none | the bytes                              big-endian
 * }</pre>
 */
final class EventChecksum {
  private static final long MIXER = 0x9e3779b97f4a7c15L; // 2^64 / golden ratio, odd
  private static final int NONE = -1;

  private final CRC32 ieee = new CRC32();
  private final CRC32C castagnoli = new CRC32C();
  private final ByteBuffer scratch = ByteBuffer.allocate(Long.BYTES);

  /**
   * Returns the mark after one more event.
   *
   * @param line the event's number in its request or stream
   */
  Mark after(Mark before, long line, Event event) {
    ieee.reset();
    castagnoli.reset();
    addLong(line);
    add(event.key());
    add(event.value());
    addLong(event.timestampMs());
    addInt(event.headers().size());
    for (Header header : event.headers()) {
      add(ByteBuffer.wrap(header.name().getBytes(StandardCharsets.UTF_8)));
      add(header.value() == null ? null : ByteBuffer.wrap(header.value()));
    }
    long own = ieee.getValue() << 32 | castagnoli.getValue();
    return new Mark(line, (Long.rotateLeft(before.checksum(), 23) ^ own) * MIXER);
  }

  /**
   * Returns the checksum of {@code id | key | value}. A repetition may have another time and other
   * headers, such as those of a trace.
   */
  long ofIdentified(byte[] id, Event event) {
    ieee.reset();
    castagnoli.reset();
    add(ByteBuffer.wrap(id));
    add(event.key());
    add(event.value());
    return ieee.getValue() << 32 | castagnoli.getValue();
  }

  private void add(@Nullable ByteBuffer bytes) {
    addInt(bytes == null ? NONE : bytes.remaining());
    if (bytes != null) {
      add(ieee, bytes);
      add(castagnoli, bytes);
    }
  }

  private static void add(Checksum checksum, ByteBuffer bytes) {
    checksum.update(bytes.duplicate());
  }

  private void addLong(long number) {
    addScratch(scratch.clear().putLong(number));
  }

  private void addInt(int number) {
    addScratch(scratch.clear().putInt(number));
  }

  private void addScratch(ByteBuffer written) {
    ByteBuffer bytes = written.flip();
    add(ieee, bytes);
    add(castagnoli, bytes);
  }
}
