package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One record as it is stored. Immutable: the buffers are read-only views, and callers must not
 * change their position and limit.
 *
 * @param offset the record's offset in the partition
 * @param timestampMs the event's own time, milliseconds since the epoch
 * @param key null if there is none; an empty key is a key
 * @param value null is a tombstone
 */
public record StoredRecord(
    long offset,
    long timestampMs,
    @Nullable ByteBuffer key,
    @Nullable ByteBuffer value,
    List<Header> headers) {}
