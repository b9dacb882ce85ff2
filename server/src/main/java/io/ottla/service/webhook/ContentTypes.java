package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.json.JsonScanner;
import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Chooses the {@code Content-Type} of a webhook request. Stateless. */
public final class ContentTypes {
  private static final String BINARY = "application/octet-stream";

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
    if (JsonScanner.scan(body, 0, body.length) != JsonScanner.ScanResult.NOT_JSON) {
      return "application/json";
    }
    try {
      String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(body)).toString();
      return text.isEmpty() || CONTROL_CHARACTER.matcher(text).find()
          ? BINARY
          : "text/plain; charset=utf-8";
    } catch (CharacterCodingException e) {
      return BINARY;
    }
  }
}
