package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests that the instances of an application can all apply its manifest as they start. */
@Tag("merge")
class ConcurrentManifestsTest {
  private static final JsonMapper MAPPER = new JsonMapper();
  private static final int INSTANCES = 6;

  private static final String FIRST_RELEASE =
      """
      schemas:
        - {subject: checked-value, schema: '"int"', compatibility: FULL}
      topics:
        - {name: orders, partitions: 1}
        - {name: checked, partitions: 1, schema_validation: framed}
      queues:
        - {name: billing, topics: [orders]}
      webhooks:
        - {name: hook, topics: [orders], url: 'http://127.0.0.1:1', paused: true}
      incoming_webhooks:
        - {name: payments, topic: orders, verification: password, secret: 0123456789abcdef}
      """;

  private static final String SECOND_RELEASE =
      """
      schemas:
        - {subject: checked-value, schema: '"int"'}
        - {subject: checked-value, schema: '"long"', compatibility: BACKWARD}
      topics:
        - {name: orders, partitions: 3, retention_hours: 999}
        - {name: refunds, partitions: 1}
      queues:
        - {name: billing, topics: [orders, refunds], lease_ms: 50000}
        - {name: audit, topics: [refunds], filter: 'value > 0'}
      webhooks:
        - {name: hook, topics: [orders, refunds], url: 'http://127.0.0.1:2'}
      incoming_webhooks:
        - {name: payments, topic: refunds, secret: fedcba9876543210}
      """;

  @TempDir private Path directory;

  @Test
  void allInstancesSucceedOnANewServer() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      applyBothReleases(List.of(server.api()));
    }
  }

  @Test
  void allInstancesSucceedOnDifferentNodes() throws Exception {
    InstantSource clock = InstantSource.system();
    try (var nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      nodes.awaitInSync();

      applyBothReleases(nodes.ids().stream().map(nodes::api).toList());
    }
  }

  private static void applyBothReleases(List<Api> servers) {
    for (String yaml : List.of(FIRST_RELEASE, SECOND_RELEASE)) {
      List<CompletableFuture<Void>> instances =
          IntStream.range(0, INSTANCES)
              .mapToObj(index -> servers.get(index % servers.size()))
              .map(api ->
                  CompletableFuture.runAsync(
                      () -> startInstance(api, yaml), Thread::startVirtualThread))
              .toList();
      instances.forEach(CompletableFuture::join);

      assertThat(apply(servers.getFirst(), yaml).get("changes")).isEmpty();
    }
    JsonNode queue = servers.getFirst().get("/queue/billing").ok(200);
    assertThat(queue.get("ready").asInt()).isEqualTo(2 * INSTANCES);
  }

  /** Applies the manifest, and uses its resources at once. */
  private static void startInstance(Api api, String yaml) {
    apply(api, yaml);
    api.post("/events", "{\"topic\":\"orders\",\"value\":1}").ok(201);
    api.get("/queue/billing").ok(200);
    api.get("/webhook/hook").ok(200);
  }

  private static JsonNode apply(Api api, String yaml) {
    return api.post("/manifest", MAPPER.writeValueAsString(Map.of("yaml", yaml))).ok(200);
  }
}
