package io.ottla.http.wire.response;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.socket.SocketWriterException;
import io.helidon.webserver.CloseConnectionException;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.SlowClientMonitor.MonitoredClient;
import io.ottla.platform.memory.MemoryReservation;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Writes the response to one request. Used once, by the connection's thread. */
public final class ReplyWriter {
  /** Bodies up to this size are copied into the header buffer and sent in a single write. */
  private static final int MAX_COPIED_BYTES = 128 * 1024;

  private static final int CHUNK_BYTES = 64 * 1024;

  private final DataWriter connection;
  private final SlowClientMonitor slowClients;
  private final MonitoredClient client;

  public ReplyWriter(SlowClientMonitor slowClients, MonitoredClient client) {
    this.connection = client.connection().dataWriter();
    this.slowClients = slowClients;
    this.client = client;
  }

  /**
   * Writes a buffered response, blocking while the client is slow to read.
   *
   * @param headersOnly whether to omit the body, as for a HEAD request
   */
  public void send(Reply.Buffered reply, boolean headersOnly, ReplyHead.Persistence persistence) {
    byte[] body = reply.body().array();
    int lengthBytes = headersOnly ? 0 : reply.body().lengthBytes();
    boolean singleWrite = lengthBytes <= MAX_COPIED_BYTES;
    JsonBuffer out = ReplyHead.encode(reply, persistence, singleWrite ? lengthBytes : 0);
    if (singleWrite) {
      out.raw(body, 0, lengthBytes);
    }
    slowClients.beginWrite(client);
    try {
      connection.writeNow(BufferData.create(out.array(), 0, out.lengthBytes()));
      long sentBytes = out.lengthBytes();
      if (!singleWrite) {
        sendLarge(body, lengthBytes);
        sentBytes += lengthBytes;
      }
      client.recordResponse(reply.status(), sentBytes);
      client.quotaTracker().recordSent(sentBytes);
    } catch (UncheckedIOException | SocketWriterException e) {
      throw new CloseConnectionException("The client disconnected.", e);
    } finally {
      slowClients.endWrite(client);
    }
  }

  /**
   * Sends a large body in chunks. Each chunk restarts the write timeout, which distinguishes a slow
   * client from a stalled one.
   */
  private void sendLarge(byte[] bytes, int lengthBytes) {
    for (int position = 0; position < lengthBytes; position += CHUNK_BYTES) {
      slowClients.beginWrite(client);
      connection.writeNow(
          BufferData.create(bytes, position, Math.min(CHUNK_BYTES, lengthBytes - position)));
    }
  }

  /**
   * Writes a streamed response, blocking until it ends. The terminating chunk is sent only if the
   * body is complete, so that the client can detect truncation. The caller must close the
   * connection afterwards.
   *
   * @param memory the reservation for buffered stream data, released as the data is sent
   */
  public void stream(Reply.Streamed reply, RequestHead request, MemoryReservation memory) {
    StreamOutput out = new StreamOutput(slowClients, client, memory, !request.isHttp10());
    try (StreamBody body = reply.body()) {
      out.sendHeaders(reply);
      if (!request.isHead()) {
        new DisconnectDetector(client).start(body::end);
        body.writeTo(out);
        if (body.isComplete()) {
          out.finish();
        }
      }
    } catch (IOException e) {
      throw new CloseConnectionException("The client disconnected.", e);
    } catch (InterruptedException e) {
      throw new CloseConnectionException("The server is stopping.", e);
    } finally {
      client.recordResponse(reply.status(), out.sentBytes());
    }
  }
}
