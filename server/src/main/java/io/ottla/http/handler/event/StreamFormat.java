package io.ottla.http.handler.event;

import io.ottla.http.problem.Problem;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.service.consumer.stream.EventStream.Chunk;

/** The format in which a stream of events is written. One owner at a time. */
interface StreamFormat {
  /** Writes events, or a sign of life if no events came for a while. */
  void write(Chunk part, StreamOutput out);

  /** Writes the problem that ends the stream. */
  void write(Problem problem, StreamOutput out);
}
