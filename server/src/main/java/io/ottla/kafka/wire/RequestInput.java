package io.ottla.kafka.wire;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Readable;

/**
 * The bytes of a request for the generated parsers. It counts the values that are read, as each may
 * become an object that is much larger than its bytes. One owner.
 *
 * <p>A list of a million empty names needs two bytes for each name, and a hundred in memory.
 */
public final class RequestInput implements Readable {
  /** The number of values after which their memory is counted. */
  private static final int VALUES = 1_024;

  /** An estimate of the memory for each value. */
  private static final int VALUE_BYTES = 64;

  private final Readable bytes;
  private final RequestFrame frame;
  private int values;

  /** Creates an input for a whole request. */
  public RequestInput(RequestFrame frame) {
    this(new ByteBufferAccessor(frame.bytes().duplicate()), frame);
  }

  private RequestInput(Readable bytes, RequestFrame frame) {
    this.bytes = bytes;
    this.frame = frame;
  }

  private Readable next() {
    if (++values == VALUES) {
      values = 0;
      try {
        frame.need(VALUES * VALUE_BYTES);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return bytes;
  }

  @Override
  public byte readByte() {
    return next().readByte();
  }

  @Override
  public short readShort() {
    return next().readShort();
  }

  @Override
  public int readInt() {
    return next().readInt();
  }

  @Override
  public long readLong() {
    return next().readLong();
  }

  @Override
  public double readDouble() {
    return next().readDouble();
  }

  @Override
  public byte[] readArray(int length) {
    return next().readArray(length);
  }

  @Override
  public int readUnsignedVarint() {
    return next().readUnsignedVarint();
  }

  @Override
  public ByteBuffer readByteBuffer(int length) {
    return next().readByteBuffer(length);
  }

  @Override
  public int readVarint() {
    return next().readVarint();
  }

  @Override
  public long readVarlong() {
    return next().readVarlong();
  }

  @Override
  public int remaining() {
    return bytes.remaining();
  }

  @Override
  public Readable slice() {
    return new RequestInput(bytes.slice(), frame);
  }
}
