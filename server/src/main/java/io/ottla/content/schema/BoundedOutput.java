package io.ottla.content.schema;

import java.io.OutputStream;
import java.util.Arrays;

/**
 * Collects a converted value. Throws {@link LimitExceededException} if it exceeds its budget. Not
 * thread-safe.
 */
final class BoundedOutput extends OutputStream {
  private static final int INITIAL_BYTES = 256;

  private final Budget budget;
  private byte[] bytes = new byte[INITIAL_BYTES];
  private int size;

  /** The result exceeds {@link Budget#maxResultBytes}. */
  static final class FullException extends LimitExceededException {
    private static final long serialVersionUID = 1;

    FullException(int maxBytes) {
      super("the converted value exceeds " + maxBytes + " bytes");
    }
  }

  BoundedOutput(Budget budget) {
    this.budget = budget;
  }

  /** Returns a stream that charges the budget's steps, and discards its bytes. */
  static OutputStream discarding(Budget budget) {
    return new OutputStream() {
      @Override
      public void write(int value) {}

      @Override
      public void write(byte[] source, int offset, int length) {
        budget.chargeBytes(length);
      }
    };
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
    if (required > budget.maxResultBytes()) {
      throw new FullException(budget.maxResultBytes());
    }
    if (required > bytes.length) {
      bytes = Arrays.copyOf(bytes, (int) Math.min(2 * required, budget.maxResultBytes()));
    }
  }
}
