package io.ottla.replication.transport;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Waits for asynchronous Ratis replies. Stateless. */
final class Replies {
  private Replies() {}

  /**
   * Blocks until the reply arrives. Failures other than an {@code Error} are thrown as an {@code
   * IOException}.
   */
  static <T> T await(CompletableFuture<T> reply) throws IOException {
    try {
      return reply.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while waiting for the reply", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    }
  }
}
