package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.ResponseBuffer;
import io.ottla.kafka.wire.TestRequestBudgets;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends random requests to every API handler in every supported version. */
class EveryApiTest {
  private static final long SEED = Seeds.current();
  private static final int REQUESTS_PER_VERSION = Integer.getInteger("ottla.kafka.requests", 3);

  @TempDir private static Path directory;
  private static KafkaClusterFixture cluster;

  private final RandomMessages messages = new RandomMessages(new Random(SEED));

  @BeforeAll
  static void start() throws IOException {
    cluster = new KafkaClusterFixture(directory);
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
  }

  private static List<Api<?>> apis() {
    return TestKafkaServers.allApis().stream()
        .filter(api -> api.key() != ApiKeys.SASL_HANDSHAKE)
        .filter(api -> api.key() != ApiKeys.SASL_AUTHENTICATE)
        .sorted(Comparator.comparingInt(api -> api.key().id))
        .toList();
  }

  /**
   * Parses a request frame and passes it to the API's handler.
   *
   * @return the response body, or null if the handler sends no response
   */
  private static <T extends ApiMessage> ApiMessage handle(
      Api<T> api, short version, byte[] request, Permissions permissions)
      throws InterruptedException {
    var in = new ByteBufferAccessor(ByteBuffer.wrap(request, 4, request.length - 4).slice());
    new RequestHeaderData(in, api.key().requestHeaderVersion(version));
    @SuppressWarnings("unchecked")
    T body = (T) api.key().messageType.newRequest();
    body.read(in, version);
    Principal principal =
        new Principal("test", permissions, RateLimits.NONE, "id", Authentication.TOKEN);
    Client client =
        new Client("test", InetAddress.getLoopbackAddress(), principal, cluster.services());
    Response reply =
        api.handler()
            .handle(
                new Call<>(
                    version,
                    body,
                    cluster.listenerBroker(),
                    client,
                    TestRequestBudgets.unbounded()));
    if (reply instanceof Response.Pending(Response.Deferred deferred, _)) {
      reply = deferred.await();
    }
    if (reply instanceof Response.Detached(Response.Deferred deferred)) {
      reply = deferred.await();
    }
    if (reply instanceof Response.Ready(AbstractResponse response, Runnable onWritten)) {
      onWritten.run();
      return response.data();
    }
    return null;
  }

  @Test
  void everyResponseIsSerializableInItsRequestVersion() {
    List<String> failures = new ArrayList<>();
    for (Api<?> api : apis()) {
      for (short version = api.minVersion(); version <= api.maxVersion(); version++) {
        for (int i = 0; i < REQUESTS_PER_VERSION; i++) {
          byte[] request = messages.request(api.key(), version, i);
          try {
            ApiMessage response = handle(api, version, request, Permissions.ALL);
            if (response != null) {
              ResponseBuffer.of(i, api.key(), version, response, TestRequestBudgets.unbounded());
            }
          } catch (Exception e) {
            failures.add(api.key() + " " + version + ": " + e);
          }
        }
      }
    }
    assertThat(failures).as("seed %d", SEED).isEmpty();
  }
}
