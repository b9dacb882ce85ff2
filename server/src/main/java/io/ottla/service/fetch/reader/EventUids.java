package io.ottla.service.fetch.reader;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.state.metadata.Topic;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.topic.TopicOrigin;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Computes the uids of one partition's events. Not thread-safe.
 *
 * <pre>{@code
 * origin-partition-offset-checksum        at most 49 characters, from [0-9a-f-]
 * }</pre>
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>An event's uid never changes. It depends only on what replication, compaction and backups
 *       preserve. Applications store uids, so this computation must not change either.
 *   <li>A recreated or restored topic reuses offsets, but not uids: {@code origin} is derived from
 *       the id of the topic to which the event was first published.
 *   <li>An unclean recovery or a rolled-back disk reuses offsets within one topic. {@code
 *       checksum}, the CRC-32C of the timestamp, key, value and headers, then distinguishes the
 *       events.
 * </ul>
 */
public final class EventUids {
  private static final HexFormat HEX = HexFormat.of();
  private static final int BUFFER_BYTES = 512;
  private static final int MAX_UID_BYTES = 64;
  private static final int ABSENT_LENGTH = -1;

  private final Topic topic;
  private final int partition;
  private final byte[] ownPrefix;
  private final ByteBuffer uid = ByteBuffer.allocate(MAX_UID_BYTES);
  private final CRC32C crc = new CRC32C();

  /** Collects the checksum's input, since the CRC allocates a copy of any read-only buffer. */
  private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

  public EventUids(Topic topic, int partition) {
    this.topic = topic;
    this.partition = partition;
    this.ownPrefix = prefix(topic.id());
  }

  /** Returns the uid of a record of this partition. */
  public String of(StoredRecord record) {
    return of(record.offset(), checksum(record));
  }

  /** Returns the uid of the record with this offset and {@link #checksum}. */
  public String of(long offset, int checksum) {
    return US_ASCII.decode(encode(offset, checksum)).toString();
  }

  /** Returns a record's uid in ASCII, without allocating. The next call overwrites it. */
  public ByteBuffer encode(StoredRecord record) {
    return encode(record.offset(), checksum(record));
  }

  /** Writes from the end, because the number of digits is not known in advance. */
  private ByteBuffer encode(long offset, int checksum) {
    byte[] text = uid.array();
    int start = text.length;
    for (int shift = 0; shift < Integer.SIZE; shift += 4) {
      text[--start] = (byte) HEX.toLowHexDigit(checksum >>> shift);
    }
    text[--start] = '-';
    long remaining = offset;
    do {
      text[--start] = (byte) ('0' + remaining % 10);
      remaining /= 10;
    } while (remaining > 0);
    byte[] prefix = prefixAt(offset);
    System.arraycopy(prefix, 0, text, start - prefix.length, prefix.length);
    return uid.position(start - prefix.length);
  }

  private byte[] prefixAt(long offset) {
    for (TopicOrigin origin : topic.origins()) {
      if (offset < origin.endOffset(partition)) {
        return prefix(origin.topicId());
      }
    }
    return ownPrefix;
  }

  private byte[] prefix(UUID topicId) {
    long origin = topicId.getMostSignificantBits() ^ topicId.getLeastSignificantBits();
    return (HEX.toHexDigits(origin) + "-" + partition + "-").getBytes(US_ASCII);
  }

  /** Returns the part of a record's uid that depends on its content. */
  public int checksum(StoredRecord record) {
    crc.reset();
    buffer.putLong(record.timestampMs());
    addField(record.key());
    addField(record.value());
    for (Header header : record.headers()) {
      byte[] value = header.value();
      addField(ByteBuffer.wrap(header.name().getBytes(StandardCharsets.UTF_8)));
      addField(value == null ? null : ByteBuffer.wrap(value));
    }
    flush();
    return (int) crc.getValue();
  }

  /** Adds a field's length and bytes to the checksum, without changing the field's position. */
  private void addField(@Nullable ByteBuffer field) {
    if (buffer.remaining() < Integer.BYTES) {
      flush();
    }
    if (field == null) {
      buffer.putInt(ABSENT_LENGTH);
      return;
    }
    buffer.putInt(field.remaining());
    int position = field.position();
    while (position < field.limit()) {
      if (!buffer.hasRemaining()) {
        flush();
      }
      int length = Math.min(buffer.remaining(), field.limit() - position);
      field.get(position, buffer.array(), buffer.position(), length);
      buffer.position(buffer.position() + length);
      position += length;
    }
  }

  private void flush() {
    crc.update(buffer.array(), 0, buffer.position());
    buffer.clear();
  }
}
