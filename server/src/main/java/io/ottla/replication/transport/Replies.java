package io.ottla.replication.transport;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Waiting for what the engine replies later. Stateless. */
final class Replies {
  private Replies() {}

  /** Returns the reply, or throws the failure in place of one as an {@code IOException}. */
  static <T> T await(CompletableFuture<T> reply) throws IOException {
    try {
      return reply.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted before the reply", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    }
  }
}
