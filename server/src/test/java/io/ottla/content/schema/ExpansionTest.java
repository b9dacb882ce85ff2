package io.ottla.content.schema;

import static io.ottla.content.schema.TestSchemas.avro;
import static io.ottla.content.schema.TestSchemas.hex;
import static io.ottla.content.schema.TestSchemas.json;
import static io.ottla.content.schema.TestSchemas.protobuf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how much larger than its input the result of a conversion may be. */
class ExpansionTest {
  private static final String LONG_NAME = "n".repeat(200);

  @Test
  void changeEventOfAWideTableWithOnlyNullsIsConverted() throws Exception {
    String columns = joined(",", 300, i -> nullable("customer_billing_address_line_" + i));
    ParsedSchema schema =
        avro(
            ("{'type':'record','name':'Envelope','fields':[{'name':'before','type':['null',%s]},"
                    + "{'name':'after','type':['null','Row']}]}")
                .formatted(record(columns)));

    assertThat(expansionOf(schema, "{'before':{},'after':{}}")).isBetween(35, 45);
  }

  @Test
  void longArraysOfSparseRecordsAndOfEnumsAreConverted() throws Exception {
    String fields = joined(",", 30, i -> nullable("optional_attribute_name_" + i));
    String symbols = "{'type':'enum','name':'E','symbols':['PAYMENT_STATUS_AWAITING_CAPTURE']}";

    assertThat(expansionOf(avro(arrayOf(record(fields))), list(200, "{}"))).isBetween(30, 40);
    assertThat(expansionOf(avro(arrayOf(symbols)), list(5000, "'PAYMENT_STATUS_AWAITING_CAPTURE'")))
        .isBetween(30, 40);
  }

  @Test
  void protobufMessagesWithMostlyZeroValuesAreConverted() throws Exception {
    String fields = joined("", 20, i -> "int32 optional_counter_%s = %s;".formatted(i, i + 2));
    ParsedSchema schema =
        protobuf("message M { repeated I items = 1; message I { string id = 1; " + fields + "} }");

    assertThat(expansionOf(schema, "{'items':" + list(500, "{'id':'a1b2c3'}") + "}"))
        .isBetween(40, 50);
  }

  @Test
  void payloadThatExpandsTooMuchIsValidButHasNoJson() throws Exception {
    ParsedSchema schema = avro(arrayOf(record(nullable(LONG_NAME))));
    ByteBuffer thousandItems = hex("d00f" + "00".repeat(1001));

    schema.validate(thousandItems);

    assertThat(schema.toSmallJson(thousandItems)).isEmpty();
    assertThatThrownBy(() -> schema.toJson(thousandItems))
        .hasMessageContaining("exceeds " + (64 * 1003 + 65_536) + " bytes");
  }

  @Test
  void jsonIsRejectedIfItCouldNotBeReadAgain() throws Exception {
    ParsedSchema avro = avro(arrayOf(record(nullable(LONG_NAME))));
    ParsedSchema protobuf =
        protobuf("message M { repeated I items = 1; message I { int32 " + LONG_NAME + " = 1; } }");

    assertThatThrownBy(() -> avro.fromJson(json(list(1000, "{}"))))
        .hasMessageContaining("the converted value exceeds");
    assertThatThrownBy(() -> protobuf.fromJson(json("{'items':" + list(1000, "{}") + "}")))
        .hasMessageContaining("the converted value exceeds");
  }

  @Test
  void defaultsEnlargeAValueOnlyUpToTheSameLimit() throws Exception {
    String field = "{'name':'a','type':'string','default':'" + "d".repeat(1000) + "'}";
    ParsedSchema schema = avro(arrayOf(record(field)));

    assertThat(schema.fromJson(json(list(50, "{}")))).hasSizeGreaterThan(50_000);
    assertThatThrownBy(() -> schema.fromJson(json(list(100, "{}"))))
        .hasMessageContaining("the converted value exceeds");
  }

  private static int expansionOf(ParsedSchema schema, String value) throws Exception {
    byte[] payload = schema.fromJson(json(value));
    return schema.toJson(ByteBuffer.wrap(payload)).length / payload.length;
  }

  private static String nullable(String name) {
    return "{'name':'" + name + "','type':['null','string'],'default':null}";
  }

  private static String record(String fields) {
    return "{'type':'record','name':'Row','fields':[" + fields + "]}";
  }

  private static String arrayOf(String items) {
    return "{'type':'array','items':" + items + "}";
  }

  private static String list(int count, String item) {
    return "[" + joined(",", count, _ -> item) + "]";
  }

  private static String joined(String separator, int count, IntFunction<String> item) {
    return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(separator));
  }
}
