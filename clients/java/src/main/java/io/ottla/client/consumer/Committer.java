package io.ottla.client.consumer;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Request;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Commits the {@link Position}s of one member. Methods that take a sender, and {@link
 * #onCommitted}, must run on the {@link RequestThread}. Any thread may call the others.
 *
 * <p>Invariant: an offset is committed only with the cursor of the page that contained it. The
 * server can then tell if the partition has since been reassigned, truncated or recreated.
 */
final class Committer {
  private static final System.Logger LOG = System.getLogger(OttlaConsumer.class.getName());

  private final long consumerId;
  private final GroupSession session;
  private final AtomicReference<@Nullable OttlaException> backgroundFailure =
      new AtomicReference<>();

  /** The application has finished all records before this position. */
  private volatile Position finished = Position.START;

  /** The last value of {@link #finished} that needs no further commit. */
  private @Nullable Place settled;

  /** The last cursor that needs no further commit, because it was committed or can never be. */
  private volatile @Nullable String settledCursor;

  /** Identifies a position without keeping its page in memory. */
  private record Place(String cursor, int count) {}

  Committer(long consumerId, GroupSession session) {
    this.consumerId = consumerId;
    this.session = session;
  }

  void finish(Position position) {
    finished = position;
  }

  /** Returns whether the page of the finished position has not been committed to its end. */
  boolean isPending() {
    String cursor = finished.cursor();
    return cursor != null && !cursor.equals(settledCursor);
  }

  /** Records that a poll has committed its cursor. */
  void onCommitted(@Nullable String cursor) {
    settledCursor = cursor;
    backgroundFailure.updateAndGet(e -> e == null || e.retriable() ? null : e);
  }

  /** Commits all records before a position. */
  void commit(Position position, Consumer<Request> sender) {
    String cursor = position.cursor();
    if (cursor == null) {
      return;
    }
    if (position.isAtEndOfPage()) {
      sender.accept(request().field("cursor", cursor));
      settledCursor = cursor;
      return;
    }
    String previous = position.previousCursor();
    if (previous != null && !previous.equals(settledCursor)) {
      commitIfOwned(() -> sender.accept(request().field("cursor", previous)));
      settledCursor = previous;
    }
    Map<TopicPartition, Long> offsets = position.offsets();
    if (!offsets.isEmpty()) {
      sender.accept(request().field("cursor", cursor).offsets(offsets));
    }
  }

  /** Commits what is finished. If a partition is no longer the member's, invalidates the page. */
  void commitFinished(Consumer<Request> sender) {
    Position position = finished;
    String cursor = position.cursor();
    if (cursor == null
        || cursor.equals(settledCursor)
        || new Place(cursor, position.count()).equals(settled)) {
      return;
    }
    if (!commitIfOwned(() -> commit(position, sender))) {
      session.invalidatePage();
    }
    settled = new Place(cursor, position.count());
  }

  /** Like {@link #commitFinished}, but keeps a failure for the application's thread. */
  void commitInBackground(Consumer<Request> sender) {
    try {
      commitFinished(sender);
      backgroundFailure.set(null);
    } catch (OttlaException e) {
      backgroundFailure.set(e);
    }
  }

  /** Returns whether the last commit in the background has failed. */
  boolean isFailing() {
    return backgroundFailure.get() != null;
  }

  /** Throws a non-retriable failure of the last commit in the background, once. */
  void throwIfFailed() {
    OttlaException failure = backgroundFailure.get();
    if (failure != null && !failure.retriable()) {
      backgroundFailure.compareAndSet(failure, null);
      throw failure;
    }
  }

  /** Starts a commit request. */
  Request request() {
    return Request.post("offset").field("consumer_id", consumerId);
  }

  private static boolean commitIfOwned(Runnable commit) {
    try {
      commit.run();
      return true;
    } catch (OttlaException e) {
      if (!e.code().equals("not_assigned") && !GroupMember.isUnknownMember(e)) {
        throw e;
      }
      LOG.log(Level.WARNING, "commit failed, records may be redelivered: {0}", e.getMessage());
      return false;
    }
  }
}
