package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FindCoordinatorTest {
  private static final int LIBRDKAFKA_VERSION = 2;

  @Test
  void librdkafkaWaitsForACoordinatorInsteadOfUsingUpItsRetries(@TempDir Path directory)
      throws IOException {
    try (var cluster = new KafkaClusterFixture(directory);
        var server = TestKafkaServers.start(cluster.services(), /* autoCreateTopics= */ false);
        var socket = new KafkaSocket(server.listen(reachableOnceAwaited(cluster), 0).port())) {
      var response =
          (FindCoordinatorResponse)
              socket.call(LIBRDKAFKA_VERSION, new FindCoordinatorRequestData().setKey("g"));

      assertThat(response.error()).isEqualTo(Errors.NONE);
      assertThat(response.node().port()).isEqualTo(9092);
    }
  }

  /**
   * Returns a broker that has no address until a request asks how long it may wait for a leader.
   */
  private static ListenerBroker reachableOnceAwaited(KafkaClusterFixture fixture) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          if (method.getName().equals("leaderTimeout")) {
            fixture.registerKafkaPort(9092);
            return HangTimeout.DURATION;
          }
          return method.invoke(fixture.listenerBroker().cluster(), arguments);
        };
    Class<?>[] types = {ServingCluster.class};
    return new ListenerBroker(
        (ServingCluster) Proxy.newProxyInstance(types[0].getClassLoader(), types, handler), 1);
  }
}
