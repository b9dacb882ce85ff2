package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests keys with a schema on each HTTP path. In requests, {@code $} is the topic's name. */
class KeySchemasTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  private static final String AVRO =
      "{'type':'record','name':'$','fields':[{'name':'id','type':'int'}]}";
  private static final String READ = "/events?topic=$&partition=all";

  private final Api api = DEPLOYMENT.api();
  private final String name = "t" + UUID.randomUUID().toString().replace("-", "");

  @BeforeAll
  static void createCluster() {
    DEPLOYMENT.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    register("value", "AVRO", "'int'");
    post("/topic", "{'name':'$','partitions':5,'schema_validation':'framed'}").ok(201);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          AVRO     | {'type':'record','name':'K','fields':[{'name':'id','type':'int'}]} | {'id':21} | 2a
          AVRO     | 'string'                                        | '21'      | 043231
          AVRO     | ['string','long']                               | 21        | 022a
          JSON     | {'type':'object'}                               | {'id':21} | 7b226964223a32317d
          PROTOBUF | syntax = 'proto3'; message K { int32 id = 1; }  | {'id':21} | 000815
          PROTOBUF | syntax = 'proto3'; message K { int32 id = 1; }  | {'id':0}  | 00
          """)
  void jsonKeyGetsTheBytesAndPartitionOfASerializersKey(
      String type, String schema, String key, String payload) {
    int id = register("key", type, schema);
    publishBytes(framed(id, payload)).ok(201);
    publish(key).ok(201);

    String dump = api.getAs("application/x-ndjson", expand(READ)).text();
    api.post(
            expand("/events?topic=$&lines=dump"),
            dump.getBytes(UTF_8),
            "Content-Type",
            "application/x-ndjson")
        .ok(201);

    assertThat(events(READ))
        .hasSize(4)
        .allSatisfy(event -> {
          assertThat(event.get("key")).hasToString(expand(key));
          assertThat(event.get("key_schema_id").asInt()).isEqualTo(id);
        });
    JsonNode raw = events(READ + "&raw=true");
    assertThat(raw).map(KeySchemasTest::storedKey).containsOnly(framed(id, payload));
    assertThat(raw.findValues("partition")).containsOnly(raw.get(0).get("partition"));
  }

  @ParameterizedTest
  @CsvSource({"application/json", "application/x-ndjson"})
  void uploadSkipsEventsWhoseKeyOrValueViolatesItsSchema(String type) {
    register("key", "AVRO", AVRO);
    List<String> events =
        List.of(
            "{'key':{'id':1},'value':'text'}",
            "{'key':{'id':2},'value':2}",
            "{'key':{'id':'text'},'value':'text'}",
            "{'key':{'id':4},'value':4}",
            "{'key':{'id':'text'},'value':5}");
    String body = type.endsWith("ndjson") ? String.join("\n", events) : events.toString();

    JsonNode result =
        api.post(
                expand("/events?topic=$&on_error=skip"),
                expand(body).getBytes(UTF_8),
                "Content-Type",
                type)
            .ok(201);

    assertThat(result.get("skipped_count").asInt()).isEqualTo(3);
    assertThat(events(READ))
        .map(event -> event.at("/key/id") + "=" + event.get("value"))
        .containsExactlyInAnyOrder("2=2", "4=4");
    assertThat(api.get(expand("/topic/$/rejections")).ok(200).get("count").asInt()).isEqualTo(3);
  }

  @Test
  void textIsReadAsJsonIfTheSchemaHasNoString() {
    register("key", "AVRO", AVRO);

    publish("'{\\'id\\':7}'").ok(201);

    assertThat(events(READ).at("/0/key/id").asInt()).isEqualTo(7);
  }

  @Test
  void invalidKeyIsRejectedButAMissingOneIsNot() {
    int id = register("key", "AVRO", AVRO);

    JsonNode problem =
        post(
                "/events?topic=$",
                "{'events':[{'value':1},{'key':{'id':'a'},'value':1},{'value':'a'}]}")
            .problem(422, "schema_violation");
    publish("'text'").problem(422, "schema_violation");
    publishBytes(framed(id, "")).problem(422, "schema_violation");
    post("/transaction", "{'events':[{'topic':'$','key':{},'value':1}]}")
        .problem(422, "schema_violation");

    assertThat(problem.toString())
        .contains("\"field\":\"key\"", "\"index\":1", "\"pointer\":\"/id\"");
    assertThat(events(READ)).isEmpty();
    post("/events?topic=$", "{'value':1}").ok(201);
    post("/events?topic=$", "{'key':{'id':1}}").ok(201);
  }

  /** Text keys would silently get other bytes, and so other partitions. */
  @Test
  void subjectCannotBeDeletedWhileTheTopicValidates() {
    register("key", "AVRO", "'string'");

    assertThat(api.delete(expand("/registry/c1/subjects/$-key")).ok(422).toString())
        .contains("set its schema_validation to off first");
  }

  @Test
  void withoutTheSubjectKeysAreNotChecked() {
    int id = register("key", "AVRO", AVRO);
    api.send("PATCH", expand("/topic/$"), expand("{'schema_validation':'off'}")).ok(200);
    api.delete(expand("/registry/c1/subjects/$-key")).ok(200);
    api.send("PATCH", expand("/topic/$"), expand("{'schema_validation':'framed'}")).ok(200);
    String timestamp =
        Base64.getEncoder()
            .encodeToString(ByteBuffer.allocate(8).putLong(1_800_000_000_000L).array());

    publish("'text'").ok(201);
    publishBytes(timestamp).ok(201);
    post("/events?topic=$", "{'key':{'id':1},'key_schema_id':%s,'value':1}".formatted(id)).ok(201);

    assertThat(publish("{'id':1}").ok(400).toString())
        .contains("requires key_schema_id", name + "-key");
    assertThat(events(READ).toString())
        .contains("\"key\":\"text\"", timestamp, "\"key\":{\"id\":1}");
  }

  @Test
  void filtersSeeTheFieldsOfAKey() {
    register("key", "AVRO", AVRO);
    publish("{'id':1}").ok(201);
    publish("{'id':2}").ok(201);
    post("/queue", "{'name':'$','topics':['$'],'from':'earliest','filter':'key.id==2'}").ok(201);

    assertThat(events(READ + "&filter=key.id==2").findValues("id"))
        .map(JsonNode::asInt)
        .containsExactly(2);
    assertThat(events(READ + "&filter=key.id==2&raw=true")).hasSize(1);
    assertThat(
            Api.searchAll(
                page -> api.get(expand(page)).ok(200), "/search?topic=$&filter=key.id==2"))
        .hasSize(1);
    assertThat(post("/queue/$/take", "{'wait_ms':50000}").ok(200).at("/events/0/key/id").asInt())
        .isEqualTo(2);
  }

  @Test
  void queueFilterMayNameOnlyTheFieldsAndTypesOfValidatedKeys() {
    String queue = "{'name':'$-%s','topics':['$'],'filter':'%s'}";
    post("/queue", queue.formatted("unchecked", "key.typo == 1")).ok(201);
    register("key", "AVRO", "[" + AVRO + ",{'type':'record','name':'B','fields':[]}]");

    assertThat(post("/queue", queue.formatted("a", "key.typo == 1")).problem(422, "invalid_filter"))
        .asString()
        .contains("key.typo");
    post("/queue", queue.formatted("b", "key.id == 1 || key[\\'@type\\'] == \\'B\\'")).ok(201);
  }

  @Test
  void filteredQueueKeepsAnEventWhoseKeyCannotBeDecoded() {
    post(
            "/events?topic=$",
            "{'key_base64':'%s','value':1,'partition':0}".formatted(framed(7, "2a")))
        .ok(201);
    post("/events?topic=$", "{'key':'a','value':1,'partition':0}").ok(201);
    post("/queue", "{'name':'$','topics':['$'],'from':'earliest','filter':'key==\\'a\\''}").ok(201);

    assertThat(post("/queue/$/take", "{'wait_ms':50000}").ok(200).at("/events/0/offset").asInt())
        .isEqualTo(1);
    assertThat(api.get(expand("/queue/$/jobs?state=dead")).text()).contains("cannot be decoded");
  }

  @Test
  void webhookSendsTheKeyAsJson() throws Exception {
    int id = register("key", "AVRO", AVRO);
    publish("{'id':1}").ok(201);
    BlockingQueue<HttpExchange> requests = new LinkedBlockingQueue<>();
    HttpServer endpoint =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", requests::add);
    endpoint.start();
    post(
            "/webhook",
            "{'name':'$','topics':['$'],'from':'earliest','url':'http://127.0.0.1:%s'}"
                .formatted(endpoint.getAddress().getPort()))
        .ok(201);

    try (HttpExchange request = requests.take()) {
      assertThat(URLDecoder.decode(request.getRequestHeaders().getFirst("ottla-key"), UTF_8))
          .isEqualTo("{\"id\":1}");
      assertThat(request.getRequestHeaders().getFirst("ottla-key-schema-id")).isEqualTo("%s", id);
    } finally {
      api.delete("/webhook/" + name + "?force=true");
      endpoint.stop(0);
    }
  }

  private static String storedKey(JsonNode event) {
    return event.has("key_base64")
        ? event.get("key_base64").asString()
        : Base64.getEncoder().encodeToString(event.get("key").asString().getBytes(UTF_8));
  }

  private static String framed(int schemaId, String payloadHex) {
    return Base64.getEncoder()
        .encodeToString(HexFormat.of().parseHex("00%08x%s".formatted(schemaId, payloadHex)));
  }

  private Api.Response publish(String key) {
    return post("/events?topic=$", "{'key':%s,'value':1}".formatted(key));
  }

  private Api.Response publishBytes(String base64) {
    return post("/events?topic=$", "{'key_base64':'%s','value':1}".formatted(base64));
  }

  private int register(String part, String type, String schema) {
    String body = "{'schemaType':'%s','schema':'%s'}".formatted(type, schema.replace("'", "\\'"));
    return post("/registry/c1/subjects/$-" + part + "/versions", body).ok(200).get("id").asInt();
  }

  private JsonNode events(String path) {
    return api.get(expand(path)).ok(200).get("events");
  }

  private Api.Response post(String path, String body) {
    return api.post(expand(path), expand(body));
  }

  private String expand(String text) {
    return text.replace("$", name).replace('\'', '"');
  }
}
