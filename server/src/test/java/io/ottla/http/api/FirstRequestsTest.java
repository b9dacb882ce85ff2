package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the first requests that a new user sends to a server that has no cluster yet. */
class FirstRequestsTest {
  private EmbeddedDeployment server;
  private Api api;

  @BeforeEach
  void startServer(@TempDir Path directory) throws IOException {
    server = EmbeddedDeployment.open(directory);
    api = server.api();
  }

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  @Test
  void firstTopicsCreateOneDefaultClusterThatReportsItsDurability() throws Exception {
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Api.Response>> created =
          Stream.of("orders", "a", "b", "c", "d", "e")
              .map(name ->
                  executor.submit(() -> api.post("/topic", "{\"name\":\"%s\"}".formatted(name))))
              .toList();
      for (Future<Api.Response> response : created) {
        response.get().ok(201);
      }
    }
    api.post(
            "/events",
            "{\"topic\":\"orders\",\"value\":1}".getBytes(UTF_8),
            "Content-Type",
            "text/plain;charset=UTF-8")
        .ok(201);

    JsonNode clusters = api.get("/cluster").ok(200).get("clusters");
    assertThat(clusters)
        .extracting(cluster -> cluster.get("name").asString())
        .containsExactly("main");
    assertThat(clusters.at("/0/durability").asString())
        .isEqualTo("survives a process crash, but not the loss of the disk");
  }

  @Test
  void rejectedTopicCreatesNoCluster() {
    api.post("/topic", "{\"name\":\"a b\"}").invalid("name");
    api.post("/topic", "{\"name\":\"t\",\"partitions\":0}").invalid("partitions");
    api.post("/topic", "{\"name\":\"t\",\"cluster\":\"c1\"}").problem(404, "cluster_not_found");

    assertThat(api.get("/cluster").ok(200).get("clusters")).isEmpty();
  }

  @Test
  void errorsQuoteRequestAndSuggestFix() {
    Api.Response crossOrigin =
        api.post(
            "/events", new byte[1], "Content-Type", "text/plain", "Origin", "https://shop.example");

    assertThat(crossOrigin.problem(403, "forbidden_origin").get("detail").asString())
        .contains("https://shop.example", "allowed_origins");
    assertThat(
            Stream.of("/topics", "/groups/g", "/event", "/cluster/c/broker/1/stop/", "/x")
                .map(
                    path -> api.get(path).problem(404, "route_not_found").get("detail").asString()))
        .containsExactly(
            "No route matches /topics. Did you mean /topic?",
            "No route matches /groups/g. Did you mean /group/{name}?",
            "No route matches /event. Did you mean /events?",
            "No route matches /cluster/c/broker/1/stop/. Did you mean"
                + " /cluster/{name}/brokers/{id}/stop?",
            "No route matches /x. See /docs for all routes.");
  }
}
