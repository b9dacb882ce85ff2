package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLConnection;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/** Tests validation and decoding on each HTTP path. In requests, {@code $} is the topic's name. */
class TopicSchemasTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  private static final String AVRO =
      "{'type':'record','name':'$','fields':[{'name':'cents','type':'int'}%s]}";
  private static final String JSON_SCHEMA =
      "{'type':'object','properties':{'cents':{'type':'integer'}}}";
  private static final String READ = "/events?topic=$&partition=0";
  private static final String FILTER = "&filter=value.cents==21";
  private static final String VALUE = "{\"cents\":21}";

  private final Api api = DEPLOYMENT.api();
  private final String name = "t" + UUID.randomUUID().toString().replace("-", "");

  @BeforeAll
  static void createCluster() {
    DEPLOYMENT.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    post("/topic", "{'name':'$','partitions':1}").ok(201);
  }

  static Stream<Arguments> formats() {
    return Stream.of(
        Arguments.of("AVRO", AVRO.formatted(""), new byte[] {42}),
        Arguments.of("JSON", JSON_SCHEMA, VALUE.getBytes(UTF_8)),
        Arguments.of(
            "PROTOBUF",
            "syntax = 'proto3'; message M { int32 cents = 1; }",
            new byte[] {0, 8, 21}));
  }

  @ParameterizedTest
  @MethodSource("formats")
  void jsonIsStoredInTheWireFormatAndReadAsJson(String type, String schema, byte[] payload) {
    int id = register(type, schema);
    validate("framed").ok(200);

    post("/events?topic=$", "{'value':{'cents':21}}").ok(201);
    publishBytes(id, payload).ok(201);

    assertThat(events(READ)).hasSize(2).allSatisfy(event -> assertDecoded(event, id));
    assertThat(events(READ + "&raw=true").findValuesAsString("value_base64"))
        .containsExactly(framed(id, payload), framed(id, payload));
    assertThat(events(READ + "&raw=true").findValues("uid"))
        .isEqualTo(events(READ).findValues("uid"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          /events?topic=$ | json | {'events':[{'value':{'cents':21}},{'value':%s}]} | 1
          /events?topic=$&items=value | json | [{'cents':21},%s] | 1
          /events?topic=$&lines=value | x-ndjson | %s | 0
          /events?topic=$ | octet-stream | %s | 0
          /transaction | json | {'events':[{'topic':'$','value':{'cents':21}},{'topic':'$','value':%s}]} | 1
          /events?topic=$ | cloudevents+json | {'specversion':'1.0','id':'1','source':'/s','type':'t','data':%s} | 0
          /ingest/$ | json | %s | 0
          """)
  void violationNamesTheFieldAndStoresNothing(String path, String type, String body, int index) {
    int id = register("AVRO", AVRO.formatted(""));
    validate("framed").ok(200);
    post("/incoming-webhook", "{'name':'$','topic':'$','verification':'password','secret':'$'}")
        .ok(201);

    JsonNode problem =
        postAs(type, path, body.formatted("{'cents':'secret'}")).problem(422, "schema_violation");
    assertThat(postAs(type, path, body.formatted(VALUE)).status()).isIn(200, 201);

    assertThat(problem.get("pointer").asString()).isEqualTo("/cents");
    assertThat(problem.get("may_be_appended")).hasToString("false");
    assertThat(problem.path("index").asInt(0)).isEqualTo(index);
    assertThat(events(READ + "&wait_ms=50000"))
        .hasSize(index + 1)
        .allSatisfy(event -> assertDecoded(event, id));
    assertThat(get("/topic/$/rejections").text())
        .contains("\"count\":1", "/cents")
        .doesNotContain("secret");
  }

  @Test
  void retryIsRecognizedAcrossANewVersion() {
    int first = register("AVRO", AVRO.formatted(""));
    validate("framed").ok(200);
    long producer = post("/producer", "{'name':'$'}").ok(201).get("producer_id").asLong();
    List<String> requests =
        List.of(
            "{'id':'a','value':{'cents':21}}",
            "{'producer_id':%s,'sequence':0,'value':{'cents':21}}".formatted(producer));
    requests.forEach(body -> post("/events?topic=$", body).ok(201));

    int second = register("AVRO", AVRO.formatted(",{'name':'tax','type':'int','default':0}"));
    requests.forEach(body -> assertThat(post("/events?topic=$", body).status()).isIn(200, 201));
    post("/events?topic=$", "{'value':{'cents':21}}").ok(201);
    post("/events?topic=$", "{'id':'b','value':{'cents':21},'schema_id':%s}".formatted(first))
        .ok(201);

    assertThat(events(READ).findValues("schema_id"))
        .map(JsonNode::asInt)
        .containsExactly(first, first, second, first);
  }

  @Test
  @Tag("soak")
  void requestThatDefaultsEnlargeIsRejectedOrStoredInChunks() {
    register(
        "AVRO",
        AVRO.formatted(",{'name':'s','type':'string','default':'" + "x".repeat(50_000) + "'}"));
    validate("framed").ok(200);
    api.send("PATCH", "/topic/" + name, "{\"compression\":\"none\"}").ok(200);

    for (int count : List.of(500, 800)) {
      post(
              "/events?topic=$",
              "{'events':%s}".formatted(Collections.nCopies(count, "{'value':{'cents':1}}")))
          .problem(413, "batch_too_large");
      post(
              "/transaction",
              "{'events':%s}"
                  .formatted(Collections.nCopies(count, "{'topic':'$','value':{'cents':1}}")))
          .problem(413, "batch_too_large");
    }
    assertThat(events(READ)).isEmpty();
    post("/events?topic=$&items=value", Collections.nCopies(500, VALUE).toString()).ok(201);
    JsonNode uploaded =
        postAs("x-ndjson", "/events?topic=$&lines=value", (VALUE + "\n").repeat(800)).ok(201);
    assertThat(uploaded.get("count").asInt()).isEqualTo(800);
  }

  @Test
  @Tag("soak")
  void largestDecodedValueReachesEveryReader() {
    int id =
        register(
            "AVRO",
            "{'type':'array','items':%s}"
                .formatted(AVRO.formatted("").replace("cents", "n".repeat(247))));
    // 32,768 elements, each with 4 bytes and 255 as JSON. The key takes the event above 8 MiB.
    byte[] payload = HexFormat.of().parseHex("808004" + "80818000".repeat(32_768) + "00");
    post(
            "/events?topic=$",
            "{'key':'%s','value_base64':'%s'}".formatted("k".repeat(40_000), framed(id, payload)))
        .ok(201);
    post("/queue", "{'name':'$','topics':['$'],'from':'earliest'}").ok(201);

    for (Api.Response response :
        List.of(
            get(READ),
            get("/search?topic=$&text=nn"),
            post("/queue/$/take", "{'wait_ms':50000}"))) {
      assertThat(response.ok(200).at("/events/0/value").size()).isEqualTo(32_768);
    }
  }

  @Test
  void plainTopicStoresValidJsonUnchanged() {
    int id = register("JSON", JSON_SCHEMA);
    validate("plain").ok(200);

    post("/events?topic=$", "{'value':{'cents':1.5}}").problem(422, "schema_violation");
    post("/events?topic=$", "{'value_text':'not JSON'}").problem(422, "schema_violation");
    publishBytes(id, VALUE.getBytes(UTF_8)).problem(422, "schema_violation");
    post("/events?topic=$", "{'value':{},'schema_id':%s}".formatted(id)).invalid("schema_id");
    post("/events?topic=$", "{'events':[{'value':{ 'cents': 21 }},{'value':null}]}").ok(201);

    assertThat(get(READ + "&raw=true").text()).contains("{ \"cents\": 21 }", "\"value\":null");
  }

  @Test
  void validationRequiresASuitableSubject() {
    validate("framed").invalid("schema_validation");
    post("/topic", "{'name':'$2','configs':{'schema.validation':'framed'}}")
        .invalid("schema_validation");
    register("AVRO", AVRO.formatted(""));
    validate("plain").invalid("schema_validation");

    assertThat(validate("framed").ok(200).get("schema_validation").asString()).isEqualTo("framed");
    assertThat(validate("off").ok(200).get("configs")).isEmpty();
  }

  @Test
  void manifestRegistersASchemaAndValidatesWithIt() {
    String topics = "topics: [{name: $2, partitions: 1, schema_validation: plain}]\\n";
    String schemas = "schemas: [{subject: $2-value, type: JSON, schema: false}]";

    assertThat(post("/manifest?dry_run=true", "{'yaml':'" + topics + "'}").text())
        .contains("register a schema first");
    post("/manifest", "{'yaml':'" + topics + schemas + "'}").ok(200);

    post("/events?topic=$2", "{'value':1}").problem(422, "schema_violation");
  }

  @Test
  void everyReaderFiltersOnTheDecodedValue() {
    int id = register("AVRO", AVRO.formatted(""));
    publishBytes(id, (byte) 2).ok(201);
    publishBytes(id, (byte) 42).ok(201);
    post("/queue", "{'name':'$','topics':['$'],'from':'earliest','filter':'value.cents==21'}")
        .ok(201);
    JsonNode taken = post("/queue/$/take", "{'wait_ms':50000}").ok(200);
    assertDecoded(taken.at("/events/0"), id);
    post("/queue/$/ack", "{'reject':%s}".formatted(taken.get("lease"))).ok(200);

    for (String path :
        List.of(
            READ + FILTER,
            "/events?topic=$&partition=all" + FILTER,
            "/events?topic=$&wait_ms=50000" + FILTER,
            "/search?topic=$" + FILTER,
            "/search?topic=$&text=:21",
            "/queue/$/jobs?state=dead",
            "/queue/$/jobs?topic=$&partition=0&offset=1")) {
      assertThat(events(path))
          .as(path)
          .singleElement()
          .satisfies(event -> assertDecoded(event, id));
      assertThat(events(path + "&raw=true").findValuesAsString("value_base64"))
          .as(path)
          .containsExactly(framed(id, (byte) 42));
    }
  }

  @Test
  void searchFindsEachMatchOfABatchThatItDecodesInParts() {
    register("AVRO", AVRO.formatted(""));
    validate("framed").ok(200);
    List<String> values =
        IntStream.range(0, 5000).mapToObj(i -> "{'cents':" + i % 4990 + "}").toList();
    post("/events?topic=$&items=value", values.toString()).ok(201);

    List<JsonNode> offsets = new ArrayList<>();
    JsonNode page = null;
    do {
      String cursor = page == null ? "" : "&cursor=" + page.get("next_cursor").asString();
      page = get("/search?topic=$&filter=value.cents==3&limit=1" + cursor).ok(200);
      offsets.addAll(page.findValues("offset"));
    } while (page.hasNonNull("next_cursor"));

    assertThat(offsets).map(JsonNode::asInt).containsExactly(4993, 3);
  }

  @Test
  void streamSendsJson() throws Exception {
    int id = register("AVRO", AVRO.formatted(""));
    URLConnection connection =
        DEPLOYMENT.url().resolve(expand(READ + FILTER)).toURL().openConnection();
    connection.setRequestProperty("Accept", "text/event-stream");

    try (var stream =
        new BufferedReader(new InputStreamReader(connection.getInputStream(), UTF_8))) {
      publishBytes(id, (byte) 2).ok(201);
      publishBytes(id, (byte) 42).ok(201);

      assertThat(stream.lines().filter(line -> line.contains("uid")).findFirst().orElseThrow())
          .contains(VALUE, "schema_id");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          AVRO     | [{'type':'record','name':'Shipped','fields':[]},{'type':'record','name':'Cancelled','fields':[]}]
          PROTOBUF | message Shipped {} message Cancelled {}
          """)
  void filtersTellTheTypesOfATopicApart(String type, String schema) {
    int id = register(type, schema);
    validate("framed").ok(200);
    post("/events?topic=$&items=value", "[{'@type':'Shipped'},{'@type':'Cancelled'}]").ok(201);

    JsonNode cancelled = events(READ + "&filter=value%5B%22@type%22%5D==%22Cancelled%22");

    assertThat(cancelled.findValues("offset")).map(JsonNode::asInt).containsExactly(1);
    assertThat(events(READ + "&filter=schema_id==" + id)).hasSize(2);
    assertThat(events(READ + "&filter=schema_id==0")).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("formats")
  void byteOrderMarkIsRemoved(String type, String schema) {
    int id = register(type, "\ufeff" + schema);

    assertThat(register(type, schema)).isEqualTo(id);
    assertThat(get("/registry/c1/schemas/ids/" + id).text()).doesNotContain("\ufeff");
  }

  @Test
  void avroVersionWithReferencesIsFoundByItsInlinedForm() {
    String address = "{'type':'fixed','name':'Address','size':1}".replace("'", "\\'");
    post("/registry/c1/subjects/$/versions", "{'schema':'%s'}".formatted(address)).ok(200);
    String references = "'references':[{'name':'Address','subject':'$','version':1}]";
    JsonNode id =
        post(
                "/registry/c1/subjects/$-value/versions",
                "{'schema':'[\\'Address\\']',%s}".formatted(references))
            .ok(200)
            .get("id");

    JsonNode found =
        post("/registry/c1/subjects/$-value", "{'schema':'[%s]'}".formatted(address)).ok(200);

    assertThat(found.get("id").asInt()).isEqualTo(id.asInt());
  }

  @Test
  void resendFiltersOnTheDecodedValue() {
    int id = register("AVRO", AVRO.formatted(""));
    publishBytes(id, (byte) 2).ok(201);
    publishBytes(id, (byte) 42).ok(201);
    post(
            "/webhook",
            "{'name':'$','topics':['$'],'url':'http://127.0.0.1:1','filter':'value.cents==21'}")
        .ok(201);

    assertThat(post("/webhook/$/resend", "{'since':0}").ok(200).get("count").asInt()).isEqualTo(1);
  }

  @Test
  void uploadCommitsTheLinesBeforeAViolationInTheirOrder() {
    int first = register("AVRO", AVRO.formatted(""));
    int second = register("AVRO", AVRO.formatted(",{'name':'n','type':'int','default':0}"));
    String valid = "{'schema_id':%s,'value':{'cents':21}}\n";
    String invalid = "{'schema_id':%s,'value':{}}\n";
    String lines =
        (valid.repeat(3) + "\n" + invalid.repeat(2) + valid + "malformed")
            .formatted(first, second, first, second, first, first);

    JsonNode problem =
        postAs("x-ndjson", "/events?topic=$", lines).problem(422, "schema_violation");

    assertThat(problem.get("line").asInt()).isEqualTo(5);
    assertThat(events(READ).findValues("schema_id"))
        .map(JsonNode::asInt)
        .containsExactly(first, second, first);
  }

  @Test
  void dumpRestoresTheSameBytesWhetherItIsRawOrNot() {
    int id = register("AVRO", AVRO.formatted(""));
    publishBytes(id, (byte) 42).ok(201);
    publishBytes(id).ok(201);
    String decoded = api.getAs("application/x-ndjson", expand(READ)).text();
    String raw = api.getAs("application/x-ndjson", expand(READ + "&raw=true")).text();

    api.post(
            expand("/events?topic=$&lines=dump"),
            (decoded + raw).getBytes(UTF_8),
            "Content-Type",
            "application/x-ndjson")
        .ok(201);

    assertThat(decoded).contains(VALUE, "decode_error");
    assertThat(raw).doesNotContain("schema_id", "decode_error");
    assertThat(events(READ + "&raw=true").findValuesAsString("value_base64"))
        .hasSize(6)
        .containsOnly(framed(id, (byte) 42), framed(id));
  }

  @Test
  void filteredQueueKeepsAnUndecodableEventUntilItsSchemaIsRegisteredAgain() {
    post("/registry/c1/subjects/other/versions", "{'schemaType':'JSON','schema':'{}'}").ok(200);
    int id = register("AVRO", AVRO.formatted(""));
    publishBytes(id, (byte) 42).ok(201);
    post("/events?topic=$", "{'value':{'cents':21}}").ok(201);
    api.delete(expand("/registry/c1/subjects/$-value")).ok(200);
    api.delete(expand("/registry/c1/subjects/$-value?permanent=true")).ok(200);
    post(
            "/queue",
            "{'name':'$','topics':['$'],'from':'earliest','lease_ms':600000,'filter':'value.cents==21'}")
        .ok(201);

    assertThat(post("/queue/$/take", "{'wait_ms':50000}").ok(200).at("/events/0/offset").asInt())
        .isEqualTo(1);
    assertThat(get("/queue/$/jobs?state=dead").text())
        .contains("cannot be decoded", "is not registered");

    register("AVRO", AVRO.formatted(""));
    post("/queue/$/redrive", "{'all':true}").ok(200);
    assertDecoded(post("/queue/$/take", "{'wait_ms':50000}").ok(200).at("/events/0"), id);
  }

  @Test
  void webhookSendsJson() throws Exception {
    int id = register("AVRO", AVRO.formatted(""));
    post(
            "/events?topic=$",
            "{'value_base64':'%s','headers':{'content-type':'avro/binary'}}"
                .formatted(framed(id, (byte) 42)))
        .ok(201);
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
      assertThat(request.getRequestBody()).hasContent(VALUE);
      assertThat(request.getRequestHeaders().getFirst("Content-Type"))
          .isEqualTo("application/json");
      assertThat(request.getRequestHeaders().getFirst("ottla-schema-id")).isEqualTo("%s", id);
    } finally {
      api.delete("/webhook/" + name + "?force=true");
      endpoint.stop(0);
    }
  }

  private static void assertDecoded(JsonNode event, int schemaId) {
    assertThat(event.path("value")).as("%s", event).hasToString(VALUE);
    assertThat(event.path("schema_id").asInt()).isEqualTo(schemaId);
  }

  private static String framed(int schemaId, byte... payload) {
    return Base64.getEncoder()
        .encodeToString(
            ByteBuffer.allocate(5 + payload.length)
                .put((byte) 0)
                .putInt(schemaId)
                .put(payload)
                .array());
  }

  private Api.Response publishBytes(int schemaId, byte... payload) {
    return post("/events?topic=$", "{'value_base64':'%s'}".formatted(framed(schemaId, payload)));
  }

  private int register(String type, String schema) {
    String body = "{'schemaType':'%s','schema':'%s'}".formatted(type, schema.replace("'", "\\'"));
    return post("/registry/c1/subjects/$-value/versions", body).ok(200).get("id").asInt();
  }

  private Api.Response validate(String mode) {
    return api.send("PATCH", "/topic/" + name, expand("{'schema_validation':'" + mode + "'}"));
  }

  private JsonNode events(String path) {
    return path.startsWith("/search")
        ? Api.searchAll(page -> get(page).ok(200), path)
        : get(path).ok(200).get("events");
  }

  private Api.Response get(String path) {
    return api.get(expand(path));
  }

  private Api.Response post(String path, String body) {
    return api.post(expand(path), expand(body));
  }

  /** Also sends the password of the incoming webhook. */
  private Api.Response postAs(String type, String path, String body) {
    String credentials = Base64.getEncoder().encodeToString(("user:" + name).getBytes(UTF_8));
    return api.post(
        expand(path),
        expand(body).getBytes(UTF_8),
        "Content-Type",
        "application/" + type,
        "Authorization",
        "Basic " + credentials);
  }

  private String expand(String text) {
    return text.replace("$", name).replace('\'', '"');
  }
}
