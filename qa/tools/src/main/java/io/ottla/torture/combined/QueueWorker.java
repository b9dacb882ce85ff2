package io.ottla.torture.combined;

import io.ottla.driver.Api;
import io.ottla.testkit.LoadPause;
import io.ottla.torture.combined.Coverage.Feature;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Takes jobs from a queue, releases the poison events and accepts the others. Sometimes it gives a
 * part of a batch back, ignores a batch, finishes it after its lease has expired, or processes it
 * twice.
 */
final class QueueWorker implements Client {
  static final Duration LEASE = Duration.ofSeconds(3);

  private static final int BATCHES_PER_FAILURE = 30;
  private static final int BATCHES_PER_RETURN = 5;

  private final ClientContext context;
  private final Subscriber queue;
  private final String path;

  /** The jobs to accept with the next take, by lease. */
  private final Map<String, Observation> finished = new LinkedHashMap<>();

  QueueWorker(ClientContext context, Subscriber queue) {
    this.context = context;
    this.queue = queue;
    this.path = "/queue/" + queue.id();
  }

  @Override
  public void step() throws IOException, InterruptedException {
    long tick = context.ledger.tick();
    JsonNode response = take();
    List<Observation> batch = giveBackSome(response);
    context.ledger.recordDelivery(queue, batch, tick, System.currentTimeMillis());
    if (batch.isEmpty()) {
      return;
    }
    if (batch.getFirst().delivery() == 1 && context.chance(BATCHES_PER_FAILURE)) {
      if (context.chance(3)) {
        return;
      }
      LoadPause.pause(LEASE.plusMillis(500));
    }
    Map<String, Observation> goodJobs = new LinkedHashMap<>();
    List<String> poisonLeases = new ArrayList<>();
    for (int i = 0; i < batch.size(); i++) {
      String lease = response.required("events").required(i).required("lease").asString();
      if (context.ledger.isPoison(batch.get(i).name())) {
        poisonLeases.add(lease);
      } else {
        goodJobs.put(lease, batch.get(i));
      }
    }
    if (queue == Subscriber.QUIET_QUEUE) {
      finished.putAll(goodJobs);
    } else if (!goodJobs.isEmpty()) {
      accept(goodJobs);
      if (context.chance(10)) {
        accept(goodJobs);
      }
    }
    if (!poisonLeases.isEmpty()) {
      context.http.post(path + "/ack", acknowledgement("release", poisonLeases)).expect(200);
    }
  }

  /** Returns the jobs to start. Sometimes it gives the last ones back, as if it had taken ahead. */
  private List<Observation> giveBackSome(JsonNode response)
      throws IOException, InterruptedException {
    List<Observation> batch = Observation.allOf(response);
    if (batch.size() < 2 || !context.chance(BATCHES_PER_RETURN)) {
      return batch;
    }
    int started = batch.size() / 2;
    List<String> unstarted =
        response
            .required("events")
            .valueStream()
            .skip(started)
            .map(event -> event.required("lease").asString())
            .toList();
    context.http.post(path + "/ack", acknowledgement("postpone", unstarted)).expect(200);
    return batch.subList(0, started);
  }

  private JsonNode take() throws IOException, InterruptedException {
    Map<String, Observation> accepted = Map.copyOf(finished);
    finished.clear();
    ObjectNode take =
        accepted.isEmpty() ? Api.object() : acknowledgement("accept", accepted.keySet());
    take.put("id", context.newName()).put("max_events", 10).put("wait_ms", 2000);
    var isFirst = new AtomicBoolean(true);
    JsonNode response =
        context
            .http
            .send(node ->
                node.post(path + "/take", take.put("first_attempt", isFirst.getAndSet(false))))
            .expect(200);
    if (response.required("lost").isEmpty()) {
      accepted.values().forEach(job -> context.ledger.recordAccepted(queue, job.name()));
    }
    return response;
  }

  private void accept(Map<String, Observation> jobsByLease)
      throws IOException, InterruptedException {
    ObjectNode request = acknowledgement("accept", jobsByLease.keySet());
    List<Observation> jobs = List.copyOf(jobsByLease.values());
    if (queue.isTransactional()) {
      if (!context.commit(context.newTransaction(queue, jobs), request.put("queue", queue.id()))) {
        return;
      }
      context.coverage.add(Feature.TRANSACTION_WITH_LEASE);
    } else if (!context.http.post(path + "/ack", request).expect(200).required("lost").isEmpty()) {
      return;
    }
    jobs.forEach(job -> context.ledger.recordAccepted(queue, job.name()));
  }

  private static ObjectNode acknowledgement(String type, Collection<String> leases) {
    ObjectNode request = Api.object();
    ArrayNode array = request.putArray(type);
    leases.forEach(array::add);
    return request;
  }
}
