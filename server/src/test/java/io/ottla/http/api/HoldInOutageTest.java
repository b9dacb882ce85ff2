package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.QueueQuery;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests a worker's hold while some partitions of its queue are unavailable. */
@Tag("merge")
class HoldInOutageTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private final Api api = deployment.api();

  @Test
  void holdStopsTheAvailablePartitionsAndTheOthersWhenTheyReturn() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":6}").ok(201);
    api.post("/topic", "{\"name\":\"t\",\"partitions\":6}").ok(201);
    api.post("/queue", "{\"name\":\"q\",\"topics\":[\"t\"]}").ok(201);
    for (int partition = 0; partition < 6; partition++) {
      api.post("/events?topic=t", "{\"value\":1,\"partition\":" + partition + "}").ok(201);
    }
    api.post("/cluster/c1/brokers/5/stop?force=true", "").ok(200);
    api.post("/cluster/c1/brokers/6/stop?force=true", "").ok(200);

    api.post("/queue/q/ack", "{\"hold_ms\":3600000}").ok(200);

    assertThat(takeJobs()).isEmpty();
    api.post("/cluster/c1/brokers/5/start", "").ok(200);
    api.post("/cluster/c1/brokers/6/start", "").ok(200);
    await().until(this::isHeldEverywhere);
    assertThat(takeJobs()).isEmpty();
  }

  private boolean isHeldEverywhere() {
    return deployment
        .services()
        .queues(Permissions.ALL, Action.CONSUME)
        .find(Optional.empty(), "q")
        .partitions()
        .stream()
        .map(partition -> partition.query(new QueueQuery.DescribeThrottle()))
        .allMatch(status -> status.filter(found -> found.heldForMs() > 0).isPresent());
  }

  private JsonNode takeJobs() {
    return api.post("/queue/q/take", "{\"max_events\":10}").ok(200).get("events");
  }
}
