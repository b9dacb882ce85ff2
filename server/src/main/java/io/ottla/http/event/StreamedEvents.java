package io.ottla.http.event;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.stream.EventStream;
import io.ottla.broker.stream.EventStream.StreamPart;
import io.ottla.http.problem.Problem;
import io.ottla.http.reply.StreamBody;
import io.ottla.http.reply.StreamOutput;
import java.io.IOException;
import java.time.Duration;

/** A stream of events as the body of an answer. */
final class StreamedEvents implements StreamBody {
  /** The longest time for which a client hears nothing. */
  private static final Duration LONGEST_SILENCE = Duration.ofSeconds(10);

  private final EventStream events;
  private final StreamForm form;
  private volatile boolean ended;

  StreamedEvents(EventStream events, StreamForm form) {
    this.events = events;
    this.form = form;
  }

  @Override
  public void writeTo(StreamOutput out) throws IOException, InterruptedException {
    events.readBy(out);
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
      case Answer.Ok<StreamPart>(StreamPart part) -> form.write(part, out);
      case Answer.Refused<StreamPart>(Refusal refusal) -> {
        // If the coordinator has moved, the client connects again, and is passed on to it.
        if (!refusal.isOfOtherNode()) {
          form.write(Problem.of(refusal), out);
        }
        ended = true;
      }
    }
  }

  @Override
  public boolean isWhole() {
    return events.isWhole();
  }

  @Override
  public void end() {
    ended = true;
    events.end();
  }

  @Override
  public void close() {
    events.close();
  }
}
