package io.ottla.content.schema;

import static io.ottla.content.schema.TestSchemas.avro;
import static io.ottla.content.schema.TestSchemas.hex;
import static io.ottla.content.schema.TestSchemas.isValid;
import static io.ottla.content.schema.TestSchemas.json;
import static io.ottla.content.schema.TestSchemas.jsonSchema;
import static io.ottla.content.schema.TestSchemas.protobuf;
import static io.ottla.content.schema.TestSchemas.quoted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Small inputs on which the unguarded libraries exhaust the heap, the stack or the processor. */
class HostileSchemasTest {
  @Test
  void patternDoesNotBacktrack() {
    assertViolation(
        () -> jsonSchema("{'pattern':'^(.*a){20}$'}").validate(json("'" + "a".repeat(40) + "!'")),
        "does not match");
  }

  @Test
  void backtrackingIsCountedEvenIfItReadsNoText() {
    ByteBuffer text = json("'" + "a".repeat(40) + "!'");

    for (String pattern :
        List.of(
            "^(?!b)(.*a){20}$",
            "(?:|)".repeat(60) + "(?!)",
            "$" + "(?:a?|b?)".repeat(60) + "(?!)",
            "^?".repeat(60) + "(?!)")) {
      assertViolation(
          () -> jsonSchema("{'pattern':'" + pattern + "'}").validate(text), "too complex");
    }
  }

  @Test
  void backtrackingDoesNotRecurseAlongALongText() {
    assertViolation(
        () ->
            jsonSchema("{'pattern':'^(?!b)(a|b)*$'}")
                .validate(json("'" + "a".repeat(100_000) + "'")),
        "500 characters");
  }

  @Test
  void patternIsLimitedByItsExpandedSizeAndItsInput() {
    assertInvalid(() -> jsonSchema("{'pattern':'((a{1000}){1000}){1000}'}"), "too large");
    assertInvalid(
        () -> jsonSchema("{'patternProperties':{'((a{1000}[(]){1000}\\\\(){1000}':{}}}"),
        "too large");
    assertInvalid(
        () -> jsonSchema("{'allOf':[" + joined(1000, i -> "{'pattern':'a{1000}" + i + "'}") + "]}"),
        "too complex");
    assertViolation(
        () -> jsonSchema("{'pattern':'a{1000}b'}").validate(json("'" + "a".repeat(100_000) + "'")),
        "too complex");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://127.0.0.1:1/a",
        "file:///etc/passwd",
        "classpath:draft-07/schema",
        "http://json-schema.org/../logback.xml"
      })
  void nothingOutsideTheReferencesIsLoaded(String address) {
    String modern = "{'$schema':'https://json-schema.org/draft/2020-12/schema',";

    assertInvalid(
        () -> jsonSchema("{'$ref':'" + address + "'}"), "not among the schema's references");
    assertInvalid(
        () -> jsonSchema(modern + "'$dynamicRef':'" + address + "'}"),
        "not among the schema's references");
    assertInvalid(() -> jsonSchema("{'not':{'$schema':'" + address + "'}}"), "$schema must name");
    assertInvalid(() -> protobuf("import '" + address + "';"), "not among the schema's references");
  }

  @Test
  void referencesCannotLoopOrMultiply() {
    String doubling =
        joined(
            40,
            i ->
                "'d%s':{'allOf':[{'$ref':'#/$defs/d%s'},{'$ref':'#/$defs/d%<s'}]}"
                    .formatted(i, i + 1));
    String perLevel = "{'items':{'allOf':[{'$ref':'#'},{'$ref':'#'}]}}";
    String dynamic =
        "{'$schema':'https://json-schema.org/draft/2019-09/schema','$recursiveRef':'#'}";

    assertInvalid(() -> jsonSchema("{'$ref':'#'}"), "refers to itself");
    assertInvalid(
        () -> jsonSchema("{'$ref':'#/$defs/d0','$defs':{" + doubling + ",'d40':{}}}"),
        "too complex");
    assertViolation(
        () -> jsonSchema(perLevel).validate(json("[".repeat(40) + "]".repeat(40))), "too complex");
    assertViolation(() -> jsonSchema(dynamic).validate(json("1")), "too complex");
    assertViolation(
        () -> jsonSchema(dynamic).validate(json("1" + " ".repeat(100_000))), "levels deep");
    assertInvalid(
        () -> TestSchemas.parse(SchemaFormat.PROTOBUF, "import 'a';", "a", "import 'a';"),
        "imports itself");
  }

  @Tag("soak")
  @Test
  void longChainsOfNamesDoNotOverflowTheStack() throws Exception {
    String definitions =
        joined(2000, i -> "'d%s':{'items':{'$ref':'#/$defs/d%s'}}".formatted(i, i + 1));
    String chain = "{'$ref':'#/$defs/d0','$defs':{" + definitions + ",'d2000':{'type':'null'}}}";
    String records =
        "["
            + joined(
                2000,
                i ->
                    "{'type':'record','name':'R%s','fields':[{'name':'a','type':'R%s'}]}"
                        .formatted(i, (i + 1) % 2000))
            + "]";

    assertThat(jsonSchema(chain).incompatibilities(jsonSchema(chain.replace("null", "string"))))
        .singleElement()
        .asString()
        .contains("cannot be shown");
    assertInvalid(() -> avro(records), "used before the end of their declarations");
  }

  @Tag("soak")
  @Test
  void avroParserDoesNotTakeQuadraticTime() {
    String chain =
        joined(
            2000,
            i ->
                "{'type':'record','name':'R%s','fields':[{'name':'a','type':'R%s'}]}"
                    .formatted(i, Math.max(0, i - 1)));
    String aliases = joined(101, i -> "'a" + i + "'");

    assertInvalid(() -> avro("[" + chain + "]"), "too complex");
    assertInvalid(
        () -> avro("{'type':'fixed','name':'F','size':1,'aliases':[" + aliases + "]}"),
        "100 aliases");
  }

  @Tag("soak")
  @Test
  void uniqueItemsWithstandsHashCollisions() {
    String colliding =
        joined(
            30_000,
            i ->
                "'"
                    + Integer.toBinaryString(32_768 + i % 29_999)
                        .replace("0", "Aa")
                        .replace("1", "BB")
                    + "'");

    assertViolation(
        () -> jsonSchema("{'uniqueItems':true}").validate(json("[" + colliding + "]")),
        "duplicate items");
  }

  @Test
  void numbersAreLimited() {
    assertInvalid(() -> jsonSchema("{'multipleOf':1e-999999999}"), "exponent");
    assertViolation(() -> jsonSchema("{'multipleOf':3}").validate(json("1e999999999")), "exponent");
  }

  @Test
  void smallAvroValueCannotExpandWithoutLimit() throws Exception {
    ParsedSchema doubling = avro(doublingRecords(40, "null"));
    ParsedSchema list =
        avro(
            "{'type':'record','name':'L','fields':[{'name':'next','type':['null','L'],'default':{}}]}");

    assertViolation(() -> doubling.toJson(hex("")), "too complex");
    assertViolation(
        () -> avro("{'type':'array','items':'null'}").toJson(hex("808080800700")), "too complex");
    assertViolation(() -> avro("'string'").toJson(hex("808080800700")), "invalid length");
    assertViolation(() -> list.toJson(hex("02".repeat(100_000))), "levels deep");
    assertViolation(() -> list.fromJson(json("{}")), "levels deep");
  }

  @Tag("soak")
  @Test
  void decodedValueIsLimited() {
    String name = "n".repeat(200);
    String records =
        "{'type':'array','items':{'type':'record','name':'R','fields':[{'name':'"
            + name
            + "','type':'int'}]}}";
    String messages = "message M { repeated M m = 1; int32 " + name + " = 2; }";

    assertViolation(
        () -> avro(records).toJson(hex("808008" + "8000".repeat(65_536) + "00")),
        "exceeds 8388608 bytes");
    assertViolation(
        () -> protobuf(messages).toJson(hex("00" + "0a00".repeat(70_000))),
        "exceeds 8388608 bytes");
  }

  @Test
  void avroIncompatibilityIsReportedOnceInsteadOfOncePerPath() throws Exception {
    Schema reader = new Schema.Parser().parse(quoted(doublingRecords(10, "int")));
    Schema writer = new Schema.Parser().parse(quoted(doublingRecords(10, "string")));

    assertThat(
            SchemaCompatibility.checkReaderWriterCompatibility(reader, writer)
                .getResult()
                .getIncompatibilities())
        .hasSize(1 << 10);
    assertThat(
            avro(doublingRecords(40, "int")).incompatibilities(avro(doublingRecords(40, "string"))))
        .hasSize(1);
  }

  @Test
  void depthIsCheckedBeforeALibraryRecurses() {
    assertInvalid(
        () -> protobuf("message A { /* } */".repeat(10_000) + "}".repeat(10_000)), "levels deep");
    assertInvalid(() -> protobuf("message A { " + "map<".repeat(10_000)), "levels deep");
    assertInvalid(() -> protobuf("option (a)" + ".a".repeat(10_000) + " = 1;"), "option");
    assertInvalid(() -> avro("[".repeat(10_000)), "levels deep");
    assertInvalid(() -> jsonSchema("{'not':".repeat(10_000)), "levels deep");
    assertViolation(() -> jsonSchema("{}").validate(json("[".repeat(10_000))), "levels deep");
  }

  @Test
  void depthIncludesTheContentsOfAny() throws Exception {
    ParsedSchema schema =
        protobuf("import 'google/protobuf/any.proto'; message M { google.protobuf.Any any = 2; }");
    Any nested = Any.getDefaultInstance();
    for (int i = 0; i < 500; i++) {
      nested = Any.pack(nested);
    }
    // An Any keeps its contents in field 2, so it is also an encoding of M.
    ByteBuffer payload =
        ByteString.copyFrom(new byte[1]).concat(nested.toByteString()).asReadOnlyByteBuffer();

    assertViolation(() -> schema.toJson(payload), "too complex");
  }

  @Test
  void sizesOfSchemasAreLimited() {
    String[] references = IntStream.range(0, 202).mapToObj(String::valueOf).toArray(String[]::new);

    assertInvalid(
        () -> jsonSchema("{}" + " ".repeat(SchemaSource.MAX_TEXT_BYTES)), "exceeds 262144 bytes");
    assertInvalid(() -> TestSchemas.parse(SchemaFormat.JSON, "{}", references), "more than 100");
    assertInvalid(
        () ->
            TestSchemas.parse(
                SchemaFormat.JSON, "{}", "a", " ".repeat(SchemaSource.MAX_TOTAL_BYTES)),
        "exceed 1048576 bytes");
    assertInvalid(() -> protobuf("package " + "a".repeat(100_000) + ";"), "name exceeds");
    assertInvalid(
        () ->
            avro("{'type':'fixed','size':1,'name':'F','namespace':'" + "a".repeat(100_000) + "'}"),
        "name exceeds");
  }

  @Tag("soak")
  @Test
  void schemaMustFitIntoTheCache() {
    String fields = joined(12_000, i -> "'" + i + "':{'type':'null'}");
    String reference = "{'properties':{" + fields + "}}" + " ".repeat(700_000);
    String root = "{'allOf':[{'$ref':'r'}," + joined(20_000, _ -> "{}") + "]}";

    assertInvalid(
        () -> TestSchemas.parse(SchemaFormat.JSON, root, "r", reference), "bytes of memory");
  }

  /** Any exception other than a violation fails this test. */
  @Tag("soak")
  @ParameterizedTest
  @EnumSource
  void damagedPayloadIsEitherRejectedOrReadable(SchemaFormat format) throws Exception {
    ParsedSchema schema = SampleOrder.schema(format);
    byte[] original = schema.fromJson(json(SampleOrder.VALUE));
    var random = new Random(1);
    for (int round = 0; round < 2000; round++) {
      byte[] payload = original.clone();
      random
          .ints(2, 0, payload.length)
          .forEach(position -> payload[position] = (byte) random.nextInt());

      if (isValid(schema, ByteBuffer.wrap(payload))) {
        assertThat(schema.fromJson(ByteBuffer.wrap(schema.toJson(ByteBuffer.wrap(payload)))))
            .isNotEmpty();
      }
    }
  }

  /** Returns a record with 2 to the power of {@code levels} paths to its first field's field. */
  private static String doublingRecords(int levels, String leaf) {
    String declarations =
        joined(
            levels - 1,
            i ->
                "{'name':'f%s','type':{'type':'record','name':'R%<s','fields':[{'name':'a','type':'R%s'},{'name':'b','type':'R%<s'}]}}"
                    .formatted(i + 1, i));
    String first =
        "{'name':'f0','type':{'type':'record','name':'R0','fields':[{'name':'a','type':'"
            + leaf
            + "'}]}}";
    return "{'type':'record','name':'Top','fields':["
        + first
        + ",{'name':'g','type':'R0'},"
        + declarations
        + "]}";
  }

  private static String joined(int count, IntFunction<String> item) {
    return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(","));
  }

  private static void assertInvalid(ThrowingCallable call, String message) {
    assertThatThrownBy(call)
        .isInstanceOf(InvalidSchemaException.class)
        .hasMessageContaining(message);
  }

  private static void assertViolation(ThrowingCallable call, String message) {
    assertThatThrownBy(call)
        .isInstanceOf(SchemaViolationException.class)
        .hasMessageContaining(message);
  }
}
