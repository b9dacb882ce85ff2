package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ottla.http.wire.head.HostCheck;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/** Tests the README's requests in their shortest forms, and with the mistakes of a new user. */
class MinimalRequestsTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();
  private static JsonNode cluster;

  @BeforeAll
  static void createTopics() {
    cluster = post("/cluster", "{'name':'c1','num_brokers':1,'partitions':1}").ok(201);
    post("/topic", "{'name':'orders'}").ok(201);
    post("/topic", "{'name':'users','cleanup_policy':'compact'}").ok(201);
  }

  @Test
  void requestWithOnlyATopicPublishesAnEventWithoutAValue() {
    post("/topic", "{'name':'pings'}").ok(201);

    post("/events", "{'topic':'pings'}").ok(201);
    post("/transaction", "{'events':[{'topic':'pings'}]}").ok(201);

    assertThat(api.get("/events?topic=pings&partition=0").ok(200).get("events"))
        .hasSize(2)
        .allMatch(event -> event.get("value").isNull());
  }

  /** Go encodes an empty slice as null. */
  @Test
  void nullBatchIsNoEventWithoutAValue() {
    post("/events", "{'topic':'orders','events':null}").invalid("events");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          /events                       | application/json     | {'topic':'users','key':'k'#}
          /events                       | application/json     | {'topic':'users','key':'k','id':'i','delay_ms':0#}
          /events?topic=users           | application/json     | {'events':[{'key':'k','value':1},{'key':'k'#}]}
          /events?topic=users           | application/json     | {'events':[{'key':'k','value':1},{'key_base64':'aw=='#}]}
          /events?topic=users           | application/json     | [{'key':'k'#}]
          /events?topic=users           | application/x-ndjson | {'key':'k'#}
          /events?topic=users&lines=dump | application/x-ndjson | {'offset':7,'key':'k'#}
          /transaction                  | application/json     | {'events':[{'topic':'users','key':'k'#}]}
          """)
  void deletingAKeyRequiresAnExplicitNull(String path, String type, String body) {
    String trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    String[] headers = {"Content-Type", type, "traceparent", trace};

    JsonNode problem = api.post(path, json(body.replace("#", "")), headers).invalid("value");

    assertThat(problem.get("detail").asString()).contains("compacted", "null");
    api.post(path, json(body.replace("#", ",'value':null")), headers).ok(201);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          /events      | {'topic':'orders','valeu':1}                | value
          /events      | {'topic':'orders','message':1}              | value
          /events      | {'topic':'orders','events':[{'data':1}]}    | value
          /events      | {'topic':'orders','records':[{'value':1}]}  | events
          /transaction | {'events':[{'topic':'orders','payload':1}]} | value
          /cluster     | {'name':'c2','retention_policy':1}          | retention_policies
          /offset      | {'consumerId':1}                            | consumer_id
          """)
  void unknownFieldIsRejectedWithASuggestion(String path, String body, String suggestion) {
    assertThat(post(path, body).problem(400, "invalid_request").get("detail").asString())
        .contains("Did you mean \"" + suggestion + "\"?");
  }

  @Test
  void arrayWithoutTopicInTheQueryIsToldBothForms() {
    JsonNode problem = post("/events", "[{'topic':'orders','value':1}]").invalid("topic");

    assertThat(problem.get("detail").asString()).contains("query", "?topic=", "\"events\"");
  }

  @Test
  void emptyBodyIsNotToldThatItsTopicIsMissing() {
    JsonNode problem = post("/events?topic=orders", "").problem(400, "invalid_request");

    assertThat(problem.get("detail").asString()).startsWith("The body is empty.");
  }

  @ParameterizedTest
  @CsvSource({"./logs, logs", "data/./kafka/, data/kafka"})
  void logDirectoryMayBeWrittenAsInAShell(String given, String stored) {
    JsonNode created =
        post("/cluster", "{'name':'c2','num_brokers':1,'log_directory':'" + given + "'}").ok(201);

    assertThat(created.get("log_directory").asString()).isEqualTo(stored);
    assertThat(server.directory().resolve(stored).resolve("broker-1")).isDirectory();
    assertThat(api.delete("/cluster/c2").status()).isEqualTo(204);
  }

  @Test
  void absoluteLogDirectoryIsToldAboutTheDataDirectory() {
    JsonNode problem =
        post("/cluster", "{'name':'c2','log_directory':'/srv/data/kafka/logs'}")
            .invalid("log_directory");

    assertThat(problem.get("detail").asString()).contains("relative", "--data-dir");
  }

  @Test
  void responsesStateTheRetentionOnceAndReplicaDetailsOnlyOnRequest() {
    List<JsonNode> responses =
        List.of(
            cluster,
            post("/topic", "{'name':'brief'}").ok(201),
            api.send("PATCH", "/topic/brief", "{\"partitions\":2}").ok(200),
            api.get("/topic").ok(200),
            api.get("/topic?view=summary").ok(200));

    assertThat(responses)
        .map(JsonNode::toString)
        .allSatisfy(response ->
            assertThat(response)
                .contains("retention_ms")
                .doesNotContain("retention_policies", "retention_hours", "replica_details"));
    assertThat(api.get("/topic/brief").ok(200).at("/partition_details/0/replica_details"))
        .hasSize(1);
  }

  @Test
  void topicShowsTheLagOfAConsumerWithoutAGroupOnceItHasCommitted() {
    post("/topic", "{'name':'behind'}").ok(201);
    post("/events", "{'topic':'behind','events':[{'value':1},{'value':2},{'value':3}]}").ok(201);
    JsonNode poll = api.get("/events?topic=behind&max_events=1").ok(200);
    assertThat(lagOf("behind")).isEqualTo("null");

    post("/offset", "{'consumer_id':" + poll.get("consumer_id") + "}").ok(200);

    assertThat(lagOf("behind")).isEqualTo("2");
  }

  @Test
  void firstRejectedOriginIsLogged() {
    var logger = (Logger) LoggerFactory.getLogger(HostCheck.class);
    var appender = new ListAppender<ILoggingEvent>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.WARN);
    try {
      for (int i = 0; i < 2; i++) {
        api.post("/events", json("{}"), "Origin", "http://localhost:5173")
            .problem(403, "forbidden_origin");
      }

      assertThat(appender.list)
          .map(ILoggingEvent::getFormattedMessage)
          .filteredOn(line -> line.contains("localhost:5173"))
          .singleElement()
          .asString()
          .contains("--allowed-origins");
    } finally {
      logger.detachAppender(appender);
      logger.setLevel(null);
    }
  }

  private static String lagOf(String topic) {
    return api.get("/topic?view=summary")
        .ok(200)
        .get("topics")
        .valueStream()
        .filter(summary -> summary.get("name").asString().equals(topic))
        .map(summary -> summary.get("lag").toString())
        .findAny()
        .orElseThrow();
  }

  private static Api.Response post(String path, String body) {
    return api.post(path, body.replace('\'', '"'));
  }

  private static byte[] json(String body) {
    return body.replace('\'', '"').getBytes(UTF_8);
  }
}
