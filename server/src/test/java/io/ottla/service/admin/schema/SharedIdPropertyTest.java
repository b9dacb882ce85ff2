package io.ottla.service.admin.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.CompiledSchemas;
import io.ottla.content.schema.ParsedSchema;
import io.ottla.content.schema.SchemaFormat;
import io.ottla.content.schema.SchemaViolationException;
import io.ottla.security.authorization.Owner;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaChange;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaDefinition.Reference;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Writes a random schema in two ways that get the same id, and checks that they treat all values
 * alike. The ways differ in what the normal form drops: order, comments, the notation of numbers,
 * ignored declarations, and whether a type is written out. Single quotes stand for double quotes.
 */
@Tag("merge")
class SharedIdPropertyTest {
  private static final int SCHEMAS = 25;
  private static final int VALUES_PER_SCHEMA = 30;

  private SchemaRegistry registry = SchemaRegistry.EMPTY;

  /** Makes the choices that both texts share. */
  private Random meaning = new Random(0);

  /** Makes the choices in which they differ. */
  private Random notation = new Random(0);

  @ParameterizedTest
  @EnumSource(SchemaFormat.class)
  void schemasWithOneIdGiveTheSameVerdictsBytesAndJson(SchemaFormat format) {
    Seeds.tryEach(
        SCHEMAS,
        seed -> {
          registry = SchemaRegistry.EMPTY;
          notation = new Random(~seed);
          RegisteredSchema first = generate(format, seed);
          RegisteredSchema second = generate(format, seed);
          assertThat(second.id()).as("%s and %s", first, second).isEqualTo(first.id());
          ParsedSchema one = parse(first);
          ParsedSchema other = parse(second);
          for (boolean serialized : List.of(false, true)) {
            assertThat(SchemaQueries.normalized(registry, second, serialized).text())
                .isEqualTo(SchemaQueries.normalized(registry, first, serialized).text());
          }
          SchemaDefinition served = SchemaQueries.normalized(registry, first, false);
          assertThat(register(format, served.text(), served.references()).id())
              .isEqualTo(first.id());

          for (int i = 0; i <= VALUES_PER_SCHEMA; i++) {
            byte[] json = quoted(i == 0 ? "{}" : value()).getBytes(UTF_8);

            assertThat(results(other, json))
                .as("%s with %s and %s", new String(json, UTF_8), first, second)
                .isEqualTo(results(one, json));
          }
        });
  }

  /** Encodes a value, and reads the payload, a truncated one, and the JSON itself as a payload. */
  private static List<String> results(ParsedSchema schema, byte[] json) {
    List<String> results = new ArrayList<>();
    List<byte[]> payloads = new ArrayList<>(List.of(json));
    try {
      byte[] payload = schema.fromJson(ByteBuffer.wrap(json));
      results.add(HexFormat.of().formatHex(payload));
      results.add(HexFormat.of().formatHex(schema.keyFromJson(ByteBuffer.wrap(json))));
      payloads.add(payload);
      payloads.add(Arrays.copyOf(payload, payload.length / 2));
    } catch (SchemaViolationException e) {
      results.add(e.getMessage());
    }
    for (byte[] payload : payloads) {
      try {
        results.add(new String(schema.toJson(ByteBuffer.wrap(payload)), UTF_8));
        schema.validate(ByteBuffer.wrap(payload));
      } catch (SchemaViolationException e) {
        results.add(e.getMessage());
      }
    }
    return results;
  }

  private RegisteredSchema generate(SchemaFormat format, long seed) {
    meaning = new Random(seed);
    return switch (format) {
      case AVRO -> avro();
      case JSON -> jsonSchema();
      case PROTOBUF -> protobuf();
    };
  }

  private RegisteredSchema avro() {
    List<Reference> references = new ArrayList<>();
    String part = avroRecord("Part", avroField("a"), avroField("b"));
    if (notation.nextBoolean()) {
      references.add(reference(SchemaFormat.AVRO, "Part", part));
      part = pick(notation, "'Part'", "{'type':'Part'}");
    }
    if (notation.nextBoolean()) {
      // Avro ignores the fields of an enum.
      String ignored = avroRecord(pick(notation, "Part", "Event"), "'name':'a','default':7");
      String unused =
          "{'type':'enum','name':'U','symbols':['A'],'fields':[{'name':'f','type':%s}]}"
              .formatted(ignored);
      references.add(reference(SchemaFormat.AVRO, "U", unused));
    }
    String partField = "'name':'part','default':{},'type':" + part;
    return register(
        SchemaFormat.AVRO,
        avroRecord("Event", avroField("a"), avroField("b"), partField),
        references);
  }

  private String avroRecord(String name, String... fields) {
    String list = Stream.of(fields).collect(Collectors.joining("},{", "[{", "}]"));
    return object("'type':'record'", "'name':'" + name + "'", "'fields':" + list);
  }

  private String avroField(String name) {
    return "'name':'%s',".formatted(name)
        + pick(
            meaning,
            "'type':'int'",
            "'type':'long','default':" + pick(notation, "1", "1.0", "1e0"),
            "'type':'double','default':" + pick(notation, "1.5", "15e-1", "'1.5'"),
            "'type':'long','default':"
                + pick(notation, "9007199254740993", "9007199254740993.0", "9.007199254740993e15"),
            "'type':{'type':'map','values':'int'},'default':" + object("'x':1", "'y':2"),
            "'default':'a','type':"
                + object(
                    "'type':'bytes'",
                    "'logicalType':'decimal'",
                    "'precision':" + pick(notation, "5", "5.0")));
  }

  private RegisteredSchema jsonSchema() {
    Reference part = reference(SchemaFormat.JSON, "part.json", jsonObject("'title':'Part'"));
    return register(
        SchemaFormat.JSON,
        jsonObject("'additionalProperties':{'$ref':'part.json'}"),
        List.of(part));
  }

  /** Two definitions have one anchor, so their order could select one. */
  private String jsonObject(String keyword) {
    return object(
        keyword,
        "'definitions':" + object("'x':" + jsonType("#n"), "'y':" + jsonType("#n")),
        "'properties':" + object("'a':{'$ref':'#n'}", "'b':" + jsonType("#b")));
  }

  private String jsonType(String id) {
    return object(
        "'$id':'" + id + "'",
        "'type':" + pick(meaning, "'integer'", "'number'", "'string'"),
        pick(meaning, "'minimum':", "'maximum':", "'const':") + pick(notation, "1", "1.0", "1e0"));
  }

  private RegisteredSchema protobuf() {
    String syntax = "syntax = 'proto3'; " + pick(notation, "", "/* comment */");
    Reference part =
        reference(SchemaFormat.PROTOBUF, "part.proto", syntax + protobufMessage("Part", ""));
    String partField = pick(notation, "Part", ".Part") + " part = 9;";
    return register(
        SchemaFormat.PROTOBUF,
        syntax + "import 'part.proto';" + protobufMessage("Event", partField),
        List.of(part));
  }

  /** Two fields have the JSON name {@code a}, so their order could select one. */
  private String protobufMessage(String name, String field) {
    return "message %s { %s }"
        .formatted(
            name,
            shuffled(
                " ",
                field,
                protobufType() + " a_ = 1;",
                protobufType() + " a__ = 2" + pick(notation, ";", " [json_name = 'a'];"),
                pick(meaning, "%s", "repeated %s", "oneof o { %s }")
                    .formatted(protobufType() + " b = " + pick(notation, "3;", "0x3;"))));
  }

  private String protobufType() {
    return pick(meaning, "int32", "sint64", "double", "string");
  }

  private String value() {
    List<String> members = new ArrayList<>();
    for (String name : List.of("a", "b", "part")) {
      if (meaning.nextBoolean()) {
        String scalar = pick(meaning, "0", "1", "2", "1.5", "'AA=='", "{}");
        String object = pick(meaning, "{}", "{'a':%s}", "{'b':%s}", "{'a':1,'b':%s}");
        members.add("'" + name + "':" + (name.equals("part") ? object.formatted(scalar) : scalar));
      }
    }
    return "{" + String.join(",", members) + "}";
  }

  private Reference reference(SchemaFormat format, String name, String text) {
    register(format, text, List.of());
    return new Reference(name, "s" + registry.revision(), 1);
  }

  /** Adds a schema as the first version of a new subject. */
  private RegisteredSchema register(SchemaFormat format, String text, List<Reference> references) {
    var definition =
        new SchemaDefinition(format.name(), quoted(text), references, Optional.empty());
    RegisteredSchema schema =
        Candidate.use(registry, definition, candidate -> candidate.withId(candidate.chooseId()));
    var addition =
        new SchemaChange.AddVersion("s" + (registry.revision() + 1), 1, schema, Owner.ANONYMOUS);
    registry = registry.apply(registry.revision(), addition).orElseThrow();
    return schema;
  }

  private ParsedSchema parse(RegisteredSchema schema) {
    return CompiledSchemas.parse(registry, schema.definition());
  }

  private String object(String... members) {
    return "{" + shuffled(",", members) + "}";
  }

  private String shuffled(String separator, String... items) {
    List<String> list = new ArrayList<>(List.of(items));
    Collections.shuffle(list, notation);
    return String.join(separator, list);
  }

  private static String pick(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private static String quoted(String text) {
    return text.replace('\'', '"');
  }
}
