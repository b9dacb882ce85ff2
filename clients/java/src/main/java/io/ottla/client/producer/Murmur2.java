package io.ottla.client.producer;

/**
 * The 32-bit MurmurHash2 and key partitioning of the Kafka Java client, so that a key maps to the
 * same partition with either client.
 */
final class Murmur2 {
  private static final int SEED = 0x9747b28c;
  private static final int M = 0x5bd1e995;
  private static final int R = 24;

  private Murmur2() {}

  static int partition(int hash, int partitions) {
    return (hash & 0x7fffffff) % partitions;
  }

  static int hash(byte[] key) {
    int hash = SEED ^ key.length;
    int alignedLength = key.length & ~3;
    for (int i = 0; i < alignedLength; i += 4) {
      int k = littleEndian(key, i, 4) * M;
      k = (k ^ (k >>> R)) * M;
      hash = hash * M ^ k;
    }
    if (key.length > alignedLength) {
      hash = (hash ^ littleEndian(key, alignedLength, key.length - alignedLength)) * M;
    }
    hash = (hash ^ (hash >>> 13)) * M;
    return hash ^ (hash >>> 15);
  }

  private static int littleEndian(byte[] key, int from, int size) {
    int value = 0;
    for (int i = size - 1; i >= 0; i--) {
      value = value << 8 | (key[from + i] & 0xff);
    }
    return value;
  }
}
