package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests the deletion of a topic while a data group without its partitions is unavailable. */
@Tag("soak")
class DeletionInOutageTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private final Api api = deployment.api();

  /** That group may have committed a transaction whose jobs it has yet to deliver. */
  @Test
  void topicWithAQueueNeedsForce() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":6}").ok(201);
    api.post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
    api.post("/queue", "{\"name\":\"q\",\"topics\":[\"t\"]}").ok(201);
    assertThat(api.get("/topic/t").ok(200).at("/partition_details/0/replicas"))
        .hasToString("[1,2,3]");
    for (int broker = 5; broker <= 6; broker++) {
      api.post("/cluster/c1/brokers/" + broker + "/stop?force=true", "").ok(200);
    }

    JsonNode problem = api.send("DELETE", "/topic/t", "").problem(503, "no_leader");

    assertThat(problem.get("detail").asString()).contains("force");
    api.send("DELETE", "/topic/t?force=true", "").ok(204);
  }
}
