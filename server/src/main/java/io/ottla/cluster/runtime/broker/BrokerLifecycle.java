package io.ottla.cluster.runtime.broker;

import io.ottla.cluster.directory.identity.BrokerDirectoryException;
import io.ottla.cluster.node.membership.BrokerControl.BrokerAction;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.transport.ClusterNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts, stops and crashes the local brokers of a cluster. All operations are serialized on a
 * dedicated lifecycle thread. Thread-safe.
 */
public final class BrokerLifecycle implements Executor {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerLifecycle.class);

  private final List<Broker> brokers = new CopyOnWriteArrayList<>();
  private final ClusterNetwork network;
  private final Runnable onChange;
  private final ExecutorService executor;

  /**
   * Creates an instance without brokers.
   *
   * @param onChange called when the state of a broker may have changed; must not block
   */
  public BrokerLifecycle(String clusterName, ClusterNetwork network, Runnable onChange) {

    this.network = network;
    this.onChange = onChange;
    this.executor =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("broker-lifecycle-" + clusterName).daemon().factory());
  }

  /** Queues a task on the lifecycle thread. Does not block. */
  @Override
  public void execute(Runnable task) {
    executor.execute(task);
  }

  /** Runs a task on the lifecycle thread, and rethrows its rejection. */
  private void runAndWait(Runnable task) {
    try {
      CompletableFuture.runAsync(task, executor).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof ServiceException rejection ? rejection : e;
    }
  }

  private void runAndNotify(Runnable task) {
    onChange.run(); // A stopping broker changes its state long before it is closed.
    try {
      runAndWait(task);
    } finally {
      onChange.run();
    }
  }

  /**
   * Adds the brokers that are not local yet, starts them in parallel, and waits. A broker that
   * cannot start is left in the state {@code FAILED} or {@code WAITING}.
   */
  public void addAndStart(List<Broker> assigned) {
    runAndNotify(() -> {
      List<Broker> added = assigned.stream().filter(broker -> !brokers.contains(broker)).toList();
      network.expectStartups(added.stream().map(Broker::id).toList());
      brokers.addAll(added);
      forEachInParallel(added, "start-broker-", this::start);
    });
  }

  /** Stops and removes the matching brokers. Only {@link #addAndStart} can start them again. */
  public void stopAndRemove(Predicate<Broker> shouldRemove) {
    runAndNotify(() -> {
      List<Broker> removed = brokers.stream().filter(shouldRemove).toList();
      removed.forEach(Broker::stop);
      brokers.removeAll(removed);
    });
  }

  /** Returns a live, unmodifiable view of the local brokers. */
  public List<Broker> brokers() {
    return Collections.unmodifiableList(brokers);
  }

  private void start(Broker broker) {
    try {
      broker.start();
    } catch (BrokerDirectoryException e) {
      LOG.error("broker not started: broker={} reason={}", broker.id(), e.getMessage());
    } catch (IOException | RuntimeException | Error e) {
      LOG.error(
          "broker failed to start: broker={} directory={}", broker.id(), broker.directory(), e);
    } finally {
      network.onStartupFinished(broker.id());
    }
  }

  /** Stops or starts a broker. Fails with {@code BROKER_FAILED}. */
  public void startOrStop(Broker broker, BrokerAction action) {

    runAndNotify(() -> {
      switch (action) {
        case STOP -> broker.stop();
        case CRASH -> broker.crash();
        case START -> {
          if (!brokers.contains(broker)) {
            throw new ServiceException(ErrorCode.BROKER_FAILED, "the broker is being reassigned");
          }
          broker.startManually();
        }
      }
    });
  }

  /** Schedules the cleanup of a failed broker. May be called from any thread. */
  public void onFailure(Broker broker) {
    try {
      execute(() -> {
        if (broker.failure().isPresent()) {
          onChange.run(); // Closing may block on a hung disk.
          broker.closeFailed();
          onChange.run();
        }
      });
    } catch (RejectedExecutionException e) {
      LOG.info("broker failed after its cluster was closed: broker={}", broker.id());
    }
  }

  /**
   * Closes all brokers permanently and in parallel, each with a final checkpoint. A start in
   * progress completes first.
   *
   * @param transferLeadership whether to first transfer leadership to brokers on other nodes
   */
  public void closeAll(boolean transferLeadership) {
    try {
      runAndWait(() ->
          forEachInParallel(
              brokers,
              "stop-broker-",
              broker -> {
                if (transferLeadership) {
                  broker.stop();
                }
                broker.close();
              }));
    } finally {
      executor.shutdown();
    }
  }

  public boolean isClosed() {
    return executor.isShutdown();
  }

  /** Runs the task for each broker on its own thread, and waits for all of them. */
  static void forEachInParallel(List<Broker> brokers, String threadPrefix, Consumer<Broker> task) {
    List<Thread> threads = new ArrayList<>();
    for (Broker broker : brokers) {
      threads.add(
          Thread.ofPlatform().name(threadPrefix + broker.id()).start(() -> task.accept(broker)));
    }
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
