package io.ottla.kafka.wire;

import io.ottla.kafka.wire.InvalidFrameException.DetectedProtocol;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Reads size-prefixed requests from one connection. Not thread-safe.
 *
 * <pre>{@code
 * int size | short api key | short version | int correlation id | …      size excludes itself
 * }</pre>
 *
 * <p>The declared size is untrusted. The whole size is reserved once the first 4 KiB have arrived,
 * so that a request never holds memory while it waits for more to receive the rest. A large Produce
 * request is instead left to a {@link ProduceReader}.
 */
public final class FrameReader {
  /** Minimum request size: API key, version and correlation id. */
  private static final int MIN_FRAME_BYTES = 8;

  /** Exceeds the limit of every API. A larger size prefix indicates a different protocol. */
  private static final int MAX_FRAME_BYTES = 128 << 20;

  /**
   * Size of the buffer that an idle connection retains. Most requests with at most one small record
   * fit in it.
   */
  private static final int READ_AHEAD_BYTES = 512;

  private static final int INITIAL_BUFFER_BYTES = 4 * 1024;
  private static final int TLS_HANDSHAKE = 0x1603;

  /** The first four bytes of each HTTP method and of the HTTP/2 connection preface. */
  private static final Set<String> HTTP_PREFIXES =
      Set.of("GET ", "HEAD", "POST", "PUT ", "PATC", "DELE", "OPTI", "CONN", "TRAC", "PRI ");

  private final TransportLayer transport;
  private final ConnectionTimers timers;
  private final Supplier<RequestBudget> budgets;

  /** Bytes received but not yet consumed, between position and limit. */
  private final ByteBuffer readAhead = ByteBuffer.allocate(READ_AHEAD_BYTES).limit(0);

  /** Supplies the request size limit of each API. */
  @FunctionalInterface
  public interface SizeLimit {
    /** Returns the maximum request size for the API, or 0 if the API is not supported. */
    int maxBytes(short apiKey);
  }

  /**
   * Creates a reader.
   *
   * @param budgets returns an empty budget for each request
   */
  public FrameReader(
      TransportLayer transport, ConnectionTimers timers, Supplier<RequestBudget> budgets) {
    this.transport = transport;
    this.timers = timers;
    this.budgets = budgets;
  }

  /**
   * Blocks until the TLS handshake, if any, has completed. Must be called once, before any read.
   */
  public void handshake() throws IOException {
    timers.onRequestStart();
    try {
      transport.handshake();
    } finally {
      timers.onRequestEnd();
    }
  }

  /**
   * Blocks until the next request has been read.
   *
   * @return the request, which the caller must close, or null if the client closed the connection
   * @throws InvalidFrameException if the data is not a Kafka request, or is too large
   * @throws IOException if the connection closes mid-request
   * @throws BudgetExceededException if memory cannot be reserved
   */
  public @Nullable RequestFrame next(SizeLimit limit) throws IOException {
    timers.onIdle();
    if (!fill(1)) {
      return null;
    }
    timers.onRequestStart();
    fillOrThrow(Integer.BYTES);
    int size = readAhead.getInt();
    if (size < MIN_FRAME_BYTES || size > MAX_FRAME_BYTES) {
      throw wrongProtocol(size);
    }
    fillOrThrow(Short.BYTES);
    short apiKey = readAhead.getShort(readAhead.position());
    int maxBytes = limit.maxBytes(apiKey);
    if (size > maxBytes) {
      throw tooLarge(apiKey, size, maxBytes);
    }
    return apiKey == ApiKeys.PRODUCE.id && size > ProduceReader.PART_BYTES
        ? beginParts(size)
        : readBody(size);
  }

  /**
   * Blocks until a raw SASL token has been read, which has a size prefix but no request header.
   *
   * @return the token, which the caller must close, or null if the client closed the connection
   * @throws IOException as for {@link #next}
   */
  public @Nullable RequestFrame nextSaslToken(int maxBytes) throws IOException {
    timers.onIdle();
    if (!fill(1)) {
      return null;
    }
    timers.onRequestStart();
    fillOrThrow(Integer.BYTES);
    int size = readAhead.getInt();
    if (size < 0 || size > maxBytes) {
      throw new InvalidFrameException("invalid SASL token size: " + size + " bytes");
    }
    return readBody(size);
  }

  /** Reads the first 4 KiB of a frame, and returns them with the position at their end. */
  private ByteBuffer readBeginning(int size) throws IOException {
    ByteBuffer body = ByteBuffer.allocate(Math.min(size, INITIAL_BUFFER_BYTES));
    int bufferedBytes = Math.min(readAhead.remaining(), size);
    body.put(readAhead.slice(readAhead.position(), bufferedBytes));
    readAhead.position(readAhead.position() + bufferedBytes);
    readFully(body);
    timers.onReadPause();
    return body;
  }

  private RequestFrame beginParts(int size) throws IOException {
    ByteBuffer beginning = readBeginning(size).flip();
    RequestBudget budget = budgets.get();
    budget.admit(beginning.capacity() + FrameInput.BUFFER_BYTES);
    var input = new FrameInput(beginning, size, this::readChunk);
    var parts = new ProduceReader(input, budget, budgets, System::nanoTime);
    return new RequestFrame(beginning, Integer.BYTES + size, budget, parts);
  }

  /** The time between chunks counts towards the request's, but not as a stall of the client. */
  private void readChunk(ByteBuffer target, boolean isLast) throws IOException {
    readFully(target);
    if (isLast) {
      timers.onRequestEnd();
    } else {
      timers.onReadPause();
    }
  }

  private RequestFrame readBody(int size) throws IOException {
    ByteBuffer body = readBeginning(size);
    RequestBudget budget = budgets.get();
    try {
      budget.admit(size);
      if (size > body.capacity()) {
        body = ByteBuffer.allocate(size).put(body.flip());
        readFully(body);
      }
      timers.onRequestEnd();
      return new RequestFrame(body.flip(), budget);
    } catch (IOException | RuntimeException e) {
      budget.close();
      throw e;
    }
  }

  private void readFully(ByteBuffer target) throws IOException {
    int chunkEnd = target.position();
    while (target.hasRemaining()) {
      if (target.position() >= chunkEnd) {
        chunkEnd = target.position() + TransportLayer.MAX_TRANSFER_BYTES;
        timers.onReadChunkStart();
      }
      if (transport.read(target) < 0) {
        throw new EOFException("connection closed in the middle of a request");
      }
    }
  }

  /** Blocks until {@code count} bytes are buffered. Returns false if the stream ends first. */
  private boolean fill(int count) throws IOException {
    while (readAhead.remaining() < count) {
      readAhead.compact();
      int bytesRead;
      try {
        bytesRead = transport.read(readAhead);
      } finally {
        readAhead.flip();
      }
      if (bytesRead < 0) {
        return false;
      }
    }
    return true;
  }

  private void fillOrThrow(int count) throws IOException {
    if (!fill(count)) {
      throw new EOFException("connection closed in the middle of a request");
    }
  }

  private static InvalidFrameException tooLarge(short apiKey, int size, int maxBytes) {
    return new InvalidFrameException(
        maxBytes == 0
            ? "unsupported API key " + apiKey
            : "request of "
                + size
                + " bytes exceeds the limit of "
                + maxBytes
                + " bytes for API key "
                + apiKey);
  }

  private static InvalidFrameException wrongProtocol(int size) {
    byte[] prefix = ByteBuffer.allocate(Integer.BYTES).putInt(size).array();
    if (HTTP_PREFIXES.contains(new String(prefix, StandardCharsets.ISO_8859_1))) {
      return new InvalidFrameException(
          DetectedProtocol.HTTP, "received an HTTP request on a Kafka port");
    }
    return size >>> Short.SIZE == TLS_HANDSHAKE
        ? new InvalidFrameException(
            DetectedProtocol.TLS, "received a TLS handshake on a plaintext port")
        : new InvalidFrameException("invalid request size: " + size + " bytes");
  }
}
