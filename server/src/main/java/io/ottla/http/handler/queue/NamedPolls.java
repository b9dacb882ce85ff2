package io.ottla.http.handler.queue;

import io.ottla.platform.result.Done;
import io.ottla.security.authorization.Owner;
import io.ottla.service.consumer.poll.WaitingClient;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The takes of named workers that are in progress on this node. A worker that stops can end their
 * waits, whereas closing its connections could discard a response with a lease. Thread-safe.
 */
final class NamedPolls {
  /** A set is accessed only within the map's operations on its key, or after its removal. */
  private final Map<Key, Set<Poll>> polls = new ConcurrentHashMap<>();

  /** Identifies a worker. Other owners cannot address it. */
  record Key(UUID queueId, Owner owner, String worker) {}

  /** Registers a take. The caller must close the result. */
  Poll register(Key key, WaitingClient client) {
    var poll = new Poll(key, client);
    polls.compute(
        key,
        (_, present) -> {
          Set<Poll> ofWorker = present == null ? new HashSet<>() : present;
          ofWorker.add(poll);
          return ofWorker;
        });
    return poll;
  }

  /** Makes a worker's current takes return instead of waiting. */
  void end(Key key) {
    Set<Poll> ofWorker = polls.remove(key);
    if (ofWorker != null) {
      ofWorker.forEach(poll -> poll.ended.complete(Done.DONE));
    }
  }

  /** A client that also counts as disconnected once its worker's polls are ended. */
  final class Poll implements WaitingClient, AutoCloseable {
    private final Key key;
    private final WaitingClient client;
    private final CompletableFuture<Done> ended = new CompletableFuture<>();

    private Poll(Key key, WaitingClient client) {
      this.key = key;
      this.client = client;
    }

    @Override
    public void onDisconnect(Runnable callback) {
      var _ = ended.thenRun(callback);
      client.onDisconnect(() -> ended.complete(Done.DONE));
    }

    @Override
    public void close() {
      polls.computeIfPresent(
          key, (_, ofWorker) -> ofWorker.remove(this) && ofWorker.isEmpty() ? null : ofWorker);
    }
  }
}
