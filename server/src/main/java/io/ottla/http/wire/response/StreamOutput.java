package io.ottla.http.wire.response;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataWriter;
import io.ottla.http.json.JsonBuffer;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.service.consumer.stream.StreamReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.OptionalLong;

/**
 * Sends a streamed response with chunked encoding, or unframed to an HTTP/1.0 client. Writes are
 * buffered until {@link #flush}, and only that buffer is retained while a client stalls. Not
 * thread-safe.
 *
 * <p>Helidon's response class does the same, but is available only on Helidon's own HTTP/1.1
 * connections. See decisions 0011 and 0024.
 */
public final class StreamOutput implements StreamReader {
  /**
   * Upper bound on the total size of the buffers between this process and a client. Data must have
   * been read once this many further bytes have been sent.
   */
  private static final int MAX_IN_TRANSIT_BYTES = 8 << 20;

  private static final int INITIAL_BUFFER_BYTES = 1024;
  private static final int MAX_CHUNK_BYTES = 64 * 1024;
  private static final byte[] CRLF = {'\r', '\n'};
  private static final byte[] LAST_CHUNK = {'0', '\r', '\n', '\r', '\n'};
  private static final byte[] EMPTY = new byte[0];

  private final DataWriter writer;
  private final SlowClientMonitor slowClients;
  private final SlowClientMonitor.MonitoredClient client;
  private final MemoryReservation memory;
  private final boolean chunked;

  /**
   * Bytes waiting to be sent. Released on each flush, because streams are idle most of the time.
   */
  private byte[] buffer = EMPTY;

  private int bufferedBytes;
  private long sentBytes;
  private long lastSendNanos;

  /**
   * Creates the output for a response that has not been started.
   *
   * @param memory the reservation for buffered data, released after each flush
   * @param chunked whether the client supports chunked transfer encoding
   */
  public StreamOutput(
      SlowClientMonitor slowClients,
      SlowClientMonitor.MonitoredClient client,
      MemoryReservation memory,
      boolean chunked) {
    this.writer = client.connection().dataWriter();
    this.slowClients = slowClients;
    this.client = client;
    this.memory = memory;
    this.chunked = chunked;
  }

  /** Sends the status line and headers. */
  void sendHeaders(Reply.Streamed reply) throws IOException {
    JsonBuffer headers = ReplyHead.encode(reply, chunked);
    send(BufferData.create(headers.array(), 0, headers.lengthBytes()));
  }

  /** Buffers {@code bytes[from, to)} until the next flush. */
  public void write(byte[] bytes, int from, int to) {
    int lengthBytes = to - from;
    if (buffer.length - bufferedBytes < lengthBytes) {
      int capacity = Math.max(2 * buffer.length, bufferedBytes + lengthBytes);
      buffer = Arrays.copyOf(buffer, Math.max(capacity, INITIAL_BUFFER_BYTES));
    }
    System.arraycopy(bytes, from, buffer, bufferedBytes, lengthBytes);
    bufferedBytes += lengthBytes;
  }

  /**
   * Sends the buffered bytes and releases their memory. Blocks while the client is not reading or
   * is throttled.
   *
   * @throws IOException if the client has disconnected, memory cannot be reserved, or the server is
   *     stopping
   */
  public void flush() throws IOException {
    int lengthBytes = bufferedBytes;
    byte[] bytes = buffer;
    buffer = EMPTY;
    bufferedBytes = 0;
    if (!memory.ensureReserved(lengthBytes, SlowClientMonitor.RESPONSE_MEMORY_TIMEOUT)) {
      throw new IOException("not enough memory to buffer the stream");
    }
    try {
      for (int position = 0; position < lengthBytes; position += MAX_CHUNK_BYTES) {
        slowClients.beginWrite(client);
        int chunkBytes = Math.min(MAX_CHUNK_BYTES, lengthBytes - position);
        if (chunked) {
          sendChunk(bytes, position, chunkBytes);
        } else {
          send(BufferData.create(bytes, position, chunkBytes));
        }
      }
      throttle(client.quotaTracker().recordSent(lengthBytes));
    } finally {
      slowClients.endWrite(client);
      memory.releaseAll();
    }
  }

  /** Sleeps for the delay imposed by the principal's quota. */
  private static void throttle(Duration delay) throws IOException {
    try {
      Thread.sleep(delay);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the server is stopping", e);
    }
  }

  /** Flushes and, with chunked encoding, sends the terminating chunk. */
  void finish() throws IOException {
    flush();
    if (chunked) {
      send(BufferData.create(LAST_CHUNK));
    }
  }

  @Override
  public long sentBytes() {
    return sentBytes;
  }

  @Override
  public boolean hasRead(long bytes) {
    // A client that has read a chunk's data may not have read the trailing CRLF.
    long requiredBytes = bytes - CRLF.length;
    if (sentBytes - requiredBytes >= MAX_IN_TRANSIT_BYTES) {
      return true;
    }
    OptionalLong unread = slowClients.unreadBytes(client, lastSendNanos);
    return unread.isPresent() && sentBytes - unread.getAsLong() >= requiredBytes;
  }

  private void sendChunk(byte[] bytes, int from, int lengthBytes) throws IOException {
    byte[] size = Integer.toHexString(lengthBytes).getBytes(StandardCharsets.US_ASCII);
    BufferData chunk = BufferData.create(size.length + lengthBytes + 2 * CRLF.length);
    chunk.write(size);
    chunk.write(CRLF);
    chunk.write(bytes, from, lengthBytes);
    chunk.write(CRLF);
    send(chunk);
  }

  private void send(BufferData data) throws IOException {
    try {
      int lengthBytes = data.available();
      writer.writeNow(data);
      sentBytes += lengthBytes;
      lastSendNanos = System.nanoTime();
    } catch (RuntimeException e) {
      throw new IOException("the client has disconnected", e);
    }
  }
}
