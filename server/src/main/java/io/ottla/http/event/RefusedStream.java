package io.ottla.http.event;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.stream.EventStream;
import io.ottla.broker.stream.EventStream.StreamPart;
import io.ottla.broker.stream.StreamReader;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * A stream that could not be opened for a reason that passes. A browser's {@code EventSource} gives
 * up for good when the answer is an error, but comes back when a stream ends. So this stream tells
 * the reason and ends. Immutable.
 */
record RefusedStream(Refusal refusal) implements EventStream {
  @Override
  public OptionalLong consumerId() {
    return OptionalLong.empty();
  }

  @Override
  public void readBy(StreamReader reader) {
    // There is nothing to read.
  }

  @Override
  public Answer<StreamPart> next(Duration maxWait) {
    return Answer.refused(refusal);
  }

  @Override
  public void end() {}

  @Override
  public void close() {}
}
