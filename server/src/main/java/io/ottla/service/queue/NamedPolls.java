package io.ottla.service.queue;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries;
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
public final class NamedPolls {
  /** A set is accessed only within the map's operations on its key, or after its removal. */
  private final Map<Key, Set<Poll>> polls = new ConcurrentHashMap<>();

  private final PeerQueries peers;

  /** Identifies a worker by a hash of its name and owner, so that others cannot address it. */
  private record Key(UUID queueId, long worker) {
    static Key of(ServedQueue queue, Owner owner, String worker) {
      return new Key(queue.queue().id(), Lease.idForRequest(owner, worker));
    }
  }

  @JsonTypeName("end_polls")
  private record EndPollsCommand(Key key) implements PeerQueries.NodeCommand {}

  /** Creates an empty registry, which also serves the other nodes. */
  public NamedPolls(PeerQueries peers) {
    this.peers = peers;
    peers.registerHandler(
        EndPollsCommand.class,
        command -> {
          endLocally(command.key());
          return new PeerQueries.EmptyResponse();
        });
  }

  /** Registers a take. The caller must close the result. */
  public Poll register(ServedQueue queue, Owner owner, String worker, WaitingClient client) {
    Key key = Key.of(queue, owner, worker);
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

  /** Ends the waits of a worker's current takes on all reachable nodes. Blocks for up to 3 s. */
  public void end(ServedQueue queue, Owner owner, String worker) {
    Key key = Key.of(queue, owner, worker);
    endLocally(key);
    var _ = peers.queryAll(new EndPollsCommand(key));
  }

  private void endLocally(Key key) {
    Set<Poll> ofWorker = polls.remove(key);
    if (ofWorker != null) {
      ofWorker.forEach(poll -> poll.ended.complete(true));
    }
  }

  /** A client that also counts as disconnected once its worker's polls are ended. */
  public final class Poll implements WaitingClient, AutoCloseable {
    private final Key key;
    private final WaitingClient client;
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    private Poll(Key key, WaitingClient client) {
      this.key = key;
      this.client = client;
    }

    @Override
    public void onDisconnect(Runnable callback) {
      var _ = ended.thenRun(callback);
      client.onDisconnect(() -> ended.complete(true));
    }

    @Override
    public void close() {
      polls.computeIfPresent(
          key, (_, ofWorker) -> ofWorker.remove(this) && ofWorker.isEmpty() ? null : ofWorker);
    }
  }
}
