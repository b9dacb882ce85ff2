package io.ottla.http.codec;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.json.Json;
import io.ottla.http.wire.head.PercentEncoding;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.head.RequestHeaders.RawHeader;
import io.ottla.platform.json.Ascii;
import io.ottla.platform.json.JsonScanner;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.text.ByteOrderMark;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Parses the content modes of the HTTP protocol binding of CloudEvents 1.0.2. JSON data is not
 * serialized again: an event's value is a slice of the body. Confined to the request's thread.
 */
public final class CloudEventsParser {
  private static final int MAX_BATCH_EVENTS = 1000;
  private static final String HEADER_PREFIX = "ce-";
  private static final String DATA = "data";
  private static final String DATA_BASE64 = "data_base64";
  private static final Pattern UNESCAPED_PERCENT = Pattern.compile("%(?!\\p{XDigit}{2})");
  private static final Pattern JSON_TYPE = Pattern.compile("(?i)[^/;]+/([^;]*\\+)?json\\s*(;.*)?");

  private final byte[] body;
  private final int fromBytes;
  private final int lengthBytes;
  private final boolean assignsIds;

  /**
   * Creates a parser for {@code body[0, lengthBytes)}.
   *
   * @param assignsIds whether to deduplicate the events by their source and id
   */
  public CloudEventsParser(byte[] body, int lengthBytes, boolean assignsIds) {
    this.body = body;
    this.fromBytes = ByteOrderMark.length(body, 0, lengthBytes);
    this.lengthBytes = lengthBytes;
    this.assignsIds = assignsIds;
  }

  /** Parses the binary mode, in which the attributes are headers and the body is the data. */
  public Event parseBinary(RequestHeaders headers) {
    Map<String, String> attributes = new LinkedHashMap<>();
    for (RawHeader header : headers.withPrefix(HEADER_PREFIX)) {
      String name = header.name().substring(HEADER_PREFIX.length()).toLowerCase(Locale.ROOT);
      if (attributes.put(name, decodeHeader(name, header.value())) != null) {
        throw CloudEvent.invalid(name, "is given twice");
      }
    }
    headers.first("Content-Type").ifPresent(type -> attributes.put(CloudEvent.CONTENT_TYPE, type));
    ByteBuffer data = lengthBytes == 0 ? null : Ascii.slice(body, 0, lengthBytes);
    return new CloudEvent(attributes, data).toEvent(assignsIds);
  }

  /**
   * Decodes a value according to section 3.1.3.2. The Java SDK does not percent-encode, so a value
   * that cannot be the result of encoding is taken literally.
   */
  private static String decodeHeader(String name, String value) {
    boolean isQuoted = value.length() >= 2 && value.startsWith("\"") && value.endsWith("\"");
    String text =
        isQuoted ? value.substring(1, value.length() - 1).replaceAll("\\\\(.)", "$1") : value;
    String encoded = UNESCAPED_PERCENT.matcher(text).find() ? text.replace("%", "%25") : text;
    String decoded = PercentEncoding.decode(encoded, /* plusIsSpace= */ false);
    if (decoded == null) {
      throw CloudEvent.invalid(name, "must be percent-encoded UTF-8");
    }
    return CloudEvent.hasValidType(name, decoded) ? decoded : text;
  }

  /** Parses the JSON event format: one object, or a batch, which is an array and may be empty. */
  public List<Event> parseJson(boolean isBatch) {
    if (!Utf8.isValid(body, fromBytes, lengthBytes)) {
      throw new ServiceException(ErrorCode.INVALID_REQUEST, "The body is not valid UTF-8.");
    }
    try (JsonParser parser = Json.parser(body, fromBytes, lengthBytes)) {
      parser.nextToken();
      List<Event> events = isBatch ? readBatch(parser) : List.of(readEvent(parser));
      if (parser.nextToken() != null) {
        throw new ServiceException(
            ErrorCode.INVALID_REQUEST, "The body must be a single JSON value.");
      }
      return events;
    } catch (JacksonException e) {
      throw Json.parseError(e).exception();
    }
  }

  private List<Event> readBatch(JsonParser parser) {
    if (parser.currentToken() != JsonToken.START_ARRAY) {
      throw new ServiceException(
          ErrorCode.INVALID_REQUEST, "A batch of CloudEvents must be a JSON array.");
    }
    List<Event> events = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      if (events.size() == MAX_BATCH_EVENTS) {
        throw new ServiceException(
            ErrorCode.BATCH_TOO_LARGE,
            "A batch may contain at most " + MAX_BATCH_EVENTS + " CloudEvents.");
      }
      try {
        events.add(readEvent(parser));
      } catch (ServiceException e) {
        throw e.error().atIndex(events.size()).exception();
      }
    }
    return events;
  }

  private Event readEvent(JsonParser parser) {
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      throw new ServiceException(ErrorCode.INVALID_REQUEST, "A CloudEvent must be a JSON object.");
    }
    Map<String, String> members = new LinkedHashMap<>();
    Set<String> names = new HashSet<>();
    ByteBuffer json = null;
    for (String name = parser.nextName(); name != null; name = parser.nextName()) {
      if (!names.add(name)) {
        throw CloudEvent.invalid(name, "is given twice");
      }
      if (names.size() > CloudEvent.MAX_ATTRIBUTES + 1) {
        throw CloudEvent.tooManyAttributes();
      }
      JsonToken token = parser.nextToken();
      if (name.equals(DATA)) {
        json = readRawValue(parser);
      } else if (token.isStructStart() || token == JsonToken.VALUE_NUMBER_FLOAT) {
        throw CloudEvent.invalid(name, "must be a string, an integer or a boolean");
      }
      if (token.isScalarValue() && token != JsonToken.VALUE_NULL) {
        members.put(name, parser.getString());
      }
    }
    ByteBuffer data = extractData(members, json);
    return new CloudEvent(members, data).toEvent(assignsIds);
  }

  private ByteBuffer readRawValue(JsonParser parser) {
    int from = fromBytes + (int) parser.currentTokenLocation().getByteOffset();
    int to = new JsonScanner(body, lengthBytes, Json.MAX_DEPTH).findValueEnd(from, Json.MAX_DEPTH);
    if (to < 0) {
      throw CloudEvent.invalid(DATA, "is not valid JSON");
    }
    parser.skipChildren();
    return Ascii.slice(body, from, to);
  }

  /**
   * Returns the data according to section 3.1.2 of the JSON event format.
   *
   * @param members the scalar members; this call leaves only the attributes
   * @param json the member {@code data} as it was sent, or null if it is absent
   */
  private static @Nullable ByteBuffer extractData(
      Map<String, String> members, @Nullable ByteBuffer json) {
    String text = members.remove(DATA);
    String base64 = members.remove(DATA_BASE64);
    boolean isNull = json == null || json.get(json.position()) == 'n';
    if (base64 != null) {
      if (!isNull) {
        throw CloudEvent.invalid(DATA_BASE64, "cannot be combined with \"data\"");
      }
      try {
        return ByteBuffer.wrap(Base64.getDecoder().decode(base64));
      } catch (IllegalArgumentException e) {
        throw CloudEvent.invalid(DATA_BASE64, "is not valid base64");
      }
    }
    if (json == null) {
      return null;
    }
    // The binary mode has no default content type, so the implied one is made explicit.
    String contentType = members.computeIfAbsent(CloudEvent.CONTENT_TYPE, _ -> "application/json");
    if (JSON_TYPE.matcher(contentType).matches()) {
      return json;
    }
    if (text == null && !isNull) {
      throw CloudEvent.invalid(DATA, "must be a string, because \"datacontenttype\" is not JSON");
    }
    return text == null ? null : ByteBuffer.wrap(Utf8.encode(text, DATA));
  }
}
