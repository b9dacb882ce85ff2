package io.ottla.http.handler.event;

import io.ottla.http.problem.Problem;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.service.consumer.stream.EventStream.Chunk;

/** The wire format of an event stream. Implementations are not thread-safe. */
interface StreamFormat {
  /** Writes the chunk's events, or a keepalive if there is nothing to send. */
  void write(Chunk chunk, StreamOutput out);

  /** Writes the error that terminates the stream. */
  void write(Problem problem, StreamOutput out);
}
