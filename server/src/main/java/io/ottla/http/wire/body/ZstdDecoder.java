package io.ottla.http.wire.body;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.ottla.http.problem.HttpErrors;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * A streaming Zstandard (RFC 8878) decoder. The window is limited to 8 MiB, as RFC 9659 requires,
 * and is reserved from the request memory pool as it fills. Not thread-safe.
 */
final class ZstdDecoder implements BodyDecoder {
  private static final int MAX_WINDOW_LOG = 23;
  private static final long MAX_WINDOW_BYTES = 1L << MAX_WINDOW_LOG;

  /** The size of the buffer for compressed input. */
  private static final long INPUT_BUFFER_BYTES = 128 * 1024;

  private final CompressedInput input;
  private final MemoryPool memory;
  private final DecompressionLimit ratioLimit = new DecompressionLimit();
  private @Nullable ZstdInputStreamNoFinalizer zstdStream;
  private long reservedBytes;

  /** Adapts the body to an {@link InputStream}. */
  private final class CompressedInput extends InputStream {
    private final ByteSource source;

    private boolean ended;

    CompressedInput(ByteSource source) {
      this.source = source;
    }

    @Override
    public int read() {
      byte[] buffer = new byte[1];
      return read(buffer, 0, 1) < 0 ? -1 : buffer[0] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int from, int length) {
      int bytesRead = source.read(buffer, from, length);
      ended = bytesRead < 0;
      ratioLimit.recordEncoded(Math.max(0, bytesRead));
      return bytesRead;
    }
  }

  ZstdDecoder(ByteSource source, MemoryPool memory) {
    this.input = new CompressedInput(source);
    this.memory = memory;
  }

  @Override
  public int read(byte[] buffer, int from, int length) {
    try {
      if (zstdStream == null) {
        reserve(INPUT_BUFFER_BYTES);
        zstdStream =
            new ZstdInputStreamNoFinalizer(input, RecyclingBufferPool.INSTANCE)
                .setLongMax(MAX_WINDOW_LOG);
      }
      int bytesRead = zstdStream.read(buffer, from, length);
      if (bytesRead > 0) {
        ratioLimit.recordDecoded(bytesRead);
        long windowBytes = Math.min(ratioLimit.decodedBytes(), MAX_WINDOW_BYTES);
        if (INPUT_BUFFER_BYTES + windowBytes > reservedBytes) {
          reserve(Math.min(reservedBytes, INPUT_BUFFER_BYTES + MAX_WINDOW_BYTES - reservedBytes));
        }
      }
      return bytesRead;
    } catch (IOException e) {
      throw failureCause();
    }
  }

  private void reserve(long bytes) {
    if (!memory.tryReserve(bytes)) {
      throw HttpErrors.OVERLOADED.exception();
    }
    reservedBytes += bytes;
  }

  private ServiceException failureCause() {

    return input.ended
        ? RequestContent.incomplete()
        : new ServiceException(
            ErrorCode.INVALID_ZSTD,
            "Content-Encoding is zstd, but the body is not valid zstd data or needs a window"
                + " larger than 8 MiB.");
  }

  @Override
  public void close() {
    try {
      if (zstdStream != null) {
        zstdStream.close();
      }
    } catch (IOException e) {
      // Safe to ignore: the stream owns no file or socket.
    } finally {
      memory.release(reservedBytes);
      reservedBytes = 0;
    }
  }
}
