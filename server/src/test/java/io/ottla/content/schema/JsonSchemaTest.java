package io.ottla.content.schema;

import static io.ottla.content.schema.TestSchemas.decode;
import static io.ottla.content.schema.TestSchemas.isValid;
import static io.ottla.content.schema.TestSchemas.json;
import static io.ottla.content.schema.TestSchemas.jsonSchema;
import static io.ottla.content.schema.TestSchemas.roundTrip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class JsonSchemaTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'type':'integer'}                          | 1.0              | 1.5
          {'type':['integer','number'],'maximum':1}   | 0.5              | 1.5
          {'multipleOf':2}                            | 9007199254740994 | 9007199254740993
          {'enum':[{'a':1,'b':2}]}                    | {'b':2.0,'a':1}  | {'a':1}
          {'uniqueItems':true}                        | [1,'1']          | [1,1.0]
          {'type':'string','format':'email','false':1}| 'a'              | 1
          {'type':'string','maxLength':99999999999}   | 'a'              | 1
          {'pattern':'^\\\\u00e9\\\\s[^\\\\S]$'}      | 'é\\u00a0 '      | 'é a'
          {'pattern':'^([a-z]{1,63}[.]){1,9}[a-z]+$'} | 'a.b'            | 'a..b'
          {'pattern':'^\\\\ud83d\\\\ude00$'}          | '😀'             | 'a'
          {'pattern':'\\\\p{Script=Greek}'}           | 'α'              | 'a'
          {'items':{'$ref':'#'},'type':'array'}       | [[[]]]           | [[[1]]]
          {}                                          | 1                | 1 2
          """)
  void validates(String schema, String valid, String invalid) throws Exception {
    assertThat(roundTrip(jsonSchema(schema), valid)).isEqualTo(valid);
    assertThat(isValid(jsonSchema(schema), json(invalid))).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'required':['b']}                                           | /b
          {'additionalProperties':false}                               | /a
          {'properties':{'a':{'items':{'const':1}}}}                   | /a/0
          {'oneOf':[{'type':'null'},{'properties':{'a':{'enum':[1]}}}]}| /a
          """)
  void violationNamesTheFieldButNotItsValue(String schema, String pointer) {
    assertThatThrownBy(() -> jsonSchema(schema).validate(json("{'a':['secret']}")))
        .hasMessageStartingWith(pointer + ": ")
        .hasMessageNotContaining("secret");
  }

  @Test
  void violationComesFromTheBranchWithTheRightType() {
    String decimal = "{'anyOf':[{'type':'number'},{'type':'string','pattern':'^[0-9]+$'}]}";

    assertThatThrownBy(() -> jsonSchema(decimal).validate(json("'1E+3'")))
        .hasMessageContaining("does not match");
  }

  @Test
  void decodingChecksOnlyTheSyntaxAndGivesOneLine() throws Exception {
    assertThat(decode(jsonSchema("false"), json(" [1,\n2]\r\n"))).isEqualTo("[1, 2]");
    assertThatThrownBy(() -> decode(jsonSchema("true"), json("secret")))
        .hasMessageContaining("not valid JSON")
        .hasMessageNotContaining("secret");
    assertThatThrownBy(() -> decode(jsonSchema("true"), json("['a\nb']")))
        .hasMessageContaining("not valid JSON");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{",
        "1",
        "{'type':'text'}",
        "{'$ref':'#/missing'}",
        "{'$ref':'#/x','x':{'multipleOf':0}}"
      })
  void rejectsInvalidSchemas(String schema) {
    assertThatThrownBy(() -> jsonSchema(schema)).isInstanceOf(InvalidSchemaException.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "(?!x){2}{2}",
        "(?!x)\\\\R",
        "(?!x",
        "(?<=a+b*)c",
        "(?<!(?:a{1,}))c",
        "(?i)a",
        "(a)\\\\1",
        "a{1001}",
        "(a{100}){100}"
      })
  void unsupportedPatternPreventsOnlyValidation(String pattern) throws Exception {
    ParsedSchema schema = jsonSchema("{'pattern':'" + pattern + "'}");

    assertThat(schema.validationObstacle()).isPresent();
    assertThat(isValid(schema, json("1"))).isFalse();
    assertThat(decode(schema, json("1"))).isEqualTo("1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ref",
        "./ref.json",
        "../types/ref.yaml",
        "https://example.com/ref",
        "urn:ref",
        "classpath:draft-07/schema"
      })
  void validationAndCompatibilityFollowReferences(String name) throws Exception {
    for (String id : List.of("", "'$id':'Order',", "'$id':'https://example.org/a/b.json',")) {
      String text = "{" + id + "'items':{'$ref':'" + name + "'}}";
      ParsedSchema integers =
          TestSchemas.parse(SchemaFormat.JSON, text, name, "{'type':'integer'}");
      ParsedSchema numbers = TestSchemas.parse(SchemaFormat.JSON, text, name, "{'type':'number'}");

      numbers.validate(json("[1.5]"));
      assertThat(isValid(integers, json("[1.5]"))).isFalse();
      assertThat(numbers.incompatibilities(integers)).isEmpty();
      assertThat(integers.incompatibilities(numbers)).hasSize(1);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'type':'string'}                                                  | {'const':'a'}
          {'enum':[1,2]}                                                     | {'enum':[1]}
          {'minimum':1}                                                      | {'exclusiveMinimum':1}
          {'required':['a']}                                                 | {'required':['a','b']}
          {'oneOf':[{'type':'null'},{'type':'string'}]}                      | {'type':'string'}
          {'items':{'$ref':'#'},'maxItems':2}                                | {'items':{'$ref':'#'},'maxItems':1}
          {'properties':{'a':{'type':'null'}},'additionalProperties':false}  | {'additionalProperties':false}
          """)
  void wideningIsCompatibleAndNarrowingIsNot(String wide, String narrow) throws Exception {
    assertThat(jsonSchema(wide).incompatibilities(jsonSchema(narrow))).isEmpty();
    assertThat(jsonSchema(narrow).incompatibilities(jsonSchema(wide))).hasSize(1);
  }

  @Test
  void referenceWithoutADraftHasThatOfTheSchema() throws Exception {
    String text = "{'$schema':'https://json-schema.org/draft/2020-12/schema','$ref':'r'}";

    ParsedSchema schema =
        TestSchemas.parse(SchemaFormat.JSON, text, "r", "{'prefixItems':[false]}");

    assertThat(isValid(schema, json("[1]"))).isFalse();
  }

  static Stream<Arguments> patternsWithLookaroundOrEmoji() {
    return Stream.of(
        // Pydantic's Decimal, without and with max_digits
        Arguments.of("^(?!^[-+.]*$)[+-]?0*\\d*\\.?\\d*$", "-12.50", "+."),
        Arguments.of(
            "^(?!^[-+.]*$)[+-]?0*(?:\\d{0,3}|(?=[\\d.]{1,6}0*$)\\d{0,3}\\.\\d{0,2}0*$)",
            "123.45",
            "-"),
        // Zod's hostname, duration and emoji
        Arguments.of(
            "^(?=.{1,253}\\.?$)[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?(?:\\.[a-zA-Z0-9](?:[-0-9a-zA-Z]{0,61}[0-9a-zA-Z])?)*\\.?$",
            "a.".repeat(126) + "a",
            "a.".repeat(127) + "a"),
        Arguments.of(
            "^P(?:(\\d+W)|(?!.*W)(?=\\d|T\\d)(\\d+Y)?(\\d+M)?(\\d+D)?(T(?=\\d)(\\d+H)?(\\d+M)?(\\d+([.,]\\d+)?S)?)?)$",
            "P1DT2.5S",
            "P1DT"),
        Arguments.of(
            "^(?=[\\s\\S]*[\\p{Extended_Pictographic}\\p{Regional_Indicator}\\u20E3])[\\p{Extended_Pictographic}\\p{Emoji_Component}]+$",
            "🇩🇪",
            "12"),
        Arguments.of(
            "^(\\p{Extended_Pictographic}|\\p{Emoji_Component})+$", "😀".repeat(250), "😀a"),
        // What Java's syntax reads differently
        Arguments.of("(?<!a)b$", "cb", "cb\\n"),
        Arguments.of("(?<=^.)b+", "😀b", "aab"),
        Arguments.of("^(?=.)e\\b", "e\u0301", "ea"),
        Arguments.of("^(?=.)e\\B", "ea", "e\u0301"),
        Arguments.of("^(?=.)[a&&b]\\x41{😀+\\p{Script=Greek}$", "&A{😀😀α", "cA{😀α"));
  }

  @ParameterizedTest
  @MethodSource("patternsWithLookaroundOrEmoji")
  void matchesPatternsOfCommonGenerators(String pattern, String valid, String invalid)
      throws Exception {
    ParsedSchema schema = jsonSchema("{'pattern':'" + pattern.replace("\\", "\\\\") + "'}");

    assertThat(schema.validationObstacle()).isEmpty();
    schema.validate(json("'" + valid + "'"));
    assertThatThrownBy(() -> schema.validate(json("'" + invalid + "'")))
        .hasMessageContaining("does not match");
  }

  @Test
  void tupleImpliesTheDraftThatHasIt() throws Exception {
    ParsedSchema schema =
        jsonSchema(
            "{'properties':{'pair':{'prefixItems':[{'type':'string'},{'type':'integer'}]}}}");

    assertThat(isValid(schema, json("{'pair':['a',1]}"))).isTrue();
    assertThat(isValid(schema, json("{'pair':[1,'a']}"))).isFalse();
  }

  @Test
  void titleCanChangeDespiteAnUnsupportedPattern() throws Exception {
    String text = "{'title':'old','properties':{'a':{}},'patternProperties':{'(?i)x':{}}}";

    assertThat(jsonSchema(text.replace("old", "new")).incompatibilities(jsonSchema(text)))
        .isEmpty();
  }

  @Test
  void taggedUnionCanGetAnotherBranch() throws Exception {
    String branch = "{'type':'object','required':['kind'],'properties':{'kind':{'const':1}}}";
    String two = branch + "," + branch.replace('1', '2');
    ParsedSchema writer = jsonSchema("{'oneOf':[" + two + "]}");

    assertThat(
            jsonSchema("{'oneOf':[" + two + "," + branch.replace('1', '3') + "]}")
                .incompatibilities(writer))
        .isEmpty();
    assertThat(jsonSchema("{'oneOf':[" + two + "," + branch + "]}").incompatibilities(writer))
        .hasSize(1);
  }

  @Test
  void addingAPropertyToAnOpenSchemaIsExplained() throws Exception {
    assertThat(
            jsonSchema("{'items':{'properties':{'a':{'type':'string'}}}}")
                .incompatibilities(jsonSchema("{}")))
        .singleElement()
        .asString()
        .startsWith("#/items: ")
        .contains("\"a\"", "\"additionalProperties\": false", "removed only at BACKWARD");
  }
}
