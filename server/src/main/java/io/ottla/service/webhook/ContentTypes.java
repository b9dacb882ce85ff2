package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/** Chooses the {@code Content-Type} of a webhook request. Stateless. */
public final class ContentTypes {
  private static final String BINARY = "application/octet-stream";
  private static final JsonFactory JSON =
      JsonFactory.builder().disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES).build();

  /**
   * A media type (RFC 6838, section 4.2) with optional parameters. It has no line breaks, so a
   * producer cannot inject headers.
   */
  private static final Pattern MEDIA_TYPE =
      Pattern.compile("[\\w!#$&^.+-]{1,127}/[\\w!#$&^.+-]{1,127}( ?;[ -~]{0,255})?");

  private static final Pattern CONTROL_CHARACTER = Pattern.compile("[\\p{Cntrl}&&[^\\t\\r\\n]]");

  private ContentTypes() {}

  /** Returns whether the text is a media type that a webhook would send. */
  public static boolean isMediaType(String text) {
    return MEDIA_TYPE.matcher(text).matches();
  }

  /**
   * Returns the event's last valid {@code content-type} header, or else a type that fits the body.
   */
  static String of(List<Header> headers, byte[] body) {
    return declaredIn(headers).orElseGet(() -> detect(body));
  }

  /** Returns the event's last valid {@code content-type} header. */
  static Optional<String> declaredIn(List<Header> headers) {
    for (Header header : headers.reversed()) {
      byte[] value = header.value();
      if (value != null && header.name().equalsIgnoreCase("content-type")) {
        String type = new String(value, ISO_8859_1);
        if (isMediaType(type)) {
          return Optional.of(type);
        }
      }
    }
    return Optional.empty();
  }

  private static String detect(byte[] body) {
    try {
      String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(body)).toString();
      if (isJson(text)) {
        return "application/json";
      }
      return text.isEmpty() || CONTROL_CHARACTER.matcher(text).find()
          ? BINARY
          : "text/plain; charset=utf-8";
    } catch (CharacterCodingException e) {
      return BINARY;
    }
  }

  private static boolean isJson(String text) {
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), text)) {
      return parser.nextToken() != null && parser.skipChildren().nextToken() == null;
    } catch (JacksonException e) {
      return false;
    }
  }
}
