package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.api.LossyClient.StreamFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Runs each flow of the HTTP, queue and transaction guides once for each of its responses, and
 * loses that response. The client only repeats the request. As it never crashes, it must process
 * every event exactly once.
 */
@Tag("merge")
class LostResponsesTest {
  private static final int EVENTS = 4;
  private static final int PARTITIONS = 2;
  private static final int MAX_REQUESTS = 20;
  private static final String NO_TIMEOUT = "'session_timeout_ms':3600000";

  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final Api api = deployment.api();

  /** The name of this run's topic, and of its group or queue. */
  private String name;

  private LossyClient client;
  private List<Integer> published;
  private int nextValue;

  /** A flow, which returns the values that it has processed. */
  private interface Flow {
    List<Integer> run() throws IOException;
  }

  @BeforeAll
  static void createCluster() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void consumerThatCommitsEachResponse(boolean autoCommit, boolean sendsCursor) throws IOException {
    loseEachResponse(() -> {
      var consumer = new Consumer(create("'auto_commit':" + autoCommit), sendsCursor);
      publishEvents();
      List<Integer> values = consumer.drain();
      client.delete("/consumer/" + consumer.id);
      assertThat(api.get("/group/" + name).ok(200).get("lag").asInt()).isZero();
      return values;
    });
  }

  @Test
  void consumerThatLeavesCommitsToAutoCommit() throws IOException {
    loseEachResponse(() -> {
      var consumer = new Consumer(create("'auto_commit':true"), true);
      publishEvents();
      List<Integer> values = new ArrayList<>(consumer.poll());
      values.addAll(consumer.poll());
      consumer.poll();
      client.delete("/consumer/" + consumer.id);
      // The first consumer never confirmed its last response, so its successor gets it.
      values.addAll(new Consumer(create("'auto_commit':true"), true).drain());
      return values;
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "&group=#"})
  void consumerThatIsCreatedByItsFirstRead(String query) throws IOException {
    loseEachResponse(() -> {
      publishEvents();
      JsonNode first = client.get(named("/events?topic=#&max_events=1" + query));
      var consumer = new Consumer(first, false);
      List<Integer> values = new ArrayList<>(valuesOf(first));
      consumer.commit();
      values.addAll(consumer.drain());
      return values;
    });
  }

  @Test
  void groupThatStartsAtLatest() throws IOException {
    loseEachResponse(() -> {
      publish(EVENTS);
      published.clear();
      var consumer = new Consumer(create("'from':'latest'"), true);
      publishEvents();
      return consumer.drain();
    });
  }

  @ParameterizedTest
  @CsvSource({"true, true", "false, true", "false, false"})
  void groupThatRebalances(boolean autoCommit, boolean sendsCursor) throws IOException {
    loseEachResponse(() -> {
      var first = new Consumer(create("'auto_commit':" + autoCommit), sendsCursor);
      publishEvents();
      List<Integer> values = new ArrayList<>(first.process());
      var second = new Consumer(create("'auto_commit':" + autoCommit), sendsCursor);
      values.addAll(first.process());
      values.addAll(first.process());
      publishEvents();
      values.addAll(second.process());
      assertThat(second.last.get("assignment")).hasSize(1);
      client.onLoss(() -> {});
      values.addAll(first.drain());
      values.addAll(second.drain());
      return values;
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void consumerThatSeeksBack(boolean sendsCursor) throws IOException {
    loseEachResponse(() -> {
      var consumer = new Consumer(create("'auto_commit':false"), sendsCursor);
      publishEvents();
      consumer.process();
      consumer.process();
      consumer.receive(client.post("/consumer/" + consumer.id + "/seek", "{'to':'earliest'}"));
      return consumer.drain();
    });
  }

  @Test
  void readerWithoutConsumer() throws IOException {
    loseEachResponse(() -> {
      publishEvents();
      String path = named("/events?topic=#&partition=all&max_events=2");
      List<Integer> values = new ArrayList<>();
      JsonNode page = client.get(path);
      while (!page.get("events").isEmpty()) {
        values.addAll(valuesOf(page));
        page = client.get(path + "&cursor=" + page.get("cursor").asString());
      }
      return values;
    });
  }

  @ParameterizedTest
  @CsvSource({
    "SSE, topic=#&partition=all",
    "SSE, topic=#&auto_commit_interval_ms=0",
    "SSE, topic=#&auto_commit_interval_ms=0&group=#",
    "SSE, auto_commit_interval_ms=0&consumer_id=",
    "NDJSON, topic=#&partition=all",
    "NDJSON, topic=#&auto_commit_interval_ms=0&group=#",
    "NDJSON, auto_commit=false&consumer_id="
  })
  void stream(StreamFormat format, String query) throws IOException {
    loseEachResponse(() -> {
      String id = query.endsWith("=") ? create("'from':'earliest'").get("consumer_id") + "" : "";
      publishEvents();
      String path = named("/events?max_events=1&" + query + id);
      return client.stream(format, path, published.size()).stream()
          .map(event -> event.get("value").asInt())
          .toList();
    });
  }

  @ParameterizedTest
  @CsvSource({"1, 1, true", "1, 2, false", "2, 2, true", "40, 1, false"})
  void worker(int maxDeliveries, int maxEvents, boolean acceptsWithTake) throws IOException {
    loseEachResponse(() -> {
      createQueue(maxDeliveries);
      publishEvents();
      List<Integer> values = new ArrayList<>();
      String fields = "'max_events':" + maxEvents;
      JsonNode job = take(fields);
      while (!job.get("events").isEmpty()) {
        assertThat(job.findValuesAsString("delivery")).containsOnly("1");
        values.addAll(valuesOf(job));
        String accept = "'accept':" + job.get("lease");
        if (!acceptsWithTake) {
          assertThat(client.post(named("/queue/#/ack"), "{" + accept + "}").get("lost")).isEmpty();
        }
        job = take(acceptsWithTake ? fields + "," + accept : fields);
        assertThat(job.get("lost")).isEmpty();
      }
      assertThat(api.get("/queue/" + name).ok(200).get("accepted").asInt())
          .isEqualTo(published.size());
      return values;
    });
  }

  @Test
  void transactionFromTopicToTopic() throws IOException {
    loseEachResponse(() -> {
      createTopic("#-out");
      var consumer = new Consumer(create("'auto_commit':false"), true);
      publishEvents();
      for (List<Integer> input = consumer.poll(); !input.isEmpty(); input = consumer.poll()) {
        String fields = "'consumer_id':" + consumer.id + ",'cursor':'" + consumer.cursor + "'";
        client.post("/transaction", "{" + fields + "," + output(input) + "}");
      }
      return storedOutput();
    });
  }

  @Test
  void transactionFromQueue() throws IOException {
    loseEachResponse(() -> {
      createTopic("#-out");
      createQueue(1);
      publishEvents();
      JsonNode job = take("'max_events':2");
      while (!job.get("events").isEmpty()) {
        String fields = named("'queue':'#','accept':") + job.get("lease");
        client.post("/transaction", "{" + fields + "," + output(valuesOf(job)) + "}");
        job = take("'max_events':2");
      }
      return storedOutput();
    });
  }

  @Test
  void publisherWithKeysAndSequences() throws IOException {
    loseEachResponse(() -> {
      createTopic("#-out");
      String producer =
          "?producer_id=" + client.post("/producer", named("{'name':'#'}")).get("producer_id");
      String event = named("{'topic':'#-out','value':%d}");
      client.post("/events", event.formatted(0), "Idempotency-Key", name);
      client.post("/events" + producer + "&sequence=0", event.formatted(1));
      client.post("/transaction", "{" + output(List.of(2)) + "}", "Idempotency-Key", name);
      client.post("/transaction" + producer + "&sequence=1", "{" + output(List.of(3)) + "}");
      published.addAll(List.of(0, 1, 2, 3));
      return storedOutput();
    });
  }

  private void loseEachResponse(Flow flow) throws IOException {
    int lostResponse = 0;
    do {
      name = UUID.randomUUID().toString();
      published = new ArrayList<>();
      client = new LossyClient(deployment, lostResponse);
      createTopic("#");
      try {
        assertThat(flow.run()).isNotEmpty().containsExactlyInAnyOrderElementsOf(published);
      } catch (AssertionError e) {
        throw new AssertionError("lost response " + lostResponse + ": " + e.getMessage(), e);
      }
      lostResponse++;
    } while (client.hasLostResponse());
    assertThat(lostResponse).as("runs of the flow").isGreaterThan(2);
  }

  /** A consumer that polls for two events at a time. */
  private final class Consumer {
    private final long id;
    private final boolean sendsCursor;
    private String cursor = "";
    private JsonNode last;

    Consumer(JsonNode creation, boolean sendsCursor) {
      this.id = creation.get("consumer_id").asLong();
      this.sendsCursor = sendsCursor;
      receive(creation);
    }

    void receive(JsonNode response) {
      last = response;
      cursor = response.path("cursor").asString(cursor);
    }

    List<Integer> poll() {
      receive(client.get("/events?max_events=2&auto_commit_interval_ms=0&" + query()));
      return valuesOf(last);
    }

    void commit() {
      client.post("/offset?" + query(), "");
    }

    List<Integer> process() {
      List<Integer> values = poll();
      commit();
      return values;
    }

    /** Processes events until there are no more. */
    List<Integer> drain() {
      List<Integer> values = new ArrayList<>();
      for (int i = 0; i < MAX_REQUESTS; i++) {
        List<Integer> page = poll();
        if (page.isEmpty()) {
          client.onLoss(() -> {});
          return values;
        }
        values.addAll(page);
        commit();
      }
      throw new AssertionError("the consumer makes no progress: " + values);
    }

    private String query() {
      return "consumer_id=" + id + (sendsCursor && !cursor.isEmpty() ? "&cursor=" + cursor : "");
    }
  }

  private JsonNode create(String fields) {
    return client.post(
        "/consumer", named("{'topics':['#'],'group':'#'," + NO_TIMEOUT + "," + fields + "}"));
  }

  private JsonNode take(String fields) {
    return client.post(named("/queue/#/take"), "{'id':'" + UUID.randomUUID() + "'," + fields + "}");
  }

  /** Publishes events, and one more if a later response is lost, so that its retry differs. */
  private void publishEvents() {
    publish(EVENTS);
    client.onLoss(() -> publish(1));
  }

  private void publish(int count) {
    List<String> events = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int value = nextValue++;
      events.add("{'partition':%d,'value':%d}".formatted(i % PARTITIONS, value));
      published.add(value);
    }
    setUp("/events", "{'topic':'#','events':" + events + "}");
  }

  private void createTopic(String topic) {
    setUp("/topic", "{'name':'" + topic + "','partitions':" + PARTITIONS + "}");
  }

  private void createQueue(int maxDeliveries) {
    setUp(
        "/queue",
        "{'name':'#','topics':['#'],'lease_ms':3600000,'max_deliveries':" + maxDeliveries + "}");
  }

  private void setUp(String path, String body) {
    api.post(path, named(body).replace('\'', '"')).ok(201);
  }

  private String output(List<Integer> values) {
    return values.stream()
        .map(value -> named("{'topic':'#-out','value':" + value + "}"))
        .collect(Collectors.joining(",", "'events':[", "]"));
  }

  private List<Integer> storedOutput() {
    return valuesOf(api.get(named("/events?topic=#-out&partition=all")).ok(200));
  }

  private static List<Integer> valuesOf(JsonNode response) {
    return response.get("events").valueStream().map(event -> event.get("value").asInt()).toList();
  }

  private String named(String text) {
    return text.replace("#", name);
  }
}
