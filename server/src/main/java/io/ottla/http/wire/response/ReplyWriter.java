package io.ottla.http.wire.response;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.socket.SocketWriterException;
import io.helidon.webserver.CloseConnectionException;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.SlowClients.WatchedClient;
import io.ottla.platform.memory.MemoryReservation;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Writes the answer to one request. Used once, by the connection's thread. */
public final class ReplyWriter {
  /** The largest body that is copied behind its head, so that both are sent at once. */
  private static final int MAX_COPIED_BYTES = 128 * 1024;

  private static final int PIECE_BYTES = 64 * 1024;

  private final DataWriter connection;
  private final SlowClients slowClients;
  private final WatchedClient client;

  public ReplyWriter(SlowClients slowClients, WatchedClient client) {
    this.connection = client.connection().dataWriter();
    this.slowClients = slowClients;
    this.client = client;
  }

  /**
   * Writes a whole answer.
   *
   * @param headOnly whether the body is left out
   */
  public void send(Reply.Whole reply, boolean headOnly, ReplyHead.Persistence then) {
    byte[] body = reply.body().array();
    int lengthBytes = headOnly ? 0 : reply.body().lengthBytes();
    boolean atOnce = lengthBytes <= MAX_COPIED_BYTES;
    JsonBuffer out = ReplyHead.of(reply, then, atOnce ? lengthBytes : 0);
    if (atOnce) {
      out.raw(body, 0, lengthBytes);
    }
    slowClients.writing(client);
    try {
      connection.writeNow(BufferData.create(out.array(), 0, out.lengthBytes()));
      long sentBytes = out.lengthBytes();
      if (!atOnce) {
        sendLarge(body, lengthBytes);
        sentBytes += lengthBytes;
      }
      client.answered(reply.status(), sentBytes);
      client.meter().recordSent(sentBytes);
    } catch (UncheckedIOException | SocketWriterException e) {
      throw new CloseConnectionException("The client is gone.", e);
    } finally {
      slowClients.written(client);
    }
  }

  /**
   * Sends a large body in pieces. So a client that takes nothing for long can be told from a slow
   * one.
   */
  private void sendLarge(byte[] bytes, int lengthBytes) {
    for (int at = 0; at < lengthBytes; at += PIECE_BYTES) {
      slowClients.writing(client);
      connection.writeNow(BufferData.create(bytes, at, Math.min(PIECE_BYTES, lengthBytes - at)));
    }
  }

  /**
   * Writes until the stream ends. Sends the last chunk only if the body is whole, so that a client
   * can see whether the stream was cut off. The connection has to be closed afterwards.
   *
   * @param memory the memory of the stream's parts, given back as they are sent
   */
  public void stream(Reply.Streamed reply, RequestHead request, MemoryReservation memory) {
    StreamOutput out = new StreamOutput(slowClients, client, memory, !request.isHttp10());
    try (StreamBody body = reply.body()) {
      out.begin(reply);
      if (!request.isHead()) {
        new DisconnectDetector(client).start(body::end);
        body.writeTo(out);
        if (body.isWhole()) {
          out.end();
        }
      }
    } catch (IOException e) {
      throw new CloseConnectionException("The client is gone.", e);
    } catch (InterruptedException e) {
      throw new CloseConnectionException("The server is stopping.", e);
    } finally {
      client.answered(reply.status(), out.sentBytes());
    }
  }
}
