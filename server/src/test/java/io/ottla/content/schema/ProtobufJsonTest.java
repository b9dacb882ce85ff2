package io.ottla.content.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.UInt64Value;
import com.google.protobuf.Value;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.JsonFormat;
import com.google.protobuf.util.Structs;
import com.google.protobuf.util.Values;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares our conversions of random messages with those of protobuf-java. */
class ProtobufJsonTest {
  private static final List<String> KEY_TYPES =
      List.of(
          "int32",
          "int64",
          "uint32",
          "uint64",
          "sint32",
          "sint64",
          "fixed32",
          "fixed64",
          "sfixed32",
          "sfixed64",
          "bool",
          "string");
  private static final List<String> OTHER_TYPES =
      List.of(
          "float",
          "double",
          "bytes",
          "E",
          "N",
          "google.protobuf.Any",
          "google.protobuf.Duration",
          "google.protobuf.Value",
          "google.protobuf.UInt64Value");

  private final Random random = new Random(1);

  @ParameterizedTest
  @ValueSource(strings = {"proto2", "proto3"})
  void conversionsAgreeWithTheLibrary(String syntax) throws Exception {
    ParsedSchema schema = TestSchemas.parse(SchemaFormat.PROTOBUF, allKindsOfFields(syntax));
    Descriptor type =
        new ProtobufLinker(Map.of()).linkRoot(schema.text()).getMessageTypes().getFirst();
    JsonFormat.Printer printer =
        JsonFormat.printer()
            .usingTypeRegistry(JsonFormat.TypeRegistry.newBuilder().add(type).build())
            .preservingProtoFieldNames()
            .alwaysPrintFieldsWithNoPresence();
    for (int round = 0; round < 40; round++) {
      Message message = message(type);
      byte[] json = printer.print(message).getBytes(UTF_8);
      byte[] payload = ByteString.fromHex("00").concat(message.toByteString()).toByteArray();

      assertThat(JsonTrees.parseValue(schema.toJson(ByteBuffer.wrap(payload))))
          .isEqualTo(JsonTrees.parseValue(json));
      assertThat(schema.fromJson(ByteBuffer.wrap(json))).as("%s", message).isEqualTo(payload);
    }
  }

  @Test
  void lastValueOfAFieldOneofOrMapKeyWins() throws Exception {
    ParsedSchema schema =
        TestSchemas.protobuf(
            "message M { int32 a = 1; oneof o { int32 b = 2; int32 c = 3; } map<int32, int32> m ="
                + " 4; }");

    assertThat(
            TestSchemas.decode(
                schema, TestSchemas.hex("00 0801 1801 22021001 7801 0802 1002 220408001002")))
        .isEqualTo("{'a':2,'b':2,'m':{'0':2},'@unknown':'eAE='}");
  }

  private static String allKindsOfFields(String syntax) {
    var text = new StringBuilder("syntax = '" + syntax + "';");
    List.of("any", "duration", "struct", "wrappers")
        .forEach(file -> text.append("import 'google/protobuf/" + file + ".proto';"));
    text.append("message M { oneof o { int32 x = 1; string y = 2; }");
    int number = 3;
    for (List<String> types : List.of(KEY_TYPES, OTHER_TYPES)) {
      for (String type : types) {
        String map = "map<" + (KEY_TYPES.contains(type) ? type : "string") + "," + type + ">";
        String plain = syntax.equals("proto3") ? type : "optional " + type;
        for (String declaration : List.of(plain, "optional " + type, "repeated " + type, map)) {
          text.append("%s f%s = %<s;".formatted(declaration, number++));
        }
      }
    }
    return text + "} message N { optional N n = 1; } enum E { A = 0; B = -1; }";
  }

  private Message message(Descriptor type) {
    if (type.equals(Duration.getDescriptor())) {
      return Durations.fromMillis(random.nextInt());
    } else if (type.equals(Value.getDescriptor())) {
      return pick(Values.ofNull(), Values.of(1.5), Values.of(Structs.of("a", Values.of("<"))));
    } else if (type.equals(Any.getDescriptor())) {
      return random.nextInt(4) == 0
          ? Any.getDefaultInstance()
          : Any.pack(message(pick(type, Duration.getDescriptor(), UInt64Value.getDescriptor())));
    }
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      if (field.isRepeated()) {
        for (int left = random.nextInt(field.isMapField() ? 2 : 3); left > 0; left--) {
          message.addRepeatedField(field, value(field));
        }
      } else if (random.nextBoolean() || type.getOptions().getMapEntry()) {
        message.setField(field, value(field));
      }
    }
    return message.build();
  }

  private Object value(FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case INT -> pick(0, Integer.MIN_VALUE, random.nextInt());
      case LONG -> pick(0L, Long.MIN_VALUE, random.nextLong());
      case FLOAT -> pick(0f, Float.NaN, -random.nextFloat());
      case DOUBLE -> pick(0d, Double.NEGATIVE_INFINITY, random.nextDouble());
      case BOOLEAN -> random.nextBoolean();
      case STRING -> pick("", "a", "é😀\n\"\\");
      case BYTE_STRING -> ByteString.fromHex(pick("", "ff", "fb".repeat(200)));
      case ENUM ->
          field
              .getEnumType()
              .findValueByNumberCreatingIfUnknown(
                  pick(0, -1, field.getEnumType().isClosed() ? 0 : 7));
      case MESSAGE -> message(field.getMessageType());
    };
  }

  private <T> T pick(T first, T second, T third) {
    return List.of(first, second, third).get(random.nextInt(3));
  }
}
