package io.ottla.content.schema;

import static io.ottla.content.schema.TestSchemas.avro;
import static io.ottla.content.schema.TestSchemas.decode;
import static io.ottla.content.schema.TestSchemas.hex;
import static io.ottla.content.schema.TestSchemas.isValid;
import static io.ottla.content.schema.TestSchemas.json;
import static io.ottla.content.schema.TestSchemas.roundTrip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AvroSchemaTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'long'                                                                           | -64          | 7f
          'string'                                                                         | 'é'          | 04c3a9
          'bytes'                                                                          | '/w=='       | 02ff
          'float'                                                                          | 'NaN'        | 0000c07f
          ['null','string']                                                                | 'a'          | 020261
          ['int','long']                                                                   | 2147483648   | 028080808010
          {'type':'array','items':'long'}                                                  | [3,27]       | 04063600
          {'type':'map','values':'boolean'}                                                | {'a':true}   | 0202610100
          {'type':'bytes','logicalType':'decimal','precision':4,'scale':2}                 | 12.50        | 0404e2
          {'type':'fixed','name':'F','size':3,'logicalType':'decimal','precision':4}       | -2           | fffffe
          """)
  void convertsBetweenPlainJsonAndTheBinaryEncoding(String schema, String value, String bytes)
      throws Exception {
    assertThat(avro(schema).fromJson(json(value))).asHexString().isEqualToIgnoringCase(bytes);
    assertThat(decode(avro(schema), hex(bytes))).isEqualTo(value);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          [SHIPPED,CANCELLED]                       | {'@type':'Shipped','order':'o'}     | 00026f
          [SHIPPED,CANCELLED]                       | {'@type':'Cancelled','order':'o'}   | 02026f
          ['null','string',SHIPPED]                 | {'order':'o'}                       | 04026f
          [SHIPPED,MAP]                             | {'@type':'map','value':{'a':'o'}}   | 02020261026f00
          ['null',MAP]                              | {'@type':'map'}                     | 02020a4074797065066d617000
          ['int',MAP]                               | {'@type':'map','value':{'@type':''}} | 02020a40747970650000
          ['null','double','long']                  | 9007199254740993                    | 048280808080808020
          ['long','double']                         | 5.0                                 | 020000000000001440
          ['float','double']                        | 0.123456789                         | 025f633937dd9abf3f
          ['float','double']                        | {'@type':'float','value':0.5}       | 000000003f
          ['int','long']                            | {'@type':'long','value':1}          | 0202
          ['double',DECIMAL]                        | 0.000000000000000001                | 020201
          ['string','bytes']                        | {'@type':'bytes','value':'/w=='}    | 0202ff
          ['string','double']                       | {'@type':'double','value':'NaN'}    | 02000000000000f87f
          'double'                                  | -0.0                                | 0000000000000080
          DECIMAL                                   | 0.000000000000000000                | 0200
          """)
  void jsonKeepsTheBranchAndTheNumber(String type, String value, String bytes) throws Exception {
    ParsedSchema schema = withNamedTypes(type);

    assertThat(decode(schema, hex(bytes))).isEqualTo(value);
    assertThat(schema.fromJson(json(value))).asHexString().isEqualToIgnoringCase(bytes);
  }

  @Test
  void objectThatFitsSeveralBranchesMustNameItsType() throws Exception {
    ParsedSchema schema = withNamedTypes("[SHIPPED,CANCELLED]");

    assertThatThrownBy(() -> schema.fromJson(json("{'order':'o'}")))
        .hasMessage("the object matches both Shipped and Cancelled: name its type in @type");
    assertThatThrownBy(() -> schema.fromJson(json("{'@type':'Lost','order':'o'}")))
        .hasMessageStartingWith("/@type: expected the full name");
    assertThat(roundTrip(schema, "{'Cancelled':{'order':'o'}}")).contains("'@type':'Cancelled'");
    assertThat(roundTrip(withNamedTypes("[SHIPPED,MAP]"), "{'a':'o'}")).contains("'@type':'map'");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          bytes | decimal                | 5.0000                         | 5.00       | 5.001
          int   | date                   | 1970-01-03                     | 2          | 03.01.1970
          int   | time-millis            | 00:00:01.5                     | 1500       | 00:00:01.0005
          long  | time-micros            | 00:01                          | 60000000   | 25:00
          long  | timestamp-millis       | 1970-01-01T01:00:00.001+01:00  | 1          | 1970-01-01T00:00:00
          long  | timestamp-micros       | 1969-12-31T23:59:59.999999Z    | -1         | 1970-01-01T00:00:00.0000001Z
          long  | timestamp-nanos        | 1970-01-01T00:00:01Z           | 1000000000 | 9999-01-01T00:00:00Z
          long  | local-timestamp-millis | 1970-01-01T00:00:02            | 2000       | 1970-01-01T00:00:00Z
          """)
  void decimalsAndTimesCanBeWrittenAsStrings(
      String type, String logicalType, String text, String number, String invalid)
      throws Exception {
    String declaration =
        "{'type':'%s','logicalType':'%s','precision':4,'scale':2}".formatted(type, logicalType);

    for (String form : List.of("%s", "['null',%s]", "['boolean',%s]")) {
      ParsedSchema schema = avro(form.formatted(declaration));
      assertThat(roundTrip(schema, "'" + text + "'")).isEqualTo(number);
      assertThatThrownBy(() -> schema.fromJson(json("'" + invalid + "'")))
          .isInstanceOf(SchemaViolationException.class)
          .hasMessageNotContaining(invalid);
    }
  }

  private static ParsedSchema withNamedTypes(String type) throws InvalidSchemaException {
    String event = record("{'name':'order','type':'string'}");
    return avro(
        type.replace("SHIPPED", event.replace("'R'", "'Shipped'"))
            .replace("CANCELLED", event.replace("'R'", "'Cancelled'"))
            .replace("MAP", "{'type':'map','values':'string'}")
            .replace(
                "DECIMAL", "{'type':'bytes','logicalType':'decimal','precision':20,'scale':18}"));
  }

  @Test
  void fillsDefaultsAndAcceptsTaggedUnions() throws Exception {
    ParsedSchema schema =
        avro(
            record(
                "{'name':'a','type':'bytes','default':'ÿ'},{'name':'b','type':['null','string'],'default':'x'}"));

    assertThat(roundTrip(schema, "{}")).isEqualTo("{'a':'/w==','b':'x'}");
    assertThat(roundTrip(schema, "{'b':{'string':'y'}}")).isEqualTo("{'a':'/w==','b':'y'}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'int'                                                  | {}                 | /a: the field is required
          'int'                                                  | {'a':1,'b/':2}     | /b~1: R has no such field
          'int'                                                  | {'a':1,'a':2}      | /a: the field occurs more than once
          'int'                                                  | {'a':2147483648}   | /a: the number does not fit into int
          'float'                                                | {'a':1e39}         | /a: the number does not fit into float
          'string'                                               | {'a':'\\ud800'}    | /a: the string contains an unpaired surrogate
          ['null',{'type':'array','items':'int'}]                | {'a':[1,'secret']} | /a/1: expected int, but found string
          {'type':'string','logicalType':'uuid'}                 | {'a':'secret'}     | /a: expected a UUID
          {'type':'bytes','logicalType':'decimal','precision':4} | {'a':1.5}          | /a: the number does not fit into decimal(4, 0)
          """)
  void violationNamesTheField(String type, String value, String message) throws Exception {
    ParsedSchema schema = avro(record("{'name':'a','type':" + type + "}"));

    assertThatThrownBy(() -> schema.fromJson(json(value))).hasMessage(message);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "00 02",
        "00 01 00",
        "02 02 ff",
        "02 01",
        "04 ffffffff1f",
        "06 01 04 02 00",
        "08"
      })
  void rejectsMalformedPayloads(String bytes) throws Exception {
    assertThat(
            isValid(avro("['boolean','string','int',{'type':'array','items':'int'}]"), hex(bytes)))
        .isFalse();
  }

  @Test
  void logicalTypesRestrictValidationButNotDecoding() throws Exception {
    ParsedSchema uuid = avro("{'type':'string','logicalType':'uuid'}");
    ParsedSchema digit = avro("{'type':'bytes','logicalType':'decimal','precision':1}");

    assertThat(isValid(uuid, hex("0261"))).isFalse();
    assertThat(isValid(digit, hex("0261"))).isFalse();
    assertThat(decode(uuid, hex("0261"))).isEqualTo("'a'");
    assertThat(decode(digit, hex("0261"))).isEqualTo("97");
  }

  @Test
  void onlyANamespaceMayHaveHyphens() throws Exception {
    assertThat(roundTrip(avro(record("").replace("R", "my-shop.R")), "{}")).isEqualTo("{}");
    assertThatThrownBy(() -> avro(record("").replace("R", "my-R"))).hasMessageContaining("my-R");
    assertThatThrownBy(() -> avro(record("{'name':'a-b','type':'int'}")))
        .hasMessageContaining("a-b");
    assertThatThrownBy(() -> avro("{'type':'enum','name':'E','symbols':['a-b']}"))
        .hasMessageContaining("a-b");
  }

  @Test
  void resolvesReferences() throws Exception {
    String inner =
        "{'type':'record','name':'x.Inner','fields':[{'name':'n','type':'int','default':7}]}";
    String outer = record("{'name':'a','type':'x.Inner'}");

    ParsedSchema union =
        TestSchemas.parse(SchemaFormat.AVRO, "['null','R']", "x.Inner", inner, "R", outer);

    assertThat(roundTrip(union, "{'a':{}}")).isEqualTo("{'a':{'n':7}}");
    assertThatThrownBy(() -> avro(outer)).hasMessageContaining("x.Inner is not defined");
  }

  @Test
  void addedFieldNeedsAValidDefault() throws Exception {
    ParsedSchema writer = avro(record(""));

    assertThat(avro(record("{'name':'a','type':'int','default':1}")).incompatibilities(writer))
        .isEmpty();
    assertThat(avro(record("{'name':'a','type':'int','default':null}")).incompatibilities(writer))
        .singleElement()
        .asString()
        .contains("R.a", "default");
  }

  @Test
  void decimalMustKeepItsScale() throws Exception {
    String decimal = "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}";

    assertThat(avro(decimal).incompatibilities(avro(decimal.replace('9', '8')))).isEmpty();
    assertThat(avro(decimal).incompatibilities(avro(decimal.replace('2', '3')))).hasSize(1);
  }

  private static String record(String fields) {
    return "{'type':'record','name':'R','fields':[" + fields + "]}";
  }
}
