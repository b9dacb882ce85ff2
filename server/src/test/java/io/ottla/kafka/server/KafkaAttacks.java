package io.ottla.kafka.server;

import static io.ottla.server.Attack.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.server.SampleRequests.ApiCase;
import io.ottla.server.Attack;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/** The attacks on Kafka's APIs. Each is derived from a sample request and the API's schema. */
public final class KafkaAttacks {
  private static final String GROUP = TOPIC + "-group";

  /** Few enough elements to reach the handler with the default heap, whoever sends them. */
  private static final int ACCEPTED_ELEMENTS = 10_000;

  private static final int UNAUTHENTICATED_BYTES = 64 * 1024;
  private static final int PIPELINED_REQUESTS = 100;

  private static final List<ApiKeys> UNAUTHENTICATED_APIS =
      List.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

  private static final List<ApiKeys> APIS_WITHOUT_PERMISSION =
      List.of(
          ApiKeys.DESCRIBE_CLIENT_QUOTAS,
          ApiKeys.ALTER_CLIENT_QUOTAS,
          ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
          ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
          ApiKeys.DESCRIBE_ACLS,
          ApiKeys.CREATE_ACLS,
          ApiKeys.DELETE_ACLS,
          ApiKeys.LIST_PARTITION_REASSIGNMENTS);

  private KafkaAttacks() {}

  /** Returns one attack for each API. */
  public static List<Attack> all() {
    return cases().stream().<Attack>map(ApiAttack::new).toList();
  }

  static List<ApiCase> cases() {
    var samples = new SampleRequests(TOPIC, GROUP, "m", TOPIC + "-id", -1);
    List<ApiCase> cases = new ArrayList<>(samples.allCases());
    Stream.concat(UNAUTHENTICATED_APIS.stream(), APIS_WITHOUT_PERMISSION.stream())
        .forEach(key -> cases.add(samples.ofCluster(key, apiOf(key).maxVersion())));
    return cases;
  }

  private static Api<?> apiOf(ApiKeys key) {
    return TestKafkaServers.allApis().stream()
        .filter(api -> api.key() == key)
        .findAny()
        .orElseThrow();
  }

  /** Stores a large record and a large offset, which make responses large. */
  public static void prepare(int port, String token) throws IOException {
    try (var socket = new KafkaSocket(port).logIn(token)) {
      socket.call(9, KafkaResourcesTest.publish(TOPIC, 300_000));
      socket.call(8, KafkaResourcesTest.largeCommit(GROUP, TOPIC));
    }
  }

  /** Publishes a record and reads it back, each with one attempt on a new connection. */
  public static void publishAndRead(int port, String token, String topic, int valueBytes)
      throws IOException {
    try (var socket = new KafkaSocket(port).logIn(token)) {
      var published = socket.call(9, KafkaResourcesTest.publish(topic, valueBytes));
      assertThat(published.errorCounts()).containsOnlyKeys(Errors.NONE);
      var result = ((ProduceResponseData) published.data()).responses().iterator().next();
      var partition =
          new FetchRequestData.FetchPartition()
              .setFetchOffset(result.partitionResponses().getFirst().baseOffset())
              .setPartitionMaxBytes(1);
      var wanted =
          new FetchRequestData.FetchTopic().setTopic(topic).setPartitions(List.of(partition));
      var fetched = socket.call(12, new FetchRequestData().setTopics(List.of(wanted))).data();
      var data = ((FetchResponseData) fetched).responses().getFirst().partitions().getFirst();
      assertThat(data.records().sizeInBytes()).isGreaterThan(valueBytes);
    }
  }

  private record ApiAttack(ApiCase sample) implements Attack {
    @Override
    public String name() {
      return "Kafka " + sample.key().name;
    }

    @Override
    public Optional<String> permissions() {
      if (UNAUTHENTICATED_APIS.contains(sample.key())) {
        return Optional.empty();
      }
      return Optional.of(
          switch (ApiPermission.of(sample.key()).action().orElse(null)) {
            case OPERATE -> "operator";
            case PRODUCE -> "produce:%s@%s-*".formatted(TOPIC, TOPIC);
            case CONSUME, MANAGE_QUEUE -> "consume:%s@%s-*".formatted(TOPIC, TOPIC);
            case null -> "read:" + TOPIC;
            default -> "describe:%s@%s-*".formatted(TOPIC, TOPIC);
          });
    }

    @Override
    public void run(Target target, Callable<?> victim) throws Exception {
      int maxBytes =
          target.token().isEmpty() ? UNAUTHENTICATED_BYTES : apiOf(sample.key()).maxFrameBytes();
      var requests = new Requests(sample, maxBytes);
      List<KafkaSocket> sockets = new ArrayList<>();
      try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
        // In a crowd, every request may be refused before it reaches its handler.
        for (byte[] frame : requests.accepted) {
          var _ = connect(target, sockets).exchange(frame);
        }
        List<Future<?>> exchanges = new ArrayList<>();
        for (int i = 0; i < target.clients(); i++) {
          for (byte[] frame : requests.all()) {
            KafkaSocket socket = connect(target, sockets);
            exchanges.add(executor.submit(() -> socket.exchange(frame)));
          }
          byte[] largest = requests.largest.getFirst();
          connect(target, sockets).sendInBackground(largest, largest.length - 1, 1);
          byte[] unread = requests.accepted.get(i % requests.accepted.size());
          connect(target, sockets).sendInBackground(unread, unread.length, PIPELINED_REQUESTS);
        }
        victim.call();
        for (Future<?> exchange : exchanges) {
          exchange.get();
        }
        victim.call();
      } finally {
        for (KafkaSocket socket : sockets) {
          socket.close();
        }
      }
    }

    private static KafkaSocket connect(Target target, List<KafkaSocket> sockets)
        throws IOException {
      var socket = new KafkaSocket(target.kafkaPort());
      sockets.add(socket);
      return target.token().isEmpty() ? socket : socket.logIn(target.token().get());
    }
  }

  /** The variants of a sample request. In each, one of its arrays repeats an element. */
  private static final class Requests {
    final List<byte[]> accepted = new ArrayList<>();
    final List<byte[]> largest = new ArrayList<>();
    private final ApiCase sample;
    private final int maxBytes;
    private final Struct body;

    Requests(ApiCase sample, int maxBytes) {
      this.sample = sample;
      this.maxBytes = maxBytes;
      this.body =
          sample
              .key()
              .messageType
              .requestSchemas()[sample.version()]
              .read(
                  MessageUtil.toByteBufferAccessor(sample.body(), (short) sample.version())
                      .buffer());
      // The server ignores trailing bytes, so even an API without arrays has a largest request.
      byte[] padded = Arrays.copyOf(frame(), Integer.BYTES + maxBytes);
      largest.add(ByteBuffer.wrap(padded).putInt(maxBytes).array());
      repeatArraysOf(body);
      accepted.add(frame());
    }

    List<byte[]> all() {
      return Stream.concat(accepted.stream(), largest.stream()).toList();
    }

    private byte[] frame() {
      ByteBuffer bytes = ByteBuffer.allocate(body.sizeOf());
      body.writeTo(bytes);
      return KafkaSocket.frame(sample.key(), sample.version(), bytes.flip());
    }

    private void repeatArraysOf(Struct struct) {
      for (BoundField field : struct.schema().fields()) {
        if (!field.def.type.isArray()) {
          continue;
        }
        Type type = field.def.type.arrayElementType().orElseThrow();
        Object[] original = (Object[]) struct.get(field);
        Object element = original == null || original.length == 0 ? filler(type) : original[0];
        struct.set(field, new Object[] {element});
        if (element instanceof Struct nested) {
          repeatArraysOf(nested);
        }
        int maxCount = (maxBytes - frame().length) / type.sizeOf(element);
        int count = Math.min(maxCount, ACCEPTED_ELEMENTS);
        struct.set(field, Collections.nCopies(count, element).toArray());
        accepted.add(frame());
        struct.set(field, Collections.nCopies(maxCount, element).toArray());
        largest.add(frame());
        struct.set(field, original);
      }
    }

    /** Returns a value for a place where the sample has none. */
    private static Object filler(Type type) {
      if (type instanceof Schema schema) {
        var struct = new Struct(schema);
        for (BoundField field : schema.fields()) {
          struct.set(field, filler(field.def.type));
        }
        return struct;
      }
      if (type instanceof TaggedFields) {
        return new TreeMap<Integer, Object>();
      }
      if (type.isArray()) {
        return new Object[0];
      }
      return switch (type.toString()) {
        case "BOOLEAN" -> false;
        case "INT8" -> (byte) 0;
        case "INT16" -> (short) 0;
        case "INT32" -> 0;
        case "INT64" -> 0L;
        case "FLOAT64" -> 0.0;
        case "UUID" -> Uuid.ZERO_UUID;
        default -> type.toString().contains("STRING") ? TOPIC : ByteBuffer.allocate(0);
      };
    }
  }
}
