package io.ottla.cli.dump;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cli.terminal.JsonObject;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Formats a stored record as one line of JSON, with the field names of the HTTP API. The line
 * preserves the exact bytes of the key, the value and the headers. Stateless.
 */
final class RecordJson {
  private static final JsonFactory JSON = new JsonFactory();

  private RecordJson() {}

  static String of(StoredRecord record) {
    JsonObject json =
        new JsonObject().put("offset", record.offset()).put("timestamp", record.timestampMs());
    putTextOrBase64(json, "key", record.key());
    Optional<String> text = Optional.ofNullable(record.value()).flatMap(RecordJson::decode);
    if (text.isEmpty()) {
      putTextOrBase64(json, "value", record.value());
    } else if (isJsonLine(text.get())) {
      json.putJson("value", text.get());
    } else {
      json.put("value_text", text.get());
    }
    if (!record.headers().isEmpty()) {
      json.putArray("header_list", record.headers(), RecordJson::of);
    }
    return json.toString();
  }

  private static String of(Header header) {
    JsonObject json = new JsonObject().put("name", header.name());
    putTextOrBase64(json, "value", header.value() == null ? null : ByteBuffer.wrap(header.value()));
    return json.toString();
  }

  private static void putTextOrBase64(JsonObject json, String name, @Nullable ByteBuffer bytes) {
    if (bytes == null) {
      json.put(name, null);
      return;
    }
    Optional<String> text = decode(bytes);
    if (text.isPresent()) {
      json.put(name, text.get());
    } else {
      json.put(name + "_base64", UTF_8.decode(Base64.getEncoder().encode(bytes.duplicate())));
    }
  }

  private static Optional<String> decode(ByteBuffer bytes) {
    try {
      return Optional.of(UTF_8.newDecoder().decode(bytes.duplicate()).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }

  /** Returns whether the text is one JSON value other than null, without padding or line breaks. */
  private static boolean isJsonLine(String text) {
    if (!text.strip().equals(text) || text.contains("\n") || text.contains("\r")) {
      return false;
    }
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), text)) {
      JsonToken first = parser.nextToken();
      parser.skipChildren();
      return first != null && first != JsonToken.VALUE_NULL && parser.nextToken() == null;
    } catch (JacksonException e) {
      return false;
    }
  }
}
