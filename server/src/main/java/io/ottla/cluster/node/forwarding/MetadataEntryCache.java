package io.ottla.cluster.node.forwarding;

import io.ottla.replication.api.Entry;
import java.nio.ByteBuffer;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The latest entries of a metadata group, bounded by count and total size. Thread-safe. */
final class MetadataEntryCache {
  private static final int MAX_ENTRIES = 256;
  private static final int MAX_BYTES = 1 << 20;

  /** Keyed by the applied index that precedes each entry. Both fields are guarded by this. */
  private final TreeMap<Long, Entry> entries = new TreeMap<>();

  private long sizeBytes;

  /** Adds a copy of an entry, and evicts the oldest ones. Several replicas may add the same. */
  synchronized void put(long previousIndex, Entry entry) {
    ByteBuffer payload = entry.payload();
    if (payload.remaining() > MAX_BYTES) {
      return;
    }
    ByteBuffer copy = ByteBuffer.allocate(payload.remaining()).put(payload.duplicate()).flip();
    Entry replaced =
        entries.put(
            previousIndex,
            new Entry(entry.index(), entry.term(), entry.appendTimeMs(), entry.wallTimeMs(), copy));
    sizeBytes += copy.capacity() - (replaced == null ? 0 : replaced.payload().capacity());
    while (entries.size() > MAX_ENTRIES || sizeBytes > MAX_BYTES) {
      sizeBytes -= entries.pollFirstEntry().getValue().payload().capacity();
    }
  }

  /** Returns the entry that follows an applied index, or null if it is not cached. */
  synchronized @Nullable Entry after(long appliedIndex) {
    return entries.get(appliedIndex);
  }
}
