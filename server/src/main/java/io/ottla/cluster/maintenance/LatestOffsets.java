package io.ottla.cluster.maintenance;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * A bounded map from record key to latest offset, used by compaction. It is an open-addressing hash
 * table that stores 128 bits of each key's SHA-256, so that clients cannot feasibly craft
 * collisions. Not thread-safe.
 *
 * <p>A slot takes 24 bytes. The table has a fixed size, and is full at a load factor of 0.75.
 */
final class LatestOffsets {
  static final int SLOT_BYTES = 3 * Long.BYTES;

  /** Returned by {@link #latest} for an absent key. */
  static final long NONE = -1;

  private final MessageDigest digest;
  private final int maxKeys;

  /**
   * Three longs per slot: the two halves of the hash, then the offset plus 1, or 0 if the slot is
   * free.
   */
  private final long[] slots;

  private int keyCount;

  /**
   * Creates an empty map.
   *
   * @param sizeBytes the size of the table
   */
  LatestOffsets(int sizeBytes) {
    int slotCount = Math.max(2, sizeBytes / SLOT_BYTES);
    this.maxKeys = Math.max(1, slotCount / 4 * 3);
    this.slots = new long[3 * slotCount];
    try {
      this.digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }

  /** Returns the size of a table that holds this many keys. */
  static long bytesFor(long keyCount) {
    return (Math.min(keyCount, Integer.MAX_VALUE) / 3 + 1) * 4 * SLOT_BYTES;
  }

  /**
   * Records the key's offset. Offsets must be added in increasing order.
   *
   * @return false if the key is new and the map is full, in which case the map is unchanged
   */
  boolean put(ByteBuffer key, long offset) {
    ByteBuffer hash = hash(key);
    long high = hash.getLong();
    long low = hash.getLong();
    int slot = findSlot(high, low);
    if (slots[slot + 2] == 0) {
      if (keyCount == maxKeys) {
        return false;
      }
      keyCount++;
      slots[slot] = high;
      slots[slot + 1] = low;
    }
    slots[slot + 2] = offset + 1;
    return true;
  }

  /** Returns the key's latest offset, or {@link #NONE}. */
  long latest(ByteBuffer key) {
    ByteBuffer hash = hash(key);
    return slots[findSlot(hash.getLong(), hash.getLong()) + 2] - 1;
  }

  private ByteBuffer hash(ByteBuffer key) {
    digest.update(key.duplicate());
    return ByteBuffer.wrap(digest.digest());
  }

  /**
   * Returns the array index of the slot that holds the hash, or of the free slot where it belongs.
   */
  private int findSlot(long high, long low) {
    int slotCount = slots.length / 3;
    int slot = Math.floorMod(low, slotCount);
    while (true) {
      int index = 3 * slot;
      if (slots[index + 2] == 0 || (slots[index] == high && slots[index + 1] == low)) {
        return index;
      }
      slot = slot + 1 == slotCount ? 0 : slot + 1;
    }
  }
}
