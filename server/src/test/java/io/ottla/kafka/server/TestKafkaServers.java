package io.ottla.kafka.server;

import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.handler.share.ShareSessions;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.ResponseShapes;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.service.Services;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Creates Kafka servers and their parts for tests. */
public final class TestKafkaServers {
  /** The policy that never creates topics. */
  public static final AutoTopicCreation NO_AUTO_CREATION = new AutoTopicCreation(false);

  /** The APIs that every {@link ApiTable} adds implicitly. */
  static final Set<ApiKeys> BUILT_IN_APIS =
      Set.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

  private TestKafkaServers() {}

  /**
   * Starts a server on loopback, without authentication or TLS, with limits derived from the heap
   * size. It logs an error and closes the connection instead of sending a response that {@link
   * ResponseShapes} rejects.
   */
  public static KafkaServer start(Services services, boolean autoCreateTopics) {
    MemoryBudget memory = MemoryBudget.ofThisProcess();
    var config =
        new KafkaServer.Config(
            "127.0.0.1",
            KafkaServerFixture.HTTP_URL,
            AuthenticatorChain.OPEN,
            Optional.empty(),
            memory.connections(),
            new MemoryPool(memory.requestBytes()),
            KafkaServer.Timeouts.DEFAULT,
            new AuditLog());
    var shareSessions = new ShareSessions();
    List<Api<?>> apis =
        apisOf(ApiTable.standard(new AutoTopicCreation(autoCreateTopics), shareSessions)).stream()
            .filter(api -> !BUILT_IN_APIS.contains(api.key()))
            .<Api<?>>map(TestKafkaServers::withShapeCheck)
            .toList();
    return KafkaServer.start(
        config, services, ApiTable.of(apis), shareSessions, services.kafkaMetrics());
  }

  private static <T extends ApiMessage> Api<T> withShapeCheck(Api<T> api) {
    Handler<T> handler = call -> checked(api.handler().handle(call));
    return Api.of(api.key(), api.minVersion(), api.maxVersion(), handler).withErrors(api.errors());
  }

  private static Response checked(Response response) {
    if (response instanceof Response.Pending(Response.Deferred deferred, Runnable endWait)) {
      return new Response.Pending(() -> checked(deferred.await()), endWait);
    }
    if (response instanceof Response.Ready ready) {
      ResponseShapes.check(ready.body().data());
    }
    return response;
  }

  /** Returns all APIs that the server implements, in no particular order. */
  static Collection<Api<?>> allApis() {
    return apisOf(ApiTable.standard(NO_AUTO_CREATION, new ShareSessions()));
  }

  private static List<Api<?>> apisOf(ApiTable table) {
    return Stream.of(ApiKeys.values())
        .<Api<?>>map(key -> table.find(key.id))
        .filter(Objects::nonNull)
        .toList();
  }
}
