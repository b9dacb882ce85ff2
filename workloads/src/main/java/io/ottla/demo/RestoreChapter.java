package io.ottla.demo;

import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import io.ottla.driver.DirectoryTrees;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Demonstrates a restore: a server loses its data directory, and gets its events, offsets and queue
 * back from its bucket. Starts a server of its own. Not thread-safe.
 */
final class RestoreChapter {
  /** No lease may expire, because its jobs would be delivered again. */
  private static final Duration LEASE = Duration.ofHours(1);

  private static final String CLUSTER = "backed-up";
  private static final String TOPIC = "earthquakes";
  private static final String QUEUE = "/queue/alerts";
  private static final String OFFSETS = "/offset?group=maps&topic=" + TOPIC;
  private static final int PARTITIONS = 3;
  private static final int ACCEPTED_JOBS = 10;

  private final Report report;
  private final List<Earthquake> earthquakes;
  private final Ledger ledger = new Ledger();
  private final List<String> finishedJobs = new ArrayList<>();
  private List<String> committedOffsets = List.of();
  private int takes;

  RestoreChapter(Report report, List<Earthquake> earthquakes) {
    this.report = report;
    this.earthquakes = earthquakes;
  }

  void run() throws IOException, InterruptedException {
    report.chapter("Another server loses its disk, and is restored from its bucket");
    var command = ServerProcess.Command.inNewDirectory("demo-restore-");
    Path directory = command.workingDirectory();
    BucketDirectories.initialize(directory.resolve("bucket"));
    command = command.withArguments("--bucket", directory.resolve("bucket").toString());
    report.line("bucket     " + directory.resolve("bucket"));
    try (ServerProcess server = ServerProcess.start(command, Wait.TIMEOUT);
        RetryingApi api = new RetryingApi(server.url())) {
      server.killAtExit();
      populate(new Target(api, CLUSTER, TOPIC));
      // The next restore point would come within five seconds anyway.
      api.post("/cluster/" + CLUSTER + "/backup", Api.object()).expect(200);
    }

    DirectoryTrees.delete(directory.resolve("data"));
    report.line("killed the server, and deleted " + directory.resolve("data"));

    try (ServerProcess server = ServerProcess.start(command, Wait.TIMEOUT);
        RetryingApi api = new RetryingApi(server.url())) {
      server.killAtExit();
      Api.Reply cluster = api.get("/cluster/" + CLUSTER);
      report.check(cluster.status() == 404, "the restarted server is empty", cluster);
      JsonNode restored = api.restore(Api.object().put("take_over", true)).expect(201);
      report.line("restored to " + restored.required("time").asString());
      checkEventsAndOffsets(new Target(api, CLUSTER, TOPIC));
      checkQueue(api);
    }
    if (!report.hasFailures()) {
      DirectoryTrees.delete(directory);
    }
  }

  private void populate(Target target) throws IOException, InterruptedException {
    RetryingApi api = target.api();
    api.create("/cluster", Api.object().put("name", CLUSTER).put("num_brokers", 1));
    target.createTopic(PARTITIONS);
    ObjectNode queue = Api.object().put("name", "alerts").put("lease_ms", LEASE.toMillis());
    queue.putArray("topics").add(TOPIC);
    api.create("/queue", queue);

    int half = earthquakes.size() / 2;
    publish(target, earthquakes.subList(0, half));
    api.post("/offset", Api.object().put("group", "maps").put("topic", TOPIC).put("to", "latest"))
        .expect(200);
    committedOffsets = api.get(OFFSETS).expect(200).findValuesAsString("committed");
    publish(target, earthquakes.subList(half, earthquakes.size()));

    finishJobs(api, "reject", 1);
    finishJobs(api, "accept", ACCEPTED_JOBS);
    report.line(
        "%d events, of which a group has committed %d and a queue has finished %d"
            .formatted(earthquakes.size(), half, finishedJobs.size()));
  }

  /** Publishes with ids, so that a retry adds no second job for an earthquake. */
  private void publish(Target target, List<Earthquake> batch)
      throws IOException, InterruptedException {
    ObjectNode request = Api.object().put("topic", TOPIC).put("cluster", CLUSTER);
    ArrayNode events = request.putArray("events");
    for (Earthquake earthquake : batch) {
      ObjectNode event = events.addObject().put("id", "earthquake-" + earthquake.index());
      event.put("key", earthquake.key()).set("value", earthquake.value());
    }
    JsonNode acks = target.api().post("/events", request).expect(201).required("events");
    for (int i = 0; i < batch.size(); i++) {
      JsonNode ack = acks.required(i);
      ledger.recordAck(
          batch.get(i), ack.required("partition").asInt(), ack.required("offset").asLong());
    }
  }

  private void finishJobs(RetryingApi api, String acknowledgement, int count)
      throws IOException, InterruptedException {
    int total = finishedJobs.size() + count;
    Wait wait = new Wait();
    while (finishedJobs.size() < total) {
      if (wait.hasExpired()) {
        throw new IOException("the queue has delivered only " + finishedJobs.size() + " jobs");
      }
      takes++;
      // The id makes a retry return the same jobs.
      ObjectNode take = Api.object().put("id", "take-" + takes).put("wait_ms", 10_000);
      take.put("max_events", total - finishedJobs.size());
      JsonNode taken = api.post(QUEUE + "/take", take).expect(200);
      if (!taken.required("events").isEmpty()) {
        finishedJobs.addAll(taken.findValuesAsString("uid"));
        api.post(QUEUE + "/ack", Api.object().set(acknowledgement, taken.required("lease")))
            .expect(200);
      }
    }
  }

  private void checkEventsAndOffsets(Target target) throws IOException, InterruptedException {
    Verification events = Verification.await(target, ledger, earthquakes);
    report.check(
        events.lost().isEmpty() && events.unexpected().isEmpty(),
        "all " + ledger.ackCount() + " events are at their acknowledged offsets",
        List.of(events.lost(), events.unexpected()));
    List<String> offsets = target.api().get(OFFSETS).expect(200).findValuesAsString("committed");
    report.check(
        offsets.size() == PARTITIONS && offsets.equals(committedOffsets),
        "the group has its committed offsets " + committedOffsets,
        offsets);
  }

  private void checkQueue(RetryingApi api) throws IOException, InterruptedException {
    List<String> dead =
        new Wait()
            .until(
                () -> api.get(QUEUE + "/jobs?state=dead").expect(200).findValuesAsString("uid"),
                uids -> !uids.isEmpty());
    report.check(
        dead.equals(List.of(finishedJobs.getFirst())), "the queue has its dead letter", dead);
    int remaining = earthquakes.size() - finishedJobs.size();
    finishJobs(api, "accept", remaining);
    int distinctJobs = Set.copyOf(finishedJobs).size();
    report.check(
        distinctJobs == earthquakes.size(),
        "it delivers the other " + remaining + " jobs, and repeats no finished one",
        distinctJobs + " distinct jobs");
  }
}
