package io.ottla.http.wire.response;

import java.io.IOException;

/**
 * The body of an answer that is written as its parts come. The connection's thread writes and
 * closes it; any thread may {@link #end} it.
 */
public interface StreamBody extends AutoCloseable {
  /**
   * Writes until the body is ended or has nothing more to say.
   *
   * @throws IOException if the client has disconnected
   * @throws InterruptedException if the server is stopping
   */
  void writeTo(StreamOutput out) throws IOException, InterruptedException;

  /**
   * Returns whether everything was written that the body has, once {@link #writeTo} has returned.
   * An endless stream is never whole.
   */
  default boolean isWhole() {
    return false;
  }

  /**
   * Ends the body, since the client has disconnected or the server is stopping. {@link #writeTo}
   * then returns soon.
   */
  void end();

  @Override
  void close();
}
