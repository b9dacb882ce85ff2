package io.ottla.content.schema;

import io.ottla.platform.memory.DecodingMemory;

/**
 * The sizes of converting or parsing a key or value. A large one needs {@link DecodingMemory},
 * which its holder keeps for one conversion and about one filter. Stateless.
 */
public final class ConversionLimits {
  /** What a conversion may yield for an input of any size, and without a reservation. */
  public static final int SMALL_RESULT_BYTES = 64 * 1024;

  private static final int MAX_EXPANSION = 64;
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /** 8 MiB with the default heap, and 2 MiB with the smallest. */
  private static final long MAX_RESULT_BYTES =
      Math.min(ParsedSchema.MAX_JSON_BYTES, HEAP_BYTES / 60);

  /** A growing buffer and its copy, or the result and the strings and messages that it needs. */
  private static final int BYTES_PER_RESULT_BYTE = 4;

  /** The largest tree that a filter parses. */
  private static final int TREE_BYTES = 10 << 20;

  private ConversionLimits() {}

  /** Returns the maximum size of a conversion's result, in either direction. */
  public static int maxResultBytes(int inputBytes) {
    long expandedBytes = SMALL_RESULT_BYTES + (long) MAX_EXPANSION * inputBytes;
    return (int) Math.max(inputBytes, Math.min(expandedBytes, MAX_RESULT_BYTES));
  }

  /** Returns the memory for producing and parsing a result of at most the given size. */
  public static long neededFor(int resultBytes) {
    return (long) BYTES_PER_RESULT_BYTE * resultBytes
        + (resultBytes > SMALL_RESULT_BYTES ? TREE_BYTES : 0);
  }
}
