package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.InstantSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that all nodes validate and decode alike. */
@Tag("soak")
class TopicSchemasOnNodesTest {
  @Test
  void everyNodeValidatesAtOnceAndReportsTheRejectionsOfAll(@TempDir Path directory)
      throws Exception {
    InstantSource clock = InstantSource.system();
    try (EmbeddedNodes nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      nodes.createCluster("c1");
      Api admin = nodes.api(1);
      await()
          .untilAsserted(() ->
              assertThat(admin.post("/topic", "{\"name\":\"t\",\"partitions\":1}").status())
                  .isIn(201, 409));
      admin.post("/registry/c1/subjects/t-value/versions", "{\"schema\":\"\\\"int\\\"\"}").ok(200);
      admin.send("PATCH", "/topic/t", "{\"schema_validation\":\"framed\"}").ok(200);

      for (int node : nodes.ids()) {
        nodes
            .api(node)
            .post("/events?topic=t", "{\"value\":true}")
            .problem(422, "schema_violation");
        nodes.api(node).post("/events?topic=t", "{\"value\":7}").ok(201);
      }

      for (int node : nodes.ids()) {
        Api api = nodes.api(node);
        assertThat(api.get("/events?topic=t&partition=0").ok(200).findValues("schema_id"))
            .hasSize(3);
        assertThat(api.get("/topic/t/rejections").ok(200).get("rejections")).hasSize(3);
      }
    }
  }
}
