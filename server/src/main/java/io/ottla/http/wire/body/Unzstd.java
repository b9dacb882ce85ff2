package io.ottla.http.wire.body;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.platform.memory.MemoryPool;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * Decodes Zstandard frames (RFC 8878). Decoding holds a frame's window, which has at most 8 MiB, as
 * RFC 9659 demands. The window is taken from the memory for bodies as it fills. One owner at a
 * time.
 */
final class Unzstd implements BodyDecoder {
  private static final int WINDOW_LOG = 23;
  private static final long WINDOW_BYTES = 1L << WINDOW_LOG;

  /** The size of the buffer for encoded bytes. */
  private static final long INPUT_BYTES = 128 * 1024;

  private final CompressedInput arriving;
  private final MemoryPool memory;
  private final DecompressionLimit expansion = new DecompressionLimit();
  private @Nullable ZstdInputStreamNoFinalizer decoded;
  private long takenBytes;

  /**
   * The body as a stream. It keeps the problem that ended the body, as a stream cannot throw a
   * problem.
   */
  private final class CompressedInput extends InputStream {
    private final ByteSource encoded;
    private @Nullable ProblemException problem;
    private boolean ended;

    CompressedInput(ByteSource encoded) {
      this.encoded = encoded;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
      try {
        int read = encoded.read(into, from, length);
        ended = read < 0;
        expansion.encoded(Math.max(0, read));
        return read;
      } catch (ProblemException e) {
        problem = e;
        throw new IOException(e);
      }
    }
  }

  Unzstd(ByteSource encoded, MemoryPool memory) {
    this.arriving = new CompressedInput(encoded);
    this.memory = memory;
  }

  @Override
  public int read(byte[] into, int from, int length) throws ProblemException {
    try {
      if (decoded == null) {
        take(INPUT_BYTES);
        decoded =
            new ZstdInputStreamNoFinalizer(arriving, RecyclingBufferPool.INSTANCE)
                .setLongMax(WINDOW_LOG);
      }
      int read = decoded.read(into, from, length);
      if (read > 0) {
        expansion.decoded(read);
        long windowBytes = Math.min(expansion.decodedBytes(), WINDOW_BYTES);
        if (INPUT_BYTES + windowBytes > takenBytes) {
          take(Math.min(takenBytes, INPUT_BYTES + WINDOW_BYTES - takenBytes));
        }
      }
      return read;
    } catch (IOException e) {
      throw why();
    }
  }

  private void take(long bytes) throws ProblemException {
    if (!memory.tryReserve(bytes)) {
      throw ProblemException.overloaded();
    }
    takenBytes += bytes;
  }

  private ProblemException why() {
    if (arriving.problem != null) {
      return arriving.problem;
    }
    return arriving.ended
        ? FramedBody.incomplete()
        : new ProblemException(
            Problem.of(
                400,
                "invalid_zstd",
                "The body is said to be zstd, but is not, or needs a window above 8 MiB."));
  }

  @Override
  public void close() {
    try {
      if (decoded != null) {
        decoded.close();
      }
    } catch (IOException e) {
      // The stream holds neither a file nor a socket.
    } finally {
      memory.release(takenBytes);
      takenBytes = 0;
    }
  }
}
