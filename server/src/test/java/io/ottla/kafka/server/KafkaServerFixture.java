package io.ottla.kafka.server;

import io.ottla.cluster.api.SafeMode;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.handler.share.ShareSessions;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.Response;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.service.monitoring.KafkaRequestMetrics;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;

/** A Kafka server that runs test-supplied handlers without a cluster. */
final class KafkaServerFixture implements AutoCloseable {
  static final String HTTP_URL = "http://127.0.0.1:8080";

  final MemoryPool memory = new MemoryPool(64 << 20);

  final KafkaRequestMetrics metrics = new KafkaRequestMetrics();

  private final KafkaServer server;

  KafkaServerFixture(List<Api<?>> apis) {
    this(apis, KafkaServer.Timeouts.DEFAULT);
  }

  KafkaServerFixture(List<Api<?>> apis, KafkaServer.Timeouts timeouts) {
    this(apis, timeouts, AuthenticatorChain.OPEN, Optional.empty());
  }

  KafkaServerFixture(
      List<Api<?>> apis,
      KafkaServer.Timeouts timeouts,
      AuthenticatorChain authenticators,
      Optional<TlsIdentity> tls) {
    server =
        KafkaServer.start(
            new KafkaServer.Config(
                "127.0.0.1",
                HTTP_URL,
                authenticators,
                tls,
                20_000,
                memory,
                timeouts,
                new AuditLog()),
            null,
            ApiTable.of(apis),
            new ShareSessions(),
            metrics);
  }

  /**
   * Returns all supported APIs except the built-in ones, with handlers that return an empty
   * response.
   */
  static List<Api<?>> stubApis() {
    return TestKafkaServers.allApis().stream()
        .filter(api -> !TestKafkaServers.BUILT_IN_APIS.contains(api.key()))
        .<Api<?>>map(KafkaServerFixture::withEmptyResponses)
        .toList();
  }

  private static Api<?> withEmptyResponses(Api<?> api) {
    Handler<ApiMessage> handler =
        call -> {
          ApiMessage empty = api.key().messageType.newResponse();
          var bytes = MessageUtil.toByteBufferAccessor(empty, call.version());
          return new Response.Ready(
              AbstractResponse.parseResponse(api.key(), bytes, call.version()));
        };
    return Api.of(api.key(), api.minVersion(), api.maxVersion(), handler);
  }

  KafkaServer server() {
    return server;
  }

  /** Returns a broker whose cluster supports only the calls that a connection itself makes. */
  private static ListenerBroker stubBroker() {
    Object cluster =
        Proxy.newProxyInstance(
            ServingCluster.class.getClassLoader(),
            new Class<?>[] {ServingCluster.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "kafkaEndpoints" -> Optional.empty();
                  case "safeMode" -> SafeMode.OFF;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
    return new ListenerBroker((ServingCluster) cluster, 1);
  }

  /** Starts a listener on an ephemeral port. */
  KafkaListener listen() throws IOException {
    return server.listen(stubBroker(), 0);
  }

  /**
   * Feeds the chunks to an in-memory connection, runs it until it closes, and returns all response
   * bytes.
   */
  byte[] exchange(byte[]... chunks) {
    return exchange(new InMemoryTransportLayer(chunks));
  }

  byte[] exchange(InMemoryTransportLayer transport) {
    new KafkaConnection(transport, stubBroker(), server.context).run();
    return transport.writtenBytes();
  }

  @Override
  public void close() {
    server.close();
  }
}
