package io.ottla.content.schema;

import static io.ottla.content.schema.TestSchemas.decode;
import static io.ottla.content.schema.TestSchemas.hex;
import static io.ottla.content.schema.TestSchemas.json;
import static io.ottla.content.schema.TestSchemas.protobuf;
import static io.ottla.content.schema.TestSchemas.roundTrip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.Type;
import com.google.type.DateTime;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtobufSchemaTest {
  private static final String IMPORTS =
      """
      import 'google/protobuf/any.proto'; import 'google/protobuf/struct.proto';
      import 'google/protobuf/timestamp.proto'; import 'google/protobuf/wrappers.proto';
      import 'google/type/date.proto'; import 'confluent/type/decimal.proto';
      """;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          int32                      | 0                                    | 1.5
          int64                      | '-1'                                 | '1e999999999'
          uint64                     | '18446744073709551615'               | -1
          float                      | 'NaN'                                | 1e39
          bytes                      | 'AAEC'                               | 'secret!'
          string                     | 'é<='                                | 1
          E                          | 'ONE'                                | 'secret'
          E                          | 7                                    | true
          repeated sint32            | [1,-1]                               | [null]
          map<bool, M>               | {'true':{'a_b':{}}}                  | {'yes':{}}
          google.protobuf.Timestamp  | '2020-01-02T03:04:05Z'               | 'secret'
          google.protobuf.Int32Value | 0                                    | {}
          google.protobuf.Struct     | {'a':[null,true]}                    | 'secret'
          google.protobuf.Any        | {'@type':'x/M'}                      | {'@type':'x/secret'}
          google.type.Date           | {'year':1,'month':2,'day':3}         | {'week':1}
          confluent.type.Decimal     | {'value':'','precision':1,'scale':2} | 1
          """)
  void usesTheStandardJsonMapping(String type, String valid, String invalid) throws Exception {
    ParsedSchema schema =
        protobuf(IMPORTS + "message M { " + type + " a_b = 1; } enum E { ZERO = 0; ONE = 1; }");

    assertThat(roundTrip(schema, "{'aB':" + valid + "}")).isEqualTo("{'a_b':" + valid + "}");
    assertThatThrownBy(() -> schema.fromJson(json("{'a_b':" + invalid + "}")))
        .hasMessageStartingWith("/a_b")
        .hasMessageNotContaining("secret");
  }

  @Test
  void readsOctalNumbers() throws Exception {
    assertThat(parse("message M { optional double a010 = 010 [default = 1e-010]; }").normalForm())
        .contains("a010 = 8 [default = 1.0E-10]");
  }

  @Test
  void messageIndexesSelectTheType() throws Exception {
    ParsedSchema schema =
        protobuf(
            "message A { int32 a = 1; } message B { map<int32, int32> m = 2; message C { int32 c ="
                + " 1; } }");

    assertThat(schema.fromJson(json("{'a':150}"))).asHexString().isEqualTo("00089601");
    assertThat(decode(schema, hex("0202"))).isEqualTo("{'@type':'B','m':{}}");
    assertThat(decode(schema, hex("040202 0801")))
        .as("counting the map entry")
        .isEqualTo("{'@type':'B.C','c':1}");
    assertThat(decode(schema, hex("040200 0801")))
        .as("not counting it")
        .isEqualTo("{'@type':'B.C','c':1}");
    assertThatThrownBy(() -> schema.toJson(hex("0204"))).hasMessageContaining("message indexes");
  }

  @ParameterizedTest
  @CsvSource({"int32, 000800", "string, 000a00", "float, 000d00000000", "optional int32, 00"})
  void emptyMessageSpellsOutADefaultUnlessThatChangesItsMeaning(String type, String expected)
      throws Exception {
    ParsedSchema schema = protobuf("message A { " + type + " a = 1; }");

    assertThat(schema.fromJson(json("{}"))).asHexString().isEqualToIgnoringCase(expected);
    assertThat(decode(schema, hex(expected))).isEqualTo(decode(schema, hex("00")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          message A { bool a = 1; } message B { bool a = 1; } | {'@type':'A','a':true}   | 000801
          message A { bool a = 1; } message B { bool a = 1; } | {'@type':'B','a':true}   | 02020801
          message A { B b = 2; } message B { bool a = 1; }    | {'b':{'a':true}}         | 0012020801
          message A { B b = 2; } message B { bool a = 1; }    | {'@type':'B','a':true}   | 02020801
          message A { message B { bool a = 1; } }             | {'@type':'A.B','a':true} | 0400000801
          message A { double a = 1; }                         | {'a':-0.0}               | 00090000000000000080
          message A { bool a = 1; }                           | {'a':true,'@unknown':'EAI='} | 0008011002
          message A { google.protobuf.NullValue a = 1; }      | {'a':1}                  | 000801
          """)
  void jsonKeepsTheMessageAndItsContent(String messages, String value, String bytes)
      throws Exception {
    ParsedSchema schema = protobuf(IMPORTS + messages);

    assertThat(decode(schema, hex(bytes))).isEqualTo(value);
    assertThat(schema.fromJson(json(value))).asHexString().isEqualToIgnoringCase(bytes);
  }

  @Test
  void typeMayBeAUrlButMustBeInTheFile() throws Exception {
    ParsedSchema schema = protobuf(IMPORTS + "package p; message A { bool a = 1; }");

    assertThat(roundTrip(schema, "{'@type':'type.googleapis.com/p.A','a':true}"))
        .isEqualTo("{'a':true}");
    assertThatThrownBy(() -> schema.fromJson(json("{'@type':null}")))
        .hasMessageStartingWith("/@type");
    assertThatThrownBy(() -> schema.fromJson(json("{'@type':'google.type.Date'}")))
        .hasMessage(
            "/@type: expected the full name of a message that the schema declares, such as p.A");
  }

  @ParameterizedTest
  @CsvSource({"FieldMask, 000a080a066c696e655f31", "Value, 000a00"})
  void wellKnownTypeThatJsonWouldChangeIsNotDecoded(String type, String bytes) throws Exception {
    ParsedSchema schema =
        protobuf(
            IMPORTS
                + "import 'google/protobuf/field_mask.proto'; message M { google.protobuf."
                + type
                + " a = 1; }");

    schema.validate(hex(bytes));
    assertThatThrownBy(() -> schema.toJson(hex(bytes))).hasMessageContaining("no JSON form");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          Timestamp | '2027-02-30T00:00:00Z'
          Timestamp | '27-1-2T1:1:1Z'
          Timestamp | '2027-01-02T10:15:30+99:99'
          Timestamp | '2027-01-02T10:15:30.1234567891Z'
          Timestamp | ['2027-01-02T10:15:30Z']
          Duration  | '1.0000000001s'
          FieldMask | 7
          Value     | [1e399]
          Struct    | {'a':'\\ud800'}
          """)
  void wellKnownTypeThatWouldBeStoredAsAnotherValueIsRejected(String type, String value)
      throws Exception {
    ParsedSchema schema =
        protobuf(
            IMPORTS
                + "import 'google/protobuf/field_mask.proto'; import"
                + " 'google/protobuf/duration.proto';"
                + "message M { google.protobuf.%s a = 1; }".formatted(type));

    assertThatThrownBy(() -> schema.fromJson(json("{'a':" + value + "}")))
        .hasMessage("/a: expected the JSON form of google.protobuf." + type);
  }

  @Test
  void timestampMayHaveAnOffsetAndNanoseconds() throws Exception {
    ParsedSchema schema = protobuf(IMPORTS + "message M { google.protobuf.Timestamp a = 1; }");

    assertThat(roundTrip(schema, "{'a':'2028-02-29T10:15:30.123456789+09:00'}"))
        .isEqualTo("{'a':'2028-02-29T01:15:30.123456789Z'}");
  }

  @Test
  void confluentDecimalCanBeWrittenAsAString() throws Exception {
    ParsedSchema schema = protobuf(IMPORTS + "message M { confluent.type.Decimal a = 1; }");

    assertThat(roundTrip(schema, "{'a':'12.50'}"))
        .isEqualTo("{'a':{'value':'BOI=','precision':4,'scale':2}}");
  }

  @Test
  void payloadWithoutIndexesIsReadableButNotValid() throws Exception {
    ParsedSchema schema = protobuf("message A { int32 a = 1; }");

    assertThat(decode(schema, hex("0801"))).isEqualTo("{'a':1}");
    assertThatThrownBy(() -> schema.validate(hex("0801")))
        .hasMessageContaining("indexes are missing");
  }

  @ParameterizedTest
  @CsvSource({
    "00, /a: the field is required",
    "000801, /a: the field is not encoded as string",
    "000a01ff, /a: the string is not",
    "000a05, /a: the Protobuf encoding",
    "000a001200, /b/0/a: the field is required"
  })
  void violationNamesTheField(String bytes, String message) throws Exception {
    ParsedSchema schema =
        TestSchemas.parse(
            SchemaFormat.PROTOBUF, "message M { required string a = 1; repeated M b = 2; }");

    assertThatThrownBy(() -> schema.validate(hex(bytes))).hasMessageStartingWith(message);
  }

  @Tag("soak")
  @Test
  void textIsTheSameSchemaAsTheDescriptorFromProtoc() throws Exception {
    for (Message message :
        List.of(
            Struct.getDefaultInstance(),
            Type.getDefaultInstance(),
            DateTime.getDefaultInstance(),
            DescriptorProtos.FileDescriptorSet.getDefaultInstance())) {
      FileDescriptor file = message.getDescriptorForType().getFile();
      ParsedSchema compiled =
          parse(Base64.getEncoder().encodeToString(file.toProto().toByteArray()));

      assertThat(parse(readFromJarOf(message, file.getName())).normalForm())
          .isEqualTo(compiled.normalForm());
      assertThat(parse(compiled.text()).normalForm()).isEqualTo(compiled.normalForm());
    }
  }

  /** Avoids the class path, on which Wire has older versions of the same files. */
  private static String readFromJarOf(Message message, String name) throws Exception {
    URI location = message.getClass().getProtectionDomain().getCodeSource().getLocation().toURI();
    try (FileSystem jar = FileSystems.newFileSystem(Path.of(location))) {
      return Files.readString(jar.getPath(name));
    }
  }

  @Test
  void validationAndCompatibilityFollowImports() throws Exception {
    String text = "import 'i.proto'; message M { optional I i = 1; }";
    ParsedSchema narrow =
        TestSchemas.parse(
            SchemaFormat.PROTOBUF,
            text,
            "i.proto",
            protobuf("message I { int32 n = 1; }").serialized());
    ParsedSchema wide =
        TestSchemas.parse(
            SchemaFormat.PROTOBUF, text, "i.proto", "message I { optional int64 n = 1; }");

    assertThat(roundTrip(narrow, "{'i':{'n':1}}")).isEqualTo("{'i':{'n':1}}");
    assertThat(wide.incompatibilities(narrow)).isEmpty();
    assertThat(narrow.incompatibilities(wide))
        .containsExactly("I.n: the reader's int32 cannot hold each value of the writer's int64");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          message M { int32 a = 1; int32 b = 1; }  | already been used
          message M { reserved 1; int32 a = 1; }   | reserved
          message M { X a = 1; }                   | not defined
          message M { map<float, M> a = 1; }       | key must be
          message M { int32 a = 1 [x = 1]; }       | option is invalid
          message M { int32 a = 19000; }           | reserved
          message M { oneof o {} }                 | must have a field
          enum E { reserved 1; A = 0; B = 1; }     | reserved
          enum E { A = 1; }                        | must be 0
          message M {                              | unexpected end
          """)
  void rejectsWhatProtocRejects(String text, String message) {
    assertThatThrownBy(() -> protobuf(text))
        .isInstanceOf(InvalidSchemaException.class)
        .hasMessageContaining(message);
  }

  private static ParsedSchema parse(String text) throws InvalidSchemaException {
    return ParsedSchema.parse(new SchemaSource(SchemaFormat.PROTOBUF, text, Map.of()));
  }
}
