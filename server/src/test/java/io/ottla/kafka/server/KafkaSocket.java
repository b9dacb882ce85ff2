package io.ottla.kafka.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.kafka.wire.ResponseShapes;
import io.ottla.testkit.HangTimeout;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;

/** A connection to a Kafka port on loopback, without retries. Any thread may close it. */
public final class KafkaSocket implements AutoCloseable {
  private final Socket socket = new Socket();

  public KafkaSocket(int port) throws IOException {
    socket.setReceiveBufferSize(64 * 1024);
    socket.setSoTimeout(HangTimeout.MILLIS);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  /** Returns a request with its size prefix and header. */
  static byte[] frame(ApiKeys key, int version, ByteBuffer body) {
    boolean hasTags = key.requestHeaderVersion((short) version) > 1;
    ByteBuffer bytes = ByteBuffer.allocate(14 + (hasTags ? 1 : 0) + body.remaining());
    bytes.putInt(bytes.capacity() - Integer.BYTES).putShort(key.id).putShort((short) version);
    bytes.putInt(1).putShort((short) -1);
    return bytes.position(bytes.capacity() - body.remaining()).put(body).array();
  }

  static byte[] frame(int version, ApiMessage body) {
    return frame(
        ApiKeys.forId(body.apiKey()),
        version,
        MessageUtil.toByteBufferAccessor(body, (short) version).buffer());
  }

  /** Authenticates with SASL PLAIN. */
  KafkaSocket logIn(String password) throws IOException {
    call(1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
    call(2, new SaslAuthenticateRequestData().setAuthBytes(("\0me\0" + password).getBytes(UTF_8)));
    return this;
  }

  /** Sends a request that must get a response. */
  public AbstractResponse call(int version, ApiMessage body) throws IOException {
    return tryCall(version, body)
        .orElseThrow(() -> new EOFException("no response to " + ApiKeys.forId(body.apiKey())));
  }

  /** Returns the response to a request, or empty if the server closes the connection instead. */
  Optional<AbstractResponse> tryCall(int version, ApiMessage body) throws IOException {
    return tryCall(frame(version, body));
  }

  Optional<AbstractResponse> tryCall(byte[] frame) throws IOException {
    ApiKeys key = ApiKeys.forId(ByteBuffer.wrap(frame).getShort(4));
    short version = ByteBuffer.wrap(frame).getShort(6);
    int headerBytes = Integer.BYTES + key.responseHeaderVersion(version);
    return exchange(frame).map(bytes -> parse(key, version, bytes.position(headerBytes)));
  }

  /** Parses the body of a response, and checks its shape. */
  static AbstractResponse parse(ApiKeys key, short version, ByteBuffer body) {
    var response = AbstractResponse.parseResponse(key, new ByteBufferAccessor(body), version);
    ResponseShapes.check(response.data());
    return response;
  }

  /** Returns the response without its size prefix, or empty if the connection is closed. */
  Optional<ByteBuffer> exchange(byte[] frame) throws IOException {
    try {
      socket.getOutputStream().write(frame);
      var input = new DataInputStream(socket.getInputStream());
      byte[] response = new byte[input.readInt()];
      input.readFully(response);
      return Optional.of(ByteBuffer.wrap(response));
    } catch (EOFException | SocketException e) {
      return Optional.empty();
    }
  }

  /** Starts to send the first bytes of a frame repeatedly, until the connection is closed. */
  void sendInBackground(byte[] frame, int lengthBytes, int times) {
    Thread.startVirtualThread(() -> {
      try {
        for (int i = 0; i < times; i++) {
          socket.getOutputStream().write(frame, 0, lengthBytes);
        }
      } catch (IOException e) {
        // Either side has closed the connection, which is how a stalled client ends.
      }
    });
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
