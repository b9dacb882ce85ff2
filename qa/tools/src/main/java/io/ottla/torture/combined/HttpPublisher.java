package io.ottla.torture.combined;

import io.ottla.driver.Api;
import io.ottla.torture.combined.Coverage.Feature;
import io.ottla.torture.combined.Observation.Position;
import io.ottla.torture.combined.Write.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Publishes jobs with event ids, and in transactions with idempotency keys. It also repeats earlier
 * requests, so that there can be a fault between a request and its repetition.
 */
final class HttpPublisher implements Client {
  private static final Duration THINK_TIME = Duration.ofMillis(700);

  private final ClientContext context;
  private @Nullable Publish toRepeat;

  private record Publish(
      Write write, FailoverClient.Request request, Feature whenStored, Feature whenRepeated) {}

  HttpPublisher(ClientContext context) {
    this.context = context;
  }

  @Override
  public void step() throws IOException, InterruptedException {
    context.think(THINK_TIME);
    if (toRepeat != null && context.chance(4)) {
      JsonNode response = send(toRepeat);
      if (!response.path("repeated").asBoolean(false)) {
        throw new IOException("not recognized as a retry: " + toRepeat.write() + ": " + response);
      }
      context.coverage.add(toRepeat.whenRepeated());
      toRepeat = null;
    }
    Publish publish = context.chance(2) ? newTransaction() : newEvent();
    context.ledger.recordWrite(publish.write(), Outcome.UNKNOWN);
    send(publish);
    context.coverage.add(publish.whenStored());
    if (toRepeat == null) {
      toRepeat = publish;
    }
  }

  private Publish newEvent() {
    Event job = context.newJob();
    ObjectNode body = job.toJson().put("id", job.name());
    if (job.isDelayed() && context.chance(2)) {
      // The server adds the delay to a later time, so the job's due time remains a lower bound.
      body.remove("due_at");
      body.put("delay_ms", Math.max(1, job.dueAtMs() - System.currentTimeMillis()));
    }
    return new Publish(
        Write.of(List.of(job)),
        node -> node.post("/events", body),
        Feature.PUBLISH_WITH_ID,
        Feature.REPEATED_ID);
  }

  private Publish newTransaction() {
    Write write = context.newTransaction();
    String key = context.newName();
    return new Publish(
        write,
        node -> node.postIdempotent("/transaction", key, write.toJson()),
        Feature.TRANSACTION_WITH_KEY,
        Feature.REPEATED_KEY);
  }

  private JsonNode send(Publish publish) throws IOException, InterruptedException {
    Api.Reply reply = context.http.send(publish.request());
    JsonNode response = reply.body();
    if (!response.path("committed").asBoolean(false)) {
      throw new IOException(publish.write() + ": " + reply);
    }
    context.ledger.recordWrite(publish.write(), Outcome.COMMITTED);
    if (response.has("offset")) {
      Event job = publish.write().events().getFirst();
      Position position =
          new Position(job.topic(), job.partition(), response.required("offset").asLong());
      context.ledger.recordStored(new Observation(job.name(), position, null, 0));
    }
    return response;
  }
}
