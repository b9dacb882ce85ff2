package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.json.JsonErrors;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.DecimalNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Parses untrusted JSON into trees of bounded size, and prints them in a canonical form.
 *
 * <p>Numbers are exact, and each has one representation: {@code 1.0} becomes {@code 1}. So {@link
 * JsonNode#equals} is the equality that JSON Schema defines. {@link #parseForEncoding} is the
 * exception.
 */
final class JsonTrees {
  /** The maximum length of a number, and the maximum magnitude of its decimal exponent. */
  static final int MAX_DIGITS = 400;

  /** The member that names the type of an object, as in the JSON form of Protobuf's {@code Any}. */
  static final String TYPE_FIELD = "@type";

  private static final int MAX_NAME_CHARS = 1024;
  private static final int MAX_VALUE_NODES = 250_000;
  private static final int MAX_SCHEMA_NODES = 50_000;

  /** The depth up to which the HTTP API returns a stored value as JSON. */
  private static final int MAX_UNVALIDATED_DEPTH = 500;

  /** Does not canonicalize property names, since a shared symbol table would retain them. */
  static final JsonFactory FACTORY =
      JsonFactory.builder()
          .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder().maxNestingDepth(MAX_UNVALIDATED_DEPTH).build())
          .build();

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  private final JsonParser parser;
  private final Budget nodes;
  private final Purpose purpose;

  private enum Purpose {
    SCHEMA,
    VALIDATION,
    ENCODING
  }

  private JsonTrees(JsonParser parser, Budget nodes, Purpose purpose) {
    this.parser = parser;
    this.nodes = nodes;
    this.purpose = purpose;
  }

  /** Returns the budget for the nodes of one schema and all its references. */
  static Budget schemaBudget() {
    return new Budget("the schema", MAX_SCHEMA_NODES, SchemaSource.MAX_DEPTH);
  }

  /**
   * Parses a schema. As in other registries, the last of several equal property names wins.
   * Properties are sorted, so texts with the same {@link #canonical} form yield the same tree.
   */
  static JsonNode parseSchema(JsonFactory factory, String text, Budget nodes)
      throws InvalidSchemaException {
    try (JsonParser parser = factory.createParser(ObjectReadContext.empty(), text)) {
      return new JsonTrees(parser, nodes, Purpose.SCHEMA).readDocument();
    } catch (JacksonException e) {
      throw new InvalidSchemaException(
          "the schema is not valid JSON"
              + position(e)
              + ": "
              + JsonErrors.withoutInternals(e.getOriginalMessage()),
          e);
    } catch (SchemaViolationException e) {
      throw new InvalidSchemaException(e.getMessage(), e);
    }
  }

  /** Parses a value. Rejects duplicate names, since a consumer might use the unvalidated one. */
  static JsonNode parseValue(byte[] json) throws SchemaViolationException {
    return parseValue(json, Purpose.VALIDATION);
  }

  private static JsonNode parseValue(byte[] json, Purpose purpose) throws SchemaViolationException {
    try (JsonParser parser = open(json)) {
      var nodes = new Budget("the value", MAX_VALUE_NODES, Budget.MAX_VALUE_DEPTH);
      return new JsonTrees(parser, nodes, purpose).readDocument();
    } catch (JacksonException e) {
      throw malformed(e);
    }
  }

  /**
   * Like {@link #parseValue}, but keeps what a binary format can store: {@code 1.0} is not {@link
   * JsonNode#isIntegralNumber}, and {@code -0.0} has its sign.
   */
  static JsonNode parseForEncoding(byte[] json) throws SchemaViolationException {
    return parseValue(json, Purpose.ENCODING);
  }

  /** Returns the node that {@link #parseForEncoding} yields for a printed float or double. */
  static JsonNode floatingPointNode(String printed) {
    JsonNode text = NODES.stringNode(printed);
    return isNonFinite(text) ? text : fractionNode(printed, new BigDecimal(printed));
  }

  private static JsonNode fractionNode(String text, BigDecimal number) {
    return number.signum() == 0 && text.startsWith("-")
        ? NODES.numberNode(-0.0)
        : DecimalNode.valueOf(number);
  }

  /** Checks that the bytes are exactly one JSON value, without building a tree. */
  static void checkSyntax(byte[] json) throws SchemaViolationException {
    try (JsonParser parser = open(json)) {
      requireOneValue(parser.nextToken() != null);
      parser.skipChildren();
      requireOneValue(parser.nextToken() == null);
    } catch (JacksonException e) {
      throw malformed(e);
    }
  }

  static boolean isJson(byte[] text) {
    try {
      checkSyntax(text);
      return true;
    } catch (SchemaViolationException e) {
      return false;
    }
  }

  /** Encodes a JSON string, whose escapes can denote text that UTF-8 cannot represent. */
  static byte[] toUtf8(String text) throws SchemaViolationException {
    for (int i = 0; i < text.length(); ) {
      int codePoint = text.codePointAt(i);
      if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
        throw new SchemaViolationException("the string contains an unpaired surrogate");
      }
      i += Character.charCount(codePoint);
    }
    return text.getBytes(UTF_8);
  }

  /** Decodes standard or URL-safe base64, with or without padding. */
  static byte[] fromBase64(String text) throws SchemaViolationException {
    try {
      return Base64.getDecoder().decode(text.replace('-', '+').replace('_', '/'));
    } catch (IllegalArgumentException e) {
      throw new SchemaViolationException("expected bytes in base64");
    }
  }

  /** Returns whether a node is one of the strings that stand for non-finite numbers. */
  static boolean isNonFinite(JsonNode node) {
    return node.isString() && List.of("NaN", "Infinity", "-Infinity").contains(node.stringValue());
  }

  static SchemaViolationException wrongType(String expected, JsonNode found) {
    return new SchemaViolationException(
        "expected "
            + expected
            + ", but found "
            + found.getNodeType().name().toLowerCase(Locale.ROOT));
  }

  /** Prints a tree without whitespace, and with properties sorted by name. */
  static String canonical(JsonNode node) {
    var text = new StringBuilder();
    print(node, text);
    return text.toString();
  }

  private static void print(JsonNode node, StringBuilder text) {
    String separator = "";
    if (node.isObject()) {
      text.append('{');
      for (String name : new TreeSet<>(node.propertyNames())) {
        printString(name, text.append(separator));
        print(node.get(name), text.append(':'));
        separator = ",";
      }
      text.append('}');
    } else if (node.isArray()) {
      text.append('[');
      for (JsonNode item : node) {
        print(item, text.append(separator));
        separator = ",";
      }
      text.append(']');
    } else if (node.isString()) {
      printString(node.stringValue(), text);
    } else {
      text.append(node.isNull() ? "null" : node.asString());
    }
  }

  private static void printString(String value, StringBuilder text) {
    text.append('"');
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c < ' ' || Character.isSurrogate(c)) {
        text.append("\\u").append(HexFormat.of().toHexDigits(c));
      } else if (c == '"' || c == '\\') {
        text.append('\\').append(c);
      } else {
        text.append(c);
      }
    }
    text.append('"');
  }

  /** Decodes the text first, because Jackson would also accept UTF-16 and a byte order mark. */
  private static JsonParser open(byte[] json) throws SchemaViolationException {
    try {
      CharBuffer text = UTF_8.newDecoder().decode(ByteBuffer.wrap(json));
      return FACTORY.createParser(ObjectReadContext.empty(), text.array(), 0, text.limit());
    } catch (CharacterCodingException e) {
      throw new SchemaViolationException("the value is not valid JSON: it is not UTF-8");
    }
  }

  /** Omits Jackson's message, which quotes the input. */
  private static SchemaViolationException malformed(JacksonException e) {
    return new SchemaViolationException(
        e instanceof StreamConstraintsException
            ? "the value is nested too deeply, or has a number or name that is too long"
            : "the value is not valid JSON" + position(e));
  }

  private static String position(JacksonException e) {
    var location = e.getLocation();
    return location == null
        ? ""
        : " at line " + location.getLineNr() + ", column " + location.getColumnNr();
  }

  private static void requireOneValue(boolean condition) throws SchemaViolationException {
    if (!condition) {
      throw new SchemaViolationException("expected exactly one JSON value");
    }
  }

  private JsonNode readDocument() throws SchemaViolationException {
    requireOneValue(parser.nextToken() != null);
    JsonNode root = read();
    requireOneValue(parser.nextToken() == null);
    return root;
  }

  private JsonNode read() throws SchemaViolationException {
    nodes.charge(1);
    return switch (parser.currentToken()) {
      case START_OBJECT -> readObject();
      case START_ARRAY -> readArray();
      case VALUE_STRING -> NODES.stringNode(parser.getString());
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> readNumber();
      case VALUE_TRUE, VALUE_FALSE -> NODES.booleanNode(parser.getBooleanValue());
      default -> NODES.nullNode();
    };
  }

  private JsonNode readObject() throws SchemaViolationException {
    nodes.enter();
    ObjectNode object =
        purpose == Purpose.SCHEMA ? new ObjectNode(NODES, new TreeMap<>()) : NODES.objectNode();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      if (name.length() > MAX_NAME_CHARS) {
        throw violation("the name exceeds " + MAX_NAME_CHARS + " characters");
      }
      parser.nextToken();
      if (object.replace(name, read()) != null && purpose != Purpose.SCHEMA) {
        throw violation("the field occurs more than once");
      }
    }
    nodes.exit();
    return object;
  }

  private JsonNode readArray() throws SchemaViolationException {
    nodes.enter();
    ArrayNode array = NODES.arrayNode();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      array.add(read());
    }
    nodes.exit();
    return array;
  }

  private JsonNode readNumber() throws SchemaViolationException {
    if (parser.hasToken(JsonToken.VALUE_NUMBER_INT)
        && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER) {
      return NODES.numberNode(parser.getLongValue());
    }
    BigDecimal number =
        parseNumber(parser.getString())
            .orElseThrow(() -> violation("the number's length or exponent exceeds " + MAX_DIGITS));
    if (number.scale() > 0) {
      return DecimalNode.valueOf(number);
    }
    nodes.chargeBytes(-number.scale());
    if (purpose == Purpose.ENCODING && parser.hasToken(JsonToken.VALUE_NUMBER_FLOAT)) {
      return fractionNode(parser.getString(), number);
    }
    BigInteger integer = number.toBigInteger();
    return integer.bitLength() < Long.SIZE
        ? NODES.numberNode(integer.longValue())
        : NODES.numberNode(integer);
  }

  /** Returns a number without trailing zeros, or empty if it is malformed or too long. */
  static Optional<BigDecimal> parseNumber(String text) {
    try {
      return Optional.of(text)
          .filter(digits -> digits.length() <= MAX_DIGITS)
          .map(BigDecimal::new)
          .filter(number -> Math.abs((long) number.scale()) <= MAX_DIGITS)
          .map(BigDecimal::stripTrailingZeros);
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  private SchemaViolationException violation(String reason) {
    return new SchemaViolationException(
        parser.streamReadContext().pathAsPointer().toString(), reason);
  }
}
