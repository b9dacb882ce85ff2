package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.handler.cluster.AutoTopicCreation;
import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.wire.ReplyBuffer;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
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

/** What holds for each row of the table of APIs, in each version. */
class EveryApiTest {
  private static final long SEED = Long.getLong("ottla.seed", System.nanoTime());
  private static final int REQUESTS = Integer.getInteger("ottla.kafka.requests", 3);

  @TempDir private static Path directory;
  private static ServedCluster cluster;

  private final RandomMessages messages = new RandomMessages(new Random(SEED));

  @BeforeAll
  static void start() throws IOException {
    cluster = new ServedCluster(directory);
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
  }

  private static List<Api<?>> apis() {
    return ApiTable.ofThisServer(AutoTopicCreation.createsNothing()).all().stream()
        .filter(api -> api.key() != ApiKeys.SASL_HANDSHAKE)
        .filter(api -> api.key() != ApiKeys.SASL_AUTHENTICATE)
        .sorted(Comparator.comparingInt(api -> api.key().id))
        .toList();
  }

  /**
   * Answers a request, which is read from its bytes.
   *
   * @return the answer; null if there is none
   */
  private static <T extends ApiMessage> ApiMessage answer(
      Api<T> api, short version, byte[] request, Permissions rights) throws InterruptedException {
    var in = new ByteBufferAccessor(ByteBuffer.wrap(request, 4, request.length - 4).slice());
    new RequestHeaderData(in, api.key().requestHeaderVersion(version));
    @SuppressWarnings("unchecked")
    T body = (T) api.key().messageType.newRequest();
    body.read(in, version);
    Principal caller = new Principal("test", rights, RateLimits.NONE, "id", Authentication.TOKEN);
    Client client =
        new Client("test", InetAddress.getLoopbackAddress(), caller, cluster.useCases());
    Response reply = api.handler().handle(new Call<>(version, body, cluster.seat(), client));
    if (reply instanceof Response.Pending(Response.Later later, _)) {
      reply = later.await();
    }
    if (reply instanceof Response.Ready(AbstractResponse answer, Runnable written)) {
      written.run();
      return answer.data();
    }
    return null;
  }

  @Test
  void everyAnswerCanBeWrittenInTheVersionOfItsRequest() {
    List<String> failures = new ArrayList<>();
    for (Api<?> api : apis()) {
      for (short version = api.lowest(); version <= api.highest(); version++) {
        for (int i = 0; i < REQUESTS; i++) {
          byte[] request = messages.request(api.key(), version, i);
          try {
            ApiMessage answer = answer(api, version, request, Permissions.ALL);
            if (answer != null) {
              ReplyBuffer.of(i, api.key(), version, answer);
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
