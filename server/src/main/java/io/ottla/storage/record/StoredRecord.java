package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record decoded from a stored batch. Immutable: the buffers are read-only views, and callers
 * must not change their position or limit.
 *
 * @param offset the offset of the record in its partition
 * @param timestampMs the record timestamp, in milliseconds since the epoch
 * @param key the key, or null if there is none; an empty key is distinct from null
 * @param value the value, or null for a tombstone
 */
public record StoredRecord(
    long offset,
    long timestampMs,
    @Nullable ByteBuffer key,
    @Nullable ByteBuffer value,
    List<Header> headers) {}
