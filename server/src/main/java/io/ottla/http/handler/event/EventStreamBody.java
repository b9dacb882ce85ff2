package io.ottla.http.handler.event;

import io.ottla.http.wire.response.StreamBody;
import io.ottla.service.consumer.stream.EventStream;

/** A response body that owns an event stream, and ends and closes it. */
abstract class EventStreamBody implements StreamBody {
  final EventStream events;
  private volatile boolean hasEnded;

  EventStreamBody(EventStream events) {
    this.events = events;
  }

  /** Returns whether the stream has more to send, and the body has not been ended. */
  final boolean hasMore() {
    return !hasEnded && !events.isComplete();
  }

  @Override
  public final void end() {
    hasEnded = true;
    events.cancel();
  }

  @Override
  public final void close() {
    events.close();
  }
}
