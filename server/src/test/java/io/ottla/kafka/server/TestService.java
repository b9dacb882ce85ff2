package io.ottla.kafka.server;

import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.tls.TlsIdentity;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;

/** Serves connections by handlers of a test, which need no cluster. */
final class TestService implements AutoCloseable {
  static final String HTTP_URL = "http://127.0.0.1:8080";

  /** The APIs that each table has by itself. */
  private static final Set<ApiKeys> OWN =
      Set.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

  final MemoryPool memory = new MemoryPool(64 << 20);

  /** The first notes for the audit log. */
  final Queue<Audit.AuditNote> audited = new ArrayBlockingQueue<>(100);

  private final KafkaServer server;

  TestService(List<Api<?>> apis) {
    this(apis, KafkaServer.KafkaTimeouts.USUAL);
  }

  TestService(List<Api<?>> apis, KafkaServer.KafkaTimeouts limits) {
    this(apis, limits, AuthenticatorChain.OPEN, Optional.empty());
  }

  TestService(
      List<Api<?>> apis,
      KafkaServer.KafkaTimeouts limits,
      AuthenticatorChain entrance,
      Optional<TlsIdentity> tls) {
    server =
        KafkaServer.start(
            new KafkaServer.Config(
                "127.0.0.1", HTTP_URL, entrance, tls, 20_000, memory, limits, audited::offer),
            null,
            ApiTable.of(apis));
  }

  /** Returns all APIs of this server, with handlers that answer nothing special. */
  static List<Api<?>> everything() {
    return ApiTable.ofThisServer(AutoTopicCreation.createsNothing()).all().stream()
        .filter(api -> !OWN.contains(api.key()))
        .<Api<?>>map(TestService::withEmptyAnswers)
        .toList();
  }

  private static Api<?> withEmptyAnswers(Api<?> api) {
    Handler<ApiMessage> handler =
        call -> {
          ApiMessage empty = api.key().messageType.newResponse();
          var bytes = MessageUtil.toByteBufferAccessor(empty, call.version());
          return new Response.Ready(
              AbstractResponse.parseResponse(api.key(), bytes, call.version()));
        };
    return Api.of(api.key(), api.lowest(), api.highest(), api.maxFrameBytes(), handler);
  }

  KafkaServer server() {
    return server;
  }

  /** Opens a port. */
  KafkaListener listen() throws IOException {
    return server.listen(null, 0);
  }

  /** Lets a client send all this, and returns what it is answered. */
  byte[] answerTo(byte[]... pieces) {
    MemoryWire wire = new MemoryWire(pieces);
    new KafkaConnection(wire, null, server.service()).run();
    return wire.answered();
  }

  @Override
  public void close() {
    server.close();
  }
}
