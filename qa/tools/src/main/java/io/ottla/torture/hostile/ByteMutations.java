package io.ottla.torture.hostile;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;

/** Changes of a request's bytes that a careless or hostile sender may make. Stateless. */
final class ByteMutations {
  private static final int MOST_CHANGES = 6;
  private static final int LONGEST_RANGE = 40;

  /** Pieces of HTTP, of JSON and of URLs that are understood in more than one way, or in none. */
  private static final String[] PIECES = {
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

  /** Returns a copy of the bytes with one to six changes. */
  static byte[] mutate(byte[] bytes, SplittableRandom random) {
    byte[] mutated = bytes;
    for (int i = random.nextInt(1, MOST_CHANGES + 1); i > 0; i--) {
      mutated = mutateOnce(mutated, random);
    }
    return mutated;
  }

  private static byte[] mutateOnce(byte[] bytes, SplittableRandom random) {
    int from = random.nextInt(bytes.length + 1);
    int to = Math.min(bytes.length, from + random.nextInt(1, LONGEST_RANGE));
    return switch (random.nextInt(6)) {
      case 0 -> flipped(bytes, random);
      case 1 -> replaced(bytes, from, to, new byte[0]);
      case 2 -> replaced(bytes, to, to, Arrays.copyOfRange(bytes, from, to));
      case 3 -> Arrays.copyOf(bytes, from);
      case 4 -> {
        byte[] noise = new byte[random.nextInt(1, LONGEST_RANGE)];
        random.nextBytes(noise);
        yield replaced(bytes, from, from, noise);
      }
      default -> {
        String piece = PIECES[random.nextInt(PIECES.length)];
        yield replaced(bytes, from, from, piece.getBytes(StandardCharsets.ISO_8859_1));
      }
    };
  }

  private static byte[] flipped(byte[] bytes, SplittableRandom random) {
    if (bytes.length == 0) {
      return bytes;
    }
    byte[] flipped = bytes.clone();
    flipped[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
    return flipped;
  }

  /** Returns a copy with {@code piece} in the place of {@code bytes[from, to)}. */
  private static byte[] replaced(byte[] bytes, int from, int to, byte[] piece) {
    byte[] all = new byte[bytes.length - (to - from) + piece.length];
    System.arraycopy(bytes, 0, all, 0, from);
    System.arraycopy(piece, 0, all, from, piece.length);
    System.arraycopy(bytes, to, all, from + piece.length, bytes.length - to);
    return all;
  }
}
