package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.service.queue.QueueEvent;
import io.ottla.state.metadata.Webhook;
import io.ottla.state.queue.QueueTable.QueueKey;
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
 * An event as a request to a target. Its body is the event's value. Immutable.
 *
 * @param id the same at each delivery, so that the target can tell repetitions
 * @param headers whole lines
 */
@SuppressWarnings("ArrayRecordComponent") // handed on, never compared
record WebhookMessage(String id, String headers, byte[] body) {
  static final String SECRET_PREFIX = "whsec_";
  private static final Duration BOTH_SECRETS_SIGN = Duration.ofHours(24);
  private static final int MAX_KEY_BYTES = 1024;

  static WebhookMessage of(QueueEvent event) {
    QueueKey place = event.partition().key();
    String id = "msg_" + place.topicId() + "_" + place.partition() + "_" + event.offset();
    String headers =
        "ottla-topic: "
            + event.partition().topic().name()
            + "\r\nottla-delivery: "
            + event.run().deliveries()
            + "\r\n";
    ByteBuffer key = event.record().key();
    if (key != null && key.remaining() <= MAX_KEY_BYTES) {
      String encoded = URLEncoder.encode(new String(bytes(key), ISO_8859_1), ISO_8859_1);
      headers += "ottla-key: " + encoded.replace("+", "%20") + "\r\n";
    }
    ByteBuffer value = event.record().value();
    return new WebhookMessage(id, headers, value == null ? new byte[0] : bytes(value));
  }

  private static byte[] bytes(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }

  /** Returns the signed head of an attempt at this time. */
  String head(Webhook webhook, Instant now) {
    URI url = URI.create(webhook.url());
    String query = url.getRawQuery() == null ? "" : "?" + url.getRawQuery();
    boolean bothSign = now.toEpochMilli() - webhook.rotatedAtMs() < BOTH_SECRETS_SIGN.toMillis();
    var signatures = webhook.secrets().stream().limit(bothSign ? 2 : 1).map(s -> sign(s, now));
    return String.join(
        "\r\n",
        "POST " + (url.getRawPath().isEmpty() ? "/" : url.getRawPath()) + query + " HTTP/1.1",
        "Host: " + url.getRawAuthority(),
        "User-Agent: Ottla",
        "Connection: close",
        "Content-Type: application/json",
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
      throw new IllegalStateException("each Java has HMAC-SHA256", e);
    }
  }
}
