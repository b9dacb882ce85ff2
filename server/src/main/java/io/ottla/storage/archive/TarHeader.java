package io.ottla.storage.archive;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes and decodes the header of a file in a backup archive: one block in {@code ustar} format
 * (POSIX.1-1988). Stateless.
 *
 * <pre>{@code
 * position  bytes  field
 *        0    100  name: the path after the last slash
 *      100      8  mode                    0000644
 *      108     16  owner and group         0000000, twice
 *      124     12  size in bytes           octal
 *      136     12  mtime in seconds        octal
 *      148      8  checksum: the sum of all bytes, counting this field as spaces
 *      156      1  type                    0 (regular file)
 *      257      8  magic and version       ustar, 00
 *      345    155  prefix: the path before the last slash
 * }</pre>
 *
 * <p>The path, size and modification time determine every byte. A reader therefore detects any
 * corruption by encoding the header again and comparing the result.
 */
final class TarHeader {
  /** The size of a header. Files are padded with zeros to a multiple of this size. */
  static final int BLOCK_BYTES = 512;

  private static final int NAME_BYTES = 100;
  private static final int SIZE_POSITION = 124;
  private static final int MTIME_POSITION = 136;
  private static final int CHECKSUM_POSITION = 148;
  private static final int MAGIC_POSITION = 257;
  private static final int PREFIX_POSITION = 345;
  private static final int PREFIX_BYTES = 155;
  private static final int NUMBER_DIGITS = 11;
  private static final int OCTAL_RADIX = 8;

  private TarHeader() {}

  /**
   * Encodes the header of a file.
   *
   * @param path an ASCII path with at most 155 characters before the last slash and 100 after it
   * @param mtimeSeconds the modification time, in seconds since the epoch
   */
  static byte[] encode(String path, long sizeBytes, long mtimeSeconds) {
    byte[] header = new byte[BLOCK_BYTES];
    int slash = path.lastIndexOf('/');
    if (path.length() - slash - 1 > NAME_BYTES || slash > PREFIX_BYTES) {
      throw new IllegalArgumentException("path is too long: " + path);
    }
    writeString(header, 0, path.substring(slash + 1));
    writeString(header, NAME_BYTES, "0000644");
    writeString(header, NAME_BYTES + 8, "0000000");
    writeString(header, NAME_BYTES + 16, "0000000");
    writeString(header, SIZE_POSITION, formatOctal(sizeBytes, NUMBER_DIGITS));
    writeString(header, MTIME_POSITION, formatOctal(mtimeSeconds, NUMBER_DIGITS));
    writeString(header, CHECKSUM_POSITION, "        0");
    writeString(header, MAGIC_POSITION, "ustar\u000000");
    writeString(header, PREFIX_POSITION, slash < 0 ? "" : path.substring(0, slash));
    int checksum = 0;
    for (byte b : header) {
      checksum += b & 0xff;
    }
    writeString(header, CHECKSUM_POSITION, formatOctal(checksum, 6) + "\0 ");
    return header;
  }

  /** Returns whether a block is all zeros, as in the end-of-archive marker. */
  static boolean isZeroBlock(byte[] block) {
    return Arrays.equals(block, new byte[BLOCK_BYTES]);
  }

  /** Returns the path in a header. It must not be trusted until the header has been verified. */
  static String path(byte[] header) {
    String prefix = readString(header, PREFIX_POSITION, PREFIX_BYTES);
    String name = readString(header, 0, NAME_BYTES);
    return prefix.isEmpty() ? name : prefix + "/" + name;
  }

  /** Returns the file size, or -1 if the field is malformed. */
  static long sizeBytes(byte[] header) {
    return readOctal(header, SIZE_POSITION);
  }

  /** Returns the modification time, or -1 if the field is malformed. */
  static long mtimeSeconds(byte[] header) {
    return readOctal(header, MTIME_POSITION);
  }

  /** Returns the number of padding bytes that follow a file of the given size. */
  static int paddingBytes(long sizeBytes) {
    return (int) (-sizeBytes & (BLOCK_BYTES - 1));
  }

  private static String formatOctal(long number, int digits) {
    String text = Long.toOctalString(number);
    if (number < 0 || text.length() > digits) {
      throw new IllegalArgumentException("value is out of range for a tar header field: " + number);
    }
    return "0".repeat(digits - text.length()) + text;
  }

  private static long readOctal(byte[] header, int position) {
    String digits = readString(header, position, NUMBER_DIGITS);
    return digits.length() == NUMBER_DIGITS && digits.chars().allMatch(c -> c >= '0' && c <= '7')
        ? Long.parseLong(digits, OCTAL_RADIX)
        : -1;
  }

  private static void writeString(byte[] header, int position, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
    System.arraycopy(bytes, 0, header, position, bytes.length);
  }

  private static String readString(byte[] header, int position, int maxBytes) {
    int end = position;
    while (end < position + maxBytes && header[end] != 0) {
      end++;
    }
    return new String(header, position, end - position, StandardCharsets.ISO_8859_1);
  }
}
