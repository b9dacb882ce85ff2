package io.ottla.kafka.wire;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Readable;

/**
 * Input for Kafka's generated parsers that reserves memory for the values read, because a parsed
 * object can be much larger than its encoding. Not thread-safe.
 *
 * <p>For example, each element in a list of a million empty names takes two bytes on the wire, but
 * about a hundred on the heap.
 */
public final class RequestInput implements Readable {
  /** Number of values read between memory reservations. */
  private static final int VALUES_PER_RESERVATION = 1_024;

  /** Estimated heap footprint of one parsed value. */
  private static final int VALUE_BYTES = 64;

  private final Readable delegate;
  private final RequestFrame frame;
  private int unreservedValues;

  /** Creates an input over a complete request. */
  public RequestInput(RequestFrame frame) {
    this(new ByteBufferAccessor(frame.bytes().duplicate()), frame);
  }

  private RequestInput(Readable delegate, RequestFrame frame) {
    this.delegate = delegate;
    this.frame = frame;
  }

  private Readable countValue() {
    if (++unreservedValues == VALUES_PER_RESERVATION) {
      unreservedValues = 0;
      try {
        frame.reserve(VALUES_PER_RESERVATION * VALUE_BYTES);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return delegate;
  }

  @Override
  public byte readByte() {
    return countValue().readByte();
  }

  @Override
  public short readShort() {
    return countValue().readShort();
  }

  @Override
  public int readInt() {
    return countValue().readInt();
  }

  @Override
  public long readLong() {
    return countValue().readLong();
  }

  @Override
  public double readDouble() {
    return countValue().readDouble();
  }

  @Override
  public byte[] readArray(int length) {
    return countValue().readArray(length);
  }

  @Override
  public int readUnsignedVarint() {
    return countValue().readUnsignedVarint();
  }

  @Override
  public ByteBuffer readByteBuffer(int length) {
    return countValue().readByteBuffer(length);
  }

  @Override
  public int readVarint() {
    return countValue().readVarint();
  }

  @Override
  public long readVarlong() {
    return countValue().readVarlong();
  }

  @Override
  public int remaining() {
    return delegate.remaining();
  }

  @Override
  public Readable slice() {
    return new RequestInput(delegate.slice(), frame);
  }
}
