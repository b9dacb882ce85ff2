package io.ottla.torture;

import io.ottla.driver.Api;
import io.ottla.driver.RawConnection;
import io.ottla.driver.ServerMemory;
import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.ApiRequest;
import io.ottla.testkit.openapi.Operation;
import io.ottla.testkit.openapi.RequestGenerator;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.hostile.ConnectionCanary;
import io.ottla.torture.hostile.RequestFuzzer;
import io.ottla.torture.run.HeapLeakCheck;
import io.ottla.torture.run.Run;
import io.ottla.torture.run.ServerUnderTest;
import io.ottla.torture.run.Workspace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * Fuzzes the server with requests derived from its OpenAPI description and from byte mutations. The
 * server must respond to each and free all memory afterwards, and the connection of a well-behaved
 * canary client must not be affected. Not thread-safe.
 *
 * <p>The run fails if the server does not respond, sends invalid HTTP, or returns a {@code 5xx}
 * caused by an internal failure. The exception is a request that ends within its headers, for which
 * the server just closes the connection. A canary client publishes over a single connection
 * throughout; that connection must stay open, and none of its events may be lost. Afterwards, heap
 * usage must return to within 16 MiB of its initial value.
 */
public final class MalformedRequestsScenario {
  private static final String CANARY_TOPIC = "canary";

  /** Operations whose examples fail on a server without authentication. */
  private static final Set<String> NEED_TOKEN_FILE = Set.of("createToken", "listTokens");

  private static final int THREADS = 8;
  private static final long MAX_HEAP_GROWTH_BYTES = 16 << 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** The total request count divided by this is sent before the baseline heap measurement. */
  private static final int WARM_UP_DIVISOR = 20;

  private final Run run;
  private final long requests;

  /**
   * Creates the scenario.
   *
   * @param requests the number of requests to send
   */
  public MalformedRequestsScenario(Run run, long requests) {
    this.run = run;
    this.requests = requests;
  }

  /** Runs the scenario to completion and adds any anomalies to the run's findings. */
  public void execute() throws IOException, InterruptedException {
    try (Workspace workspace = run.createWorkspace()) {
      ServerUnderTest server =
          new ServerUnderTest(workspace.directory(), workspace.resolve("data"), List.of());
      server.start();
      try (Api api = server.api()) {
        execute(server, api);
      } finally {
        server.kill();
      }
    }
  }

  private void execute(ServerUnderTest server, Api api) throws IOException, InterruptedException {
    InetSocketAddress address = new InetSocketAddress(api.url().getHost(), api.url().getPort());
    ApiDescription description = ApiDescription.parse(api.text("/openapi.yaml"));
    runExamples(address, description);
    api.post("/topic", Api.object().put("name", CANARY_TOPIC).put("partitions", 1)).expect(201);
    RequestFuzzer fuzzer = new RequestFuzzer(address, description, run.findings());
    fuzzer.send(requests / WARM_UP_DIVISOR, THREADS, run.random().split());
    cleanUp(api);
    long heapBytes = ServerMemory.measure(server.pid()).heapBytes();
    long startNanos = System.nanoTime();
    ConnectionCanary canary = ConnectionCanary.start(address, CANARY_TOPIC, run.findings());
    try (canary) {
      fuzzer.send(requests - requests / WARM_UP_DIVISOR, THREADS, run.random().split());
    }
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    Run.print("%,d malformed requests; %.0f s excluding warm-up", requests, Run.seconds(elapsed));
    Run.print(
        "responses: %s; %,d connections closed without a response",
        fuzzer.responseCounts(), fuzzer.closedWithoutResponse());
    Optional<Integer> exitCode = server.awaitExit(Duration.ZERO);
    if (exitCode.isPresent()) {
      run.findings()
          .add(
              Anomaly.NOT_RECOVERED,
              "the server exited under malformed requests with code " + exitCode.get());
      return;
    }
    cleanUp(api);
    checkCanary(api, canary);
    HeapLeakCheck.expectFreed(
        run,
        () -> ServerMemory.measure(server.pid()).heapBytes(),
        heapBytes,
        MAX_HEAP_GROWTH_BYTES,
        "completed requests");
  }

  /** Sends the OpenAPI examples, which create the resources that later requests refer to. */
  private static void runExamples(InetSocketAddress address, ApiDescription description)
      throws IOException {
    RequestGenerator generator = new RequestGenerator(description, Set.of());
    for (Operation operation : description.operations()) {
      if (!operation.method().equals("DELETE")
          && !ApiDescription.NEED_BUCKET_OR_NODES.contains(operation.id())
          && !NEED_TOKEN_FILE.contains(operation.id())) {
        for (ApiRequest example : generator.examples(operation)) {
          try (RawConnection connection = RawConnection.open(address, TIMEOUT)) {
            connection.send(example.bytes(address.getHostString()));
            Optional<RawConnection.RawResponse> response = connection.read();
            if (response.isEmpty() || response.get().status() >= 300) {
              throw new IOException("API example failed: " + example + " " + response);
            }
          }
        }
      }
    }
  }

  /**
   * Deletes the clusters and groups that the requests created, and restarts any brokers that they
   * stopped.
   */
  private static void cleanUp(Api api) throws IOException, InterruptedException {
    for (JsonNode cluster : api.get("/cluster").expect(200).required("clusters")) {
      String name = cluster.required("name").asString();
      if (!name.equals("c1")) {
        api.delete("/cluster/" + name + "?force=true");
        continue;
      }
      for (JsonNode broker : cluster.required("brokers")) {
        api.post("/cluster/c1/brokers/" + broker.required("id") + "/start", Api.object());
      }
    }
    for (JsonNode group : api.list("/group?all=true", "groups")) {
      String path = "/group/" + Api.urlEncode(group.required("group").asString());
      for (JsonNode member : api.get(path).body().path("members")) {
        api.delete("/consumer/" + member.required("member_id").asString());
      }
      api.delete(path);
    }
  }

  private void checkCanary(Api api, ConnectionCanary canary)
      throws IOException, InterruptedException {
    JsonNode topic = api.get("/topic/" + CANARY_TOPIC).expect(200);
    long stored = topic.required("partition_details").required(0).required("end_offset").asLong();
    Run.print("the canary published %,d events over one connection", canary.acked());
    if (stored < canary.acked() || stored > canary.acked() + canary.rejected()) {
      run.findings()
          .add(
              Anomaly.LOST_WRITE,
              "the canary had %d events acked and %d rejected, but the topic has %d"
                  .formatted(canary.acked(), canary.rejected(), stored));
    }
    if (canary.acked() == 0) {
      run.findings().add(Anomaly.INCOMPLETE_RUN, "no canary publish succeeded");
    }
  }
}
