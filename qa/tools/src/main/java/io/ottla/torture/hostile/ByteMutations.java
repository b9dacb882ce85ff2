package io.ottla.torture.hostile;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * Random byte-level mutations of a request, as a buggy or hostile client might produce. Stateless.
 */
final class ByteMutations {
  private static final int MAX_MUTATIONS = 6;
  private static final int MAX_RANGE_BYTES = 40;

  /**
   * Fragments of HTTP, JSON and URLs that are ambiguous or invalid when inserted into a request.
   */
  private static final String[] TOKENS = {
    "\r\n",
    "\n",
    "\r\n\r\n",
    "\0",
    "%",
    "%00",
    "%C3%28",
    "\u00ff\u00fe",
    " ",
    ":",
    "?",
    "&",
    "=",
    "#",
    "/../",
    "{",
    "[",
    "\"",
    "\\ud800",
    "\\",
    "null",
    "-0",
    "1e400",
    "99999999999999999999",
    "\r\nContent-Length: 5",
    "\r\nContent-Length: 99999999999999999999",
    "\r\nTransfer-Encoding: chunked",
    "\r\nTransfer-Encoding: gzip, chunked",
    "\r\nContent-Encoding: gzip",
    "\r\nContent-Encoding: zstd",
    "\r\nExpect: 100-continue",
    "\r\nHost: example.org",
    "\r\nConnection: close",
    "\r\n folded"
  };

  private ByteMutations() {}

  /** Returns a copy of the bytes with one to six mutations. */
  static byte[] mutate(byte[] bytes, SplittableRandom random) {
    byte[] mutated = bytes;
    for (int i = random.nextInt(1, MAX_MUTATIONS + 1); i > 0; i--) {
      mutated = mutateOnce(mutated, random);
    }
    return mutated;
  }

  private static byte[] mutateOnce(byte[] bytes, SplittableRandom random) {
    int from = random.nextInt(bytes.length + 1);
    int to = Math.min(bytes.length, from + random.nextInt(1, MAX_RANGE_BYTES));
    return switch (random.nextInt(6)) {
      case 0 -> flipRandomBit(bytes, random);
      case 1 -> replaceRange(bytes, from, to, new byte[0]);
      case 2 -> replaceRange(bytes, to, to, Arrays.copyOfRange(bytes, from, to));
      case 3 -> Arrays.copyOf(bytes, from);
      case 4 -> {
        byte[] noise = new byte[random.nextInt(1, MAX_RANGE_BYTES)];
        random.nextBytes(noise);
        yield replaceRange(bytes, from, from, noise);
      }
      default -> {
        String token = TOKENS[random.nextInt(TOKENS.length)];
        yield replaceRange(bytes, from, from, token.getBytes(StandardCharsets.ISO_8859_1));
      }
    };
  }

  private static byte[] flipRandomBit(byte[] bytes, SplittableRandom random) {
    if (bytes.length == 0) {
      return bytes;
    }
    byte[] flipped = bytes.clone();
    flipped[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
    return flipped;
  }

  /** Returns a copy with {@code bytes[from, to)} replaced by {@code replacement}. */
  private static byte[] replaceRange(byte[] bytes, int from, int to, byte[] replacement) {
    byte[] result = new byte[bytes.length - (to - from) + replacement.length];
    System.arraycopy(bytes, 0, result, 0, from);
    System.arraycopy(replacement, 0, result, from, replacement.length);
    System.arraycopy(bytes, to, result, from + replacement.length, bytes.length - to);
    return result;
  }
}
