package io.ottla.http.handler.webhook.incoming;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import io.ottla.cluster.serving.append.Event;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Request.RequestMemory;
import io.ottla.http.routing.TestRequests;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.IncomingWebhook.Mapping;
import io.ottla.state.metadata.IncomingWebhook.Secrets;
import io.ottla.state.metadata.IncomingWebhook.Verification;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ProviderRequestTest {
  private static final IncomingWebhook GITHUB =
      new IncomingWebhook(
          new UUID(0, 0),
          "ci",
          "pushes",
          Verification.GITHUB,
          Optional.empty(),
          Secrets.of("secret"),
          0,
          new Mapping(Optional.of(Mapping.BODY_HASH), Optional.empty(), List.of()),
          /* isBodyHashChosen= */ true);

  /** The bodies of concurrent requests can fill the pool, and GitHub does not retry. */
  @Test
  void githubFormNeedsNoMemoryBesideItsBody() throws Exception {
    String form = "payload=+%7B%22a%22%3A%22%C3%A9+%2B%22%7D%0A";

    Event event = new ProviderRequest(withFullPool(form)).toEvents(GITHUB).getFirst();

    assertThat(event.value()).isEqualTo(UTF_8.encode("{\"a\":\"é +\"}"));
    assertThat(event.id()).isEqualTo(Hashing.sha256().hashString(form, UTF_8).toString());
  }

  private static Request withFullPool(String body) {
    byte[] bytes = body.getBytes(UTF_8);
    var usual =
        TestRequests.anonymous(List.of(), Map.of(), TestHeaders.of(Map.of()), bytes, bytes.length);
    return new Request(
        usual.pathParameters(),
        usual.query(),
        usual.headers(),
        usual.body(),
        usual.bodyLengthBytes(),
        new RequestMemory(new MemoryReservation(new MemoryPool(1)), MemoryReservation.unbounded()),
        usual.principal(),
        usual.client(),
        usual.streamLimit(),
        usual.address(),
        usual.quota());
  }
}
