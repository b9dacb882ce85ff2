package io.ottla.http.wire.response;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.http.wire.connection.ClientMemory;
import io.ottla.http.wire.connection.CloseConnectionException;
import io.ottla.http.wire.connection.MonitoredClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.PreEncodedHttpField;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;

/**
 * Writes the response to one request. Every body passes through {@link #write}: those of handlers,
 * streams, other nodes and errors. Used once, by the request's thread.
 *
 * <p>Invariant: a body is written only while memory is reserved for it, whichever handler built it.
 *
 * <p>Writes block while the client is slow to read, and throw {@link CloseConnectionException} if
 * it has disconnected. A response that was not written to its end is aborted.
 *
 * <p>A body above 8 KiB needs a reservation. Without the memory, the response is replaced by {@code
 * 503 overloaded}, which states the original status if the request may have changed something.
 */
public final class ReplyWriter {
  /**
   * Each chunk restarts the write timeout, which distinguishes a slow client from a stalled one.
   */
  private static final int CHUNK_BYTES = 64 * 1024;

  private static final byte[] CRLF = {'\r', '\n'};
  private static final byte[] LAST_CHUNK = {'0', '\r', '\n', '\r', '\n'};

  /** Disables MIME sniffing in browsers. */
  private static final HttpField NO_SNIFF =
      new PreEncodedHttpField("X-Content-Type-Options", "nosniff");

  /** An intermediate cache would otherwise keep returning the same events. */
  private static final HttpField NO_STORE =
      new PreEncodedHttpField(HttpHeader.CACHE_CONTROL, "no-store");

  /** Tells nginx not to buffer a stream. */
  private static final HttpField NO_BUFFERING = new PreEncodedHttpField("X-Accel-Buffering", "no");

  /**
   * Announces chunks without making Jetty produce them. Jetty sends the CRLF that ends a chunk only
   * with the next one, and Python's {@code requests} would withhold each event until then.
   */
  private static final HttpField OWN_CHUNKS = new HttpField(null, "Transfer-Encoding", "chunked");

  private final Response response;
  private final SlowClientMonitor slowClients;
  private final MonitoredClient client;
  private final ClientMemory memory;
  private final boolean isHead;
  private boolean chunked;
  private boolean complete;

  /** Creates the writer of a response that has not been started. */
  public ReplyWriter(
      Response response,
      SlowClientMonitor slowClients,
      MonitoredClient client,
      ClientMemory memory) {
    this.response = response;
    this.slowClients = slowClients;
    this.client = client;
    this.memory = memory;
    this.isHead = response.getRequest().getMethod().equals("HEAD");
  }

  /** Returns whether the response has been written to its end. */
  public boolean isComplete() {
    return complete;
  }

  /** Makes this response the last on an HTTP/1.x connection. Call it before anything is written. */
  public void closeAfterResponse() {
    if (!client.isMultiplexed()) {
      response.getHeaders().put(HttpFields.CONNECTION_CLOSE);
    }
  }

  /**
   * Reserves the memory that a handler has not reserved for its response.
   *
   * @return false if there is not enough, in which case the response must be discarded
   */
  public boolean reserve(Reply.Buffered reply) {
    if (memory.coverResponse(reply.body().heapBytes())) {
      return true;
    }
    reply.body().trim();
    return memory.coverResponse(reply.body().heapBytes());
  }

  /**
   * Writes a buffered response.
   *
   * @throws CloseConnectionException if {@link #reserve} fails
   */
  public void send(Reply.Buffered reply) {
    if (!reserve(reply)) {
      throw new CloseConnectionException("There is no memory for the response.");
    }
    int status = reply.status();
    boolean hasContent =
        status != HttpStatus.NO_CONTENT_204 && status != HttpStatus.NOT_MODIFIED_304;
    setHeaders(reply, hasContent);
    int lengthBytes = reply.body().lengthBytes();
    if (hasContent) {
      response.getHeaders().add(HttpHeader.CONTENT_LENGTH, lengthBytes);
    } else {
      sendHeaders(); // Jetty would add a Content-Length of 0 to a single write
    }
    write(ByteBuffer.wrap(reply.body().array(), 0, isHead ? 0 : lengthBytes), true);
    client.quotaTracker().recordSent(client.sentBytes());
  }

  /** Writes a streamed response, blocking until it ends. */
  public void stream(Reply.Streamed reply) throws InterruptedException {
    try (StreamBody body = reply.body()) {
      setHeaders(reply, true);
      response.getHeaders().add(NO_BUFFERING);
      beginStream();
      if (!isHead) {
        client.onDisconnect(body::end);
        body.writeTo(new StreamOutput(new StreamSink()));
      }
      endStream(isHead || body.isComplete());
    } catch (IOException e) {
      throw new CloseConnectionException("The stream failed.", e);
    }
  }

  private void setHeaders(Reply reply, boolean hasContent) {
    response.setStatus(reply.status());
    HttpFields.Mutable headers = response.getHeaders();
    if (hasContent) {
      headers.add(HttpHeader.CONTENT_TYPE, reply.contentType());
    }
    headers.add(NO_SNIFF);
    if (!reply.headers().containsKey("Cache-Control")) {
      headers.add(NO_STORE);
    }
    reply.headers().forEach(headers::add);
  }

  /** Sets the status and headers of another node's response. */
  void setHeaders(int status, HttpFields headers) {
    response.setStatus(status);
    response.getHeaders().add(headers);
  }

  /** Sends the headers without a part of the body. */
  void sendHeaders() {
    writeToJetty(BufferUtil.EMPTY_BUFFER, false);
    client.recordSent(response.getStatus(), 0);
  }

  /** Sends the headers of a body of unknown length. */
  void beginStream() {
    closeAfterResponse();
    if (client.supportsChunks()) {
      response.getHeaders().add(OWN_CHUNKS);
      chunked = !isHead;
    }
    sendHeaders();
  }

  /**
   * Ends a body of unknown length. An incomplete one is left to be aborted, so that the client can
   * detect the truncation. Server-sent events over HTTP/2 are the exception: a browser reconnects
   * in either case, and a reset would make it discard the last events, which may report an error.
   */
  void endStream(boolean isWhole) {
    if (isWhole
        || (client.isMultiplexed()
            && ContentTypes.EVENT_STREAM.equals(
                response.getHeaders().get(HttpHeader.CONTENT_TYPE)))) {
      writeToJetty(chunked ? ByteBuffer.wrap(LAST_CHUNK) : BufferUtil.EMPTY_BUFFER, true);
    }
  }

  /**
   * Writes a part of the body, preceded by the headers if they have not been sent.
   *
   * @param isLast whether this ends a body whose length is declared
   */
  void write(ByteBuffer part, boolean isLast) {
    do {
      int lengthBytes = Math.min(CHUNK_BYTES, part.remaining());
      ByteBuffer chunk = part.slice(part.position(), lengthBytes);
      part.position(part.position() + lengthBytes);
      writeToJetty(chunked ? encodeChunk(chunk) : chunk, isLast && !part.hasRemaining());
      client.recordSent(response.getStatus(), lengthBytes);
    } while (part.hasRemaining());
  }

  private static ByteBuffer encodeChunk(ByteBuffer data) {
    byte[] size = Integer.toHexString(data.remaining()).getBytes(US_ASCII);
    ByteBuffer chunk = ByteBuffer.allocate(size.length + data.remaining() + 2 * CRLF.length);
    return chunk.put(size).put(CRLF).put(data).put(CRLF).flip();
  }

  private void writeToJetty(ByteBuffer bytes, boolean isLast) {
    if (client.isReset()) {
      throw new CloseConnectionException("The stream was reset.");
    }
    Callback.Completable written = new Callback.Completable();
    int lengthBytes = bytes.remaining();
    slowClients.beginWrite(client);
    client.sendTimer().beginWait();
    try {
      response.write(isLast, bytes, written);
      written.join();
      complete = isLast;
    } catch (CompletionException e) {
      throw new CloseConnectionException("The client disconnected.", e);
    } finally {
      client.sendTimer().endWait();
      client.sendTimer().recordProgress(lengthBytes);
      slowClients.endWrite(client);
    }
  }

  /** Sends the flushed parts of a stream, within the response memory and the principal's quota. */
  private final class StreamSink implements StreamOutput.Sink {
    private long lastSendNanos = System.nanoTime();

    @Override
    public void send(ByteBuffer part) throws IOException {
      int lengthBytes = part.remaining();
      if (!memory
          .response()
          .ensureReserved(lengthBytes, SlowClientMonitor.RESPONSE_MEMORY_TIMEOUT)) {
        throw new IOException("not enough memory to buffer the stream");
      }
      try {
        write(part, false);
        lastSendNanos = System.nanoTime();
        throttle(client.quotaTracker().recordSent(lengthBytes));
      } catch (CloseConnectionException e) {
        throw new IOException("the client has disconnected", e);
      } finally {
        memory.response().releaseAll();
      }
    }

    @Override
    public OptionalLong unreadBytes() {
      return slowClients.unreadBytes(client.connection(), lastSendNanos);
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
}
