package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that no creation changes what a request without a cluster name means. */
class OmittedClusterTest {

  @TempDir private Path directory;

  private static Api.Response post(Api api, String path, String body) {
    return api.post(path, body.replace('\'', '"'));
  }

  private static String clusterOf(Api.Response response, int status) {
    return response.ok(status).required("cluster").asString();
  }

  private static Api.Response publish(Api api, String topic) {
    return post(api, "/events", "{'topic':'%s','value':1}".formatted(topic));
  }

  private static Api.Response createTopic(Api api, String topic, String cluster) {
    return post(
        api, "/topic", "{'name':'%s','cluster':'%s','partitions':1}".formatted(topic, cluster));
  }

  private static void delete(Api api, String path) {
    assertThat(api.delete(path).status()).isEqualTo(204);
  }

  /** Creates "orders" in the older cluster first, and "tests" in the newer one first. */
  private static void createNamesakes(Api api, int brokers) {
    String cluster = "{'name':'%s','num_brokers':%s}";
    post(api, "/cluster", cluster.formatted("live", brokers)).ok(201);
    createTopic(api, "orders", "live").ok(201);
    post(api, "/cluster", cluster.formatted("staging", brokers)).ok(201);
    createTopic(api, "orders", "staging").ok(201);
    createTopic(api, "tests", "staging").ok(201);
    createTopic(api, "tests", "live").ok(201);
  }

  private static void assertFirstTopicsAreServed(Api api) {
    assertThat(clusterOf(publish(api, "orders"), 201)).isEqualTo("live");
    assertThat(clusterOf(publish(api, "tests"), 201)).isEqualTo("staging");
    for (String query : List.of("", "&partition=0&offset=0")) {
      assertThat(clusterOf(api.get("/events?topic=tests" + query), 200)).isEqualTo("staging");
    }
  }

  @Test
  void laterTopicNeverReceivesTheEventsOfTheFirst() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      createNamesakes(server.api(), 1);
      assertFirstTopicsAreServed(server.api());
      delete(server.api(), "/topic/orders");
    }

    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      await().until(() -> api.get("/health/ready").status() == 200);
      assertThat(publish(api, "orders").problem(404, "topic_not_found").get("detail").asString())
          .contains("staging");
      delete(api, "/topic/tests?cluster=live");
      createTopic(api, "tests", "live").ok(201);
      assertThat(clusterOf(post(api, "/topic", "{'name':'orders'}"), 201)).isEqualTo("live");
      assertFirstTopicsAreServed(api);

      delete(api, "/cluster/live");
      publish(api, "orders").problem(404, "topic_not_found");
      assertThat(api.get("/events?topic=orders&cluster=staging").ok(200).get("events")).isEmpty();
    }
  }

  @Test
  void missingTopicOfAQueueNamesTheClusterThatWasSearched() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      createNamesakes(api, 1);
      createTopic(api, "drafts", "staging").ok(201);

      var reply = post(api, "/queue", "{'name':'q','topics':['drafts']}");

      assertThat(reply.problem(404, "topic_not_found").get("detail").asString())
          .startsWith("topic drafts does not exist in cluster live;");
    }
  }

  @Test
  void noRequestUsesAnotherClustersTopicThanAPublish() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      createNamesakes(api, 1);
      String endpoint = "'url':'http://127.0.0.1:1/'";
      String verification = "'verification':'gitlab','secret':'%s'".formatted("s".repeat(20));
      post(api, "/queue", "{'name':'q','topics':['orders']}").ok(201);
      post(api, "/webhook", "{'name':'w','topics':['orders'],%s}".formatted(endpoint)).ok(201);
      post(api, "/incoming-webhook", "{'name':'i','topic':'orders',%s}".formatted(verification))
          .ok(201);
      String requests =
          """
          POST /queue {'name':'q2','topics':['orders','tests']}
          PATCH /queue/q {'topics':['orders','tests']}
          POST /webhook {'name':'w2','topics':['tests'],ENDPOINT}
          PATCH /webhook/w {'topics':['orders','tests']}
          POST /incoming-webhook {'name':'i2','topic':'tests',VERIFICATION}
          PATCH /incoming-webhook/i {'topic':'tests'}
          POST /consumer {'topics':['orders','tests']}
          POST /transaction {'events':[{'topic':'orders','value':1},{'topic':'tests','value':1}]}
          POST /manifest {'yaml':'queues: [{name: q3, topics: [tests]}]'}
          POST /manifest {'yaml':'incoming_webhooks: [{name: i, topic: tests}]'}
          """;

      List<String> wrong = new ArrayList<>();
      for (String request : requests.lines().toList()) {
        String[] parts = request.split(" ", 3);
        String body =
            parts[2]
                .replace("ENDPOINT", endpoint)
                .replace("VERIFICATION", verification)
                .replace('\'', '"');
        Api.Response omitted = api.send(parts[0], parts[1], body);
        Api.Response named = api.send(parts[0], parts[1] + "?cluster=live", body);
        if (!omitted.text().contains("cluster_required") || named.status() >= 300) {
          wrong.add("%s: %s, then %s".formatted(request, omitted.status(), named.status()));
        }
      }

      assertThat(wrong).isEmpty();
      // A topic that is kept needs no cluster.
      api.send("PATCH", "/queue/q", "{\"topics\":[\"tests\",\"orders\"]}").ok(200);
      api.send("PATCH", "/incoming-webhook/i", "{\"topic\":\"tests\"}").ok(200);
    }
  }

  @Test
  void otherNamesAlwaysMeanTheDefaultCluster() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      createNamesakes(api, 1);
      for (String cluster : List.of(",'cluster':'staging'", "")) {
        post(api, "/queue", "{'name':'q','topics':['orders']%s}".formatted(cluster)).ok(201);
        post(
                api,
                "/incoming-webhook",
                "{'name':'hook','topic':'orders','verification':'gitlab','secret':'%s'%s}"
                    .formatted("s".repeat(20), cluster))
            .ok(201);
      }

      assertThat(clusterOf(post(api, "/queue/q/take", "{}"), 200)).isEqualTo("live");
      assertThat(clusterOf(api.get("/incoming-webhook/hook"), 200)).isEqualTo("live");

      delete(api, "/queue/q");
      delete(api, "/incoming-webhook/hook");
      post(api, "/queue/q/take", "{}").problem(404, "queue_not_found");
      assertThat(post(api, "/ingest/hook", "{}").status()).isEqualTo(404);

      delete(api, "/cluster/live");
      assertThat(
              post(api, "/queue/q/take", "{}").problem(400, "cluster_required").get("candidates"))
          .hasToString("[\"staging\"]");
      assertThat(post(api, "/ingest/hook", "{}").status()).isEqualTo(404);

      post(api, "/cluster", "{'name':'live','num_brokers':1}").ok(201);
      assertThat(clusterOf(post(api, "/topic", "{'name':'new'}"), 201)).isEqualTo("live");
    }
  }

  @Test
  @Tag("merge")
  void restoredClusterTakesNoRequestsFromAnExistingOne(@TempDir Path backup, @TempDir Path other)
      throws Exception {
    try (var server = EmbeddedDeployment.open(other)) {
      post(server.api(), "/cluster", "{'name':'old','num_brokers':1}").ok(201);
      createTopic(server.api(), "orders", "old").ok(201);
      post(server.api(), "/cluster/old/backup", "{'to':'%s'}".formatted(backup)).ok(200);
    }
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      post(api, "/cluster", "{'name':'same-number','num_brokers':1}").ok(201);
      delete(api, "/cluster/same-number");
      post(api, "/cluster", "{'name':'live','num_brokers':1}").ok(201);
      createTopic(api, "orders", "live").ok(201);

      api.restore("{'from':'%s'}".formatted(backup)).ok(201);

      assertThat(clusterOf(publish(api, "orders"), 201)).isEqualTo("live");
      assertThat(clusterOf(post(api, "/topic", "{'name':'new'}"), 201)).isEqualTo("live");
      delete(api, "/topic/orders");
      publish(api, "orders").problem(404, "topic_not_found");
    }
  }

  @Test
  void nameOutlivesAllOfItsTopics() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      createNamesakes(api, 1);
      delete(api, "/topic/orders");
      delete(api, "/topic/orders?cluster=staging");

      createTopic(api, "orders", "staging").ok(201);
      publish(api, "orders").problem(404, "topic_not_found");
      createTopic(api, "orders", "live").ok(201);
      assertFirstTopicsAreServed(api);
    }
  }

  @Test
  void nameOutlivesATopicThatIsOlderThanTheOtherClusters() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      post(api, "/cluster", "{'name':'live','num_brokers':1}").ok(201);
      createTopic(api, "orders", "live").ok(201);
      post(api, "/cluster", "{'name':'staging','num_brokers':1}").ok(201);
      delete(api, "/topic/orders");

      createTopic(api, "orders", "staging").ok(201);

      publish(api, "orders").problem(404, "topic_not_found");
    }
  }

  @Test
  void clustersThatReplaceEachOtherUseTheSameName() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      post(api, "/cluster", "{'name':'main','num_brokers':1}").ok(201);

      for (String cluster : List.of("shop", "demo", "shop")) {
        post(api, "/cluster", "{'name':'%s','num_brokers':1}".formatted(cluster)).ok(201);
        createTopic(api, "orders", cluster).ok(201);
        assertThat(clusterOf(publish(api, "orders"), 201)).isEqualTo(cluster);
        delete(api, "/cluster/" + cluster);
      }
    }
  }

  @Test
  void creationThatLaterRequestsWouldMissIsRejected() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      createNamesakes(api, 1);
      createTopic(api, "c", "staging").ok(201);

      for (String topic : List.of("c", "tests")) {
        post(api, "/topic", "{'name':'%s'}".formatted(topic)).problem(400, "cluster_required");
        for (String path : List.of("/manifest", "/manifest?dry_run=true")) {
          post(api, path, "{'yaml':'topics: [{name: %s}]'}".formatted(topic))
              .problem(400, "cluster_required");
        }
      }
      api.get("/topic/c?cluster=live").problem(404, "topic_not_found");
    }
  }

  @Test
  void newClusterCanUseTheNamesOfADeletedOne() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      createNamesakes(api, 1);
      delete(api, "/cluster/live");
      delete(api, "/topic/orders?cluster=staging");
      createTopic(api, "orders", "staging").ok(201);
      publish(api, "orders").problem(404, "topic_not_found");

      post(api, "/cluster", "{'name':'next','num_brokers':1}").ok(201);
      createTopic(api, "orders", "next").ok(201);

      assertThat(clusterOf(publish(api, "orders"), 201)).isEqualTo("next");
    }
  }

  @Test
  void lostClusterAffectsOnlyItsOwnNames(@TempDir Path elsewhere) throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      post(server.api(), "/cluster", "{'name':'live','num_brokers':1}").ok(201);
      post(server.api(), "/cluster", "{'name':'lost','log_directory':'zz','num_brokers':1}")
          .ok(201);
      createTopic(server.api(), "tests", "lost").ok(201);
    }
    Files.move(directory.resolve("zz"), elsewhere.resolve("zz"));

    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      post(api, "/topic", "{'name':'new'}").ok(201);
      assertThat(clusterOf(publish(api, "new"), 201)).isEqualTo("live");
      publish(api, "tests").problem(500, "cluster_damaged");
      post(api, "/cluster", "{'name':'zz','log_directory':'other','num_brokers':1}").ok(201);

      PlanAssertions.assertPredicts(
          "deleteOfflineCluster",
          query -> api.delete("/cluster?log_directory=zz&" + query).text(),
          () -> api.get("/cluster").ok(200).get("offline"),
          "data_deleted=1");
      post(api, "/topic", "{'name':'tests'}").ok(201);
      assertThat(clusterOf(publish(api, "tests"), 201)).isEqualTo("live");
    }
  }

  @Test
  @Tag("merge")
  void restoreNeverServesANameThatMeansAnotherCluster(@TempDir Path backup) throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      post(api, "/cluster", "{'name':'live','num_brokers':1}").ok(201);
      createTopic(api, "orders", "live").ok(201);
      post(api, "/cluster", "{'name':'staging','num_brokers':1}").ok(201);
      post(api, "/cluster/live/backup", "{'to':'%s'}".formatted(backup)).ok(200);
      delete(api, "/cluster/live");
      createTopic(api, "orders", "staging").ok(201);

      var restore =
          CompletableFuture.runAsync(
              () -> api.restore("{'from':'%s'}".formatted(backup)).ok(201),
              Thread::startVirtualThread);
      while (!restore.isDone()) {
        assertThat(clusterOf(publish(api, "orders"), 201)).isEqualTo("staging");
      }
      restore.join();
      assertThat(clusterOf(publish(api, "orders"), 201)).isEqualTo("staging");
    }
  }

  @Test
  @Tag("merge")
  void namesRegainTheirMeaningAfterTheLossOfAllDisks(@TempDir Path backups, @TempDir Path disks)
      throws Exception {
    List<String> clusters = List.of("live", "staging");
    try (var server = EmbeddedDeployment.open(directory)) {
      createNamesakes(server.api(), 1);
      for (String name : clusters) {
        post(
                server.api(),
                "/cluster/" + name + "/backup",
                "{'to':'%s'}".formatted(backups.resolve(name)))
            .ok(200);
      }
    }

    for (List<String> order : List.of(clusters, clusters.reversed())) {
      try (var server = EmbeddedDeployment.open(disks.resolve(order.getFirst()))) {
        Api api = server.api();
        api.restore("{'from':'%s'}".formatted(backups.resolve(order.getFirst()))).ok(201);
        publish(api, order.getFirst().equals("live") ? "tests" : "orders")
            .problem(404, "topic_not_found");
        api.restore("{'from':'%s'}".formatted(backups.resolve(order.getLast()))).ok(201);
        assertFirstTopicsAreServed(api);
      }
    }
  }

  @Test
  @Tag("merge")
  void lossOfTheDeploymentFileRedirectsNoRequest() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      createNamesakes(server.api(), 1);
    }
    Files.delete(directory.resolve("deployment.json"));
    Files.delete(directory.resolve("deployment.copy"));

    try (var server = EmbeddedDeployment.open(directory)) {
      await().until(() -> server.api().get("/health/ready").status() == 200);
      assertThat(clusterOf(publish(server.api(), "orders"), 201)).isEqualTo("live");
      publish(server.api(), "tests").problem(404, "topic_not_found");
    }
  }

  @Test
  void onlyOneOfTwoConcurrentTopicsIsEverServed() throws Exception {
    try (var server = EmbeddedDeployment.open(directory)) {
      Api api = server.api();
      createNamesakes(api, 1);

      Stream.of("live", "staging")
          .map(cluster ->
              CompletableFuture.runAsync(
                  () -> createTopic(api, "t", cluster).ok(201), Thread::startVirtualThread))
          .toList()
          .forEach(CompletableFuture::join);
      delete(api, "/topic/t");

      publish(api, "t").problem(404, "topic_not_found");
    }
  }

  @Test
  @Tag("merge")
  void allNodesAgree() throws Exception {
    InstantSource clock = InstantSource.system();
    try (var nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      nodes.awaitInSync();
      createNamesakes(nodes.api(1), 3);
      nodes.ids().forEach(node -> assertFirstTopicsAreServed(nodes.api(node)));

      delete(nodes.api(2), "/topic/orders");

      for (int node : nodes.ids()) {
        publish(nodes.api(node), "orders").problem(404, "topic_not_found");
      }

      var concurrent =
          CompletableFuture.runAsync(
              () -> createTopic(nodes.api(1), "t", "live").ok(201), Thread::startVirtualThread);
      createTopic(nodes.api(2), "t", "staging").ok(201);
      concurrent.join();
      delete(nodes.api(3), "/topic/t");
      nodes.ids().forEach(node -> publish(nodes.api(node), "t").problem(404, "topic_not_found"));
    }
  }
}
