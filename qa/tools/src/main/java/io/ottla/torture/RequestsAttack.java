package io.ottla.torture;

import io.ottla.testkit.Api;
import io.ottla.testkit.RawConnection;
import io.ottla.testkit.ServerMemory;
import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.ApiRequest;
import io.ottla.testkit.openapi.Operation;
import io.ottla.testkit.openapi.RequestGenerator;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.hostile.MalformedRequests;
import io.ottla.torture.hostile.SteadyClient;
import io.ottla.torture.run.AttackedServer;
import io.ottla.torture.run.HeapWatch;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * An attack by malformed requests, made from the server's own description of its API and by
 * changing bytes. The server must answer each of them, and free all memory afterwards. A
 * neighbour's connection must not notice. One owner.
 */
public final class RequestsAttack {
  private static final String NEIGHBOUR = "neighbour";

  /** The operations that need a backup, or a server that was started with a file of tokens. */
  private static final Set<String> WITHOUT_EXAMPLE =
      Set.of(
          "restoreTopics",
          "replaceNode",
          "drainNode",
          "cancelDrain",
          "removeNode",
          "createToken",
          "listTokens");

  private static final int THREADS = 8;
  private static final long KEPT_BYTES = 16 << 20;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** The part of the requests that is sent before the heap is measured for the first time. */
  private static final int WARM_UP = 20;

  private final Run run;
  private final long requests;

  /**
   * @param requests the number of requests to send
   */
  public RequestsAttack(Run run, long requests) {
    this.run = run;
    this.requests = requests;
  }

  /** Runs the attack to its end and adds every anomaly to the run's findings. */
  public void attack() throws IOException, InterruptedException {
    try (Workspace workspace = run.workspace()) {
      AttackedServer server =
          new AttackedServer(workspace.directory(), workspace.resolve("data"), List.of());
      server.start();
      try (Api api = server.api()) {
        attack(server, api);
      } finally {
        server.kill();
      }
    }
  }

  private void attack(AttackedServer server, Api api) throws IOException, InterruptedException {
    InetSocketAddress address = new InetSocketAddress(api.url().getHost(), api.url().getPort());
    ApiDescription description = ApiDescription.parse(api.text("/openapi.yaml"));
    runExamples(address, description);
    api.post("/topic", Api.object().put("name", NEIGHBOUR).put("partitions", 1)).expect(201);
    MalformedRequests malformed = new MalformedRequests(address, description, run.findings());
    malformed.send(requests / WARM_UP, THREADS, run.random().split());
    cleanUp(api);
    long heapBytes = ServerMemory.measure(server.pid()).heapBytes();
    long beganNanos = System.nanoTime();
    SteadyClient neighbour = SteadyClient.start(address, NEIGHBOUR, run.findings());
    try (neighbour) {
      malformed.send(requests - requests / WARM_UP, THREADS, run.random().split());
    }
    Duration time = Duration.ofNanos(System.nanoTime() - beganNanos);
    Run.say("%,d malformed requests; the last %.0f s", requests, Run.seconds(time));
    Run.say("answers: %s; %,d closed connections", malformed.answers(), malformed.unanswered());
    Optional<Integer> ended = server.awaitEnd(Duration.ZERO);
    if (ended.isPresent()) {
      run.findings().add(Anomaly.NOT_HEALED, "requests have ended the server: " + ended.get());
      return;
    }
    cleanUp(api);
    checkNeighbour(api, neighbour);
    HeapWatch.expectFreed(
        run,
        () -> ServerMemory.measure(server.pid()).heapBytes(),
        heapBytes,
        KEPT_BYTES,
        "old requests");
  }

  /** Sends the description's examples, which create what later requests name. */
  private static void runExamples(InetSocketAddress address, ApiDescription description)
      throws IOException {
    RequestGenerator maker = new RequestGenerator(description, Set.of());
    for (Operation operation : description.operations()) {
      if (!operation.method().equals("DELETE") && !WITHOUT_EXAMPLE.contains(operation.id())) {
        for (ApiRequest example : maker.examples(operation)) {
          try (RawConnection connection = RawConnection.open(address, PATIENCE)) {
            connection.send(example.bytes(address.getHostString()));
            Optional<RawConnection.RawResponse> answer = connection.read();
            if (answer.isEmpty() || answer.get().status() >= 300) {
              throw new IOException("an example of the API does not work: " + example + answer);
            }
          }
        }
      }
    }
  }

  /** Deletes what the requests have created, and starts the brokers that they have stopped. */
  private static void cleanUp(Api api) throws IOException, InterruptedException {
    for (JsonNode cluster : api.get("/cluster").expect(200).required("clusters")) {
      String name = cluster.required("name").asString();
      if (!name.equals("c1")) {
        api.delete("/cluster/" + name);
        continue;
      }
      for (JsonNode broker : cluster.required("brokers")) {
        api.post("/cluster/c1/brokers/" + broker.required("id") + "/start", Api.object());
      }
    }
    for (JsonNode group : api.get("/group?all=true").expect(200).required("groups")) {
      String path = "/group/" + Api.urlEncode(group.required("group").asString());
      for (JsonNode member : api.get(path).body().path("members")) {
        api.delete("/consumer/" + member.required("member_id").asString());
      }
      api.delete(path);
    }
  }

  private void checkNeighbour(Api api, SteadyClient neighbour)
      throws IOException, InterruptedException {
    JsonNode topic = api.get("/topic/" + NEIGHBOUR).expect(200);
    long stored = topic.required("partitions").required(0).required("end_offset").asLong();
    Run.say("a neighbour published %,d events over one connection", neighbour.acked());
    if (stored < neighbour.acked() || stored > neighbour.acked() + neighbour.refused()) {
      run.findings()
          .add(
              Anomaly.LOST_WRITE,
              "a neighbour has %d events acked and %d refused, but the topic has %d"
                  .formatted(neighbour.acked(), neighbour.refused(), stored));
    }
    if (neighbour.acked() == 0) {
      run.findings().add(Anomaly.NOT_DONE, "the neighbour was never served");
    }
  }
}
