import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.exceptions.RestClientException;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.SchemaBuilder;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumWriter;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericRecord;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericRecordBuilder;
import org.apache.flink.avro.shaded.org.apache.avro.io.DecoderFactory;
import org.apache.flink.avro.shaded.org.apache.avro.io.EncoderFactory;
import org.apache.flink.formats.avro.registry.confluent.ConfluentSchemaRegistryCoder;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Uses Confluent's Java client as Flink's avro-confluent format does. See qa/checks/registry. */
public final class FlinkClient {
  private static final String TOPIC = "java-avro";
  private static final String TOKEN = System.getenv("TOKEN");
  private static final int SUBJECT_NOT_FOUND = 40401;
  private static final Map<String, Object> KAFKA =
      Map.of("bootstrap.servers", System.getenv("BROKERS"), "security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN", "sasl.jaas.config",
          "org.apache.kafka.common.security.plain.PlainLoginModule required" + " username='app' password='%s';".formatted(TOKEN));

  public static void main(String[] arguments) throws Exception {
var registry = new CachedSchemaRegistryClient(System.getenv("REGISTRY"), 10, documentedCredentials());
    var coder = new ConfluentSchemaRegistryCoder(TOPIC + "-value", registry);
    if (arguments[0].equals("write")) {
      write(coder);
    } else {
for (String topic : List.of(arguments).subList(1, arguments.length)) {
read(coder, topic);
}
      checkErrorCode(registry);
    }
  }

  private static Map<String, String> documentedCredentials() throws Exception {
    return Files.readAllLines(Path.of("docs/events/schemas.md")).stream().filter(line -> line.startsWith("basic.auth.")).map(line -> line.replace("TOKEN", TOKEN).split("=", 2)).collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
  }

  private static void write(ConfluentSchemaRegistryCoder coder) throws Exception {
    Schema schema = SchemaBuilder.record("Order").fields().requiredString("user").requiredInt("cents").endRecord();
    GenericRecord order = new GenericRecordBuilder(schema).set("user", "java").set("cents", 1250).build();
    var value = new ByteArrayOutputStream();
    coder.writeSchema(schema, value);
    new GenericDatumWriter<GenericRecord>(schema).write(order, EncoderFactory.get().directBinaryEncoder(value, null));
    var bytes = new ByteArraySerializer();
    try (var producer = new KafkaProducer<>(KAFKA, bytes, bytes)) {
      producer.send(new ProducerRecord<>(TOPIC, value.toByteArray())).get();
    }
  }

  private static void read(ConfluentSchemaRegistryCoder coder, String topic) throws Exception {
    var partition = new TopicPartition(topic, 0);
    var bytes = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(KAFKA, bytes, bytes)) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 1);
      while (consumer.position(partition) < 4) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          var value = new ByteArrayInputStream(record.value());
          var reader = new GenericDatumReader<GenericRecord>(coder.readSchema(value));
          GenericRecord order = reader.read(null, DecoderFactory.get().binaryDecoder(value, null));
          System.out.println(order.get("user") + ":" + order.get("cents"));
        }
      }
    }
  }

  /** The client must find Confluent's code among the other members of a problem document. */
  private static void checkErrorCode(CachedSchemaRegistryClient registry) throws Exception {
    try {
      throw new AssertionError("found " + registry.getAllVersions("missing"));
    } catch (RestClientException e) {
      if (e.getErrorCode() != SUBJECT_NOT_FOUND) {
        throw e;
      }
    }
  }
}
