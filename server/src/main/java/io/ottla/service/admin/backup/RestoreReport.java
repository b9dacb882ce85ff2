package io.ottla.service.admin.backup;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.cluster.backup.archive.EventRange;
import io.ottla.cluster.backup.restore.RestorePointSummary;
import io.ottla.platform.json.JsonMappers;
import io.ottla.platform.result.Plan;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** Writes the {@code result} of a restore, which is stored as the API returns it. Stateless. */
final class RestoreReport {
  private static final JsonMapper MAPPER =
      JsonMappers.forRecords().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE).build();

  private RestoreReport() {}

  private record ClusterJson(
      String cluster,
      long restorePoint,
      Instant time,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Instant> undoAt,
      OptionalLong lostEvents,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<EventRange> lost,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) int repeatedErasures) {}

  private record TopicsJson(
      String cluster,
      long restorePoint,
      Instant time,
      List<String> topics,
      long groups,
      OptionalLong lostEvents,
      OptionalLong lostJobs,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<EventRange> lost,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> restoredQueues,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> continuedQueues,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> replayedQueues,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> missingQueues,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) long scheduledEvents,
      @JsonInclude(JsonInclude.Include.NON_DEFAULT) int repeatedErasures,
      Plan plan) {}

  /**
   * The number of lost events is unknown. A cluster acknowledges events until the moment that it is
   * lost, deleted or replaced, and the last of them are in no restore point.
   */
  static String ofCluster(RestorePointSummary point, Optional<Instant> undoAt) {
    return MAPPER.writeValueAsString(
        new ClusterJson(
            point.cluster(),
            point.restorePoint(),
            point.time(),
            undoAt,
            OptionalLong.empty(),
            point.lost(),
            point.repeatedErasures()));
  }

  static String ofTopics(RestorePlan.Outcome outcome) {
    RestorePlan plan = outcome.plan();
    RestorePointSummary point = plan.backup().summary();
    boolean replays = plan.request().replaysQueues();
    return MAPPER.writeValueAsString(
        new TopicsJson(
            plan.clusterName(),
            point.restorePoint(),
            point.time(),
            plan.topicNames(),
            plan.groupCount(),
            outcome.loss().events(),
            outcome.loss().jobs(),
            outcome.loss().ranges(),
            outcome.restoredQueues(),
            replays ? List.of() : outcome.otherQueues(),
            replays ? outcome.otherQueues() : List.of(),
            outcome.missingQueues(),
            outcome.scheduledEvents(),
            point.repeatedErasures(),
            plan.describe()));
  }
}
