package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.node.membership.PeerServices;
import io.ottla.cluster.runtime.TestDeployment;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts what idle nodes send to each other. */
@Tag("soak")
class IdleNodesTest {
  /** The heartbeats that a node receives from two peers in more than five seconds. */
  private static final int HEARTBEAT_COUNT = 32;

  private final AtomicLong statusChanges = new AtomicLong();
  private EmbeddedNodes nodes;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    InstantSource clock = InstantSource.system();
    nodes =
        EmbeddedNodes.bootstrap(
            directory, TestDeployment.productionSettings(), Build.CURRENT, clock, clock, clock);
    nodes.createCluster("first");
  }

  @AfterEach
  void close() throws IOException {
    nodes.close();
  }

  @Test
  void idleNodesExchangeOnlyEmptyHeartbeatsForAnyNumberOfGroups() {
    nodes.ids().forEach(node -> nodes.nodes(node).onStatusChange(statusChanges::incrementAndGet));
    assertThat(nodes.api(1).post("/topic", "{\"name\":\"orders\",\"partitions\":30}").status())
        .isEqualTo(201);
    await().until(this::staysSilent);

    nodes.createCluster("second");
    nodes.createCluster("third");

    await().until(this::staysSilent);
  }

  @Test
  void nodeWithoutMetadataReplicaLearnsOfAChangeAfterIdleness(@TempDir Path directory)
      throws Exception {
    int added = nodes.addNode(directory);
    await().until(this::staysSilent);

    assertThat(nodes.api(1).post("/topic", "{\"name\":\"orders\"}").status()).isEqualTo(201);

    await().until(() -> nodes.ids().stream().allMatch(this::hasTopic));
    nodes.stop(added); // Before its directory is deleted.
  }

  private boolean hasTopic(int node) {
    return nodes.deployment(node).onlineClusters().getFirst().view().topic("orders").isPresent();
  }

  /** Returns whether a series of heartbeats passes without any other request or status change. */
  private boolean staysSilent() {
    long initialCount = eventCount();
    // The request of an unchanged heartbeat has one byte.
    long endBytes = receivedBytes() + HEARTBEAT_COUNT;
    await().until(() -> receivedBytes() >= endBytes);
    return eventCount() == initialCount && receivedBytes() < endBytes + HEARTBEAT_COUNT / 2;
  }

  private long receivedBytes() {
    return nodes.nodes(1).traffic().receivedBytes();
  }

  private long eventCount() {
    return statusChanges.get()
        + nodes.ids().stream().map(nodes::nodes).mapToLong(PeerServices::requestCount).sum();
  }
}
