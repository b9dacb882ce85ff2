package io.ottla.cluster.node.reassignment;

import io.ottla.cluster.directory.identity.BrokerDirectories;
import io.ottla.cluster.node.placement.Reassignment;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand.CancelReassignment;
import io.ottla.cluster.node.reassignment.ReassignmentContext.TopologySnapshot;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.platform.disk.Disk;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link AssignmentReconciler} and the {@link ReassignmentTarget} of a cluster. Each has
 * its own thread, so that a long copy does not delay starting or stopping brokers. Thread-safe.
 */
public final class ReassignmentRunner implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReassignmentRunner.class);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  /**
   * Consecutive failures after which a step is considered stuck. Some failures are normal while it
   * waits for another node.
   */
  private static final int MAX_FAILURES = 50;

  private final String clusterName;
  private final ReassignmentContext context;
  private final AssignmentReconciler reconciler;
  private final CancelledCopies cancelledCopies;
  private final ReassignmentTarget target;
  private final List<StepLoop> loops;
  private volatile boolean closed;

  public ReassignmentRunner(
      ClusterIdentity cluster,
      Disk disk,
      BrokerDirectories directories,
      ReassignmentContext context) {
    this.clusterName = cluster.name();
    this.context = context;
    this.reconciler = new AssignmentReconciler(cluster, disk, directories, context);
    this.cancelledCopies = new CancelledCopies(disk, context, System::nanoTime);
    this.target =
        new ReassignmentTarget(cluster, disk, directories, context, cancelledCopies, () -> closed);
    this.loops =
        List.of(
            new StepLoop(this::reconcile, _ -> List.of()),
            new StepLoop(target::runOnce, target::incoming));
  }

  /**
   * Starts the brokers that are assigned to this node, then the threads that apply topology
   * changes.
   */
  public void start() {
    loops.getFirst().runStep();
    loops.forEach(loop ->
        Loop.create(Thread.ofPlatform().daemon(), "reassignment-" + clusterName, loop::runOnce)
            .start());
  }

  /** Signals that the topology may have changed. Does not block. */
  public void wakeUp() {
    loops.forEach(loop -> loop.wakeupSignal.signal());
  }

  /** Returns the progress of incoming copies in percent, by reassignment id. */
  public Map<Long, Integer> progressPercents() {
    return target.progressPercents();
  }

  /** Returns the size of the cancelled copies in a data directory, which are deleted on demand. */
  public long reclaimableBytes(Path dataDirectory) {
    return cancelledCopies.sizeBytes(dataDirectory);
  }

  /** Reconciles the persisted snapshot, which must be repeated until it is the latest one. */
  private boolean reconcile(TopologySnapshot latest) throws IOException, InterruptedException {
    Optional<TopologySnapshot> persisted = context.snapshot();
    return persisted.isPresent()
        && reconciler.reconcile(persisted.get())
        && persisted.get().equals(latest);
  }

  private interface Step {

    /** Runs the step. Returns true if nothing is left to do until the topology changes. */
    boolean run(TopologySnapshot snapshot) throws IOException, InterruptedException;
  }

  private final class StepLoop {
    private final WakeupSignal wakeupSignal = new WakeupSignal(IdleTracker.ALWAYS_ACTIVE);
    private final Step step;
    private final Function<TopologySnapshot, List<Reassignment>> cancelOnFailure;

    /** Held during each step. Only {@code close} contends for it. */
    private final Semaphore stepPermit = new Semaphore(1);

    private Optional<TopologySnapshot> convergedSnapshot = Optional.empty();
    private int failures;

    /**
     * Creates a loop.
     *
     * @param cancelOnFailure returns the reassignments to cancel if the step keeps failing
     */
    StepLoop(Step step, Function<TopologySnapshot, List<Reassignment>> cancelOnFailure) {
      this.step = step;
      this.cancelOnFailure = cancelOnFailure;
    }

    boolean runOnce() throws InterruptedException {
      wakeupSignal.await(
          convergedSnapshot.equals(context.latestSnapshot())
              ? IdleTracker.MAX_SLEEP
              : RETRY_INTERVAL);
      runStep();
      return !closed;
    }

    void runStep() {
      stepPermit.acquireUninterruptibly();
      Optional<TopologySnapshot> snapshot = context.latestSnapshot();
      try {
        if (!closed && snapshot.isPresent() && !snapshot.equals(convergedSnapshot)) {
          if (failures >= MAX_FAILURES) {
            failures = 0;
            for (Reassignment reassignment : cancelOnFailure.apply(snapshot.get())) {
              context.submit(new CancelReassignment(reassignment.id()));
            }
          } else {
            convergedSnapshot = step.run(snapshot.get()) ? snapshot : Optional.empty();
            failures = 0;
          }
        }
      } catch (IOException e) {
        if (++failures == MAX_FAILURES) {
          LOG.warn(
              "broker reassignment keeps failing: cluster={} reason={}", clusterName, e.toString());
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        stepPermit.release();
      }
    }
  }

  /** Stops both loops, and blocks until they no longer write files. */
  @Override
  public void close() {
    closed = true;
    for (StepLoop loop : loops) {
      loop.stepPermit.acquireUninterruptibly();
      loop.stepPermit.release();
    }
    wakeUp();
    reconciler.closeObsoleteTransfers(Topology.INITIAL);
  }
}
