package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.service.queue.QueueEvent;
import io.ottla.state.metadata.Webhook;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * A webhook request whose body is an event's value. Immutable.
 *
 * @param id the message id, which is stable across redeliveries so that the endpoint can
 *     deduplicate
 * @param headers additional header lines, each terminated by CRLF
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
record WebhookMessage(String id, String headers, byte[] body) {
  static final String SECRET_PREFIX = "whsec_";
  private static final Duration ROTATION_GRACE_PERIOD = Duration.ofHours(24);
  private static final int MAX_KEY_BYTES = 1024;

  static WebhookMessage of(QueueEvent event) {
    String id = "msg_" + event.uid();
    String headers =
        "ottla-topic: "
            + event.partition().topic().name()
            + "\r\nottla-delivery: "
            + event.range().deliveries()
            + "\r\n";
    ByteBuffer key = event.record().key();
    if (key != null && key.remaining() <= MAX_KEY_BYTES) {
      String encoded = URLEncoder.encode(new String(toArray(key), ISO_8859_1), ISO_8859_1);
      headers += "ottla-key: " + encoded.replace("+", "%20") + "\r\n";
    }
    ByteBuffer value = event.record().value();
    byte[] body = value == null ? new byte[0] : toArray(value);
    headers += "Content-Type: " + ContentTypes.of(event.record().headers(), body) + "\r\n";
    return new WebhookMessage(id, headers, body);
  }

  private static byte[] toArray(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }

  /** Returns the request line and headers, signed for a delivery attempt at the given time. */
  String requestHeader(Webhook webhook, Instant now) {
    URI url = URI.create(webhook.url());
    String query = url.getRawQuery() == null ? "" : "?" + url.getRawQuery();
    boolean inGracePeriod =
        now.toEpochMilli() - webhook.rotatedAtMs() < ROTATION_GRACE_PERIOD.toMillis();
    var signatures =
        webhook.secrets().stream().limit(inGracePeriod ? 2 : 1).map(secret -> sign(secret, now));
    return String.join(
        "\r\n",
        "POST " + (url.getRawPath().isEmpty() ? "/" : url.getRawPath()) + query + " HTTP/1.1",
        "Host: " + url.getRawAuthority(),
        "User-Agent: Ottla",
        "Connection: close",
        "Content-Length: " + body.length,
        "webhook-id: " + id,
        "webhook-timestamp: " + now.getEpochSecond(),
        "webhook-signature: " + String.join(" ", signatures.toList()),
        headers + "\r\n");
  }

  private String sign(String secret, Instant now) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      byte[] key = Base64.getDecoder().decode(secret.substring(SECRET_PREFIX.length()));
      mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
      mac.update((id + "." + now.getEpochSecond() + ".").getBytes(UTF_8));
      return "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("HMAC-SHA256 must be available on every Java platform", e);
    }
  }
}
