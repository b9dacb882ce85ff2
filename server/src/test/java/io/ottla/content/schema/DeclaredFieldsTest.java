package io.ottla.content.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class DeclaredFieldsTest {
  @Test
  void avroFieldsAreFoundThroughUnionsMapsAndRecursion() throws InvalidSchemaException {
    Predicate<String> hasField =
        fieldsOf(
            SchemaFormat.AVRO,
            """
            [{'type':'record','name':'A','fields':[
               {'name':'next','type':['null','A']},
               {'name':'tags','type':{'type':'map','values':'int'}}]},
             {'type':'record','name':'B','fields':[{'name':'id','type':'int'}]}]
            """);

    assertThat(hasField)
        .accepts("id", "next.next.tags.any")
        .rejects("typo", "next.id", "id.x", "tags.any.x");
  }

  @Test
  void protobufFieldsAreFoundInEveryMessageOfTheFile() throws InvalidSchemaException {
    Predicate<String> hasField =
        fieldsOf(
            SchemaFormat.PROTOBUF,
            """
            syntax = 'proto3';
            import 'google/protobuf/struct.proto';
            message A { map<string, B> by_name = 1; google.protobuf.Struct extra = 2; }
            message B { int32 id = 1; message C { int32 inner = 1; } }
            """);

    assertThat(hasField)
        .accepts("id", "inner", "by_name.any.id", "extra.any.x")
        .rejects("typo", "byName", "by_name.any.typo", "id.x");
  }

  @Test
  void membersThatTheConversionAddsCountAsFields() throws InvalidSchemaException {
    String records =
        """
        [{'type':'record','name':'A','fields':[{'name':'n','type':['int','long']}]},
         {'type':'record','name':'B','fields':[{'name':'text','type':['null','string']}]}]
        """;
    String withMap = "['int',{'type':'map','values':'int'}]";

    assertThat(fieldsOf(SchemaFormat.AVRO, records))
        .accepts("@type", "n.@type", "n.value")
        .rejects("@typo", "@type.x", "value", "text.@type", "text.value");
    assertThat(fieldsOf(SchemaFormat.AVRO, withMap)).accepts("any", "value.any");
    assertThat(fieldsOf(SchemaFormat.PROTOBUF, "message A { optional B b = 1; } message B {}"))
        .accepts("@type", "@unknown", "b.@unknown")
        .rejects("b.@type", "@unknown.x");
    assertThat(fieldsOf(SchemaFormat.PROTOBUF, "message A {}")).rejects("@type");
  }

  @Test
  void jsonObjectThatListsItsPropertiesIsClosedUnlessItAllowsOthers()
      throws InvalidSchemaException {
    Predicate<String> hasField =
        fieldsOf(
            SchemaFormat.JSON,
            """
            {'properties':{
               'next':{'$ref':'#'},
               'free':{'type':'object'},
               'open':{'properties':{'a':{}},'additionalProperties':true}},
             'anyOf':[{'properties':{'id':{}}}]}
            """);

    assertThat(hasField)
        .accepts("id", "next.next.id", "free.any", "open.any")
        .rejects("typo", "next.typo");
  }

  private static Predicate<String> fieldsOf(SchemaFormat format, String text)
      throws InvalidSchemaException {
    ParsedSchema schema =
        ParsedSchema.parse(new SchemaSource(format, text.replace('\'', '"'), Map.of()));
    return path -> schema.mayHaveField(List.of(path.split("\\.")));
  }
}
