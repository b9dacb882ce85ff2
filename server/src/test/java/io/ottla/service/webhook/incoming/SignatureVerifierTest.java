package io.ottla.service.webhook.incoming;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.standardwebhooks.Webhook;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.IncomingWebhook.Verification;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class SignatureVerifierTest {
  private static final long NOW_MS = 1_800_000_000_000L;
  private static final String SECRET = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3";
  private static final String BODY = "{\"id\": \"evt_é\"}\n";

  /** Computed by Stripe's Node library for the secret, body and time above. */
  private static final String STRIPE_SIGNATURE =
      "a88bee73d26b16aea06e38c9bce550420b0a69c3b32a648546de062e9e7157f8";

  record Sample(Verification method, String secret, String body, Map<String, String> headers) {
    Optional<String> check(byte[] sentBody, Map<String, String> sentHeaders, long nowMs) {
      var request =
          new SignatureVerifier.SignedRequest(
              name -> Optional.ofNullable(sentHeaders.get(name)),
              Optional.empty(),
              ByteBuffer.wrap(sentBody));
      return SignatureVerifier.check(create(method, secret), request, nowMs);
    }

    Optional<String> checkAt(long nowMs) {
      return check(body.getBytes(UTF_8), headers, nowMs);
    }
  }

  static List<Sample> samples() throws Exception {
    return List.of(
        // The example in GitHub's guide "Validating webhook deliveries".
        new Sample(
            Verification.GITHUB,
            "It's a Secret to Everybody",
            "Hello, World!",
            Map.of(
                "x-hub-signature-256",
                "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17")),
        // The same HMAC, since Shopify publishes no example.
        new Sample(
            Verification.SHOPIFY,
            "It's a Secret to Everybody",
            "Hello, World!",
            Map.of("x-shopify-hmac-sha256", "dXEH6g6yUJ/CESIczphLijdXC211hsIsRvQ3nIsEPhc=")),
        hmac("757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"),
        stripe("v1=" + STRIPE_SIGNATURE),
        new Sample(
            Verification.STANDARD_WEBHOOKS,
            SECRET,
            BODY,
            Map.of(
                "webhook-id",
                "msg_1",
                "webhook-timestamp",
                "1800000000",
                "webhook-signature",
                new Webhook(SECRET).sign("msg_1", NOW_MS / 1000, BODY))));
  }

  private static Sample hmac(String signatures) {
    return new Sample(
        Verification.HMAC,
        "It's a Secret to Everybody",
        "Hello, World!",
        Map.of("x-signature", signatures));
  }

  private static Sample stripe(String signatures) {
    return new Sample(
        Verification.STRIPE,
        SECRET,
        BODY,
        Map.of("stripe-signature", "t=1800000000," + signatures));
  }

  @ParameterizedTest
  @MethodSource("samples")
  void acceptsProvidersSignatureWithinTheTolerance(Sample sample) {
    for (int sign : List.of(-1, 1)) {
      assertThat(sample.checkAt(NOW_MS + sign * 300_000L)).isEmpty();
      assertThat(sample.checkAt(NOW_MS + sign * 300_001L).isPresent())
          .isEqualTo(
              List.of(Verification.STRIPE, Verification.STANDARD_WEBHOOKS)
                  .contains(sample.method()));
    }
  }

  @ParameterizedTest
  @MethodSource("samples")
  void rejectsEveryChangedOrTruncatedPart(Sample sample) {
    byte[] body = sample.body().getBytes(UTF_8);
    for (int i = 0; i < body.length; i++) {
      byte[] changed = body.clone();
      changed[i] ^= 1;
      assertThat(sample.check(changed, sample.headers(), NOW_MS)).isPresent();
    }
    for (var header : sample.headers().entrySet()) {
      String value = header.getValue();
      for (int i = 0; i < value.length(); i++) {
        String start = value.substring(0, i);
        for (String changed :
            List.of(start, start + (char) (value.charAt(i) ^ 1) + value.substring(i + 1))) {
          Map<String, String> headers = new HashMap<>(sample.headers());
          headers.put(header.getKey(), changed);
          assertThat(sample.check(body, headers, NOW_MS)).as(changed).isPresent();
        }
      }
    }
  }

  /** The example in Slack's guide "Verifying requests from Slack". */
  @Test
  void acceptsSlacksExampleOnlyAtItsTime() {
    String body =
        "token=xyzz0WbapA4vBCDEFasx0q6G&team_id=T1DC2JH3J&team_domain=testteamnow"
            + "&channel_id=G8PSS9T3V&channel_name=foobar&user_id=U2CERLKJA&user_name=roadrunner"
            + "&command=%2Fwebhook-collect&text=&response_url=https%3A%2F%2Fhooks.slack.com"
            + "%2Fcommands%2FT1DC2JH3J%2F397700885554%2F96rGlfmibIGlgcZRskXaIFfN"
            + "&trigger_id=398738663015.47445629121.803a0bc887a14d10d2c447fce8b6703c";
    Map<String, String> headers = new HashMap<>();
    headers.put("x-slack-request-timestamp", "1531420618");
    headers.put(
        "x-slack-signature", "v0=a2114d57b48eac39b9ad189dd8316235a7b4a8d21a10bd27519666489c69b503");
    var sample = new Sample(Verification.SLACK, "8f742231b10e8888abcd99yyyzzz85a5", body, headers);

    assertThat(sample.checkAt(1_531_420_618_000L)).isEmpty();
    assertThat(sample.checkAt(NOW_MS)).isPresent();
    headers.put("x-slack-request-timestamp", "1800000000");
    assertThat(sample.checkAt(NOW_MS)).isPresent();
  }

  @Test
  void hmacMayHaveALabelCapitalLettersAndOtherSignatures() {
    String signature = "757107EA0EB2509FC211221CCE984B8A37570B6D7586C22C46F4379C8B043E17";

    assertThat(hmac("v1=00, sha256=" + signature).checkAt(NOW_MS)).isEmpty();
    assertThat(hmac("sha256=").checkAt(NOW_MS)).isPresent();
  }

  @Test
  void oneOfSeveralSignaturesSufficesButOtherSchemesDoNot() {
    assertThat(stripe("v1=00,v1=" + STRIPE_SIGNATURE + ",v0=00").checkAt(NOW_MS)).isEmpty();
    assertThat(stripe("v1=00,v0=" + STRIPE_SIGNATURE).checkAt(NOW_MS)).isPresent();
    assertThat(stripe("t=1900000000,v1=" + STRIPE_SIGNATURE).checkAt(1_900_000_000_000L))
        .isPresent();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void randomRotationsAcceptExactlyTheUnexpiredSecrets(int seed) {
    Random random = new Random(seed);
    List<String> secrets = List.of(SECRET, SECRET + 1, SECRET + 2);
    IncomingWebhook webhook = create(Verification.PASSWORD, SECRET);
    String current = SECRET;
    Map<String, Integer> expiries = new HashMap<>();
    for (int nowMs = 0; nowMs < 300; nowMs++) {
      String next = random.nextBoolean() ? current : secrets.get(random.nextInt(3));
      OptionalInt ttlMs =
          random.nextBoolean() ? OptionalInt.of(random.nextInt(4)) : OptionalInt.empty();
      var before = webhook;
      int time = nowMs;
      webhook =
          ServiceResult.of(() -> update(Verification.PASSWORD, next, ttlMs).applyTo(before, time))
              .toOptional()
              .orElse(before);

      int expiryMs = nowMs + ttlMs.orElse(86_400_000);
      expiries.values().remove(nowMs);
      if (!next.equals(current)) {
        expiries = new HashMap<>(Map.of(current, expiryMs));
        current = next;
      } else if (ttlMs.isPresent()) {
        expiries.replaceAll((_, _) -> expiryMs);
      }
      expiries.values().remove(nowMs);
      for (String secret : secrets) {
        var request =
            new SignatureVerifier.SignedRequest(
                _ -> Optional.empty(), Optional.of(secret), ByteBuffer.allocate(0));
        assertThat(SignatureVerifier.check(webhook, request, nowMs).isEmpty())
            .as("at %s", nowMs)
            .isEqualTo(secret.equals(current) || expiries.containsKey(secret));
      }
    }
  }

  private static IncomingWebhook create(Verification method, String secret) {
    return update(method, secret, OptionalInt.empty()).create("w", 0);
  }

  private static IncomingWebhookUpdate update(
      Verification method, String secret, OptionalInt ttlMs) {
    return new IncomingWebhookUpdate(
        Optional.of("t"),
        Optional.of(method),
        Optional.of("x-signature").filter(_ -> method == Verification.HMAC),
        Optional.empty(),
        Optional.of(secret),
        ttlMs,
        OptionalInt.empty(),
        mapping -> mapping);
  }
}
