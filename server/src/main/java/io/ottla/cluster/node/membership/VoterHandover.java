package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.VoterMove;
import io.ottla.cluster.node.reassignment.FileTransferService;
import io.ottla.cluster.node.reassignment.ReassignmentSource;
import io.ottla.cluster.node.reassignment.RemoteTransferSource;
import io.ottla.platform.concurrent.Uninterruptibles;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.copy.DirectoryCopy;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.RpcRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's part in a {@link VoterMove}. The source serves the stopped voter's directory, and the
 * target takes it over. Neither needs the controller quorum for that.
 *
 * <p>Confined to the thread of {@link ControllerQuorum}, except for the request handler. The target
 * copies on a separate thread, so that an unresponsive source does not delay new views.
 *
 * <p>A move has these steps:
 *
 * <ol>
 *   <li>If the other two voters are in sync, the controller commits {@code BeginVoterMove}. If it
 *       is the source itself, it first transfers leadership.
 *   <li>The source fsyncs that view, stops the voter, and serves its directory.
 *   <li>The target copies the directory, fsyncs it, and renames it into place.
 *   <li>At the target's request, the source <em>releases</em> its directory: it renames it durably,
 *       so that it is never copied again.
 *   <li>The target starts the voter.
 *   <li>The controller commits {@code FinishVoterMove} once the voter is in sync.
 *   <li>The source deletes its directory once all three voters are in sync.
 * </ol>
 *
 * <p>If the source is lost, the other two voters commit {@code FinishVoterMove} after ten seconds.
 * The target uses its copy, or rebuilds the voter if step 3 is incomplete. If the target is lost,
 * or they have waited for 30 seconds, they commit {@code ReturnVoter}, which fences the target.
 *
 * <p>A voter that returns to its source resumes with its directory, unless step 4 has released it:
 * until then, the target cannot have voted. The return stays in the topology as a move from the
 * source to itself, so the source may restart or skip views. It proves that the voter ran nowhere
 * else.
 */
final class VoterHandover {
  private static final Logger LOG = LoggerFactory.getLogger(VoterHandover.class);
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(200);

  /** The first attempts usually fail, because the source is still stopping the voter. */
  private static final int ATTEMPTS_PER_WARNING = 25;

  private final Disk disk;
  private final VoterDirectories directories;
  private final PeerTransport transport;
  private final NodeRpc rpc;
  private final Runnable onTakenOver;

  private volatile Optional<VoterMove> currentMove = Optional.empty();
  private Runnable stopServing = () -> {};
  private @Nullable Takeover takeover;

  /** The voter assignments for which obsolete directories were last deleted. */
  private List<BrokerAssignment> cleanedUpFor = List.of();

  /** Tells the source of a move that the target has a durable copy and is about to use it. */
  @JsonTypeName("release_voter_directory")
  private record ReleaseRequest(@JsonProperty("move_id") long moveId)
      implements RpcRequest<Boolean> {}

  /**
   * Creates the handover, and registers its request handler.
   *
   * @param onTakenOver called when {@link #isPending} has become false; must not block
   */
  VoterHandover(NodeConfig config, PeerTransport transport, NodeRpc rpc, Runnable onTakenOver) {
    this.disk = config.disk();
    this.directories = config.voterDirectories();
    this.transport = transport;
    this.rpc = rpc;
    this.onTakenOver = onTakenOver;
    rpc.register(ReleaseRequest.class, this::handleRelease);
  }

  /**
   * Starts or ends this node's part in a move.
   *
   * @param view the persisted view. The source of its move must already have stopped the voter, and
   *     that view keeps it from starting the voter again
   */
  void update(DeploymentView view) {
    Optional<VoterMove> previous = currentMove;
    Optional<VoterMove> next = view.topology().voterMove();
    if (next.equals(previous)) {
      return;
    }
    stop();
    currentMove = next;
    next.ifPresent(this::begin);
  }

  private void begin(VoterMove move) {
    boolean isSource = move.from() == transport.id();
    if (isSource && move.isReturn()) {
      reclaim(move);
    } else if (isSource) {
      serve(move);
    } else if (move.to() == transport.id()) {
      startTakeover(move);
    }
  }

  private void reclaim(VoterMove move) {
    try {
      directories.reclaim(move.source().sinceIndex(), move.id());
    } catch (IOException e) {
      LOG.warn("failed to reuse the voter directory after an aborted move", e);
    }
  }

  /** Returns whether the local voter must not start yet, because it waits for its directory. */
  boolean isPending() {
    return takeover != null && !takeover.isComplete;
  }

  private static String serviceName(VoterMove move) {
    return "voter-move/" + move.id();
  }

  private void serve(VoterMove move) {
    Path directory = directories.path(move.source().sinceIndex());
    stopServing =
        transport.register(
            serviceName(move),
            new FileTransferService(ReassignmentSource.ofStopped(disk, directory)));
  }

  private boolean handleRelease(ReleaseRequest request) throws IOException {
    VoterMove move =
        currentMove
            .filter(ongoing -> ongoing.id() == request.moveId() && ongoing.from() == transport.id())
            .orElseThrow(() -> new IOException("this node is not the source of that voter move"));
    directories.release(move.source().sinceIndex());
    if (!currentMove.equals(Optional.of(move))) {
      // The directory may have been reclaimed first, so the target must not use its copy.
      throw new IOException("the voter move has ended");
    }
    return true;
  }

  private void startTakeover(VoterMove move) {
    takeover = new Takeover(move);
    Thread.ofPlatform().daemon().name("voter-takeover").start(takeover::run);
  }

  /**
   * Deletes the directories of past assignments.
   *
   * @param voters the assignments of the three voters, all of which must be in sync
   * @param viewIndex the index of the view that has these assignments
   */
  void deleteObsoleteDirectories(List<BrokerAssignment> voters, long viewIndex) {
    if (currentMove.isPresent() || voters.equals(cleanedUpFor)) {
      return;
    }
    cleanedUpFor = voters;
    try {
      directories.deleteIf(index ->
          index <= viewIndex && !voters.contains(new BrokerAssignment(transport.id(), index)));
    } catch (IOException e) {
      LOG.warn("failed to delete an obsolete voter directory, retrying at the next start", e);
    }
  }

  /** Ends this node's part in the move, and blocks until the copy no longer writes any files. */
  void stop() {
    currentMove = Optional.empty();
    stopServing.run();
    stopServing = () -> {};
    if (takeover != null) {
      takeover.cancel();
      takeover = null;
    }
  }

  /** The target's part, which is retried until it succeeds or is cancelled. */
  private final class Takeover implements VoterDirectories.Source {
    private final VoterMove move;
    private final CountDownLatch cancelled = new CountDownLatch(1);
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile @Nullable PeerConnection connection;
    private volatile boolean isComplete;

    Takeover(VoterMove move) {
      this.move = move;
    }

    void run() {
      try {
        int attempt = 1;
        while (!tryTakeOver(attempt)
            && !cancelled.await(RETRY_BACKOFF.toNanos(), TimeUnit.NANOSECONDS)) {
          attempt++;
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        ended.countDown();
      }
    }

    private boolean tryTakeOver(int attempt) {
      try {
        directories.takeOver(move.id(), this);
      } catch (IOException e) {
        if (attempt % ATTEMPTS_PER_WARNING == 0) {
          LOG.warn(
              "failed to take over a quorum voter, retrying: from={} error={}",
              move.from(),
              e.toString());
        }
        return false;
      }
      LOG.info("took over a quorum voter: voter={} from={}", move.name().broker(), move.from());
      isComplete = true;
      onTakenOver.run();
      return true;
    }

    @Override
    public void copyTo(Path directory) throws IOException {
      rpc.requireReachable(move.from()); // A stale copy of the source does not count as reachable.
      try (PeerConnection opened = transport.open(move.from(), serviceName(move))) {
        connection = opened;
        if (cancelled.getCount() == 0) {
          throw new IOException("the move has ended");
        }
        // A new id makes the source list its directory again, which it may have released.
        int fileListId = ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE);
        // The quorum may depend on this small copy, so it may use the disk reserve.
        new DirectoryCopy(disk, directory, CopyContext.withoutReserve())
            .runPass(new RemoteTransferSource(opened), fileListId, true, (_, _, _) -> {});
      }
    }

    @Override
    public void release() throws IOException {
      var _ = rpc.call(move.from(), new ReleaseRequest(move.id()));
    }

    void cancel() {
      cancelled.countDown();
      Optional.ofNullable(connection).ifPresent(PeerConnection::close);
      Uninterruptibles.await(ended::await);
    }
  }
}
