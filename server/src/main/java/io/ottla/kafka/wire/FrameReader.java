package io.ottla.kafka.wire;

import io.ottla.kafka.wire.InvalidFrameException.Speaks;
import io.ottla.platform.memory.MemoryPool;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the requests of one connection. One owner.
 *
 * <pre>{@code
 * int size | short api key | short version | int correlation id | …      size counts what follows
 * }</pre>
 *
 * A client can claim any size. So memory grows only with the bytes that have come, or to twice the
 * size of the connection's last request.
 */
public final class FrameReader {
  /** The size of the smallest request: key, version and correlation id. */
  private static final int LEAST_BYTES = 8;

  /** A size that no API allows. What seems larger is another protocol. */
  private static final int ABSURD_BYTES = 64 << 20;

  /** The memory that an idle connection keeps. Most requests without records are smaller. */
  private static final int AHEAD_BYTES = 256;

  private static final int FIRST_BYTES = 4 * 1024;
  private static final int GROWTH = 4;
  private static final int TLS_HANDSHAKE = 0x1603;

  /** The first four letters of all methods of HTTP, and of HTTP/2. */
  private static final Set<String> HTTP =
      Set.of("GET ", "HEAD", "POST", "PUT ", "PATC", "DELE", "OPTI", "CONN", "TRAC", "PRI ");

  private final Wire wire;
  private final ClientTimes times;
  private final MemoryPool memory;

  /** Bytes that have come and are not read yet, between position and limit. */
  private final ByteBuffer ahead = ByteBuffer.allocate(AHEAD_BYTES).limit(0);

  private int lastBytes;

  /** Tells how large a request may be. */
  @FunctionalInterface
  public interface Limit {
    /** Returns the size of the largest request of an API; 0 if there is no such API. */
    int mostBytes(short apiKey);
  }

  /**
   * Creates a reader.
   *
   * @param memory the memory for the requests of all connections
   */
  public FrameReader(Wire wire, ClientTimes times, MemoryPool memory) {
    this.wire = wire;
    this.times = times;
    this.memory = memory;
  }

  /** Waits until the client may send its first request. Called once, before all else. */
  public void begin() throws IOException {
    times.requestBegins();
    try {
      wire.shakeHands();
    } finally {
      times.requestEnds();
    }
  }

  /**
   * Waits for the next request.
   *
   * @return the request, which the caller closes; null if the client has closed the connection
   * @throws InvalidFrameException if this is no request, or if it is too large
   * @throws IOException if the connection ends within a request, or if there is no memory for it
   */
  public @Nullable RequestFrame next(Limit limit) throws IOException {
    times.awaitRequest();
    try {
      if (!fill(1)) {
        return null;
      }
      times.requestBegins();
      require(Integer.BYTES);
      int size = ahead.getInt(ahead.position());
      if (size < LEAST_BYTES || size > ABSURD_BYTES) {
        throw notKafka(size);
      }
      require(Integer.BYTES + Short.BYTES);
      short apiKey = ahead.getShort(ahead.position() + Integer.BYTES);
      int most = limit.mostBytes(apiKey);
      if (size > most) {
        throw tooLarge(apiKey, size, most);
      }
      ahead.position(ahead.position() + Integer.BYTES);
      return body(size);
    } finally {
      times.requestEnds();
    }
  }

  /**
   * Waits for bytes that are no request, and have only their size before them.
   *
   * @return the bytes; null if the client has closed the connection
   * @throws IOException as for {@link #next}
   */
  public @Nullable RequestFrame nextToken(int mostBytes) throws IOException {
    times.awaitRequest();
    try {
      if (!fill(1)) {
        return null;
      }
      times.requestBegins();
      require(Integer.BYTES);
      int size = ahead.getInt();
      if (size < 0 || size > mostBytes) {
        throw new InvalidFrameException("credentials of " + size + " bytes");
      }
      return body(size);
    } finally {
      times.requestEnds();
    }
  }

  private RequestFrame body(int size) throws IOException {
    RequestFrame frame = new RequestFrame(memory);
    boolean isWhole = false;
    try {
      ByteBuffer body = ByteBuffer.allocate(Math.min(size, Math.max(FIRST_BYTES, 2 * lastBytes)));
      frame.need(body.capacity());
      int known = Math.min(ahead.remaining(), size);
      body.put(ahead.slice(ahead.position(), known));
      ahead.position(ahead.position() + known);
      while (body.position() < size) {
        if (!body.hasRemaining()) {
          int capacity = (int) Math.min(size, (long) GROWTH * body.capacity());
          frame.need(capacity - body.capacity());
          body = ByteBuffer.allocate(capacity).put(body.flip());
        }
        if (wire.read(body) < 0) {
          throw new EOFException("the connection has ended within a request");
        }
      }
      frame.complete(body.flip());
      lastBytes = size;
      isWhole = true;
      return frame;
    } finally {
      if (!isWhole) {
        frame.close();
      }
    }
  }

  /** Waits until this many bytes are there. Returns false if the connection has ended before. */
  private boolean fill(int count) throws IOException {
    while (ahead.remaining() < count) {
      ahead.compact();
      int read;
      try {
        read = wire.read(ahead);
      } finally {
        ahead.flip();
      }
      if (read < 0) {
        return false;
      }
    }
    return true;
  }

  private void require(int count) throws IOException {
    if (!fill(count)) {
      throw new EOFException("the connection has ended within a request");
    }
  }

  private static InvalidFrameException tooLarge(short apiKey, int size, int most) {
    return new InvalidFrameException(
        most == 0
            ? "there is no api " + apiKey
            : "a request of api " + apiKey + " has " + size + " bytes, and may have " + most);
  }

  private static InvalidFrameException notKafka(int size) {
    byte[] first = ByteBuffer.allocate(Integer.BYTES).putInt(size).array();
    if (HTTP.contains(new String(first, StandardCharsets.ISO_8859_1))) {
      return new InvalidFrameException(Speaks.HTTP, "the client speaks HTTP");
    }
    return size >>> Short.SIZE == TLS_HANDSHAKE
        ? new InvalidFrameException(Speaks.TLS, "the client speaks TLS, and this port does not")
        : new InvalidFrameException("no request has " + size + " bytes");
  }
}
