package io.ottla.cli.queue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import java.security.GeneralSecurityException;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class WebhookVerifierTest {
  private static final Instant NOW = Instant.ofEpochSecond(1000);

  /** The second signature was computed with Python's hmac module. */
  private final Headers headers =
      Headers.of(
          "webhook-id",
          "msg_1",
          "webhook-timestamp",
          "1000",
          "webhook-signature",
          "v1,AA== v1,2S2gng66wb2YgkA8XSYVkym5jjiv2k3dGdbPO2h4vZQ=");

  private final byte[] body = "café".getBytes(ISO_8859_1);
  private final WebhookVerifier verifier = new WebhookVerifier("whsec_a2V5");

  /** That is what jq prints for the secret of an error response, and it is valid base64. */
  @Test
  void rejectsTheSecretNull() {
    assertThatThrownBy(() -> new WebhookVerifier("null"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void acceptsBodyThatIsNotUtf8() throws GeneralSecurityException {
    verifier.verify(headers, body, NOW);
  }

  @Test
  void rejectsChangedOldAndUnsignedRequests() {
    assertThatThrownBy(() -> verifier.verify(headers, "cafè".getBytes(ISO_8859_1), NOW))
        .hasMessage("no signature matches");
    assertThatThrownBy(() -> verifier.verify(headers, body, NOW.plusSeconds(301)))
        .hasMessageContaining("five minutes");
    assertThatThrownBy(() -> verifier.verify(new Headers(), body, NOW))
        .hasMessageContaining("is missing");
  }
}
