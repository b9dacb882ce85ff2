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
 * Sends a streamed answer in chunks, or as plain bytes to an HTTP/1.0 client. Written bytes are
 * gathered until {@link #flush} sends them. While a client stalls, only those bytes are held for
 * it. One owner at a time.
 *
 * <p>Helidon's own response does the same, but exists only on Helidon's own HTTP/1.1 connections.
 * See decisions 0011 and 0024.
 */
public final class StreamOutput implements StreamReader {
  /**
   * A size above that of all buffers between this process and a client. Sent bytes have been read
   * once this many bytes were sent behind them.
   */
  private static final int MOST_BUFFERED_BYTES = 8 << 20;

  private static final int FIRST_BYTES = 1024;
  private static final int PIECE_BYTES = 64 * 1024;
  private static final byte[] LINE_END = {'\r', '\n'};
  private static final byte[] LAST_CHUNK = {'0', '\r', '\n', '\r', '\n'};
  private static final byte[] NOTHING = new byte[0];

  private final DataWriter writer;
  private final SlowClients slowClients;
  private final SlowClients.WatchedClient client;
  private final MemoryReservation memory;
  private final boolean chunked;

  /** The gathered bytes. An empty array is not kept, as most streams mostly wait. */
  private byte[] gathered = NOTHING;

  private int gatheredBytes;
  private long sentBytes;
  private long sentNanos;

  /**
   * Creates the output of an answer of which nothing is sent yet.
   *
   * @param memory the memory of the answer's parts, given back when they are sent
   * @param chunked whether the client understands chunks
   */
  public StreamOutput(
      SlowClients slowClients,
      SlowClients.WatchedClient client,
      MemoryReservation memory,
      boolean chunked) {
    this.writer = client.connection().dataWriter();
    this.slowClients = slowClients;
    this.client = client;
    this.memory = memory;
    this.chunked = chunked;
  }

  /** Sends the head of the answer. */
  void begin(Reply.Streamed reply) throws IOException {
    JsonBuffer head = ReplyHead.of(reply, chunked);
    send(BufferData.create(head.array(), 0, head.lengthBytes()));
  }

  /** Gathers {@code bytes[from, to)}. */
  public void write(byte[] bytes, int from, int to) {
    int lengthBytes = to - from;
    if (gathered.length - gatheredBytes < lengthBytes) {
      int wanted = Math.max(2 * gathered.length, gatheredBytes + lengthBytes);
      gathered = Arrays.copyOf(gathered, Math.max(wanted, FIRST_BYTES));
    }
    System.arraycopy(bytes, from, gathered, gatheredBytes, lengthBytes);
    gatheredBytes += lengthBytes;
  }

  /**
   * Sends the gathered bytes, and blocks while the client takes nothing. Then gives back the memory
   * that was taken for them.
   */
  public void flush() throws IOException {
    int lengthBytes = gatheredBytes;
    byte[] bytes = gathered;
    gathered = NOTHING;
    gatheredBytes = 0;
    if (!memory.ensureReserved(lengthBytes, SlowClients.ROOM_PATIENCE)) {
      throw new IOException("there is no memory for a part of a stream");
    }
    try {
      for (int at = 0; at < lengthBytes; at += PIECE_BYTES) {
        slowClients.writing(client);
        int pieceBytes = Math.min(PIECE_BYTES, lengthBytes - at);
        if (chunked) {
          sendChunk(bytes, at, pieceBytes);
        } else {
          send(BufferData.create(bytes, at, pieceBytes));
        }
      }
      pause(client.meter().recordSent(lengthBytes));
    } finally {
      slowClients.written(client);
      memory.releaseAll();
    }
  }

  /** Waits while the caller has used more than its limit. */
  private static void pause(Duration time) throws IOException {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the server is stopping", e);
    }
  }

  /** Tells the client that the answer is whole. */
  void end() throws IOException {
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
    // A client that has read a chunk's bytes may not have read the line end behind them.
    long wanted = bytes - LINE_END.length;
    if (sentBytes - wanted >= MOST_BUFFERED_BYTES) {
      return true;
    }
    OptionalLong unread = slowClients.unreadBytes(client, sentNanos);
    return unread.isPresent() && sentBytes - unread.getAsLong() >= wanted;
  }

  private void sendChunk(byte[] bytes, int from, int lengthBytes) throws IOException {
    byte[] size = Integer.toHexString(lengthBytes).getBytes(StandardCharsets.US_ASCII);
    BufferData chunk = BufferData.create(size.length + lengthBytes + 2 * LINE_END.length);
    chunk.write(size);
    chunk.write(LINE_END);
    chunk.write(bytes, from, lengthBytes);
    chunk.write(LINE_END);
    send(chunk);
  }

  private void send(BufferData data) throws IOException {
    try {
      int lengthBytes = data.available();
      writer.writeNow(data);
      sentBytes += lengthBytes;
      sentNanos = System.nanoTime();
    } catch (RuntimeException e) {
      throw new IOException("the client is gone", e);
    }
  }
}
