package io.ottla.content.schema;

import static io.ottla.content.schema.TestSchemas.avro;
import static io.ottla.content.schema.TestSchemas.jsonSchema;
import static io.ottla.content.schema.TestSchemas.protobuf;
import static io.ottla.content.schema.TestSchemas.quoted;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Golden;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Schema ids derive from normal forms, so a change would give registered schemas a second id. */
class NormalFormTest {
  private static final String AVRO =
      """
      {'type': 'record', 'name': 'Order', 'namespace': 'shop', 'doc': 'é\\n', 'aliases': ['B', 'A'], 'fields': [
        {'name': 'id', 'type': {'type': 'string'}, 'order': 'ascending'},
        {'name': 'rate', 'type': 'double', 'default': 1.0, 'custom': {'b': 1e-7, 'a': 1e2}},
        {'name': 'at', 'type': {'type': 'long', 'logicalType': 'timestamp-millis'}},
        {'name': 'state', 'type': {'type': 'enum', 'name': 'State', 'namespace': 'shop', 'symbols': ['NEW']}},
        {'name': 'parts', 'type': ['null', {'type': 'array', 'items': 'shop.Order'}], 'default': null}]}
      """;

  private static final String PROTOBUF =
      """
      package shop; // A comment with a { and a '.
      import public 'google/type/money.proto';
      import 'confluent/meta.proto';
      option java_package = 'com.example';
      message Order {
        reserved 9, 20 to max; reserved 'old';
        map<string, Item> by_name = 5;
        message Item { repeated int32 n = 1 [packed = true]; extensions 10 to 20; }
        required string id = 2 [json_name = 'ID', (confluent.field_meta).tags = 'PII', (confluent.field_meta).doc = 'é'];
        optional bytes salt = 1 [default = '\\xff', (confluent.field_meta) = {params: [{key: 'b', value: '1'}, {key: 'a', value: '2'}]}];
        oneof payment { google.type.Money cash = 4; State state = 3 [default = PAID]; }
        extend Item { optional double rate = 10 [default = -inf]; }
      }
      enum State { option allow_alias = true; reserved 5 to max; NEW = 1; PAID = 0; DONE = 0 [deprecated = true]; }
      service Orders { rpc Watch(Order) returns (stream Order.Item); }
      """;

  @Test
  void normalFormsArePinned() throws Exception {
    Golden golden = Golden.named("schema-normal-forms");

    golden.add("Avro", avro(AVRO).normalForm());
    golden.add(
        "JSON Schema",
        jsonSchema("{'type': 'number', 'enum': [1e2, 0.50, null], 'title': '\\u00e9\\t'}")
            .normalForm());
    golden.add("proto2", TestSchemas.parse(SchemaFormat.PROTOBUF, PROTOBUF).normalForm());
    golden.add("proto3", protobuf("message M { optional M next = 2; int64 n = 1; }").normalForm());

    golden.verify();
  }

  @Test
  void avroSchemaIsTheSameAfterTheJavaClientPrintsIt() throws Exception {
    String printed = new org.apache.avro.Schema.Parser().parse(quoted(AVRO)).toString();

    assertThat(avro(printed).normalForm()).isEqualTo(avro(AVRO).normalForm());
  }

  @Test
  void protobufSchemaIsTheSameInAllItsForms() throws Exception {
    ParsedSchema schema = TestSchemas.parse(SchemaFormat.PROTOBUF, PROTOBUF);

    for (String form : List.of(schema.serialized(), schema.normalForm())) {
      assertThat(TestSchemas.parse(SchemaFormat.PROTOBUF, form).normalForm())
          .isEqualTo(schema.normalForm());
    }
  }
}
