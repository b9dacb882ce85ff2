package io.ottla.kafka.wire;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.protocol.types.RawTaggedField;

/**
 * Input for Kafka's generated parsers that charges a {@link RequestBudget} for what they are about
 * to allocate, because a parsed object can be much larger than its encoding. Not thread-safe.
 *
 * <p>A parser reads the length of an array, compares it with {@link #remaining}, and then reads the
 * elements, so that is where they are charged. Its only other call is for the number of tagged
 * fields.
 */
public final class RequestInput implements Readable {
  /** Estimated heap size of an element that is only parsed, such as a name or a number. */
  private static final int PLAIN_ELEMENT_BYTES = 64;

  /** A large request takes many time slices to parse. */
  private static final int VALUES_PER_STEP = 256;

  private final Readable delegate;
  private final RequestBudget budget;
  private final boolean isHandled;

  /** The length that the last value stands for, if an array follows. */
  private int lastLength;

  private int values;

  private RequestInput(Readable delegate, RequestBudget budget, boolean isHandled) {
    this.delegate = delegate;
    this.budget = budget;
    this.isHandled = isHandled;
  }

  /** Returns an input over a complete request. */
  public static RequestInput of(RequestFrame frame) {
    return new RequestInput(
        new ByteBufferAccessor(frame.bytes().duplicate()), frame.budget(), true);
  }

  /** Returns an input over a message within a request, whose elements get no response. */
  public static RequestInput ofEmbedded(ByteBuffer bytes, RequestBudget budget) {
    return new RequestInput(new ByteBufferAccessor(bytes), budget, false);
  }

  private Readable nextValue() {
    lastLength = 0;
    if (++values % VALUES_PER_STEP == 0) {
      budget.step();
    }
    return delegate;
  }

  private void reserveElements(int count) {
    if (isHandled) {
      budget.reserveRequestElements(count);
    } else {
      budget.reserve((long) count * PLAIN_ELEMENT_BYTES);
    }
  }

  /** Ignores a length that the parser is about to reject. */
  private void reserveCopy(int length) {
    if (length > 0 && length <= delegate.remaining()) {
      budget.reserve(length);
    }
  }

  @Override
  public int remaining() {
    int remaining = delegate.remaining();
    if (lastLength > 0 && lastLength <= remaining) {
      reserveElements(lastLength);
    }
    lastLength = 0;
    return remaining;
  }

  @Override
  public int readInt() {
    lastLength = nextValue().readInt();
    return lastLength;
  }

  @Override
  public int readUnsignedVarint() {
    int value = nextValue().readUnsignedVarint();
    lastLength = value - 1;
    return value;
  }

  @Override
  public byte[] readArray(int length) {
    reserveCopy(length);
    return nextValue().readArray(length);
  }

  /** Charges the bytes a second time, since each can become a character of two bytes. */
  @Override
  public String readString(int length) {
    reserveCopy(length);
    return Readable.super.readString(length);
  }

  @Override
  public List<RawTaggedField> readUnknownTaggedField(
      List<RawTaggedField> unknowns, int tag, int size) {
    reserveElements(1);
    return Readable.super.readUnknownTaggedField(unknowns, tag, size);
  }

  @Override
  public byte readByte() {
    return nextValue().readByte();
  }

  @Override
  public short readShort() {
    return nextValue().readShort();
  }

  @Override
  public long readLong() {
    return nextValue().readLong();
  }

  @Override
  public double readDouble() {
    return nextValue().readDouble();
  }

  @Override
  public ByteBuffer readByteBuffer(int length) {
    return nextValue().readByteBuffer(length);
  }

  @Override
  public int readVarint() {
    return nextValue().readVarint();
  }

  @Override
  public long readVarlong() {
    return nextValue().readVarlong();
  }

  @Override
  public Readable slice() {
    return new RequestInput(delegate.slice(), budget, isHandled);
  }
}
