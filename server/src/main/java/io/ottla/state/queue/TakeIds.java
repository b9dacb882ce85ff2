package io.ottla.state.queue;

import io.ottla.platform.codec.BinaryWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Operations on the ids of the takes that may have delivered a leased range. There are several if a
 * worker has retried its request, and together they count as one delivery. They are bare arrays to
 * save memory, and are never modified.
 *
 * <p>A server that does not deliver an event withdraws only its own take, and the lease ends with
 * the last take. The random id also identifies a take or withdrawal that is applied twice. A range
 * has at most eight ids. Further retries do not get it, so that its lease expires if no response
 * reaches the worker.
 */
final class TakeIds {
  /**
   * Further retries do not get the range, so that its lease expires if no response ever reaches the
   * worker.
   */
  static final int MAX_COUNT = 8;

  private static final int UNKNOWN = 0;
  private static final int ARRAY_HEADER_BYTES = 16;

  private TakeIds() {}

  static int[] of(int id) {
    return new int[] {id};
  }

  /** Returns whether a take is known to be among the ids, which is never true of 0. */
  static boolean contains(int[] ids, int id) {
    return id != UNKNOWN && Arrays.stream(ids).anyMatch(other -> other == id);
  }

  static int[] with(int[] ids, int id) {
    int[] result = Arrays.copyOf(ids, ids.length + 1);
    result[ids.length] = id;
    return result;
  }

  static int[] without(int[] ids, int id) {
    return Arrays.stream(ids).filter(other -> other != id).toArray();
  }

  static long heapBytes(int[] ids) {
    return ARRAY_HEADER_BYTES + Math.ceilDiv(ids.length, 2L) * Long.BYTES;
  }

  static void write(int[] ids, BinaryWriter out) {
    out.putByte(ids.length);
    for (int id : ids) {
      out.putInt(id);
    }
  }

  static int[] read(ByteBuffer in) throws IOException {
    int count = Byte.toUnsignedInt(in.get());
    if (count == 0 || count > MAX_COUNT) {
      throw new IOException("invalid number of take ids: count=" + count);
    }
    int[] ids = new int[count];
    for (int i = 0; i < count; i++) {
      ids[i] = in.getInt();
    }
    return ids;
  }
}
