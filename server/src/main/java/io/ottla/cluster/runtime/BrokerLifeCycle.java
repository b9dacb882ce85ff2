package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.identity.BrokerDirectoryException;
import io.ottla.cluster.membership.BrokerControl.BrokerAction;
import io.ottla.replication.transport.ClusterNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts, stops and crashes the brokers of a cluster that run in this process. A thread of its own
 * takes one step after the other. Thread-safe.
 */
final class BrokerLifeCycle implements Executor {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerLifeCycle.class);

  private final List<Broker> brokers = new CopyOnWriteArrayList<>();
  private final ClusterNetwork network;
  private final Runnable onChange;
  private final ExecutorService thread;

  /**
   * Creates a life cycle without brokers.
   *
   * @param onChange called after a failed broker was closed
   */
  BrokerLifeCycle(String cluster, ClusterNetwork network, Runnable onChange) {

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

  /**
   * Starts those of these brokers that are new in this process, in parallel. Those that cannot
   * start have failed or wait.
   */
  void admit(List<Broker> wanted) {
    await(
        () -> {
          List<Broker> come = wanted.stream().filter(broker -> !brokers.contains(broker)).toList();
          network.expectStartups(come.stream().map(Broker::id).toList());
          brokers.addAll(come);
          forEach(come, "start-broker-", this::start);
        });
  }

  /** Stops the brokers that leave this process. Nothing but {@link #admit} starts them again. */
  void dismiss(Predicate<Broker> leaves) {
    await(
        () -> {
          List<Broker> going = brokers.stream().filter(leaves).toList();
          going.forEach(Broker::stop);
          brokers.removeAll(going);
        });
  }

  /** Returns the brokers of this process. The list changes as they come and go. */
  List<Broker> brokers() {
    return Collections.unmodifiableList(brokers);
  }

  private void start(Broker broker) {
    try {
      broker.start();
    } catch (BrokerDirectoryException e) {
      LOG.error("broker is not started: broker={} reason={}", broker.id(), e.getMessage());
    } catch (IOException | RuntimeException | Error e) {
      LOG.error("broker cannot start: broker={} directory={}", broker.id(), broker.directory(), e);
    } finally {
      network.onStartupFinished(broker.id());
    }
  }

  /** Stops or starts a broker. Returns why that is not possible; empty if it is done. */
  String control(Broker broker, BrokerAction action) {
    AtomicReference<String> refusal = new AtomicReference<>("");
    await(
        () -> {
          switch (action) {
            case STOP -> broker.stop();
            case CRASH -> broker.crash();
            case START ->
                refusal.set(
                    brokers.contains(broker) ? broker.startByHand() : "the broker is moving");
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
                  brokers,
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

  /** Does something with these brokers in parallel, each on a thread of its own, and waits. */
  private static void forEach(List<Broker> brokers, String threadName, Consumer<Broker> step) {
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
