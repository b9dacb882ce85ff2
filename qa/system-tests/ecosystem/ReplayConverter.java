import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.storage.Converter;

/**
 * Stands in for Confluent's Avro and Protobuf converters, which Maven Central does not have. It
 * registers schemas in the forms that they send, for the types that DebeziumIT uses. Its settings
 * are {@code url} and {@code format}.
 */
public final class ReplayConverter implements Converter {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final HttpClient http = HttpClient.newHttpClient();
  private final Map<Schema, Integer> ids = new HashMap<>();
  private String url;
  private boolean isAvro;
  private String suffix;

  @Override
  public void configure(Map<String, ?> settings, boolean isKey) {
    url = settings.get("url").toString();
    isAvro = settings.get("format").equals("avro");
    suffix = isKey ? "-key" : "-value";
  }

  @Override
  public byte[] fromConnectData(String topic, Schema schema, Object value) {
    if (value == null) {
      return null;
    }
    try {
      if (!ids.containsKey(schema)) {
        ids.put(schema, register(topic + suffix, schema));
      }
      var out = new ByteArrayOutputStream();
      out.write(0);
      new DataOutputStream(out).writeInt(ids.get(schema));
      if (isAvro) {
        writeAvro(schema, value, EncoderFactory.get().directBinaryEncoder(out, null));
      } else {
        out.write(0);
        toProtobuf((Struct) value).writeTo(out);
      }
      return out.toByteArray();
    } catch (IOException | InterruptedException e) {
      throw new DataException(e);
    }
  }

  @Override
  public SchemaAndValue toConnectData(String topic, byte[] value) {
    throw new DataException("this converter serves only source connectors");
  }

  private int register(String subject, Schema schema) throws IOException, InterruptedException {
    Map<String, String> body =
        isAvro
            ? Map.of("schema", JSON.writeValueAsString(avroType(schema, new HashSet<>())))
            : Map.of("schemaType", "PROTOBUF", "schema", protobufFile(schema));
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url + "/subjects/" + subject + "/versions"))
            .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body)))
            .build();
    HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new DataException(response.body());
    }
    return JSON.readTree(response.body()).get("id").asInt();
  }

  private static Object avroType(Schema schema, Set<String> declared) {
    Map<String, Object> type = new LinkedHashMap<>();
    switch (schema.type()) {
      case INT16 -> type.putAll(Map.of("type", "int", "connect.type", "int16"));
      case INT32 -> type.put("type", "int");
      case INT64 -> type.put("type", "long");
      case STRUCT -> type.putAll(Map.of("type", "record", "name", schema.name()));
      default -> type.put("type", schema.type().getName());
    }
    boolean isRepetition = schema.type() == Schema.Type.STRUCT && !declared.add(schema.name());
    if (schema.type() == Schema.Type.STRUCT && !isRepetition) {
      type.put(
          "fields",
          schema.fields().stream()
              .map(
                  field -> Map.of("name", field.name(), "type", avroType(field.schema(), declared)))
              .toList());
    }
    if (Decimal.LOGICAL_NAME.equals(schema.name())) {
      type.put("logicalType", "decimal");
      type.put("scale", Integer.parseInt(schema.parameters().get("scale")));
      type.put("precision", Integer.parseInt(schema.parameters().get("connect.decimal.precision")));
    }
    if (schema.name() != null) {
      type.put("connect.name", schema.name());
    }
    Object written = isRepetition ? schema.name() : type;
    return schema.isOptional() ? List.of("null", written) : written;
  }

  private static void writeAvro(Schema schema, Object value, Encoder out) throws IOException {
    if (schema.isOptional()) {
      out.writeIndex(value == null ? 0 : 1);
    }
    if (value instanceof Struct struct) {
      for (Field field : schema.fields()) {
        writeAvro(field.schema(), struct.get(field), out);
      }
    } else if (value instanceof BigDecimal number) {
      out.writeBytes(Decimal.fromLogical(schema, number));
    } else if (value instanceof Number number) {
      out.writeLong(number.longValue());
    } else if (value != null) {
      out.writeString((String) value);
    }
  }

  /**
   * Like Confluent's converter, this uses the options of {@code confluent/meta.proto} without
   * importing it.
   */
  private static String protobufFile(Schema schema) {
    String message = protobufMessage(schema);
    return "syntax = \"proto3\";\npackage %s;\n%s\n%s"
        .formatted(
            schema.name().substring(0, schema.name().lastIndexOf('.')),
            message.contains("confluent.type.Decimal")
                ? "import \"confluent/type/decimal.proto\";"
                : "",
            message);
  }

  private static String protobufMessage(Schema schema) {
    List<String> lines = new ArrayList<>();
    Map<String, String> nested = new LinkedHashMap<>();
    for (Field field : schema.fields()) {
      Schema type = field.schema();
      String name = type.type().name().toLowerCase(Locale.ROOT);
      String options = "";
      if (type.type() == Schema.Type.STRUCT) {
        name = simpleName(type);
        nested.put(name, protobufMessage(type));
      } else if (type.type() == Schema.Type.INT16) {
        name = "int32";
        options = fieldMeta("connect.type", "int16");
      } else if (Decimal.LOGICAL_NAME.equals(type.name())) {
        name = "confluent.type.Decimal";
        options = fieldMeta("scale", type.parameters().get("scale"));
      }
      lines.add("%s %s = %d%s;".formatted(name, field.name(), field.index() + 1, options));
    }
    lines.addAll(nested.values());
    return "message %s {\n%s\n}".formatted(simpleName(schema), String.join("\n", lines));
  }

  private static String fieldMeta(String key, String value) {
    return " [(confluent.field_meta) = {\nparams: [\n{\nvalue: \"%s\",\nkey: \"%s\"\n}\n]\n}]"
        .formatted(value, key);
  }

  private static String simpleName(Schema schema) {
    return schema.name().substring(schema.name().lastIndexOf('.') + 1);
  }

  private static ByteString toProtobuf(Struct struct) {
    UnknownFieldSet.Builder message = UnknownFieldSet.newBuilder();
    for (Field field : struct.schema().fields()) {
      int number = field.index() + 1;
      Object value = struct.get(field);
      if (value instanceof Struct inner) {
        message.mergeLengthDelimitedField(number, toProtobuf(inner));
      } else if (value instanceof BigDecimal decimal) {
        UnknownFieldSet.Builder parts =
            UnknownFieldSet.newBuilder()
                .mergeLengthDelimitedField(
                    1, ByteString.copyFrom(decimal.unscaledValue().toByteArray()))
                .mergeVarintField(2, decimal.precision())
                .mergeVarintField(3, decimal.scale());
        message.mergeLengthDelimitedField(number, parts.build().toByteString());
      } else if (value instanceof Number integer) {
        message.mergeField(
            number, UnknownFieldSet.Field.newBuilder().addVarint(integer.longValue()).build());
      } else if (value != null) {
        message.mergeLengthDelimitedField(number, ByteString.copyFromUtf8((String) value));
      }
    }
    return message.build().toByteString();
  }
}
