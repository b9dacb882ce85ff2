package io.ottla.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.client.producer.ProducerRecord;
import io.ottla.client.wire.InMemoryServer;
import io.ottla.client.wire.InMemoryServer.Reply;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class OttlaWorkerTest {
  private static final String TAKE = "POST /queue/q/take";
  private static final String ACK = "POST /queue/q/ack";
  private static final Map<String, Object> JOB =
      Map.of(
          "topic",
          "t",
          "partition",
          0,
          "offset",
          0,
          "uid",
          "u",
          "timestamp",
          1,
          "value",
          1,
          "delivery",
          1,
          "lease",
          "l");
  private static final Reply TAKEN =
      Reply.of(200, Map.of("lost", List.of(), "lease_ms", 3_600_000, "events", List.of(JOB)));

  private final List<String> warnings = new CopyOnWriteArrayList<>();
  @AutoClose private final InMemoryServer server = InMemoryServer.withTopic("t", 1);

  private OttlaWorker worker() {
    return OttlaWorker.of(server.url().toString(), "q")
        .onWarning((message, _) -> warnings.add(message));
  }

  @Test
  void stopAbortsATakeWithoutResponse() {
    OttlaWorker worker = worker().stopTimeout(Duration.ZERO);
    server.stub(
        TAKE,
        (_, _) -> {
          worker.close();
          return Reply.never();
        });

    worker.run(_ -> {});

    assertThat(warnings).isEmpty();
  }

  @Test
  void stopWaitsForTheHandlerAndThenGivesUpItsAcknowledgement() {
    OttlaWorker worker = worker().stopTimeout(Duration.ZERO);
    server.stub(TAKE, (_, _) -> TAKEN);
    server.stub("POST /transaction", (_, _) -> Reply.problem(422, "invalid_request", false, false));
    server.stub(ACK, (_, _) -> Reply.never());

    worker.run(job -> {
      worker.close();
      // The handler's own requests are not aborted.
      assertThatThrownBy(() -> job.acceptWith(List.of()))
          .hasFieldOrPropertyWithValue("code", "invalid_request");
    });

    assertThat(warnings).singleElement().asString().startsWith("Acknowledgement failed");
  }

  @Test
  void acknowledgementIsRetriedAfterAGatewaysSuccess() {
    OttlaWorker worker = worker().stopTimeout(Duration.ofHours(1));
    server.stub(TAKE, (_, _) -> TAKEN);
    server.stub(
        ACK,
        (_, number) ->
            Reply.of(
                200, number == 1 ? Map.of("status", "maintenance") : Map.of("lost", List.of())));

    worker.run(_ -> worker.close());

    assertThat(server.received(ACK))
        .hasSize(2)
        .allMatch(request -> request.json().containsKey("accept"));
  }

  @Test
  void jobCanBeCreatedWithoutAServer() {
    ConsumerRecord event =
        ConsumerRecord.builder("t", 1, 17)
            .value("{\"a\":1}".getBytes(StandardCharsets.UTF_8))
            .build();
    List<ProducerRecord> results = new ArrayList<>();
    Job job = Job.of(event, 2, results::addAll);

    job.acceptWith(List.of(ProducerRecord.ofJson("out", "k", "1")));

    assertThat(job.delivery()).isEqualTo(2);
    assertThat(job.isLeaseLost()).isFalse();
    assertThat(results).extracting(ProducerRecord::topic).containsExactly("out");
    assertThatThrownBy(() -> job.acceptWith(List.of())).isInstanceOf(IllegalStateException.class);
    String page = "{\"events\":[" + new String(job.json(), StandardCharsets.UTF_8) + "]}";
    assertThat(PageParser.jsonEvents(page.getBytes(StandardCharsets.UTF_8)).getFirst())
        .isEqualTo(event);
  }
}
