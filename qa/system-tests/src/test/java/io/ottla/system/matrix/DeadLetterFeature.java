package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;

/** A dead letter with a reason. */
final class DeadLetterFeature extends Feature {
  private static final String REASON = "card declined";

  DeadLetterFeature(TestTopic topic) {
    super(topic);
  }

  @Override
  void arrange() throws Exception {
    queue.create();
    topic.publish("dead");
    reject("dead");
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case RETENTION, DELETE_RECORDS, RECREATE_TOPIC ->
          List.of(this::hasExpired, this::newDeadLettersBlockNothing);
      case COMPACTION -> List.of(this::compactionIsRejected, this::canBeRedriven);
      case ADD_PARTITIONS,
          RESTORE,
          RESTORE_CLUSTER,
          OFFLOAD,
          RESTART,
          CRASH_AND_REBUILD,
          STATE_LIMITS ->
          List.of(this::canBeRedriven, this::newDeadLettersBlockNothing);
      case DISK_FULL -> List.of(this::canBeRedriven);
      case SEARCH -> List.of(searchFinds("dead"), this::canBeRedriven);
      case STREAM -> List.of(streamDelivers("dead"), this::canBeRedriven);
      case FOREIGN_ACCESS -> List.of(this::othersCannotUseDeadLetters, this::canBeRedriven);
    };
  }

  private void canBeRedriven() throws Exception {
    queue.assertDelivers();
    queue.assertCounts(Map.of("dead", 1));
    assertThat(valuesOf(deadLetters())).containsExactly("dead");
    assertThat(deadLetters().findValuesAsString("last_error")).containsExactly(REASON);

    admin.ok(redriveRequest());

    queue.assertDelivers("dead");
    queue.assertCounts(Map.of("accepted", 1));
  }

  private void hasExpired() throws Exception {
    assertThat(valuesOf(deadLetters())).isEmpty();
    admin.ok(redriveRequest());
    queue.assertCounts(Map.of("expired", 1));
  }

  private void newDeadLettersBlockNothing() throws Exception {
    int partition = topic.lastPartition();
    List<String> poison = IntStream.range(0, 10).mapToObj(i -> "poison " + i).toList();
    for (String value : poison) {
      topic.publish(topic.event(value).put("partition", partition).put("key", value));
      reject(value);
    }

    deliversNewEvent();
    assertThat(valuesOf(deadLetters())).containsExactlyInAnyOrderElementsOf(poison);
  }

  private void othersCannotUseDeadLetters() throws Exception {
    for (Caller other : List.of(server.neighbor(), server.outsider())) {
      other.assertForbidden("GET %s/jobs?state=dead".formatted(queue.path()));
      other.assertForbidden("POST %s/discard?all=true".formatted(queue.path()));
      other.assertForbidden(redriveRequest());
    }
  }

  private void reject(String value) throws Exception {
    queue.acknowledge(Api.object().put("reject", queue.take(value)).put("reason", REASON));
  }

  private JsonNode deadLetters() throws Exception {
    return admin.ok("GET %s/jobs?state=dead".formatted(queue.path()));
  }

  private String redriveRequest() {
    return "POST %s/redrive {'all':true}".formatted(queue.path());
  }
}
