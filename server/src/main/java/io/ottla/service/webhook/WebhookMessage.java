package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.service.queue.QueueEvent;
import io.ottla.state.metadata.Webhook;
import io.ottla.storage.record.DecodedValue;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;

/**
 * A webhook request whose body is an event's value. Immutable.
 *
 * @param id the message id, which is stable across redeliveries so that the endpoint can
 *     deduplicate
 * @param headers the request headers that depend on the event
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
record WebhookMessage(String id, Map<String, String> headers, byte[] body) {
  /** The size above which a key or an event id is not sent. */
  private static final int MAX_KEY_BYTES = 1024;

  /** Returns the request for an event, or empty if the headers that it must carry are too large. */
  static Optional<WebhookMessage> of(QueueEvent event) {
    Webhook webhook = event.partition().queue().webhook().orElseThrow();
    return RequestHeaders.ofEvent(event.record().headers(), webhook.forwardHeaders())
        .map(headers -> of(event, headers));
  }

  private static WebhookMessage of(QueueEvent event, Map<String, String> eventHeaders) {
    StoredRecord record = event.record();
    Map<String, String> headers = new HashMap<>(eventHeaders);
    headers.put(Webhooks.CLUSTER_ID_HEADER, event.partition().cluster().id().toString());
    headers.put("ottla-topic", event.partition().topic().name());
    headers.put("ottla-partition", Integer.toString(event.partition().key().partition()));
    headers.put("ottla-offset", Long.toString(event.offset()));
    headers.put("ottla-delivery", Integer.toString(event.range().deliveries()));
    ByteBuffer key = record.readableKey();
    if (key != null && key.remaining() <= MAX_KEY_BYTES) {
      headers.put("ottla-key", percentEncode(toArray(key)));
      if (record.decodedKey() instanceof DecodedValue.AsJson(int schemaId, _)) {
        headers.put("ottla-key-schema-id", Integer.toString(schemaId));
      }
    }
    eventIdOf(record).ifPresent(eventId -> headers.put("ottla-id", percentEncode(eventId)));
    record
        .decodeError()
        .ifPresent(
            reason -> headers.put("ottla-decode-error", percentEncode(reason.getBytes(UTF_8))));
    ByteBuffer value = record.readableValue();
    byte[] body = value == null ? new byte[0] : toArray(value);
    if (record.decoded() instanceof DecodedValue.AsJson(int schemaId, _)) {
      headers.put("ottla-schema-id", Integer.toString(schemaId));
      headers.put("Content-Type", "application/json");
    } else if (!headers.containsKey("ce-specversion")
        || ContentTypes.declaredIn(record.headers()).isPresent()) {
      // A detected type would add the attribute datacontenttype to a CloudEvent.
      headers.put("Content-Type", ContentTypes.of(record.headers(), body));
    }
    return new WebhookMessage("msg_" + event.uid(), headers, body);
  }

  /** Returns a new test message. */
  static WebhookMessage test(UUID clusterId) {
    return new WebhookMessage(
        "msg_test_" + UUID.randomUUID(),
        Map.of(
            "Content-Type", "application/json", Webhooks.CLUSTER_ID_HEADER, clusterId.toString()),
        "{\"type\":\"ottla.test\"}".getBytes(UTF_8));
  }

  /** Returns the id with which an event was published. */
  static Optional<byte[]> eventIdOf(StoredRecord record) {
    return record.headers().reversed().stream()
        .filter(header -> header.name().equals("ottla-id"))
        .findFirst()
        .map(Header::value)
        .filter(eventId -> eventId.length <= MAX_KEY_BYTES);
  }

  private static String percentEncode(byte[] bytes) {
    return URLEncoder.encode(new String(bytes, ISO_8859_1), ISO_8859_1).replace("+", "%20");
  }

  private static byte[] toArray(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }

  /** Returns the request, signed for a delivery attempt at the given time. */
  ClassicHttpRequest toRequest(Webhook webhook, Instant now) {
    URI url = URI.create(webhook.url());
    String query = url.getRawQuery() == null ? "" : "?" + url.getRawQuery();
    String path = url.getRawPath().isEmpty() ? "/" : url.getRawPath();
    String signatures =
        SigningSecrets.activeAt(webhook, now.toEpochMilli()).stream()
            .map(secret -> sign(secret, now))
            .collect(Collectors.joining(" "));

    // A configured header replaces an event's header of the same name.
    Map<String, String> fields = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    fields.put("User-Agent", "Ottla");
    fields.putAll(headers);
    fields.putAll(webhook.headers());
    fields.put("Content-Length", Integer.toString(body.length));
    fields.put("webhook-id", id);
    fields.put("webhook-timestamp", Long.toString(now.getEpochSecond()));
    fields.put("webhook-signature", signatures);

    var request = new BasicClassicHttpRequest("POST", null, null, path + query);
    request.addHeader("Host", url.getRawAuthority());
    fields.forEach(request::addHeader);
    request.setEntity(new ByteArrayEntity(body, null));
    return request;
  }

  private String sign(String secret, Instant now) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      byte[] key = SigningSecrets.keyOf(secret);
      mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
      mac.update((id + "." + now.getEpochSecond() + ".").getBytes(UTF_8));
      return "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("HMAC-SHA256 must be available on every Java platform", e);
    }
  }
}
