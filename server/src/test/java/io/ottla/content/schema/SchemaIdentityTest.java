package io.ottla.content.schema;

import static io.ottla.content.schema.TestSchemas.avro;
import static io.ottla.content.schema.TestSchemas.protobuf;
import static io.ottla.content.schema.TestSchemas.roundTrip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Texts that the formats' own tools or Confluent's libraries treat as the same schema. */
class SchemaIdentityTest {
  private static final String RULES =
      """
      package check; import 'google/protobuf/descriptor.proto';
      message Rules { optional string text = 1; extensions 100 to max; }
      extend google.protobuf.FieldOptions { optional Rules rules = 50001; }
      extend Rules { optional bool even = 100; }
      """;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          message M { map<string, M> tags = 1; } | message M { repeated tagsEntry tags = 1; \
            message tagsEntry { option map_entry = true; string key = 1; M value = 2; } }
          import 'confluent/meta.proto'; message M { int32 a = 1 [(confluent.field_meta).params = {key: 'connect.type' value: 'int16'}]; } \
            | message M { int32 a = 1 [(confluent.field_meta) = { params: [ { value: 'int16', key: 'connect.type' } ] }]; }
          message M { string s = 1 [json_name = 'café']; }     | message M { string s = 1 [json_name = 'caf\\303\\251']; }
          option java_package = 'é';                           | option java_package = '\\xc3' '\\xa9';
          enum E { ZERO = 0; NONE = -1; }                      | enum E { ZERO = 0; NONE = - 0x1; }
          message M { .map map = 1; } message map {}           | message M { map map = 1; } message map {}
          message M { M.N n = 1; message N {} }                | message M { M . /* c */ N n = 1; message N {} }
          message M { int32 a = 1 [(pii) = true, (x) = {a: 1}]; } | message M { int32 a = 1 [(x)={ a:1 },(pii)=true]; }
          """)
  void protobufTextsAreTheSameSchema(String plain, String other) throws Exception {
    ParsedSchema schema = protobuf(other);

    assertThat(schema.normalForm()).isEqualTo(protobuf(plain).normalForm());
    for (String form : new String[] {schema.serialized(), schema.normalForm()}) {
      assertThat(TestSchemas.parse(SchemaFormat.PROTOBUF, form).normalForm())
          .isEqualTo(schema.normalForm());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "(rules).(even) = true",
        "(check.rules) = {[check.even]: true}",
        "(rules) = {[even]: true}"
      })
  void optionCanBeExtended(String option) throws Exception {
    String text = RULES + "message M { optional int32 n = 1 [" + option + "]; }";

    assertThat(TestSchemas.parse(SchemaFormat.PROTOBUF, text).normalForm())
        .contains("[(check.rules) = {[check.even]: true}]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"(o).default = 'x', (o) = {e: 5}", "(o) = {default: 'x' e: 5}"})
  void optionKeepsItsValue(String options) throws Exception {
    String text =
        """
        import 'google/protobuf/descriptor.proto';
        enum E { ZERO = 0; } message O { string default = 1; E e = 2; }
        extend google.protobuf.FieldOptions { O o = 50001; }
        message M { int32 a = 1 [%s]; }
        """
            .formatted(options);

    assertThat(protobuf(text).normalForm()).contains("[(o) = {default: \"x\", e: 5}]");
  }

  @Test
  void undeclaredOptionIsPartOfTheSchema() throws Exception {
    String text = "message M { string name = 1 [(pii) = true]; }";

    assertThat(protobuf(text).normalForm())
        .isNotEqualTo(protobuf(text.replace("true", "false")).normalForm());
  }

  /** Kafka Connect's converters copy the names of a connector, its database and its table. */
  @ParameterizedTest
  @ValueSource(strings = {"my-db.public.items-01", "10.0.0.1.2024_sales.7-01"})
  void packageMayHaveHyphensAndLeadingDigits(String name) throws Exception {
    ParsedSchema schema = protobuf("package " + name + "; message A { B b = 1; } message B {}");

    assertThat(roundTrip(schema, "{'@type':'" + name + ".B'}")).contains(name + ".B");
    assertThat(TestSchemas.parse(SchemaFormat.PROTOBUF, schema.normalForm()).normalForm())
        .isEqualTo(schema.normalForm());
  }

  @ParameterizedTest
  @ValueSource(strings = {"10.0.0.1.2024_sales", "db.C##USER.Order Details", ".a"})
  void avroNamespaceIsNotChecked(String name) throws Exception {
    String text =
        "{'type':'record','name':'R','namespace':'%s','fields':[{'name':'a','type':'int','default':1}]}"
            .formatted(name);

    assertThat(roundTrip(avro(text), "{}")).isEqualTo("{'a':1}");
  }

  @Test
  void fieldsMayShareTheirJsonName() throws Exception {
    ParsedSchema schema = protobuf("message Row { int32 addr_1 = 1; int32 addr1 = 2; }");

    assertThat(roundTrip(schema, "{'addr1':2}")).isEqualTo("{'addr_1':0,'addr1':2}");
  }

  @Test
  void variantNeedsNoReference() throws Exception {
    ParsedSchema schema =
        protobuf(
            "import 'confluent/type/variant.proto'; message M { confluent.type.Variant v = 1; }");

    assertThat(roundTrip(schema, "{'v':{'value':'AA=='}}"))
        .isEqualTo("{'v':{'metadata':'','value':'AA=='}}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {"'Colour'", "{'type':'Colour'}"})
  void avroReferenceIsTheSameAsItsInlinedForm(String use) throws Exception {
    String colour = "{'type':'enum','name':'Colour','symbols':['RED']}";
    String car = "{'type':'record','name':'Car','fields':[{'name':'paint','type':%s}]}";

    assertThat(
            TestSchemas.parse(SchemaFormat.AVRO, car.formatted(use), "Colour", colour).normalForm())
        .isEqualTo(avro(car.formatted(colour)).normalForm());
  }

  @Test
  void avroNameThatTheNormalFormWouldConfuseIsRejected() {
    String plain = "{'type':'enum','name':'E','symbols':['A']}";
    String user = "{'type':'record','name':'n.R','fields':[{'name':'a','type':'E'}]}";
    String text = "['E', {'type':'enum','name':'n.E','symbols':['B']}, 'n.R']";

    assertThatThrownBy(() -> TestSchemas.parse(SchemaFormat.AVRO, text, "E", plain, "n.R", user))
        .isInstanceOf(InvalidSchemaException.class)
        .hasMessageContaining("n.E");
  }

  @ParameterizedTest
  @ValueSource(strings = {"9007199254740993", "9007199254740993.0", "9.007199254740993e15"})
  void avroDefaultKeepsItsValue(String number) throws Exception {
    String text =
        """
        {'type':'record','name':'R','fields':[{'name':'a','type':'long','default':%s},
          {'name':'b','type':{'type':'array','items':'long'},'default':[%s]}]}
        """
            .formatted(number, number);

    assertThat(roundTrip(avro(text), "{}"))
        .isEqualTo("{'a':9007199254740993,'b':[9007199254740993]}");
  }

  @Test
  void avroDefaultThatWouldBecomeAnIntegerIsRejected() throws Exception {
    String text =
        "{'type':'record','name':'R','fields':[{'name':'a','type':'%s','default':1.00000000000000000001}]}";

    assertThatThrownBy(() -> avro(text.formatted("long")))
        .isInstanceOf(InvalidSchemaException.class)
        .hasMessageContaining("rounded");
    assertThat(roundTrip(avro(text.formatted("double")), "{}")).isEqualTo("{'a':1.0}");
  }

  @Test
  void attributeThatAvroDropsDoesNotMatter() throws Exception {
    assertThat(avro("{'type':'array','items':'string','doc':'Articles'}").normalForm())
        .isEqualTo(avro("{'type':'array','items':'string'}").normalForm());
  }
}
