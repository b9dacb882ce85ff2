package io.ottla.content.schema;

import java.io.OutputStream;
import java.util.Arrays;

/**
 * Collects a converted value. Throws {@link LimitExceededException} if it exceeds its budget or
 * {@link ParsedSchema#MAX_JSON_BYTES}. Not thread-safe.
 */
final class BoundedOutput extends OutputStream {
  private static final int INITIAL_BYTES = 256;

  private final Budget budget;
  private byte[] bytes = new byte[INITIAL_BYTES];
  private int size;

  BoundedOutput(Budget budget) {
    this.budget = budget;
  }

  static void checkSize(long sizeBytes) {
    if (sizeBytes > ParsedSchema.MAX_JSON_BYTES) {
      throw new LimitExceededException(
          "the converted value exceeds " + ParsedSchema.MAX_JSON_BYTES + " bytes");
    }
  }

  @Override
  public void write(int value) {
    reserve(1);
    bytes[size++] = (byte) value;
  }

  @Override
  public void write(byte[] source, int offset, int length) {
    budget.chargeBytes(length);
    reserve(length);
    System.arraycopy(source, offset, bytes, size, length);
    size += length;
  }

  int size() {
    return size;
  }

  void truncateTo(int sizeBytes) {
    size = sizeBytes;
  }

  byte[] toByteArray() {
    return Arrays.copyOf(bytes, size);
  }

  private void reserve(int length) {
    long required = (long) size + length;
    if (required > bytes.length) {
      checkSize(required);
      bytes = Arrays.copyOf(bytes, (int) Math.min(2 * required, ParsedSchema.MAX_JSON_BYTES));
    }
  }
}
