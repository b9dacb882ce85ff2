package io.ottla.http.file;

import io.ottla.http.json.Json;
import io.ottla.platform.json.JsonErrors;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.util.function.LongConsumer;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;

/**
 * Reads the elements of one JSON array, or a sequence of other JSON values. Each is written without
 * white space, so a file's layout does not affect its events. Numbers keep their exact text.
 */
public final class JsonRecords extends FileRecords {
  /** Keeps no table of field names, which would grow with the file. */
  private static final JsonFactory FACTORY =
      Json.newFactory()
          .rebuild()
          .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .rootValueSeparator("")
          .build();

  private final ByteArrayOutputStream json = new ByteArrayOutputStream();
  private final JsonGenerator generator = FACTORY.createGenerator(ObjectWriteContext.empty(), json);
  private final JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), text);

  /**
   * Creates a reader.
   *
   * @param onRecordBytes is told how much of the current record has been read, and may throw
   */
  public JsonRecords(InputStream in, LongConsumer onRecordBytes) {
    super(in, onRecordBytes);
  }

  @Override
  boolean advance() {
    beginRecord();
    boolean isFirst = parser.currentToken() == null;
    JsonToken token = parser.nextToken();
    if (isFirst && token == JsonToken.START_ARRAY) {
      token = parser.nextToken();
    }
    boolean hasArrayEnded = token == JsonToken.END_ARRAY;
    if ((hasArrayEnded ? parser.nextToken() : token) == null) {
      return false;
    }
    line = parser.currentTokenLocation().getLineNr();
    if (hasArrayEnded) {
      throw invalid("More JSON follows the array. If each line is a record, import it as NDJSON.");
    }
    json.reset();
    copyToken();
    while (!generator.streamWriteContext().inRoot()) {
      parser.nextToken();
      copyToken();
    }
    generator.flush();
    return true;
  }

  private void copyToken() {
    if (parser.currentToken().isNumeric()) {
      generator.writeNumber(parser.getString());
    } else {
      generator.copyCurrentEvent(parser);
    }
  }

  @Override
  public byte[] toJson() {
    return json.toByteArray();
  }

  @Override
  RuntimeException translate(RuntimeException failure) {
    if (!(failure instanceof JacksonException syntax)) {
      return failure;
    }
    line = parser.currentLocation().getLineNr();
    return invalid(
        "The JSON is not valid near column %s: %s."
            .formatted(
                parser.currentLocation().getColumnNr(),
                JsonErrors.withoutInternals(syntax.getOriginalMessage())));
  }
}
