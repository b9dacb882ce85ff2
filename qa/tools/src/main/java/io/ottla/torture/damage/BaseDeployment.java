package io.ottla.torture.damage;

import io.ottla.driver.Api;
import io.ottla.driver.DirectoryTrees;
import io.ottla.torture.history.Findings;
import io.ottla.torture.history.History;
import io.ottla.torture.run.RetryingRequests;
import io.ottla.torture.run.ServerUnderTest;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A small deployment that contains everything that can be damaged: closed segments, closed and open
 * journal files, checkpoints and committed offsets. It is built once, killed, and copied for each
 * case. Immutable once built.
 *
 * @param inSync the variant in which all three brokers are in sync
 * @param lagging the variant in which one broker was stopped before the last writes
 * @param staleCopy an earlier copy of the data directory
 */
record BaseDeployment(Variant inSync, Variant lagging, Path staleCopy) {
  static final String CLUSTER = "torture";
  static final String GROUP = "readers";
  static final String GROUP_TOPIC = "orders";
  static final Map<String, Integer> TOPICS = new TreeMap<>(Map.of("orders", 3, "visits", 3));

  private static final int SEGMENT_BYTES = 8_192;
  private static final int MAX_BATCH_SIZE = 40;

  /**
   * A data directory as left by {@code kill -9}.
   *
   * @param laggingBroker id of the broker that was stopped before the last writes, or 0 if none was
   */
  record Variant(Path data, ExpectedState expected, int laggingBroker) {}

  /** Builds the deployment, restarting the server several times. */
  static BaseDeployment create(Workspace workspace, long seed, SplittableRandom random)
      throws IOException, InterruptedException {
    ServerUnderTest server =
        new ServerUnderTest(workspace.directory(), workspace.resolve("base"), List.of());
    Builder builder = new Builder(server, new History(seed, new Findings()), random);
    try {
      builder.initialize();
      Path staleCopy = workspace.resolve("old");
      DirectoryTrees.copy(server.dataDirectory(), staleCopy);
      server.start();
      builder.write(6);
      builder.commit();
      server.stop();
      server.start();
      builder.write(4);
      ExpectedState inSync = builder.snapshotAndKill();
      Path inSyncData = workspace.resolve("in-sync");
      DirectoryTrees.copy(server.dataDirectory(), inSyncData);
      int laggingBroker = 1 + random.nextInt(3);
      server.start();
      builder.stopBroker(laggingBroker);
      builder.write(3);
      builder.commit();
      ExpectedState lagging = builder.snapshotAndKill();
      return new BaseDeployment(
          new Variant(inSyncData, inSync, 0),
          new Variant(server.dataDirectory(), lagging, laggingBroker),
          staleCopy);
    } finally {
      server.kill();
    }
  }

  /** Populates the deployment. Not thread-safe. */
  private static final class Builder {
    private final ServerUnderTest server;
    private final History history;
    private final SplittableRandom random;
    private final int process;
    private long consumerId = -1;

    Builder(ServerUnderTest server, History history, SplittableRandom random) {
      this.server = server;
      this.history = history;
      this.random = random;
      this.process = history.newProcess();
    }

    /**
     * Creates the topics and writes the first events, with a clean restart halfway and a kill at
     * the end.
     */
    void initialize() throws IOException, InterruptedException {
      server.start();
      try (Api api = server.api()) {
        api.post("/cluster", Api.object().put("name", CLUSTER)).expect(201);
        for (var topic : TOPICS.entrySet()) {
          api.post(
                  "/topic",
                  Api.object()
                      .put("name", topic.getKey())
                      .put("partitions", topic.getValue())
                      .put("retention_hours", -1)
                      .put("segment_bytes", SEGMENT_BYTES))
              .expect(201);
        }
      }
      write(8);
      commit();
      server.stop();
      server.start();
      write(8);
      commit();
      snapshotAndKill();
    }

    /**
     * Publishes the given number of batches to each partition, and requires each to be
     * acknowledged.
     */
    void write(int batches) throws IOException, InterruptedException {
      try (Api api = server.api()) {
        for (int i = 0; i < batches; i++) {
          for (var topic : TOPICS.entrySet()) {
            for (int partition = 0; partition < topic.getValue(); partition++) {
              ObjectNode request = Api.object().put("topic", topic.getKey());
              ArrayNode events = request.putArray("events");
              for (int event = 0; event < 1 + random.nextInt(MAX_BATCH_SIZE); event++) {
                events.add(history.event(history.newEvent(process)).put("partition", partition));
              }
              RetryingRequests.post(api, "/events", request).expect(201);
            }
          }
        }
      }
    }

    /** Polls once as the group's consumer and commits the new position. */
    void commit() throws IOException, InterruptedException {
      try (Api api = server.api()) {
        if (consumerId < 0) {
          ObjectNode join =
              Api.object().put("group", GROUP).put("from", "earliest").put("auto_commit", false);
          join.putArray("topics").add(GROUP_TOPIC);
          consumerId =
              RetryingRequests.post(api, "/consumer", join)
                  .expect(201)
                  .required("consumer_id")
                  .asLong();
        }
        JsonNode response =
            RetryingRequests.get(api, "/events?max_events=200&consumer_id=" + consumerId)
                .expect(200);
        ObjectNode commit =
            Api.object()
                .put("consumer_id", consumerId)
                .put("cursor", response.required("cursor").asString());
        RetryingRequests.post(api, "/offset", commit).expect(200);
      }
    }

    void stopBroker(int brokerId) throws IOException, InterruptedException {
      try (Api api = server.api()) {
        String path = "/cluster/" + CLUSTER + "/brokers/" + brokerId + "/stop?force=true";
        api.post(path, Api.object().put("mode", "clean")).expect(200);
      }
    }

    /** Reads all events and committed offsets, and then kills the server. */
    ExpectedState snapshotAndKill() throws IOException, InterruptedException {
      try (Api api = server.api()) {
        return ExpectedState.read(api, TOPICS, GROUP, GROUP_TOPIC);
      } finally {
        server.kill();
      }
    }
  }
}
