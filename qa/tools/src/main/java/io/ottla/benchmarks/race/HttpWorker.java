package io.ottla.benchmarks.race;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A worker without a client library, which accepts each job with its next take. Not thread-safe.
 */
final class HttpWorker {
  private final PlainClient client;
  private final String queue;
  private final Workers workers;
  private @Nullable String finishedLease;

  HttpWorker(PlainClient client, String queue, Workers workers) {
    this.client = client;
    this.queue = queue;
    this.workers = workers;
  }

  /** Polls once, and runs the handler if there is a job. */
  void next() throws IOException {
    String body =
        finishedLease == null
            ? "{\"wait_ms\":2000}"
            : "{\"wait_ms\":2000,\"accept\":\"" + finishedLease + "\"}";
    finishedLease = null;
    for (JsonNode job : client.send("POST /queue/" + queue + "/take", body).path("events")) {
      workers.handle(job.path("value").toString());
      finishedLease = job.path("lease").asString();
    }
  }
}
