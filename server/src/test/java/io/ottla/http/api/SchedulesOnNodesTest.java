package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.state.transaction.ScheduleProgress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("soak")
class SchedulesOnNodesTest {
  private static final int SCHEDULES = 9;

  private final AtomicReference<Duration> offset = new AtomicReference<>(Duration.ZERO);

  @Test
  void nextLeaderContinuesWhereTheLastHasStopped(@TempDir Path directory) throws Exception {
    InstantSource clock = () -> Instant.now().plus(offset.get());
    Instant first = Instant.now().plus(Duration.ofHours(6)).truncatedTo(ChronoUnit.HOURS);
    String cron = "0 %d * * *".formatted(first.getEpochSecond() / 3600 % 24);
    try (var nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      nodes.createCluster("c");
      nodes.api(1).post("/topic", "{\"name\":\"t\",\"partitions\":3}").ok(201);
      for (int i = 0; i < SCHEDULES; i++) {
        String body =
            "{'name':'s%d','key':'%<d','cron':'%s','topic':'t','value':1}".formatted(i, cron);
        nodes.api(1 + i % 3).post("/schedule", body.replace('\'', '"')).ok(201);
      }
      stepClocks(nodes, nodes.ids(), Duration.ofHours(7));
      awaitLastEvents(nodes.api(1), first);

      int leader = await().until(() -> leaderNode(nodes), Optional::isPresent).orElseThrow();
      List<Integer> others = nodes.ids().stream().filter(node -> node != leader).toList();
      nodes.stop(leader);
      stepClocks(nodes, others, Duration.ofHours(7).plusDays(2));

      Api api = nodes.api(others.getFirst());
      awaitLastEvents(api, first.plus(Duration.ofDays(2)));
      await()
          .untilAsserted(() ->
              assertThat(
                      api.get("/events?topic=t&partition=all&from=earliest")
                          .ok(200)
                          .findValuesAsString("ottla-missed"))
                  .hasSize(2 * SCHEDULES)
                  .filteredOn("1"::equals)
                  .hasSize(SCHEDULES));
    }
  }

  private void stepClocks(EmbeddedNodes nodes, List<Integer> running, Duration newOffset) {
    offset.set(newOffset);
    running.forEach(node -> nodes.deployment(node).controlPlaneTracker().markActive());
  }

  private static Optional<Integer> leaderNode(EmbeddedNodes nodes) {
    return nodes.ids().stream()
        .filter(node ->
            nodes
                .deployment(node)
                .clusters()
                .getFirst()
                .dataGroup(ScheduleProgress.GROUP)
                .localLeader()
                .isPresent())
        .findAny();
  }

  private static void awaitLastEvents(Api api, Instant time) {
    await()
        .untilAsserted(() ->
            assertThat(api.get("/schedule").ok(200).findValuesAsString("scheduled_at"))
                .map(Instant::parse)
                .hasSize(SCHEDULES)
                .containsOnly(time));
  }
}
