package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;

/** Builds schemas and values from text in which single quotes stand for double quotes. */
final class TestSchemas {
  private TestSchemas() {}

  static ParsedSchema avro(String text) throws InvalidSchemaException {
    return parse(SchemaFormat.AVRO, text);
  }

  static ParsedSchema jsonSchema(String text) throws InvalidSchemaException {
    return parse(SchemaFormat.JSON, text);
  }

  /** Parses declarations in proto3 syntax. */
  static ParsedSchema protobuf(String text) throws InvalidSchemaException {
    return parse(SchemaFormat.PROTOBUF, "syntax = 'proto3'; " + text);
  }

  /** Parses a schema, whose references are given as alternating names and texts. */
  static ParsedSchema parse(SchemaFormat format, String text, String... references)
      throws InvalidSchemaException {
    Map<String, String> texts = new LinkedHashMap<>();
    for (int i = 0; i < references.length; i += 2) {
      texts.put(references[i], quoted(references[i + 1]));
    }
    return ParsedSchema.parse(new SchemaSource(format, quoted(text), texts));
  }

  static String quoted(String text) {
    return text.replace('\'', '"');
  }

  static ByteBuffer json(String text) {
    return ByteBuffer.wrap(quoted(text).getBytes(UTF_8)).asReadOnlyBuffer();
  }

  static ByteBuffer hex(String digits) {
    return ByteBuffer.wrap(HexFormat.of().parseHex(digits.replace(" ", "")));
  }

  static String decode(ParsedSchema schema, ByteBuffer payload) throws SchemaViolationException {
    return new String(schema.toJson(payload), UTF_8).replace('"', '\'');
  }

  static String roundTrip(ParsedSchema schema, String value) throws SchemaViolationException {
    byte[] framed = WireFormat.frame(1, schema.fromJson(json(value)));
    return decode(schema, WireFormat.payload(ByteBuffer.wrap(framed)));
  }

  static boolean isValid(ParsedSchema schema, ByteBuffer payload) {
    try {
      schema.validate(payload);
      return true;
    } catch (SchemaViolationException e) {
      return false;
    }
  }
}
