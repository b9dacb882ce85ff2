package io.ottla.kafka.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Sends requests to a Kafka server, each on a new in-memory connection that authenticates with SASL
 * PLAIN.
 */
final class InMemoryRequests {
  private InMemoryRequests() {}

  static AbstractResponse send(
      KafkaServer server,
      KafkaClusterFixture cluster,
      String password,
      int version,
      ApiMessage body) {
    ApiKeys key = ApiKeys.forId(body.apiKey());
    ByteBuffer responses = exchange(server, cluster, password, version, body);
    assertThat(responses.remaining()).as("response to %s with %s", key, password).isPositive();
    responses.position(responses.position() + 8 + key.responseHeaderVersion((short) version));
    return KafkaSocket.parse(key, (short) version, responses);
  }

  /** Like {@link #send}, but returns the bytes of the response, which may be none. */
  static ByteBuffer exchange(
      KafkaServer server,
      KafkaClusterFixture cluster,
      String password,
      int version,
      ApiMessage body) {
    ApiKeys key = ApiKeys.forId(body.apiKey());
    InMemoryTransportLayer transport =
        new InMemoryTransportLayer(
            serialize(
                ApiKeys.SASL_HANDSHAKE, 1, new SaslHandshakeRequestData().setMechanism("PLAIN")),
            serialize(
                ApiKeys.SASL_AUTHENTICATE,
                2,
                new SaslAuthenticateRequestData()
                    .setAuthBytes(("\0me\0" + password).getBytes(UTF_8))),
            serialize(key, version, body));
    new KafkaConnection(transport, cluster.listenerBroker(), server.context).run();
    ByteBuffer responses = ByteBuffer.wrap(transport.writtenBytes());
    for (int i = 0; i < 2; i++) {
      responses.position(responses.getInt() + responses.position());
    }
    return responses;
  }

  static byte[] serialize(ApiKeys key, int version, ApiMessage body) {
    ByteBuffer bytes = ByteBuffer.allocate(1_000);
    bytes.putInt(0).putShort(key.id).putShort((short) version).putInt(1).putShort((short) -1);
    if (key.requestHeaderVersion((short) version) > 1) {
      bytes.put((byte) 0);
    }
    ObjectSerializationCache cache = new ObjectSerializationCache();
    body.size(cache, (short) version);
    body.write(new ByteBufferAccessor(bytes), cache, (short) version);
    bytes.putInt(0, bytes.position() - Integer.BYTES);
    return Arrays.copyOf(bytes.array(), bytes.position());
  }
}
