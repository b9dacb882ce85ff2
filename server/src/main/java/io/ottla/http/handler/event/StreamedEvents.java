package io.ottla.http.handler.event;

import io.ottla.http.problem.Problem;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import java.io.IOException;
import java.time.Duration;

/** A stream of events as the body of an answer. */
final class StreamedEvents implements StreamBody {
  /** The longest time for which a client hears nothing. */
  private static final Duration LONGEST_SILENCE = Duration.ofSeconds(10);

  private final EventStream events;
  private final StreamFormat form;
  private volatile boolean ended;

  StreamedEvents(EventStream events, StreamFormat form) {
    this.events = events;
    this.form = form;
  }

  @Override
  public void writeTo(StreamOutput out) throws IOException, InterruptedException {
    events.attachReader(out);
    // The first part comes at once, even if it only says where the stream begins.
    Duration wait = Duration.ZERO;
    while (!ended && !isWhole()) {
      gatherNext(out, wait);
      // From here on, only the gathered bytes are held.
      out.flush();
      wait = LONGEST_SILENCE;
    }
  }

  private void gatherNext(StreamOutput out, Duration wait) throws InterruptedException {
    switch (events.next(wait)) {
      case ServiceResult.Ok<Chunk>(Chunk part) -> form.write(part, out);
      case ServiceResult.Rejected<Chunk>(ServiceError refusal) -> {
        // If the coordinator has moved, the client connects again, and is passed on to it.
        if (!refusal.requiresForwarding()) {
          form.write(Problem.of(refusal), out);
        }
        ended = true;
      }
    }
  }

  @Override
  public boolean isWhole() {
    return events.isComplete();
  }

  @Override
  public void end() {
    ended = true;
    events.cancel();
  }

  @Override
  public void close() {
    events.close();
  }
}
