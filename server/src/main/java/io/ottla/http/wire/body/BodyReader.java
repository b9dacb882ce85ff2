package io.ottla.http.wire.body;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.platform.memory.MemoryPool;
import java.util.Arrays;

/**
 * Reads a body whole. The size of each body is bounded, and so is the memory of all bodies
 * together. Memory is taken as bytes arrive, never because a header promises them. One owner at a
 * time; {@link #close} gives the memory back.
 */
public final class BodyReader implements AutoCloseable {
  private static final int MIB = 1024 * 1024;

  /** The largest body that is read whole, decoded. */
  public static final int MAX_BODY_BYTES = 16 * MIB;

  /**
   * The size up to which a body takes no shared memory: there are only as many bodies as
   * connections.
   */
  private static final int FIRST_BYTES = 4 * 1024;

  /**
   * The factor by which a full buffer grows. A large buffer has at most this many times the size of
   * what has arrived.
   */
  private static final int GROWTH = 4;

  private static final byte[] EMPTY = new byte[0];

  private final MemoryPool memory;
  private byte[] bytes = EMPTY;
  private int lengthBytes;
  private long chargedBytes;

  public BodyReader(MemoryPool memory) {
    this.memory = memory;
  }

  /** The array whose first {@link #lengthBytes} are the body. */
  public byte[] bytes() {
    return bytes;
  }

  public int lengthBytes() {
    return lengthBytes;
  }

  /** Reads the whole body. Refuses it if it has more than {@code maxBytes}, decoded. */
  public void read(StreamingRequestBody body, int maxBytes) throws ProblemException {
    long promisedBytes = body.promisedBytes();
    if (promisedBytes > maxBytes) {
      throw tooLarge(maxBytes);
    }
    bytes = new byte[promisedBytes < 0 ? FIRST_BYTES : (int) Math.min(promisedBytes, FIRST_BYTES)];
    int read = 0;
    byte[] oneMore = new byte[1];
    while (read >= 0) {
      if (lengthBytes < bytes.length) {
        read = body.read(bytes, lengthBytes, bytes.length - lengthBytes);
        lengthBytes += Math.max(0, read);
      } else {
        // Most bodies have the announced size, and need no larger array.
        read = body.read(oneMore, 0, 1);
        if (read > 0) {
          grow(promisedBytes, maxBytes);
          bytes[lengthBytes++] = oneMore[0];
        }
      }
      if (lengthBytes > maxBytes) {
        throw tooLarge(maxBytes);
      }
    }
  }

  private void grow(long promisedBytes, int maxBytes) throws ProblemException {
    int wanted = Math.min(Math.max(FIRST_BYTES, GROWTH * bytes.length), maxBytes + 1);
    if (promisedBytes > lengthBytes) {
      wanted = (int) Math.min(wanted, promisedBytes);
    }
    long more = Math.max(0, wanted - FIRST_BYTES) - chargedBytes;
    if (!memory.tryReserve(more)) {
      throw ProblemException.overloaded();
    }
    chargedBytes += more;
    bytes = Arrays.copyOf(bytes, wanted);
  }

  private static ProblemException tooLarge(int maxBytes) {
    String most = maxBytes % MIB == 0 ? maxBytes / MIB + " MiB" : maxBytes + " bytes";
    return new ProblemException(
        Problem.of(413, "body_too_large", "A body may have at most " + most + " here."));
  }

  @Override
  public void close() {
    memory.release(chargedBytes);
    chargedBytes = 0;
  }
}
