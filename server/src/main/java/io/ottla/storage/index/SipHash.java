package io.ottla.storage.index;

import java.nio.ByteBuffer;

/**
 * SipHash-2-4 with a 128-bit secret (Aumasson and Bernstein, 2012). A client that does not know the
 * secret cannot choose inputs that collide. Immutable.
 *
 * <p>Every indexed key and id is hashed, and Guava's {@code sipHash24} takes up to twice as long
 * for such short inputs.
 */
public record SipHash(long secret0, long secret1) {
  /** Hashes the remaining bytes of a buffer, without changing its position. */
  long hash(ByteBuffer input) {
    long[] state = {
      secret0 ^ 0x736f6d6570736575L,
      secret1 ^ 0x646f72616e646f6dL,
      secret0 ^ 0x6c7967656e657261L,
      secret1 ^ 0x7465646279746573L
    };
    int length = input.remaining();
    long word = 0;
    for (int i = 0; i < length; i++) {
      word |= (input.get(input.position() + i) & 0xffL) << (Byte.SIZE * (i % Long.BYTES));
      if (i % Long.BYTES == Long.BYTES - 1) {
        compress(state, word);
        word = 0;
      }
    }
    compress(state, word | ((long) length << (Long.SIZE - Byte.SIZE)));
    state[2] ^= 0xff;
    runRounds(state, 4);
    return state[0] ^ state[1] ^ state[2] ^ state[3];
  }

  private static void compress(long[] state, long word) {
    state[3] ^= word;
    runRounds(state, 2);
    state[0] ^= word;
  }

  private static void runRounds(long[] v, int count) {
    for (int round = 0; round < count; round++) {
      v[0] += v[1];
      v[2] += v[3];
      v[1] = Long.rotateLeft(v[1], 13) ^ v[0];
      v[3] = Long.rotateLeft(v[3], 16) ^ v[2];
      v[0] = Long.rotateLeft(v[0], 32);
      v[2] += v[1];
      v[0] += v[3];
      v[1] = Long.rotateLeft(v[1], 17) ^ v[2];
      v[3] = Long.rotateLeft(v[3], 21) ^ v[0];
      v[2] = Long.rotateLeft(v[2], 32);
    }
  }
}
