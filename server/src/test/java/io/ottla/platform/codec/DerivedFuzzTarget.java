package io.ottla.platform.codec;

import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.DataGroupFuzzTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * Passes each input to every {@link BinaryCodec} of the server. A codec must either throw {@link
 * CorruptEntryException}, or return a value whose bytes it reads and writes again unchanged.
 */
public final class DerivedFuzzTarget {
  private static final int ENTRY_HEADER_BYTES = 1 + Integer.BYTES;

  private DerivedFuzzTarget() {}

  public static FuzzTarget create() {
    Collection<BinaryCodec<?>> codecs = DerivedFormats.all().values();
    return new FuzzTarget(
        "codecs",
        new Bound(4096, 2048),
        DerivedFuzzTarget::seeds,
        input -> codecs.stream().filter(codec -> accepts(codec, input)).count() > 0);
  }

  /** Returns commands, and inputs in which lists are empty or have one element of zeros. */
  private static List<byte[]> seeds() throws IOException {
    List<byte[]> seeds = new ArrayList<>();
    seeds.add(new byte[128]);
    seeds.add(ByteBuffer.allocate(128).putInt(1).array());
    for (byte[] entry : DataGroupFuzzTarget.sections("entry \\d+")) {
      seeds.add(Arrays.copyOfRange(entry, ENTRY_HEADER_BYTES, entry.length));
      for (DataCommand command : DataEntryCodec.decode(ByteBuffer.wrap(entry))) {
        if (command instanceof DataCommand.OfQueue(_, _, _, ByteBuffer payload)) {
          seeds.add(ByteBuffer.allocate(payload.remaining()).put(payload).array());
        }
      }
    }
    return seeds;
  }

  private static <T> boolean accepts(BinaryCodec<T> codec, byte[] input) {
    T value;
    try {
      value = codec.read(ByteBuffer.wrap(input));
    } catch (CorruptEntryException _) {
      return false;
    }
    byte[] bytes = codec.encode(value);
    try {
      if (!Arrays.equals(codec.encode(codec.decode(ByteBuffer.wrap(bytes))), bytes)) {
        throw new AssertionError("a codec changes its own output: " + codec.type());
      }
    } catch (CorruptEntryException e) {
      throw new AssertionError("a codec rejects its own output: " + codec.type(), e);
    }
    return true;
  }
}
