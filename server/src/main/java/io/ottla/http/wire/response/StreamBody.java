package io.ottla.http.wire.response;

import java.io.IOException;

/**
 * A response body that is streamed as data becomes available. The request's thread writes and
 * closes it; any thread may call {@link #end}.
 */
public interface StreamBody extends AutoCloseable {
  /**
   * Writes the body, blocking until it is exhausted or {@link #end} is called.
   *
   * @throws IOException if the client has disconnected
   * @throws InterruptedException if the server is stopping
   */
  void writeTo(StreamOutput out) throws IOException, InterruptedException;

  /**
   * Returns whether the entire body was written. Valid after {@link #writeTo} returns, and always
   * false for an unbounded stream.
   */
  default boolean isComplete() {
    return false;
  }

  /**
   * Makes {@link #writeTo} return promptly. Called when the client disconnects or the server stops.
   */
  void end();

  @Override
  void close();
}
