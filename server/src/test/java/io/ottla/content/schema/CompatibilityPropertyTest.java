package io.ottla.content.schema;

import static io.ottla.content.schema.TestSchemas.isValid;
import static io.ottla.content.schema.TestSchemas.json;
import static io.ottla.content.schema.TestSchemas.quoted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.networknt.schema.InputFormat;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.SchemaCompatibility.SchemaCompatibilityType;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.RandomData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * No value disproves a verdict of "compatible". Each test compares all pairs of some random
 * schemas, and lets the format's unmodified library read the writer's values.
 */
class CompatibilityPropertyTest {
  private static final int VALUES_PER_WRITER = 8;

  @ParameterizedTest
  @EnumSource
  @Tag("merge")
  void noValueDisprovesCompatibility(SchemaFormat format) throws Exception {
    search(format, 1, 60);
  }

  @Tag("soak")
  @Timeout(900)
  @ParameterizedTest
  @EnumSource
  void noValueDisprovesCompatibilityAmongManySchemas(SchemaFormat format) throws Exception {
    search(format, 2, format == SchemaFormat.PROTOBUF ? 300 : 700);
  }

  private static void search(SchemaFormat format, long seed, int count) throws Exception {
    var random = new RandomSchemas(seed);
    int compatiblePairs =
        switch (format) {
          case AVRO -> searchAvro(generate(format, count, () -> random.avroType(2)), seed);
          case JSON -> searchJson(generate(format, count, random::jsonDocument), random);
          case PROTOBUF ->
              searchProtobuf(generate(format, count, random::protobufFile), new Random(seed));
        };

    assertThat(compatiblePairs)
        .as("compatible pairs, which the search needs")
        .isGreaterThan(3 * count);
  }

  private static List<ParsedSchema> generate(
      SchemaFormat format, int count, Supplier<String> texts) {
    List<ParsedSchema> schemas = new ArrayList<>();
    for (String text : Stream.generate(texts).limit(20L * count).distinct().toList()) {
      try {
        schemas.add(TestSchemas.parse(format, text));
      } catch (InvalidSchemaException e) {
        // The generator does not avoid cycles, duplicate names or the syntax of other drafts.
      }
      if (schemas.size() == count) {
        return schemas;
      }
    }
    throw new AssertionError("too few valid schemas: " + schemas.size());
  }

  private static int searchJson(List<ParsedSchema> schemas, RandomSchemas random) {
    List<String> values = Stream.generate(() -> random.jsonValue(2)).distinct().limit(200).toList();
    Map<ParsedSchema, BitSet> accepted = new HashMap<>();
    schemas.forEach(schema -> accepted.put(schema, acceptedValues(schema, values)));
    int compatiblePairs = 0;
    for (ParsedSchema writer : schemas) {
      for (ParsedSchema reader : readersOf(writer, schemas)) {
        compatiblePairs++;
        List<String> rejected =
            accepted.get(writer).stream()
                .filter(i -> !accepted.get(reader).get(i))
                .mapToObj(values::get)
                .toList();
        assertThat(rejected).as("%s reads %s", reader.text(), writer.text()).isEmpty();
      }
    }
    return compatiblePairs;
  }

  /** Also checks that our changes to the validator do not change its verdicts. */
  private static BitSet acceptedValues(ParsedSchema schema, List<String> values) {
    // The library still applies this keyword in the drafts that removed it.
    String text =
        schema.text().contains("/draft/")
            ? schema.text().replace("dependencies", "default")
            : schema.text();
    var reference = SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_7).getSchema(text);
    var accepted = new BitSet();
    for (int i = 0; i < values.size(); i++) {
      accepted.set(i, reference.validate(quoted(values.get(i)), InputFormat.JSON).isEmpty());
      assertThat(isValid(schema, json(values.get(i))))
          .as("%s accepts %s", text, values.get(i))
          .isEqualTo(accepted.get(i));
    }
    return accepted;
  }

  private static int searchAvro(List<ParsedSchema> schemas, long seed) throws Exception {
    Map<ParsedSchema, Schema> parsed = new HashMap<>();
    schemas.forEach(schema -> parsed.put(schema, new Schema.Parser().parse(schema.text())));
    int compatiblePairs = 0;
    for (ParsedSchema writer : schemas) {
      List<byte[]> payloads = avroPayloads(parsed.get(writer), new Random(seed));
      for (byte[] payload : payloads) {
        writer.validate(ByteBuffer.wrap(payload));
      }
      assertAgreesWithAvroOnPlainNames(writer, parsed);
      for (ParsedSchema reader : readersOf(writer, schemas)) {
        compatiblePairs++;
        String pair = reader.text() + " reads " + writer.text();
        assertThat(
                SchemaCompatibility.checkReaderWriterCompatibility(
                        parsed.get(reader), parsed.get(writer))
                    .getType())
            .as(pair)
            .isEqualTo(SchemaCompatibilityType.COMPATIBLE);
        var datumReader =
            new GenericDatumReader<>(
                parsed.get(writer),
                parsed.get(reader),
                new GenericData().setFastReaderEnabled(false));
        for (byte[] payload : payloads) {
          // Avro 1.12.2 wrongly derives a collection's minimum size from the reader's schema.
          byte[] padded = Arrays.copyOf(payload, payload.length + 100);
          assertThatCode(
                  () -> datumReader.read(null, DecoderFactory.get().binaryDecoder(padded, null)))
              .as(pair)
              .doesNotThrowAnyException();
        }
      }
    }
    return compatiblePairs;
  }

  /** Without namespaces, aliases and logical types, Avro's check is exact. */
  private static void assertAgreesWithAvroOnPlainNames(
      ParsedSchema writer, Map<ParsedSchema, Schema> parsed) {
    parsed.forEach((reader, readerSchema) -> {
      String pair = reader.text() + " reads " + writer.text();
      if (!pair.contains(".") && !pair.contains("aliases")) {
        var expected =
            SchemaCompatibility.checkReaderWriterCompatibility(readerSchema, parsed.get(writer));
        assertThat(reader.incompatibilities(writer).isEmpty())
            .as(pair)
            .isEqualTo(expected.getType() == SchemaCompatibilityType.COMPATIBLE);
      }
    });
  }

  private static List<byte[]> avroPayloads(Schema schema, Random random) throws IOException {
    List<byte[]> payloads = new ArrayList<>();
    for (int i = 0; i < VALUES_PER_WRITER; i++) {
      var out = new ByteArrayOutputStream();
      new GenericDatumWriter<>(schema)
          .write(avroValue(schema, random, 6), EncoderFactory.get().directBinaryEncoder(out, null));
      payloads.add(out.toByteArray());
    }
    return payloads;
  }

  /** Recursive types end, because the first branch of their union is null. */
  private static Object avroValue(Schema schema, Random random, int depth) {
    return switch (schema.getType()) {
      case UNION ->
          avroValue(
              schema.getTypes().get(depth > 0 ? random.nextInt(schema.getTypes().size()) : 0),
              random,
              depth - 1);
      case ARRAY -> Collections.singletonList(avroValue(schema.getElementType(), random, depth));
      case MAP -> Collections.singletonMap("key", avroValue(schema.getValueType(), random, depth));
      case RECORD -> {
        var record = new GenericData.Record(schema);
        schema
            .getFields()
            .forEach(
                field -> record.put(field.pos(), avroValue(field.schema(), random, depth - 1)));
        yield record;
      }
      default -> new RandomData(schema, 1, random.nextLong()).iterator().next();
    };
  }

  private static int searchProtobuf(List<ParsedSchema> schemas, Random random) throws Exception {
    Map<ParsedSchema, Descriptor> types = new HashMap<>();
    for (ParsedSchema schema : schemas) {
      var file = FileDescriptorProto.parseFrom(Base64.getDecoder().decode(schema.serialized()));
      types.put(
          schema,
          FileDescriptor.buildFrom(file, new FileDescriptor[0]).getMessageTypes().getFirst());
    }
    int compatiblePairs = 0;
    for (ParsedSchema writer : schemas) {
      for (ParsedSchema reader : readersOf(writer, schemas)) {
        compatiblePairs++;
        for (int i = 0; i < VALUES_PER_WRITER; i++) {
          Message written = protobufMessage(types.get(writer), random);
          assertThatCode(() -> assertKeepsValues(written, types.get(reader)))
              .as("%s reads %s", reader.text(), writer.text())
              .doesNotThrowAnyException();
        }
      }
    }
    return compatiblePairs;
  }

  private static void assertKeepsValues(Message written, Descriptor readerType) throws IOException {
    Message read = DynamicMessage.parseFrom(readerType, written.toByteString());
    written
        .getAllFields()
        .forEach((field, value) -> {
          FieldDescriptor readerField = readerType.findFieldByNumber(field.getNumber());
          if (readerField != null) {
            assertThat(meaning(readerField, read.getField(readerField)))
                .isEqualTo(meaning(field, value));
          }
        });
  }

  private static String meaning(FieldDescriptor field, Object value) {
    return switch (value) {
      case List<?> items ->
          items.stream().map(item -> meaning(field, item)).collect(Collectors.joining(","));
      case Boolean flag -> flag ? "1" : "0";
      case EnumValueDescriptor constant -> String.valueOf(constant.getNumber());
      default -> ProtobufOptions.literal(field, value);
    };
  }

  private static Message protobufMessage(Descriptor type, Random random) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      if (field.isRepeated()) {
        message.setField(
            field, List.of(protobufValue(field, random), protobufValue(field, random)));
      } else if (field.isRequired() || random.nextInt(3) > 0) {
        message.setField(field, protobufValue(field, random));
      }
    }
    return message.build();
  }

  private static Object protobufValue(FieldDescriptor field, Random random) {
    return switch (field.getJavaType()) {
      case INT -> random.nextInt();
      case LONG -> random.nextLong();
      case FLOAT -> random.nextFloat();
      case DOUBLE -> random.nextDouble();
      case BOOLEAN -> random.nextBoolean();
      case STRING -> "text";
      case BYTE_STRING -> ByteString.fromHex("ff");
      case ENUM ->
          field.getEnumType().isClosed()
              ? field.getEnumType().getValues().getLast()
              : field.getEnumType().findValueByNumberCreatingIfUnknown(random.nextInt(-1, 3));
      case MESSAGE -> protobufMessage(field.getMessageType(), random);
    };
  }

  private static List<ParsedSchema> readersOf(ParsedSchema writer, List<ParsedSchema> schemas) {
    return schemas.stream().filter(reader -> reader.incompatibilities(writer).isEmpty()).toList();
  }
}
