package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.ottla.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.avro.Schema;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;

/**
 * Encodes random values of random schemas with the formats' own libraries, reads them as JSON, and
 * checks that this JSON is encoded as the same value of the same type.
 */
class RoundTripPropertyTest {
  private static final int SCHEMAS = 150;
  private static final int VALUES_PER_SCHEMA = 12;

  private static final List<Long> INTEGERS =
      List.of(0L, 1L, -5L, 16_777_217L, 1L << 31, (1L << 53) + 1, Long.MIN_VALUE, Long.MAX_VALUE);
  private static final List<Double> FRACTIONS =
      List.of(
          0.0,
          -0.0,
          5.0,
          0.1,
          0.123456789,
          1e10,
          1e300,
          0x1p53,
          Double.MIN_VALUE,
          Double.NaN,
          Double.NEGATIVE_INFINITY);

  /** Texts that resemble the JSON of other types. */
  private static final List<String> STRINGS =
      List.of(
          "",
          "A",
          "NaN",
          "AAA=",
          "12",
          "1970-01-02",
          "@type",
          "value",
          "long",
          "map",
          "R1",
          "é😀\n");

  private static final List<String> PROTOBUF_TYPES =
      List.of(
          "int32",
          "sint32",
          "uint32",
          "int64",
          "uint64",
          "sfixed64",
          "float",
          "double",
          "bool",
          "string",
          "bytes",
          "E",
          "M0",
          "M1",
          "M1.N",
          "M2");

  private Random random = new Random(0);
  private int names;

  @Test
  void avroValueKeepsItsBytes() {
    Seeds.tryEach(
        SCHEMAS,
        seed -> {
          random = new Random(seed);
          names = 0;
          String text = avroUnion(3);
          ParsedSchema schema = TestSchemas.avro(text);
          Schema type = new Schema.Parser().parse(TestSchemas.quoted(text));
          for (int i = 0; i < VALUES_PER_SCHEMA; i++) {
            var out = new ByteArrayOutputStream();
            writeAvro(type, EncoderFactory.get().directBinaryEncoder(out, null));

            byte[] json = schema.toJson(ByteBuffer.wrap(out.toByteArray()));

            assertThat(schema.fromJson(ByteBuffer.wrap(json)))
                .as("%s of %s", new String(json, UTF_8), text)
                .isEqualTo(out.toByteArray());
          }
        });
  }

  @Test
  void protobufMessageKeepsItsTypeAndFields() {
    Seeds.tryEach(
        SCHEMAS,
        seed -> {
          random = new Random(seed);
          ParsedSchema schema = TestSchemas.parse(SchemaFormat.PROTOBUF, protobufFile());
          FileDescriptor file = new ProtobufLinker(Map.of()).linkRoot(schema.text());
          for (int i = 0; i < VALUES_PER_SCHEMA; i++) {
            Descriptor outer = pick(file.getMessageTypes());
            Descriptor nested = outer.findNestedTypeByName("N");
            Message message = message(nested != null && random.nextBoolean() ? nested : outer, 2);

            byte[] json = schema.toJson(withIndexes(message));

            assertThat(parseWithIndexes(file, schema.fromJson(ByteBuffer.wrap(json))))
                .as("%s of %s", new String(json, UTF_8), schema.text())
                .isEqualTo(message);
          }
        });
  }

  @Test
  void jsonValueKeepsItsText() throws Exception {
    var values = new RandomSchemas(Seeds.current());
    ParsedSchema schema = TestSchemas.jsonSchema("{}");
    for (int i = 0; i < SCHEMAS; i++) {
      String value = "[9007199254740993,-0.0,1.10," + values.jsonValue(2) + "]";

      assertThat(TestSchemas.roundTrip(schema, value)).isEqualTo(value);
    }
  }

  private String avroUnion(int depth) {
    List<String> branches =
        new ArrayList<>(List.of("'null'", "'boolean'", "'float'", "'double'", "'string'"));
    branches.add(pick(List.of("'int'", "{'type':'int','logicalType':'date'}")));
    branches.add(pick(List.of("'long'", "{'type':'long','logicalType':'timestamp-millis'}")));
    branches.add(pick(List.of("'bytes'", "{'type':'bytes'," + decimalAttributes())));
    for (int i = 0; i < 2; i++) {
      branches.add("{'type':'enum','name':'E" + names++ + "','symbols':['A','NaN']}");
      branches.add(
          "{'type':'fixed','name':'F"
              + names++
              + "','size':"
              + pick(List.of("2}", "9," + decimalAttributes())));
    }
    for (int i = 0; i < 3 && depth > 0; i++) {
      String field = "{'name':'" + pick(List.of("value", "long")) + "','type':%s}";
      branches.add("{'type':'record','name':'R" + names++ + "','fields':[" + field + "]}");
    }
    if (depth > 0) {
      branches.add("{'type':'array','items':%s}");
      branches.add("{'type':'map','values':%s}");
    }
    Collections.shuffle(branches, random);
    return branches.stream()
        .limit(random.nextInt(1, 7))
        .map(branch ->
            branch.contains("%s")
                ? branch.formatted(random.nextBoolean() ? "'string'" : avroUnion(depth - 1))
                : branch)
        .collect(Collectors.joining(",", "[", "]"));
  }

  private String decimalAttributes() {
    return "'logicalType':'decimal','precision':20,'scale':" + pick(List.of(0, 1, 18)) + "}";
  }

  private void writeAvro(Schema type, Encoder out) throws IOException {
    switch (type.getType()) {
      case NULL -> out.writeNull();
      case BOOLEAN -> out.writeBoolean(random.nextBoolean());
      case INT -> out.writeInt(pick(INTEGERS).intValue());
      case LONG -> out.writeLong(pick(INTEGERS));
      case FLOAT -> out.writeFloat(pick(FRACTIONS).floatValue());
      case DOUBLE -> out.writeDouble(pick(FRACTIONS));
      case STRING -> out.writeString(pick(STRINGS));
      case BYTES -> out.writeBytes(BigInteger.valueOf(pick(INTEGERS)).toByteArray());
      case FIXED -> {
        long number = pick(INTEGERS);
        byte[] signExtended =
            ByteBuffer.allocate(9).put((byte) (number >> 63)).putLong(number).array();
        out.writeFixed(
            signExtended, signExtended.length - type.getFixedSize(), type.getFixedSize());
      }
      case ENUM -> out.writeEnum(random.nextInt(2));
      case RECORD -> writeAvro(type.getFields().getFirst().schema(), out);
      case UNION -> {
        int index = random.nextInt(type.getTypes().size());
        out.writeIndex(index);
        writeAvro(type.getTypes().get(index), out);
      }
      case ARRAY, MAP -> {
        List<String> keys =
            random
                .ints(random.nextInt(4), 0, STRINGS.size())
                .distinct()
                .mapToObj(STRINGS::get)
                .toList();
        out.setItemCount(keys.size());
        for (String key : keys) {
          if (type.getType() == Schema.Type.MAP) {
            out.writeString(key);
          }
          writeAvro(
              type.getType() == Schema.Type.MAP ? type.getValueType() : type.getElementType(), out);
        }
        out.writeArrayEnd();
      }
    }
  }

  private String protobufFile() {
    boolean isProto3 = random.nextBoolean();
    return "%s message M0 { %s } message M1 { %s message N { %s } } message M2 { %s } enum E { A = 0; B = -1; }"
        .formatted(
            isProto3 ? "syntax = 'proto3';" : "",
            fields(isProto3),
            fields(isProto3),
            fields(isProto3),
            fields(isProto3));
  }

  private String fields(boolean isProto3) {
    List<String> forms =
        List.of(
            isProto3 ? "%s f%s = %<s;" : "optional %s f%s = %<s;",
            "optional %s f%s = %<s;",
            "repeated %s f%s = %<s;",
            "map<sint64, %s> f%s = %<s;",
            "oneof o%2$s { %1$s f%2$s = %2$s; string g%2$s = 1%2$s; }");
    return IntStream.rangeClosed(1, random.nextInt(4))
        .mapToObj(number -> pick(forms).formatted(pick(PROTOBUF_TYPES), number))
        .collect(Collectors.joining(" "));
  }

  private Message message(Descriptor type, int depth) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    boolean isEntry = type.getOptions().getMapEntry();
    for (FieldDescriptor field : type.getFields()) {
      if (isEntry || (depth > 0 && random.nextInt(3) > 0)) {
        Object value = value(field, depth - 1);
        message.setField(field, field.isRepeated() ? List.of(value) : value);
      }
    }
    if (!isEntry && random.nextInt(5) == 0) {
      var unknown = UnknownFieldSet.Field.newBuilder().addVarint(pick(INTEGERS)).build();
      message.setUnknownFields(UnknownFieldSet.newBuilder().addField(99, unknown).build());
    }
    return message.build();
  }

  private Object value(FieldDescriptor field, int depth) {
    return switch (field.getJavaType()) {
      case INT -> pick(INTEGERS).intValue();
      case LONG -> pick(INTEGERS);
      case FLOAT -> pick(FRACTIONS).floatValue();
      case DOUBLE -> pick(FRACTIONS);
      case BOOLEAN -> random.nextBoolean();
      case STRING -> pick(STRINGS);
      case BYTE_STRING -> ByteString.copyFromUtf8(pick(STRINGS));
      case ENUM -> pick(field.getEnumType().getValues());
      case MESSAGE -> message(field.getMessageType(), depth);
    };
  }

  private static ByteBuffer withIndexes(Message message) throws IOException {
    Descriptor type = message.getDescriptorForType();
    Descriptor outer = type.getContainingType();
    var bytes = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    for (int number :
        outer == null
            ? List.of(1, type.getIndex())
            : List.of(2, outer.getIndex(), type.getIndex())) {
      out.writeSInt32NoTag(number);
    }
    message.writeTo(out);
    out.flush();
    return ByteBuffer.wrap(bytes.toByteArray());
  }

  private static Message parseWithIndexes(FileDescriptor file, byte[] payload) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(payload);
    int count = in.readSInt32();
    Descriptor type = file.getMessageTypes().get(count == 0 ? 0 : in.readSInt32());
    return DynamicMessage.parseFrom(
        count == 2 ? type.getNestedTypes().get(in.readSInt32()) : type, in);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
