package io.ottla.content.schema;

import io.ottla.platform.memory.DecodingMemory;

/**
 * The sizes of converting or parsing a key or value. A large one needs {@link DecodingMemory},
 * which its holder keeps for one conversion and about one filter. Stateless.
 *
 * <p>These limits apply:
 *
 * <ul>
 *   <li>A result has at most 64 times the size of its input, plus 64 KiB. Otherwise the event is
 *       returned as it is stored, with {@code decode_error}, and JSON that is published gets {@code
 *       422}.
 *   <li>A result of up to 64 KiB, from an input of up to 16 KiB, needs no reservation. Such results
 *       are produced after the reader's last wait. Only a queue's scan, of which a data group has
 *       one, waits with them.
 *   <li>A larger result or published value reserves four times its largest possible result, and a
 *       tree that a filter parses from more than 64 KiB reserves 10 MiB. Owners wait in turn.
 *   <li>A queue's scan holds that memory for 50 ms and one more filter per owner. The owner's other
 *       queues then detach, and a later pass converts the event again.
 *   <li>If the first event of a response needs such a conversion, response memory is reserved
 *       beforehand, up to three quarters of what other owners leave. The reader drops its batch,
 *       and waits for up to 5 s.
 *   <li>A batch that is decoded for the cache reserves four times its size, or else is decoded one
 *       record at a time. The batches of the watchers that wake filtered readers may take a
 *       thirty-second of the heap.
 * </ul>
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
