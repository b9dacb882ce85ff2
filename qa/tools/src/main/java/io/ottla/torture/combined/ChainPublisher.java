package io.ottla.torture.combined;

import io.ottla.driver.Api;
import io.ottla.testkit.LoadPause;
import io.ottla.torture.combined.Write.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Publishes to each partition in turn, as soon as the previous event is acknowledged. Any interval
 * that is longer than a few requests thus has dependent writes on different nodes. The other
 * clients write too rarely for that.
 */
final class ChainPublisher implements Client {
  /** Separates the times of successive writes, and bounds the size of the log on a fast machine. */
  private static final Duration PAUSE = Duration.ofMillis(10);

  private final ClientContext context;
  private int partition;

  ChainPublisher(ClientContext context) {
    this.context = context;
  }

  @Override
  public void step() throws IOException, InterruptedException {
    LoadPause.pause(PAUSE);
    partition = (partition + 1) % Event.PARTITIONS;
    Event event = new Event(context.newName(), Event.RESULTS, partition, 0, false);
    Write write = Write.of(List.of(event));
    context.ledger.recordWrite(write, Outcome.UNKNOWN);
    Api.Reply reply = context.http.post("/events", event.toJson().put("id", event.name()));
    if (!reply.body().path("committed").asBoolean(false)) {
      throw new IOException(write + ": " + reply);
    }
    context.ledger.recordWrite(write, Outcome.COMMITTED);
  }
}
