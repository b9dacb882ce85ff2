package io.ottla.http.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.wire.head.MediaType;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.webhook.ContentTypes;
import io.ottla.storage.record.Header;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.ByteBuffer;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A CloudEvent as it was received, before validation. Not thread-safe.
 *
 * @param attributes the context attributes, in their canonical string encoding
 * @param data null if the event has none
 */
record CloudEvent(Map<String, String> attributes, @Nullable ByteBuffer data) {
  static final String CONTENT_TYPE = "datacontenttype";
  static final int MAX_ATTRIBUTES = 64;

  /** ISO 8601 also allows times without seconds, shorter or longer offsets, and longer years. */
  private static final Pattern RFC_3339 =
      Pattern.compile("(?i)\\d{4}-.{5}T\\d\\d:\\d\\d:\\d\\d(\\.\\d+)?(Z|[+-]\\d\\d:\\d\\d)");

  /** The limit on names and values. Even percent-encoded, they fit in a webhook's headers. */
  private static final int MAX_ATTRIBUTE_BYTES = 4096;

  private static final Pattern NAME = Pattern.compile("[a-z0-9]{1,64}");

  /**
   * Validates the event, and converts it to the binary content mode of the Kafka protocol binding
   * 1.0.2, section 3.2.
   *
   * @param assignsId whether to deduplicate the event by its source and id
   */
  Event toEvent(boolean assignsId) {
    validate();
    List<Header> headers = new ArrayList<>();
    int sizeBytes = 0;
    for (Map.Entry<String, String> attribute : attributes.entrySet()) {
      String name = attribute.getKey();
      byte[] value = Utf8.encode(attribute.getValue(), name);
      sizeBytes += name.length() + value.length;
      headers.add(new Header(name.equals(CONTENT_TYPE) ? "content-type" : "ce_" + name, value));
    }
    if (sizeBytes > MAX_ATTRIBUTE_BYTES || headers.size() > MAX_ATTRIBUTES) {
      throw tooManyAttributes();
    }
    String key = attributes.get("partitionkey");
    var event =
        new Event(
            null,
            key == null ? null : ByteBuffer.wrap(key.getBytes(UTF_8)),
            data,
            headers,
            Event.NO_TIMESTAMP);
    if (data == null) {
      event = event.withValueOmitted();
    }
    return assignsId ? event.withId(deduplicationId()) : event;
  }

  private void validate() {
    for (String name : attributes.keySet()) {
      if (!NAME.matcher(name).matches() || name.equals("data")) {
        throw invalid(
            name, "must have a name of 1 to 64 lower-case letters and digits, other than data");
      }
    }
    for (String name : List.of("specversion", "id", "source", "type")) {
      if (attributes.getOrDefault(name, "").isEmpty()) {
        throw invalid(name, "is required");
      }
    }
    if (!"1.0".equals(attributes.get("specversion"))) {
      throw invalid("specversion", "must be 1.0");
    }
    validateContentType();
    // A consumer's SDK would fail on these values, and could not read past the event.
    for (Map.Entry<String, String> attribute : attributes.entrySet()) {
      if (!hasValidType(attribute.getKey(), attribute.getValue())) {
        throw invalid(
            attribute.getKey(),
            attribute.getKey().equals("time") ? "must be an RFC 3339 timestamp" : "must be a URI");
      }
    }
  }

  private void validateContentType() {
    String contentType = attributes.get(CONTENT_TYPE);
    if (contentType == null) {
      return;
    }
    if (!ContentTypes.isMediaType(contentType)) {
      throw invalid(CONTENT_TYPE, "must be a media type, such as application/json");
    }
    // This type indicates the structured mode, so SDKs would take the attributes from the data.
    if (MediaType.isCloudEventFormat(contentType)) {
      throw invalid(CONTENT_TYPE, "must not be an event format; use application/json");
    }
  }

  /** Returns false if the attribute must be a URI or a timestamp, and the value is not one. */
  static boolean hasValidType(String name, String value) {
    try {
      if (name.equals("source") || name.equals("dataschema")) {
        URI _ = new URI(value);
      } else if (name.equals("time")) {
        OffsetDateTime _ = OffsetDateTime.parse(value);
        return RFC_3339.matcher(value).matches();
      }
      return true;
    } catch (URISyntaxException | DateTimeParseException e) {
      return false;
    }
  }

  /** An id is unique only within its source. A source contains no spaces. */
  private String deduplicationId() {
    String id = attributes.get("source") + " " + attributes.get("id");
    byte[] bytes = id.getBytes(UTF_8);
    return bytes.length <= Event.MAX_ID_BYTES ? id : UUID.nameUUIDFromBytes(bytes).toString();
  }

  static ServiceException tooManyAttributes() {
    return new ServiceException(
        ErrorCode.INVALID_REQUEST,
        "A CloudEvent may have at most %s attributes, with %s bytes in total."
            .formatted(MAX_ATTRIBUTES, MAX_ATTRIBUTE_BYTES));
  }

  static ServiceException invalid(String name, String rule) {
    String displayName = ServiceError.abbreviate(name);
    return ServiceException.invalid(
        displayName, "The CloudEvent's \"" + displayName + "\" " + rule + ".");
  }
}
