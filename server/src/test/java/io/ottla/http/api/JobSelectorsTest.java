package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests the selection of jobs by conditions. For the JSON literals, see {@link QueueFixture}. */
class JobSelectorsTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  @RegisterExtension final QueueFixture queue = new QueueFixture(deployment.api());

  @BeforeEach
  void createQueue() {
    queue.send("POST", "/queue", "{'name':'$','topics':['$'],'lease_ms':600000}").ok(201);
  }

  @Test
  void retriesOfOneCauseRunNow() {
    publish("ada", "bob", "ada");
    settleNext("release", "db timeout");
    settleNext("release", "bad address");
    settleNext("release", "smtp timeout");
    String selector = "'state':'retrying','error':'timeout','delay_ms':0";

    assertThat(count("reschedule", selector + ",'dry_run':true")).isEqualTo(2);
    assertThat(valuesOf(post("take", "'max_events':9"))).isEmpty();
    assertThat(count("reschedule", selector)).isEqualTo(2);

    assertThat(valuesOf(post("take", "'max_events':9"))).containsExactly(0, 2);
  }

  @Test
  void scatteredRetriesRunNowWithoutACommandForEach() {
    queue.publish(String.join(",", Collections.nCopies(200, "{'value':1}")));
    List<String> leases =
        post("take", "'max_events':200").get("events").findValuesAsString("lease");
    List<String> failed =
        IntStream.range(0, 100).mapToObj(i -> "'" + leases.get(2 * i) + "'").toList();
    post("ack", "'release':" + failed + ",'delay_ms':600000");
    double bytesBefore = proposedBytes();

    assertThat(count("reschedule", "'state':'retrying','delay_ms':0")).isEqualTo(100);

    // A command alone has 28 bytes that identify the queue.
    assertThat(proposedBytes() - bytesBefore).isStrictlyBetween(0.0, 28.0 * failed.size());
  }

  private static double proposedBytes() {
    return deployment
        .api()
        .get("/metrics?names=ottla_proposal_size_bytes")
        .text()
        .lines()
        .filter(line -> line.startsWith("ottla_proposal_size_bytes_sum"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  @Test
  void deadLettersAreGroupedByErrorAndSettledByConditions() {
    publish("ada", "ada", "bob", "bob", "bob");
    List.of("db", "db", "db", "smtp", "").forEach(reason -> settleNext("reject", reason));

    assertThat(queue.get("/queue/$/jobs?state=dead&view=summary").get("errors"))
        .hasToString(
            "[{'error':'db','count':3},{'error':null,'count':1},{'error':'smtp','count':1}]"
                .replace('\'', '"'));
    assertThat(count("discard", "'all':true,'dry_run':true")).isEqualTo(5);
    assertThat(list("key=bob&error=db")).containsExactly(2);
    assertThat(count("discard", "'key':'bob','error':'db'")).isEqualTo(1);
    assertThat(count("redrive", "'error':'db'")).isEqualTo(2);
    assertThat(count("discard", "'filter':'value > 3'")).isEqualTo(1);

    assertThat(list("state=ready")).containsExactly(0, 1);
    assertThat(list("state=dead")).containsExactly(3);
  }

  @Test
  void jobInFlightIsSkippedAndCounted() {
    publish("ada", "bob", "ada");
    post("take", "");

    JsonNode result = post("cancel", "'key':'ada'");

    assertThat(List.of(result.get("count").asInt(), result.get("skipped").asInt()))
        .containsExactly(1, 1);
    assertThat(list("all=true")).containsExactly(0, 1);
  }

  @Test
  void largeSelectionIsChangedInPages() {
    publish(IntStream.range(0, 1003).mapToObj(i -> i == 5 ? "bob" : "ada").toArray(String[]::new));
    assertThat(count("cancel", "'key':'ada','dry_run':true")).isEqualTo(1002);

    JsonNode first = post("cancel", "'key':'ada'");
    JsonNode second = post("cancel", "'key':'ada','cursor':" + first.get("next_cursor"));

    assertThat(List.of(first.get("count").asInt(), second.get("count").asInt()))
        .containsExactly(1000, 2);
    assertThat(second.get("next_cursor").isNull()).isTrue();
    assertThat(list("all=true")).containsExactly(5);
  }

  @ParameterizedTest
  @ValueSource(strings = {"'all':true", "'topic':'$','partition':0,'offset':0"})
  void dryRunAcceptsADelayBeyondRetention(String selector) {
    publish("ada");

    queue
        .send(
            "POST",
            "/queue/$/reschedule",
            "{" + selector + ",'delay_ms':1209600000,'dry_run':true}")
        .ok(200);
  }

  @Test
  void ambiguousOrEmptySelectorChangesNothing() {
    publish("ada");

    for (String selector :
        List.of(
            "",
            "'topic':'$'",
            "'key':''",
            "'key':null,'state':'ready'",
            "'error':''",
            "'filter':''",
            "'state':'ready','all':true",
            "'state':'ready','id':'a'",
            "'state':'in_flight'",
            "'state':'finished'",
            "'all':true,'dry_run':null")) {
      queue.send("POST", "/queue/$/cancel", "{" + selector + "}").problem(400, "invalid_request");
    }
    queue.send("POST", "/queue/$/redrive", "{'state':'ready'}").invalid("state");

    assertThat(count("cancel", "'topic':'$','partition':0,'offset':0,'dry_run':true")).isOne();
    assertThat(list("state=ready")).containsExactly(0);
  }

  /** Publishes events whose values are their indexes. */
  private void publish(String... keys) {
    queue.publish(
        IntStream.range(0, keys.length)
            .mapToObj(i -> "{'key':'" + keys[i] + "','value':" + i + "}")
            .collect(Collectors.joining(",")));
  }

  private void settleNext(String type, String reason) {
    JsonNode lease = post("take", "'wait_ms':50000").get("lease");
    post("ack", "'" + type + "':" + lease + ",'reason':'" + reason + "','delay_ms':3600000");
  }

  private int count(String action, String fields) {
    JsonNode result = post(action, fields);
    assertThat(result.get("next_cursor").isNull()).isTrue();
    return result.get("count").asInt();
  }

  private JsonNode post(String action, String fields) {
    return queue.send("POST", "/queue/$/" + action, "{" + fields + "}").ok(200);
  }

  private List<Integer> list(String query) {
    return valuesOf(queue.get("/queue/$/jobs?" + query));
  }

  private static List<Integer> valuesOf(JsonNode response) {
    List<Integer> values = new ArrayList<>();
    response.get("events").forEach(event -> values.add(event.get("value").asInt()));
    return values;
  }
}
