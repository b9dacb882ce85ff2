package io.ottla.server;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeCommand;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenReplicator;
import io.ottla.security.token.TokenSet;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Synchronizes the token files of all nodes through the controller quorum. A change on one node
 * reaches the others within a second. Thread-safe: synchronization runs on a dedicated thread.
 *
 * <p>A local file that descends from the committed version is committed. Any other is replaced, so
 * neither an old copy nor the later one of two concurrent changes can undo a committed change.
 */
final class TokenSynchronizer implements TokenReplicator, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TokenSynchronizer.class);
  private static final String STOPPING = "the server is stopping";
  private static final Duration SYNC_INTERVAL = Duration.ofMillis(250);

  private final TokenFile file;
  private final ReplicatedStore store;
  private final Runnable reloadFile;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("token-synchronizer").factory());

  private String lastLoggedError = "";

  /**
   * The maximum length of a replicated token file, about 3,000 tokens. It must fit in one Raft
   * entry, in which each newline and quotation mark is escaped to two bytes.
   */
  static final int MAX_CHARS = 3_000_000;

  /** The replicated contents of the token file. */
  interface ReplicatedStore {
    /**
     * Returns the committed contents, which are initially the empty string. Returns an empty
     * optional until this node has received its first view.
     */
    Optional<String> committedTokens();

    /**
     * Commits new contents, which {@link #committedTokens} returns afterwards.
     *
     * @throws IOException if the committed contents are not the expected ones, or the change cannot
     *     be committed
     */
    void commit(String expected, String updated) throws IOException, InterruptedException;

    /** Implements {@link TokenReplicator#awaitPropagation}. */
    List<Integer> awaitPropagation() throws InterruptedException;
  }

  /**
   * Creates a synchronizer that is not started yet.
   *
   * @param reloadFile makes the server examine and audit a change to the file, and blocks until
   *     then
   */
  TokenSynchronizer(TokenFile file, ReplicatedStore store, Runnable reloadFile) {
    this.file = file;
    this.store = store;
    this.reloadFile = reloadFile;
  }

  void start() {
    long intervalMillis = SYNC_INTERVAL.toMillis();
    var _ =
        executor.scheduleWithFixedDelay(this::trySync, 0, intervalMillis, TimeUnit.MILLISECONDS);
  }

  /**
   * Requests that a node apply the committed tokens immediately, so that a new token works on every
   * node.
   */
  @JsonTypeName("reload_tokens")
  record SyncTokens() implements NodeCommand {}

  /** Synchronizes once on the dedicated thread, and blocks until that has finished. */
  void syncNow() throws IOException, InterruptedException {
    try {
      executor.submit(this::trySync).get();
    } catch (ExecutionException | CancellationException | RejectedExecutionException e) {
      throw new IOException(STOPPING, e);
    }
  }

  private void trySync() {
    try {
      sync();
      lastLoggedError = "";
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException | Error e) {
      if (!lastLoggedError.equals(e.toString())) {
        lastLoggedError = e.toString();
        LOG.warn("failed to synchronize tokens with the other nodes, will retry: {}", e.toString());
      }
    }
  }

  /**
   * Applies a change on all nodes or on none. The change is committed first, so if this node
   * crashes before writing its file, it picks up the change after restarting.
   */
  @Override
  public boolean replace(TokenSet expected, TokenSet updated) throws IOException {
    if (updated.text().length() > MAX_CHARS) {
      throw new ServiceException(
          ErrorCode.TOO_MANY_TOKENS,
          "the token file would be too large to replicate, so nothing has changed: revoke some"
              + " tokens first. If that fails too, use ottla token revoke --token-file on this"
              + " node");
    }
    try {
      if (!executor.submit(() -> commitIfUnchanged(expected, updated)).get()) {
        return false;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new NotCommittedException(STOPPING);
    } catch (CancellationException | RejectedExecutionException e) {
      throw new NotCommittedException(STOPPING);
    } catch (ExecutionException e) {
      throw new NotCommittedException(String.valueOf(e.getCause().getMessage()));
    }
    return true;
  }

  @Override
  public List<Integer> awaitPropagation() throws InterruptedException {
    return store.awaitPropagation();
  }

  private boolean commitIfUnchanged(TokenSet expected, TokenSet updated)
      throws IOException, InterruptedException {
    sync();
    if (!file.read().equals(expected)) {
      return false;
    }
    store.commit(expected.text(), updated.text());
    trySync();
    return true;
  }

  /** Compares the local file with the committed contents, and propagates whichever has changed. */
  void sync() throws IOException, InterruptedException {
    Optional<String> snapshot = store.committedTokens();
    if (snapshot.isEmpty()) {
      return;
    }
    reloadFile.run();
    TokenSet local = file.read();
    TokenSet committed = snapshot.get().isEmpty() ? TokenSet.EMPTY : file.parse(snapshot.get());
    if (!local.equals(committed) && isNewer(local, committed)) {
      if (local.text().length() > MAX_CHARS) {
        throw new IOException(
            "%s has %d characters, but at most %d can be replicated: revoke some tokens"
                .formatted(file.path(), local.text().length(), MAX_CHARS));
      }
      store.commit(committed.text(), local.text());
      committed = local;
    }
    file.replaceIfUnchanged(local, committed);
  }

  /** Versions that differ only in their layout descend from each other, and neither is newer. */
  private static boolean isNewer(TokenSet local, TokenSet committed) {
    return committed.equals(TokenSet.EMPTY)
        || (local.descendsFrom(committed) && !committed.descendsFrom(local));
  }

  @Override
  public void close() {
    for (Runnable task : executor.shutdownNow()) {
      if (task instanceof Future<?> future) {
        future.cancel(false); // unblocks the caller that waits for it
      }
    }
  }
}
