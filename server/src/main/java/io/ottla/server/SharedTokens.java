package io.ottla.server;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeCommand;
import io.ottla.platform.disk.Disk;
import io.ottla.security.token.TokenChangeRejectedException;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenReplicator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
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
 * Keeps the files of tokens of all nodes equal. A change on one node comes to all others within a
 * second. Thread-safe: all steps are taken by one thread of its own.
 *
 * <p>The file {@code <name>.shared} beside the tokens has the content that this node and the others
 * had in common last. So it is known who has changed something. If both have, the others win, and
 * this node's file is kept as {@code <name>.replaced}.
 */
final class SharedTokens implements TokenReplicator, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SharedTokens.class);
  private static final String STOPPING = "the server is stopping";
  private static final Duration LOOK_EVERY = Duration.ofMillis(250);

  private final TokenFile file;
  private final Disk disk;
  private final TokenExchange exchange;
  private final Path base;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("shared-tokens").factory());

  /**
   * The longest text that nodes share, about 3,000 tokens. Between nodes, a line end and a
   * quotation mark take two bytes, and all must fit an entry.
   */
  static final int MOST_CHARS = 3_000_000;

  /** The tokens that all nodes have in common. */
  interface TokenExchange {
    /**
     * Returns the content that the nodes agree on, which is no text at first. Returns empty while
     * this node does not know it, as after its start.
     */
    Optional<String> shared();

    /**
     * Replaces that content. Then {@link #shared} shows it.
     *
     * @throws IOException if it is another one than {@code before}, or if the nodes cannot agree
     */
    void share(String before, String after) throws IOException, InterruptedException;
  }

  SharedTokens(TokenFile file, Disk disk, TokenExchange exchange) {
    this.file = file;
    this.disk = disk;
    this.exchange = exchange;
    this.base = beside(file, "shared");
  }

  /**
   * Returns the tokens that all nodes get from a server that was the only one. Notes them as common
   * to all, so that each later change here counts.
   */
  static String first(TokenFile file, Disk disk) throws IOException {
    String text = file.readText();
    disk.writeDurably(beside(file, "shared"), text.getBytes(StandardCharsets.UTF_8));
    return text;
  }

  private static Path beside(TokenFile file, String ending) {
    return file.path().resolveSibling(file.path().getFileName() + "." + ending);
  }

  void start() {
    long everyMillis = LOOK_EVERY.toMillis();
    var _ =
        thread.scheduleWithFixedDelay(
            this::stepQuietly, everyMillis, everyMillis, TimeUnit.MILLISECONDS);
  }

  /** Has a node take the agreed tokens at once, so that a new token works on any node. */
  @JsonTypeName("reload_tokens")
  record TakeTokens() implements NodeCommand {}

  /** Takes a step soon, and waits for it. */
  void stepNow() throws IOException, InterruptedException {
    try {
      thread.submit(this::stepQuietly).get();
    } catch (ExecutionException | CancellationException | RejectedExecutionException e) {
      throw new IOException(STOPPING, e);
    }
  }

  private void stepQuietly() {
    try {
      step();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException | Error e) {
      LOG.warn("tokens are not shared with the other nodes now, trying again: {}", e.toString());
    }
  }

  /**
   * Makes a change on all nodes, or on none. The nodes agree first. If this one ends before its
   * file is written, it takes the change over at its next start.
   */
  @Override
  public boolean replace(String before, String after)
      throws IOException, TokenChangeRejectedException {
    if (after.length() > MOST_CHARS) {
      throw new TokenChangeRejectedException(
          "several nodes can share no more tokens than there are: revoke some first");
    }
    try {
      if (!thread.submit(() -> agreeOn(before, after)).get()) {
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
    file.replaceIfUnchanged(before, after);
    return true;
  }

  private boolean agreeOn(String before, String after) throws IOException, InterruptedException {
    step();
    if (!file.readText().equals(before)) {
      return false;
    }
    exchange.share(before, after);
    return true;
  }

  /** Compares this node's file with what the nodes agree on, and takes over what is newer. */
  void step() throws IOException, InterruptedException {
    Optional<String> known = exchange.shared();
    if (known.isEmpty()) {
      return;
    }
    String shared = known.get();
    String own = file.readText();
    String before = disk.exists(base) ? new String(disk.readAll(base), StandardCharsets.UTF_8) : "";
    if (own.equals(shared)) {
      if (!before.equals(shared)) {
        write(base, shared);
      }
    } else if (shared.isEmpty() || before.equals(shared)) {
      if (own.length() > MOST_CHARS) {
        throw new IOException(
            "%s has %d characters, and nodes can share %d: revoke some tokens"
                .formatted(file.path(), own.length(), MOST_CHARS));
      }
      exchange.share(shared, own);
      write(base, own);
    } else {
      if (!own.equals(before)) {
        LOG.warn(
            "tokens were changed here and on another node; the other node's count: kept={}",
            beside(file, "replaced"));
        write(beside(file, "replaced"), own);
      }
      file.replaceIfUnchanged(own, shared);
      if (file.readText().equals(shared)) {
        write(base, shared); // else what was replaced here could later seem to be a change
      }
    }
  }

  private void write(Path path, String text) throws IOException {
    disk.writeDurably(path, text.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public void close() {
    for (Runnable waiting : thread.shutdownNow()) {
      if (waiting instanceof Future<?> change) {
        change.cancel(false); // else its caller would wait for ever
      }
    }
  }
}
