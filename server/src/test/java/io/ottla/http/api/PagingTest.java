package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.codec.Paging;
import io.ottla.service.queue.QueuePosition;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests that the lists of the HTTP API are paged in the same way. */
class PagingTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private final Api api = deployment.api();

  @BeforeAll
  static void createThreeOfEachInTwoClusters() {
    for (String cluster : List.of("c", "c-2")) {
      create("/cluster", "{'name':'%s','num_brokers':1,'partitions':1}".formatted(cluster));
      for (String name : List.of("b", "c", "a")) {
        String common = "{'cluster':'%s','name':'%s',".formatted(cluster, name);
        create("/topic", common + "'partitions':1}");
        create("/queue", common + "'topics':['b']}");
        create("/producer?cluster=" + cluster, "{'name':'p'}");
        create("/consumer?cluster=" + cluster, "{'group':'g%s','topics':['b']}".formatted(name));
        create(
            "/webhook?cluster=" + cluster,
            "{'name':'w%s','topics':['b'],'url':'http://127.0.0.1:1'}".formatted(name));
        create(
            "/incoming-webhook",
            common + "'topic':'b','verification':'github','secret':'0123456789abcdef'}");
        create("/schedule", common + "'topic':'b','cron':'0 0 29 2 *','value':1}");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/cluster?, clusters, name",
    "/topic?, topics, name",
    "/topic?view=summary&, topics, name",
    "/queue?, queues, name",
    "/webhook?, webhooks, name",
    "/incoming-webhook?, incoming_webhooks, name",
    "/schedule?, schedules, name",
    "/producer?, producers, producer_id",
    "/consumer?, consumers, member_id",
    "/group?all=true&, groups, group",
    "/group?all=true&view=summary&, groups, group",
    "/audit?outcome=changed&, entries, resource"
  })
  void pagesOfOneItemAddUpToTheList(String path, String field, String key) {
    JsonNode whole = api.get(path + "limit=1000").ok(200);
    List<JsonNode> keys = new ArrayList<>();

    for (String query = "limit=1"; query != null; ) {
      JsonNode page = api.get(path + query).ok(200);
      assertThat(page.get(field)).hasSize(1);
      keys.add(page.get(field).get(0).required(key));
      query =
          page.get("next_cursor")
              .stringValueOpt()
              .map(cursor -> "limit=1&cursor=" + cursor)
              .orElse(null);
    }

    assertThat(whole.get("next_cursor").isNull()).isTrue();
    assertThat(keys)
        .hasSizeGreaterThan(1)
        .isEqualTo(whole.get(field).valueStream().map(item -> item.get(key)).toList());
    api.get(path + "limit=0").invalid("limit");
    api.get(path + "limit=1001").invalid("limit");
    api.get(path + "cursor=").invalid("cursor");
    api.get(path + "cursor=a/b").invalid("cursor");
  }

  @Test
  void cursorOfAnotherListIsRejected() {
    String cursor = api.get("/queue?limit=1").ok(200).get("next_cursor").asString();

    api.get("/topic?cursor=" + cursor).invalid("cursor");
  }

  @Test
  void cursorOfAnotherQueueIsRejected() {
    String cursor = new Paging("jobs").of("a").cursorOf(new QueuePosition("b", 0, 0).key());

    api.get("/queue/a/jobs?cluster=c&state=dead&cursor=" + cursor).ok(200);
    api.get("/queue/b/jobs?cluster=c&state=dead&cursor=" + cursor).invalid("cursor");
  }

  private static void create(String path, String body) {
    deployment.api().post(path, body.replace('\'', '"')).ok(201);
  }
}
