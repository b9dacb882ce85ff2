package io.ottla.state.queue;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Arrays;

/**
 * Operations on the ids of the takes that may have delivered a leased range. There are several if a
 * worker has retried its request. They are bare arrays to save memory, and are never modified.
 *
 * <p>The positions correspond to consecutive delivery numbers, and the last one to the range's
 * delivery count. A withdrawal frees its number for the next take, so that no number is delivered
 * twice, and failed takes do not accumulate. The last position is never free. {@link #UNKNOWN}
 * stands for any number of takes whose ids were dropped, and is never removed.
 */
final class TakeIds {
  /** Beyond this number of ids, the oldest takes become unknown. */
  static final int MAX_COUNT = 8;

  private static final int UNKNOWN = 0;
  private static final int FREE = -1;
  private static final int ARRAY_HEADER_BYTES = 16;

  private TakeIds() {}

  static int[] of(int id) {
    return new int[] {id};
  }

  /** Returns whether a take is known to be among the ids, which is never true of 0. */
  static boolean contains(int[] ids, int id) {
    return id != UNKNOWN && indexOf(ids, id) >= 0;
  }

  static boolean hasFreeNumber(int[] ids) {
    return indexOf(ids, FREE) >= 0;
  }

  /** Returns by how much the range's delivery count exceeds the number of one of its takes. */
  static int countAfter(int[] ids, int id) {
    return ids.length - 1 - indexOf(ids, id);
  }

  private static int indexOf(int[] ids, int id) {
    for (int i = 0; i < ids.length; i++) {
      if (ids[i] == id) {
        return i;
      }
    }
    return -1;
  }

  /** Adds a take at the lowest free number, or else at the end. */
  static int[] with(int[] ids, int id) {

    if (hasFreeNumber(ids)) {
      return replace(ids, FREE, id);
    }
    boolean isFull = ids.length == MAX_COUNT;
    int[] result = Arrays.copyOfRange(ids, isFull ? 1 : 0, ids.length + 1);
    result[result.length - 1] = id;
    if (isFull) {
      result[0] = UNKNOWN;
    }
    return result;
  }

  /** Frees the number of one of the takes. The result is empty if there is no other. */
  static int[] without(int[] ids, int id) {
    int[] result = replace(ids, id, FREE);
    int length = result.length;
    while (length > 0 && result[length - 1] == FREE) {
      length--;
    }
    return Arrays.copyOf(result, length);
  }

  private static int[] replace(int[] ids, int oldId, int newId) {
    int[] result = ids.clone();
    result[indexOf(ids, oldId)] = newId;
    return result;
  }

  static long heapBytes(int[] ids) {
    return ARRAY_HEADER_BYTES + Math.ceilDiv(ids.length, 2L) * Long.BYTES;
  }

  static void write(int[] ids, DataOutput out) throws IOException {
    out.writeByte(ids.length);
    for (int id : ids) {
      out.writeInt(id);
    }
  }

  static int[] read(DataInput in) throws IOException {
    int count = in.readUnsignedByte();
    if (count == 0 || count > MAX_COUNT) {
      throw new IOException("invalid number of take ids: count=" + count);
    }
    int[] ids = new int[count];
    for (int i = 0; i < count; i++) {
      ids[i] = in.readInt();
    }
    return ids;
  }
}
