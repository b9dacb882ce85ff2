package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static io.ottla.system.matrix.MatrixAssertions.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.function.Executable;

/** Three reminders for tomorrow: one unchanged, one cancelled, and one that was made due. */
final class ChangedJobFeature extends Feature {
  private static final long DAY_MS = Duration.ofDays(1).toMillis();

  ChangedJobFeature(TestTopic topic) {
    super(topic);
  }

  @Override
  void arrange() throws Exception {
    queue.create();
    for (String id : List.of("unchanged", "cancelled", "due")) {
      publishReminder(id);
    }
    queue.caller().ok(cancel("cancelled"));
    queue.caller().ok(runNow("due"));
  }

  @Override
  long heldOffset() {
    return 0;
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case RETENTION,
          COMPACTION,
          ADD_PARTITIONS,
          RESTORE,
          RESTORE_CLUSTER,
          OFFLOAD,
          RESTART,
          CRASH_AND_REBUILD,
          STATE_LIMITS ->
          List.of(this::keepsChanges, this::changesNewJob);
      case DISK_FULL -> List.of(this::keepsChanges);
      case DELETE_RECORDS ->
          List.of(this::cancelledJobDoesNotExpire, this::jobsAreGone, this::changesNewJob);
      case RECREATE_TOPIC -> List.of(this::jobsAreGone, this::changesNewJob);
      case SEARCH -> List.of(searchFinds("unchanged", "cancelled", "due"), this::keepsChanges);
      case STREAM -> List.of(streamDelivers("unchanged", "cancelled", "due"), this::keepsChanges);
      case FOREIGN_ACCESS -> List.of(this::othersCannotChangeJobs, this::keepsChanges);
    };
  }

  private void keepsChanges() throws Exception {
    queue.assertDelivers("due");
    assertThat(scheduled()).containsExactly("unchanged");
    queue.assertCounts(Map.of("scheduled", 1, "cancelled", 1, "accepted", 1));
  }

  private void changesNewJob() throws Exception {
    publishReminder("new");
    queue.caller().ok(runNow("new"));
    queue.assertDelivers("new");
  }

  private void cancelledJobDoesNotExpire() throws Exception {
    queue.assertCounts(Map.of("cancelled", 1, "expired", 2));
  }

  private void jobsAreGone() throws Exception {
    assertProblem(queue.caller().send(cancel("unchanged")), 404, "job_not_found");
  }

  private void othersCannotChangeJobs() throws Exception {
    for (String request : List.of(cancel("unchanged"), runNow("unchanged"))) {
      server.neighbor().assertForbidden(request);
      server.outsider().assertForbidden(request);
    }
  }

  private void publishReminder(String id) throws Exception {
    topic.publish(topic.event(id).put("id", id).put("delay_ms", DAY_MS));
  }

  private List<String> scheduled() throws Exception {
    return valuesOf(queue.caller().ok("GET %s/jobs?state=scheduled".formatted(queue.path())));
  }

  private String cancel(String id) {
    return "POST %s/cancel {'id':'%s'}".formatted(queue.path(), id);
  }

  private String runNow(String id) {
    return "POST %s/reschedule {'id':'%s','delay_ms':0}".formatted(queue.path(), id);
  }
}
