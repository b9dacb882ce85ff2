package io.ottla.http.api;

import static io.ottla.platform.memory.TestBudgets.withBrokers;
import static io.ottla.platform.memory.TestBudgets.withStateBytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.memory.MemoryBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a limit of about 2,200 event ids, which a server with the smallest memory has. */
@Tag("merge")
class SmallIdLimitTest {
  private static final MemoryBudget MEMORY =
      withStateBytes(withBrokers(MemoryBudget.ofHeap(1L << 30), 1), 2_100_000);

  @Test
  void uploadWithMoreIdsThanFitWaits(@TempDir Path directory) throws IOException {
    var settings = EmbeddedDeployment.settings(EmbeddedDeployment.RETENTION_INTERVAL);
    try (var server = EmbeddedDeployment.open(directory, settings.withMemory(MEMORY))) {
      Api api = new Api(server::port);
      api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
      api.post("/topic", "{\"name\":\"t\",\"partitions\":1,\"min_id_window_ms\":1000}").ok(201);
      await().until(() -> idLimitBytes(api) < MEMORY.stateBytes());
      assertThat(idLimitBytes(api)).isBetween(100_000L, 150_000L);

      byte[] lines = events(5_000).getBytes(UTF_8);
      Api.Response upload =
          api.post("/events?topic=t", lines, "Content-Type", "application/x-ndjson");

      assertThat(upload.ok(201).get("count").asInt()).isEqualTo(5_000);
    }
  }

  private static long idLimitBytes(Api api) {
    return api.get("/limits")
        .ok(200)
        .get("limits")
        .valueStream()
        .filter(limit -> limit.get("kind").asString().equals("event_ids"))
        .mapToLong(limit -> limit.at("/usage/limit").asLong())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private static String events(int count) {
    return Stream.generate(() -> "{\"id\":\"" + UUID.randomUUID() + "\",\"value\":0}")
        .limit(count)
        .collect(Collectors.joining("\n"));
  }
}
