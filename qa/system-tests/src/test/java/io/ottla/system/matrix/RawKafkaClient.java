package io.ottla.system.matrix;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.HangTimeout;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Set;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/**
 * A connection for requests that Kafka's clients would not send, or would retry. Not thread-safe.
 */
public final class RawKafkaClient implements AutoCloseable {
  private final Socket socket;

  private RawKafkaClient(Socket socket) {
    this.socket = socket;
  }

  /** Connects to a loopback port, without authentication. */
  public static RawKafkaClient connect(int port) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(HangTimeout.MILLIS);
    return new RawKafkaClient(socket);
  }

  /** Connects to a loopback port, and authenticates. */
  public static RawKafkaClient connect(int port, String token) throws IOException {
    RawKafkaClient client = connect(port);
    client.send(1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
    var login =
        new SaslAuthenticateRequestData().setAuthBytes(("\0token\0" + token).getBytes(UTF_8));
    assertThat(client.errors(1, login)).containsExactly(Errors.NONE);
    return client;
  }

  /** Sends a request, and blocks until its response arrives. */
  public AbstractResponse send(int version, ApiMessage body) throws IOException {
    var header = new RequestHeader(ApiKeys.forId(body.apiKey()), (short) version, "matrix", 0);
    ByteBuffer request =
        RequestUtils.serialize(header.data(), header.headerVersion(), body, header.apiVersion());
    int sizeBytes = request.remaining();
    socket
        .getOutputStream()
        .write(
            ByteBuffer.allocate(Integer.BYTES + sizeBytes).putInt(sizeBytes).put(request).array());
    var input = new DataInputStream(socket.getInputStream());
    return AbstractResponse.parseResponse(
        ByteBuffer.wrap(input.readNBytes(input.readInt())), header);
  }

  /** Sends a request, and returns the error codes in its response. */
  public Set<Errors> errors(int version, ApiMessage body) throws IOException {
    return send(version, body).errorCounts().keySet();
  }

  InitProducerIdResponseData initProducerId(String transactionalId) throws IOException {
    var request =
        new InitProducerIdRequestData()
            .setTransactionalId(transactionalId)
            .setTransactionTimeoutMs(MatrixServer.LONGER_THAN_TEST_MS);
    return (InitProducerIdResponseData) send(4, request).data();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
