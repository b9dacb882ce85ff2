package io.ottla.kafka.server;

import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.request.Api;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.service.Services;
import java.util.Collection;
import java.util.Optional;

/** Creates Kafka servers and their parts for tests. */
public final class TestKafkaServers {
  /** The policy that never creates topics. */
  public static final AutoTopicCreation NO_AUTO_CREATION = new AutoTopicCreation(false);

  private TestKafkaServers() {}

  /**
   * Starts a server on loopback, without authentication or TLS, with limits derived from the heap
   * size.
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
    return KafkaServer.start(config, services, autoCreateTopics);
  }

  /** Returns all APIs that the server implements, in no particular order. */
  static Collection<Api<?>> allApis() {
    return ApiTable.standard(NO_AUTO_CREATION).all();
  }
}
