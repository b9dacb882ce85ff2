package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A record decoded from a stored batch. Immutable: the buffers are read-only views, and callers
 * must not change their position or limit.
 *
 * @param offset the offset of the record in its partition
 * @param timestampMs the record timestamp, in milliseconds since the epoch
 * @param key the key, or null if there is none; an empty key is distinct from null
 * @param value the value, or null for a tombstone
 * @param decodedKey null unless a reader has tried to decode the key with a schema
 * @param decoded likewise for the value
 */
public record StoredRecord(
    long offset,
    long timestampMs,
    @Nullable ByteBuffer key,
    @Nullable ByteBuffer value,
    List<Header> headers,
    @Nullable DecodedValue decodedKey,
    @Nullable DecodedValue decoded) {
  /** Creates a record as it is stored. */
  public StoredRecord(
      long offset,
      long timestampMs,
      @Nullable ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers) {
    this(offset, timestampMs, key, value, headers, null, null);
  }

  /** Returns a copy with the given decoded key and value, or without them. */
  public StoredRecord withDecoded(@Nullable DecodedValue newKey, @Nullable DecodedValue newValue) {
    return new StoredRecord(offset, timestampMs, key, value, headers, newKey, newValue);
  }

  /** Returns a copy whose key and value do not keep the record's batch in memory. */
  public StoredRecord detach() {
    return new StoredRecord(
        offset, timestampMs, copy(key), copy(value), headers, decodedKey, decoded);
  }

  private static @Nullable ByteBuffer copy(@Nullable ByteBuffer bytes) {
    return bytes == null
        ? null
        : ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip().asReadOnlyBuffer();
  }

  /**
   * Returns why the key or the value is not decoded. That of a key counts only if its schema is
   * registered, because binary keys often start with a zero byte.
   */
  public Optional<String> decodeError() {
    String ofValue = decoded instanceof DecodedValue.Failed failed ? failed.reason() : null;
    return decodedKey instanceof DecodedValue.Failed failed && failed.isRegistered()
        ? Optional.of(ofValue == null ? failed.reason() : failed.reason() + "; " + ofValue)
        : Optional.ofNullable(ofValue);
  }

  /** Returns the key as JSON if it has been decoded, and otherwise as it is stored. */
  public @Nullable ByteBuffer readableKey() {
    return decodedKey instanceof DecodedValue.AsJson asJson ? asJson.json() : key;
  }

  /** Returns the value as JSON if it has been decoded, and otherwise as it is stored. */
  public @Nullable ByteBuffer readableValue() {
    return decoded instanceof DecodedValue.AsJson asJson ? asJson.json() : value;
  }
}
