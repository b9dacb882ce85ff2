package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.testkit.Seeds;
import java.io.InputStream;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.avro.Schema;
import org.apache.avro.reflect.ReflectData;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Compares which schemas are valid, and which are the same, with Avro's own parser. */
class AvroDifferentialTest {
  /** A table of Debezium, as Confluent's converter for Kafka Connect prints it. */
  private static final String CONVERTER_OUTPUT =
      """
      {'type':'record','name':'Envelope','namespace':'shop.public.items','fields':[
        {'name':'before','type':['null',{'type':'record','name':'Value','fields':[
          {'name':'line','type':{'type':'int','connect.type':'int16','connect.default':0},'default':0},
          {'name':'price','type':{'type':'bytes','scale':2,'precision':10,'connect.version':1,
            'connect.parameters':{'scale':'2','connect.decimal.precision':'10'},
            'connect.name':'org.apache.kafka.connect.data.Decimal','logicalType':'decimal'}}],
          'connect.name':'shop.public.items.Value'}],'default':null},
        {'name':'after','type':['null','Value'],'default':null},
        {'name':'snapshot','type':[{'type':'string','connect.default':'false'},'null'],'default':'false'}],
       'connect.version':2,'connect.name':'shop.public.items.Envelope'}
      """;

  /** Attributes for any object. Avro keeps, drops or rejects each, depending on the type. */
  private static final List<String> ATTRIBUTES =
      List.of(
          "'doc':'d'",
          "'namespace':'n'",
          "'namespace':''",
          "'aliases':['X']",
          "'aliases':'X'",
          "'order':'ascending'",
          "'order':'sideways'",
          "'size':3",
          "'x':[1.0,{'y':null}]",
          "'default':1.5",
          "'logicalType':'decimal','precision':2",
          "'logicalType':'none'",
          "'items':'int'");

  private final Map<JsonNode, String> normalFormsByPrintedForm = new HashMap<>();
  private final Map<String, JsonNode> printedFormsByNormalForm = new HashMap<>();

  /** The source of a schema that Avro derives from a class. */
  record Sample(
      UUID id, BigDecimal price, Instant at, List<Sample> parts, Map<String, short[]> counts) {}

  @Test
  void generatedSchemas() {
    Seeds.tryEach(
        1500,
        seed -> {
          var random = new Random(seed);
          String text = new RandomSchemas(random.nextLong()).avroType(2);
          compare(text);
          compare(
              Pattern.compile("\\{")
                  .matcher(text)
                  .replaceAll(_ ->
                      random.nextBoolean()
                          ? "{"
                          : "{" + ATTRIBUTES.get(random.nextInt(ATTRIBUTES.size())) + ","));
        });

    assertThat(normalFormsByPrintedForm).hasSizeGreaterThan(300);
  }

  @Test
  void realSchemas() throws Exception {
    try (InputStream json = Schema.class.getResourceAsStream("/org/apache/avro/data/Json.avsc")) {
      compare(new String(json.readAllBytes(), UTF_8));
    }
    compare(ReflectData.AllowNull.get().getSchema(Sample.class).toString());
    compare(CONVERTER_OUTPUT);

    assertThat(normalFormsByPrintedForm).hasSize(3);
  }

  private void compare(String text) throws Exception {
    String printed;
    try {
      printed =
          new Schema.Parser().setValidateDefaults(false).parse(TestSchemas.quoted(text)).toString();
    } catch (RuntimeException e) {
      assertThatThrownBy(() -> TestSchemas.avro(text), "%s: %s", text, e)
          .isInstanceOf(InvalidSchemaException.class);
      return;
    }
    String normalForm = TestSchemas.avro(text).normalForm();
    JsonNode tree = JsonTrees.parseValue(printed.getBytes(UTF_8));

    assertThat(TestSchemas.avro(printed).normalForm()).as(text).isEqualTo(normalForm);
    assertThat(normalFormsByPrintedForm.computeIfAbsent(tree, _ -> normalForm))
        .as(text)
        .isEqualTo(normalForm);
    assertThat(printedFormsByNormalForm.computeIfAbsent(normalForm, _ -> tree).equals(tree))
        .as(text)
        .isTrue();
  }
}
