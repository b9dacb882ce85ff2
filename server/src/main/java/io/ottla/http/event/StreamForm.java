package io.ottla.http.event;

import io.ottla.broker.stream.EventStream.StreamPart;
import io.ottla.http.problem.Problem;
import io.ottla.http.reply.StreamOutput;

/** The format in which a stream of events is written. One owner at a time. */
interface StreamForm {
  /** Writes events, or a sign of life if no events came for a while. */
  void write(StreamPart part, StreamOutput out);

  /** Writes the problem that ends the stream. */
  void write(Problem problem, StreamOutput out);
}
