package io.ottla.storage.index;

import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.index.IndexFile.CorruptFileException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * The split block Bloom filter of an {@link IndexFile}, as in Parquet. A probe reads one cache
 * line, and about one in a thousand is a false positive. Immutable.
 *
 * <pre>{@code
 * block   7 × long  a hash sets one bit in each          little-endian
 *         long      a checksum of them, the salt and the block's number
 * }</pre>
 *
 * <p>The highest bits of a hash select its block, so sorted hashes are written in one pass.
 *
 * @param positionBytes where the first block is in the file
 * @param salt ties the blocks to their file
 */
record BloomFilter(long positionBytes, int blockCount, int salt) {
  static final int BLOCK_BYTES = 64;

  private static final int HASHES_PER_BLOCK = 24;
  private static final int WORDS = 7;
  private static final int BLOCKS_PER_WRITE = 256;
  private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;
  private static final ValueLayout.OfLong WORD =
      ValueLayout.JAVA_LONG.withOrder(ByteOrder.LITTLE_ENDIAN);

  /** Returns the filter for some hashes, which begins at the first cache line from a position. */
  static BloomFilter after(long positionBytes, int hashCount, int salt) {
    return new BloomFilter(
        Math.ceilDiv(positionBytes, BLOCK_BYTES) * BLOCK_BYTES,
        hashCount / HASHES_PER_BLOCK + 1,
        salt);
  }

  long endBytes() {
    return startOf(blockCount);
  }

  /** Returns those of some hashes that may have been added. */
  long[] select(MemorySegment file, long[] hashes) throws CorruptFileException {
    // A loop of its own lets the processor wait for many cache lines at once.
    long[] checksums = new long[hashes.length];
    for (int i = 0; i < hashes.length; i++) {
      checksums[i] = file.get(WORD, startOf(blockOf(hashes[i])) + WORDS * Long.BYTES);
    }
    int count = 0;
    long[] selected = new long[hashes.length];
    for (int i = 0; i < hashes.length; i++) {
      if (mayContain(file, hashes[i], checksums[i])) {
        selected[count++] = hashes[i];
      }
    }
    return Arrays.copyOf(selected, count);
  }

  private boolean mayContain(MemorySegment file, long hash, long storedChecksum)
      throws CorruptFileException {
    int block = blockOf(hash);
    long checksum = salt + (long) block;
    long missingBits = 0;
    for (int i = 0; i < WORDS; i++) {
      long word = file.get(WORD, startOf(block) + (long) i * Long.BYTES);
      missingBits |= bit(hash, i) & ~word;
      checksum = extend(checksum, word);
    }
    if (checksum != storedChecksum) {
      throw new CorruptFileException("wrong checksum at position " + startOf(block));
    }
    return missingBits == 0;
  }

  private long startOf(int block) {
    return positionBytes + (long) block * BLOCK_BYTES;
  }

  private int blockOf(long hash) {
    return (int) Math.unsignedMultiplyHigh(hash - Long.MIN_VALUE, blockCount);
  }

  private static long bit(long hash, int word) {
    long mixed = (Long.rotateLeft(hash, Integer.SIZE) * GOLDEN_RATIO) ^ (hash * GOLDEN_RATIO);
    return 1L << ((mixed * GOLDEN_RATIO) >>> (Long.SIZE - 6 * (word + 1)));
  }

  private static long extend(long checksum, long word) {
    return Long.rotateLeft((checksum + word + 1) * GOLDEN_RATIO, 29);
  }

  /** Writes the filter. Single use; not thread-safe. */
  final class Writer {
    private final DiskFile file;
    private final long[] words = new long[WORDS];
    private final ByteBuffer out =
        ByteBuffer.allocate(BLOCKS_PER_WRITE * BLOCK_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    private int block;

    Writer(DiskFile file) {
      this.file = file;
    }

    /** Adds a hash, which must be at least the previous one. */
    void add(long hash) throws IOException {
      advanceTo(blockOf(hash));
      for (int i = 0; i < WORDS; i++) {
        words[i] |= bit(hash, i);
      }
    }

    void finish() throws IOException {
      advanceTo(blockCount);
    }

    private void advanceTo(int nextBlock) throws IOException {
      while (block < nextBlock) {
        long checksum = salt + (long) block;
        for (long word : words) {
          out.putLong(word);
          checksum = extend(checksum, word);
        }
        out.putLong(checksum);
        Arrays.fill(words, 0);
        block++;
        if (!out.hasRemaining() || block == blockCount) {
          file.write(out.flip(), startOf(block) - out.limit());
          out.clear();
        }
      }
    }
  }
}
