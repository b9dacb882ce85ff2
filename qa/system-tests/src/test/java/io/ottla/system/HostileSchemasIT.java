package io.ottla.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.ServerMemory;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.SmallestMemory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import tools.jackson.databind.JsonNode;

/**
 * Sends hostile schemas and values to a server that has the smallest {@code memory}, and must stay
 * within it. Single quotes stand for double quotes.
 */
@Tag("soak")
@Execution(ExecutionMode.SAME_THREAD)
class HostileSchemasIT {
  @TempDir private static Path directory;
  @AutoClose private static ServerProcess server;
  @AutoClose private static Api api;

  private record Topic(String name, int schemaId) {}

  @BeforeAll
  static void start() throws Exception {
    server = new TestServer(directory).startWithSmallestMemory();
    api = new Api(server.url(), Duration.ofMinutes(3));
    api.post("/cluster", Api.object().put("name", "c1").put("num_brokers", 1)).expect(201);
  }

  @AfterEach
  void checkMemory() throws Exception {
    SmallestMemory.assertPeakBelow(SmallestMemory.MIB, server);
  }

  @Test
  void schemasThatWouldExhaustALibraryAreRejected() throws Exception {
    String doubling =
        joined(
            40,
            i ->
                "'d%s':{'allOf':[{'$ref':'#/$defs/d%s'},{'$ref':'#/$defs/d%<s'}]}"
                    .formatted(i, i + 1));

    assertInvalid("JSON", "{'pattern':'((a{1000}){1000}){1000}'}", "too large");
    assertInvalid("JSON", "{'$ref':'#'}", "refers to itself");
    assertInvalid(
        "JSON", "{'$ref':'#/$defs/d0','$defs':{" + doubling + ",'d40':{}}}", "too complex");
    assertInvalid("PROTOBUF", "message A {".repeat(10_000) + "}".repeat(10_000), "levels deep");
    assertInvalid("AVRO", "[".repeat(10_000), "levels deep");
  }

  @Test
  void noSchemaOpensAUrlOrAFile() throws Exception {
    String file = Files.writeString(directory.resolve("valid.json"), "{}").toUri().toString();
    try (var listener =
        ServerSocketChannel.open()
            .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
      listener.configureBlocking(false);
      String url = "http://127.0.0.1:" + listener.socket().getLocalPort() + "/schema";

      for (String address : List.of(url, file, "classpath:draft-07/schema")) {
        assertInvalid("JSON", "{'$ref':'" + address + "'}", "not among");
        assertInvalid("JSON", "{'$schema':'" + address + "'}", "$schema must name");
        assertInvalid("PROTOBUF", "import '" + address + "';", "not among");
      }

      assertThat(listener.accept()).isNull();
    }
  }

  @Test
  void expensiveJsonValuesAreRejected() throws Exception {
    String colliding =
        joined(
            27_000,
            i ->
                "'"
                    + Integer.toBinaryString(32_768 + i % 26_999)
                        .replace("0", "Aa")
                        .replace("1", "BB")
                    + "'");
    String recursive =
        "{'$schema':'https://json-schema.org/draft/2019-09/schema','$recursiveRef':'#'}";
    String deepest =
        "{'items':{'allOf':[{'anyOf':[{'oneOf':[{'$ref':'#'}]}]}]},'pattern':'(a?){990}c'}";

    assertViolation("{'pattern':'^(.*a){20}$'}", "'" + "a".repeat(40) + "!'", "does not match");
    assertViolation("{'uniqueItems':true}", "[" + colliding + "]", "duplicate items");
    assertViolation(recursive, "'" + "a".repeat(100_000) + "'", "levels deep");
    assertViolation(deepest, "[".repeat(99) + "'a'" + "]".repeat(99), "does not match");
  }

  @Test
  void expandingAvroValuesAreNeitherAcceptedNorDecoded() throws Exception {
    String doubling =
        joined(
            40,
            i ->
                "{'type':'record','name':'R%s','fields':[{'name':'a','type':'%s'},{'name':'b','type':'%<s'}]}"
                    .formatted(i, i == 0 ? "null" : "R" + (i - 1)));
    String list = "{'type':'record','name':'L','fields':[{'name':'next','type':['null','L']}]}";

    assertUndecodable("[" + doubling + "]", "4e", "too complex"); // selects R39
    assertUndecodable(list, "02".repeat(100_000), "levels deep");
    assertUndecodable("{'type':'array','items':'null'}", "808080800700", "too complex");
  }

  /** The tree of each value needs about 20 MB. */
  @Test
  void concurrentLargeValuesDoNotFillTheHeap() throws Exception {
    Topic topic = validatingTopic("JSON", "{'type':'string'}");
    String value = "[" + joined(240_000, _ -> "{}") + "]";
    Callable<Api.Reply> request = () -> publishJson(topic, value);

    try (var clients = Executors.newVirtualThreadPerTaskExecutor()) {
      assertThat(clients.invokeAll(Collections.nCopies(32, request)))
          .map(Future::resultNow)
          .map(Api.Reply::status)
          .contains(422)
          .isSubsetOf(422, 429, 503);
    }

    publishJson(topic, "'a'").expect(201);
  }

  /** protobuf-java would keep 11 MB in each enum's descriptor. */
  @Test
  void undeclaredEnumNumbersAreNotRetained() throws Exception {
    int enums = 8;
    var schema = new StringBuilder("syntax = 'proto3'; message M {");
    for (int i = 1; i <= enums; i++) {
      schema.append("enum E%s { Z%<s = 0; } repeated E%<s f%<s = %<s;".formatted(i));
    }
    Topic topic = validatingTopic("PROTOBUF", schema + "}");
    String numbers = joined(100_000, i -> String.valueOf(20_000 + i));
    long baselineBytes = ServerMemory.measure(server.pid()).heapBytes();

    for (int i = 1; i <= enums; i++) {
      publishJson(topic, "{'f" + i + "':[" + numbers + "]}").expect(201);
      assertThat(read(topic, i - 1).path("value").path("f" + i).size()).isEqualTo(100_000);
    }

    assertThat(ServerMemory.measure(server.pid()).heapBytes() - baselineBytes).isLessThan(40 << 20);
  }

  private static void assertInvalid(String format, String schema, String message) throws Exception {
    assertThat(register("invalid", format, schema).expect(422).toString()).contains(message);
  }

  private static void assertViolation(String schema, String value, String message)
      throws Exception {
    assertThat(publishJson(validatingTopic("JSON", schema), value).expect(422).toString())
        .contains("schema_violation", message);
  }

  private static void assertUndecodable(String schema, String hex, String message)
      throws Exception {
    Topic topic = validatingTopic("AVRO", schema);
    byte[] payload = HexFormat.of().parseHex(hex);
    byte[] value =
        ByteBuffer.allocate(5 + payload.length)
            .put((byte) 0)
            .putInt(topic.schemaId())
            .put(payload)
            .array();
    JsonNode event = Api.object().put("topic", topic.name()).put("value_base64", value);

    assertThat(api.post("/events", event).expect(422).toString()).contains(message);

    api.patch("/topic/" + topic.name(), Api.object().put("schema_validation", "off")).expect(200);
    api.post("/events", event).expect(201);
    assertThat(read(topic, 0).path("decode_error").asString()).contains(message);
  }

  private static Topic validatingTopic(String format, String schema) throws Exception {
    String name = UUID.randomUUID().toString();
    int id = register(name + "-value", format, schema).expect(200).get("id").asInt();
    api.post(
            "/topic",
            Api.object().put("name", name).put("partitions", 1).put("schema_validation", "framed"))
        .expect(201);
    return new Topic(name, id);
  }

  private static Api.Reply register(String subject, String format, String schema) throws Exception {
    return api.post(
        "/registry/c1/subjects/" + subject + "/versions",
        Api.object().put("schemaType", format).put("schema", schema.replace('\'', '"')));
  }

  private static Api.Reply publishJson(Topic topic, String value) throws Exception {
    String body = "{'topic':'" + topic.name() + "','value':" + value + "}";
    return api.post("/events", "application/json", body.replace('\'', '"').getBytes(UTF_8));
  }

  private static JsonNode read(Topic topic, int offset) throws Exception {
    return api.get("/events?partition=0&topic=" + topic.name() + "&offset=" + offset)
        .expect(200)
        .at("/events/0");
  }

  private static String joined(int count, IntFunction<String> item) {
    return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(","));
  }
}
