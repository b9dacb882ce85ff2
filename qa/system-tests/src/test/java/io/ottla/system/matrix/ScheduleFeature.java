package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;

/** A schedule that has been run once by hand. {@code SchedulesTest} moves a clock to its times. */
final class ScheduleFeature extends Feature {
  private final String path;
  private JsonNode firstEvent;

  ScheduleFeature(TestTopic topic) {
    super(topic);
    this.path = "/schedule/" + topic.name();
  }

  @Override
  void arrange() throws Exception {
    admin.ok(
        "POST /schedule {'name':'%s','topic':'%<s','cron':'0 0 29 2 *','key':'first','value':'first'}"
            .formatted(topic.name()));
    firstEvent = admin.ok("POST " + path + "/run {}");
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case RETENTION,
          DELETE_RECORDS,
          COMPACTION,
          RECREATE_TOPIC,
          ADD_PARTITIONS,
          RESTORE,
          RESTORE_CLUSTER,
          OFFLOAD,
          RESTART,
          CRASH_AND_REBUILD,
          STATE_LIMITS ->
          List.of(this::keepsItsProgress, this::publishes);
      case DISK_FULL ->
          List.of(
              this::keepsItsProgress,
              () -> assertProblem(admin.send("POST " + path + "/run {}"), 507, "disk_full"));
      case SEARCH -> List.of(this::publishes, searchFinds("first", "next"));
      case STREAM -> List.of(this::publishes, streamDelivers("first", "next"));
      case FOREIGN_ACCESS -> List.of(this::tokensCannotUseSchedule, this::keepsItsProgress);
    };
  }

  private void keepsItsProgress() throws Exception {
    JsonNode schedule = admin.ok("GET " + path);
    assertThat(schedule.required("last_event")).isEqualTo(firstEvent);
    assertThat(schedule.required("error").isNull()).isTrue();
    assertThat(schedule.required("next_times")).hasSize(3);
  }

  private void publishes() throws Exception {
    admin.ok("PATCH %s {'key':'next','value':'next'}".formatted(path));
    admin.ok("POST " + path + "/run {}");
    assertThat(topic.read()).containsOnlyOnce("next");
  }

  private void tokensCannotUseSchedule() throws Exception {
    for (String request : List.of("PATCH %s {'paused':true}", "POST %s/run {}", "DELETE %s")) {
      server.neighbor().assertForbidden(request.formatted(path));
      assertProblem(server.outsider().send(request.formatted(path)), 404, "schedule_not_found");
    }
  }
}
