package io.ottla.http.handler.event;

import io.ottla.http.problem.Problem;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.stream.EventStream;
import java.io.IOException;
import java.time.Duration;

/** Writes an event stream as a response body. */
final class StreamedEvents extends EventStreamBody {
  /** The maximum time between two writes to the client. */
  private static final Duration KEEPALIVE_INTERVAL = Duration.ofSeconds(10);

  private final StreamFormat format;
  private boolean hasFailed;

  StreamedEvents(EventStream events, StreamFormat format) {
    super(events);
    this.format = format;
  }

  @Override
  public void writeTo(StreamOutput out) throws IOException, InterruptedException {
    events.attachReader(out);
    // Send the first chunk immediately, even if it only contains the start position.
    Duration maxWait = Duration.ZERO;
    while (!hasFailed && hasMore()) {
      bufferNextChunk(out, maxWait);
      // The chunk is no longer referenced, so a blocked flush retains only the buffered bytes.
      out.flush();
      maxWait = KEEPALIVE_INTERVAL;
    }
  }

  private void bufferNextChunk(StreamOutput out, Duration maxWait) throws InterruptedException {
    try {
      format.write(events.next(maxWait), out);
    } catch (ServiceException e) {
      // If the coordinator has moved, end without an error. The client reconnects and is
      // forwarded to the new coordinator.
      if (!e.error().requiresForwarding()) {
        format.write(Problem.of(e.error()), out);
      }
      hasFailed = true;
    }
  }

  @Override
  public boolean isComplete() {
    return events.isComplete();
  }
}
