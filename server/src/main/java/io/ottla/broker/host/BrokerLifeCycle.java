package io.ottla.broker.host;

import io.ottla.broker.identity.HomeRefusedException;
import io.ottla.broker.node.BrokerControl.BrokerAction;
import io.ottla.replication.network.ClusterNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts, stops and crashes the brokers of a cluster that run in this process. A thread of its own
 * takes one step after the other. Thread-safe.
 */
final class BrokerLifeCycle implements Executor {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerLifeCycle.class);

  private final List<Broker> brokers;
  private final ClusterNetwork network;
  private final Runnable onChange;
  private final ExecutorService thread;

  /**
   * Creates the life cycle of these brokers.
   *
   * @param onChange called after a failed broker was closed
   */
  BrokerLifeCycle(String cluster, List<Broker> brokers, ClusterNetwork network, Runnable onChange) {
    this.brokers = brokers;
    this.network = network;
    this.onChange = onChange;
    this.thread =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("life-cycle-" + cluster).daemon().factory());
  }

  /** Takes a step after all earlier ones. Does not wait for it. */
  @Override
  public void execute(Runnable step) {
    thread.execute(step);
  }

  private void await(Runnable step) {
    CompletableFuture.runAsync(step, thread).join();
  }

  /** Starts all brokers in parallel. Those that cannot start have failed or wait. */
  void startAll() {
    network.expectStarts(brokers.stream().map(Broker::id).toList());
    await(() -> forEach("start-broker-", this::start));
  }

  private void start(Broker broker) {
    try {
      broker.start();
    } catch (HomeRefusedException e) {
      LOG.error("broker is not started: broker={} reason={}", broker.id(), e.getMessage());
    } catch (IOException | RuntimeException | Error e) {
      LOG.error("broker cannot start: broker={} directory={}", broker.id(), broker.directory(), e);
    } finally {
      network.startEnded(broker.id());
    }
  }

  /** Returns whether all brokers run. */
  boolean allRun() {
    return brokers.stream().allMatch(broker -> broker.state() == BrokerState.RUNNING);
  }

  /** Stops or starts a broker. Returns why that is not possible; empty if it is done. */
  String control(Broker broker, BrokerAction action) {
    AtomicReference<String> refusal = new AtomicReference<>("");
    await(
        () -> {
          switch (action) {
            case STOP -> broker.stop();
            case CRASH -> broker.crash();
            case START -> refusal.set(broker.startByHand());
          }
        });
    return refusal.get();
  }

  /** Called when a broker has failed. Any thread of the broker may call. */
  void failed(Broker broker) {
    try {
      execute(
          () -> {
            if (broker.failure().isPresent()) {
              broker.closeFailed();
              onChange.run();
            }
          });
    } catch (RejectedExecutionException e) {
      LOG.info("broker failed after its cluster had ended: broker={}", broker.id());
    }
  }

  /**
   * Ends all brokers for good. They write a last checkpoint and close, in parallel. One that is
   * just starting is closed afterwards.
   *
   * @param handsOver whether they first hand their leaderships to brokers on other nodes
   */
  void endAll(boolean handsOver) {
    try {
      await(
          () ->
              forEach(
                  "stop-broker-",
                  broker -> {
                    if (handsOver) {
                      broker.stop();
                    }
                    broker.close();
                  }));
    } finally {
      thread.shutdown();
    }
  }

  boolean hasEnded() {
    return thread.isShutdown();
  }

  /** Does something with all brokers in parallel, each on a thread of its own, and waits. */
  private void forEach(String threadName, Consumer<Broker> step) {
    List<Thread> threads = new ArrayList<>();
    for (Broker broker : brokers) {
      threads.add(
          Thread.ofPlatform().name(threadName + broker.id()).start(() -> step.accept(broker)));
    }
    for (Thread each : threads) {
      try {
        each.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
