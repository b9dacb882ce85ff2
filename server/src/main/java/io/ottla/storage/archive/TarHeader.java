package io.ottla.storage.archive;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The header of a file in a backup's archive: one block of the format {@code ustar} (POSIX.1-1988).
 * Stateless.
 *
 * <pre>{@code
 * position  bytes  field
 *        0    100  name, behind the last slash if there is a prefix
 *      100      8  mode                    0000644
 *      108     16  owner and group         0000000, twice
 *      124     12  size in bytes           octal
 *      136     12  time in seconds         octal
 *      148      8  sum of all bytes, with this field as spaces
 *      156      1  type                    0, a file
 *      257      8  ustar, version 00
 *      345    155  prefix: the path up to the last slash
 * }</pre>
 *
 * Every byte follows from the name, the size and the time. So a reader makes the header again and
 * compares, and no damage is overlooked.
 */
final class TarHeader {
  /** The size of a header, and the unit to which files are padded with zeros. */
  static final int BLOCK_BYTES = 512;

  private static final int NAME_BYTES = 100;
  private static final int SIZE = 124;
  private static final int TIME = 136;
  private static final int SUM = 148;
  private static final int MAGIC = 257;
  private static final int PREFIX = 345;
  private static final int PREFIX_BYTES = 155;
  private static final int NUMBER_DIGITS = 11;
  private static final int OCTAL = 8;

  private TarHeader() {}

  /**
   * Returns the header of a file.
   *
   * @param path in ASCII; at most 155 characters before the last slash, and 100 behind it
   * @param seconds the time of the file, since 1970
   */
  static byte[] of(String path, long sizeBytes, long seconds) {
    byte[] header = new byte[BLOCK_BYTES];
    int slash = path.lastIndexOf('/');
    if (path.length() - slash - 1 > NAME_BYTES || slash > PREFIX_BYTES) {
      throw new IllegalArgumentException("path is too long: " + path);
    }
    put(header, 0, path.substring(slash + 1));
    put(header, NAME_BYTES, "0000644");
    put(header, NAME_BYTES + 8, "0000000");
    put(header, NAME_BYTES + 16, "0000000");
    put(header, SIZE, octal(sizeBytes, NUMBER_DIGITS));
    put(header, TIME, octal(seconds, NUMBER_DIGITS));
    put(header, SUM, "        0");
    put(header, MAGIC, "ustar\u000000");
    put(header, PREFIX, slash < 0 ? "" : path.substring(0, slash));
    int sum = 0;
    for (byte each : header) {
      sum += each & 0xff;
    }
    put(header, SUM, octal(sum, 6) + "\0 ");
    return header;
  }

  /** Returns whether a block consists of zeros, as at the end of an archive. */
  static boolean isZero(byte[] block) {
    return Arrays.equals(block, new byte[BLOCK_BYTES]);
  }

  /** Returns the path in a header. It may be anything until the header is compared. */
  static String path(byte[] header) {
    String prefix = text(header, PREFIX, PREFIX_BYTES);
    String name = text(header, 0, NAME_BYTES);
    return prefix.isEmpty() ? name : prefix + "/" + name;
  }

  /** Returns the size in a header; -1 if there is no number. */
  static long sizeBytes(byte[] header) {
    return number(header, SIZE);
  }

  /** Returns the time in a header; -1 if there is no number. */
  static long seconds(byte[] header) {
    return number(header, TIME);
  }

  /** Returns the number of zeros behind a file of this size. */
  static int paddingBytes(long sizeBytes) {
    return (int) (-sizeBytes & (BLOCK_BYTES - 1));
  }

  private static String octal(long number, int digits) {
    String text = Long.toOctalString(number);
    if (number < 0 || text.length() > digits) {
      throw new IllegalArgumentException("number does not fit: " + number);
    }
    return "0".repeat(digits - text.length()) + text;
  }

  private static long number(byte[] header, int at) {
    String digits = text(header, at, NUMBER_DIGITS);
    return digits.length() == NUMBER_DIGITS && digits.chars().allMatch(c -> c >= '0' && c <= '7')
        ? Long.parseLong(digits, OCTAL)
        : -1;
  }

  private static void put(byte[] header, int at, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
    System.arraycopy(bytes, 0, header, at, bytes.length);
  }

  private static String text(byte[] header, int at, int mostBytes) {
    int end = at;
    while (end < at + mostBytes && header[end] != 0) {
      end++;
    }
    return new String(header, at, end - at, StandardCharsets.ISO_8859_1);
  }
}
