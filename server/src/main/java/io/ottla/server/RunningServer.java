package io.ottla.server;

import io.ottla.cluster.api.SafeMode;
import io.ottla.platform.disk.IoFailure;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.Settings;
import java.io.Closeable;
import java.io.Console;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a server from startup to shutdown. Confined to the main thread; signal handlers only release
 * the latch on which it waits.
 */
final class RunningServer {
  private static final Logger LOG = LoggerFactory.getLogger(RunningServer.class);
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration NOT_READY_WARNING_DELAY = Duration.ofSeconds(30);
  private static final Duration PREFERRED_LEADER_TIMEOUT = Duration.ofSeconds(3);
  private static final int EXIT_FAILED = 1;
  private static final int DEFAULT_PORT = 8080;

  /**
   * The interval between readiness checks. Polling is needed because some conditions, such as a
   * stalled disk, trigger no notification.
   */
  private static final Duration READINESS_POLL_INTERVAL = Duration.ofMillis(10);

  private final Configuration configuration;
  private final CountDownLatch stopRequested = new CountDownLatch(1);
  private final AtomicBoolean wasSignalled = new AtomicBoolean();
  private volatile boolean hasFailed;

  RunningServer(Configuration configuration) {
    this.configuration = configuration;
  }

  /** Runs the server until it is stopped, and returns the exit code. */
  int run() {
    StopSignals.handle(List.of("TERM", "INT"), this::requestStop);
    // SIGHUP never forces a halt: a closing terminal sends it twice, and systemd may send it along
    // with SIGTERM.
    StopSignals.handle(List.of("HUP"), this::requestGracefulStop);
    Wiring wiring;
    try {
      wiring = Wiring.open(configuration, this::onFatalError, () -> stopRequested.getCount() == 0);
    } catch (IOException | UncheckedIOException e) {
      LOG.debug("server failed to start", e);
      System.err.println("ottla: cannot start: " + IoFailure.reason(e));
      return 1;
    }
    if (configuration.get(Settings.SAFE_MODE)) {
      LOG.warn("{}", SafeMode.MESSAGE);
    }
    if (awaitReady(wiring)) {
      // Scripts wait for this line. Print it in one write so that log output cannot interleave.
      System.out.println(
          "Ottla is %s at %s://%s:%d (data: %s%s)"
              .formatted(
                  configuration.get(Settings.SAFE_MODE) ? "in safe mode" : "ready",
                  configuration.find(Settings.TLS_CERT).isPresent() ? "https" : "http",
                  urlHost(configuration.get(Settings.HOST)),
                  wiring.port(),
                  configuration.get(Settings.DATA_DIR).stream()
                      .map(Object::toString)
                      .collect(Collectors.joining(", ")),
                  wiring.describeKafkaEndpoints().stream()
                      .map("; "::concat)
                      .collect(Collectors.joining())));
      printNextSteps(wiring.port());
    }
    awaitStop(wiring.crashes());
    int exitCode = stop(wiring::close);
    return hasFailed ? EXIT_FAILED : exitCode;
  }

  /**
   * Prints getting-started hints if the server runs in a terminal without TLS or tokens. The hints
   * are of no use in a log file or to a user who has already set up security.
   */
  private void printNextSteps(int port) {
    boolean isUnsecured =
        configuration.find(Settings.TLS_CERT).isEmpty()
            && configuration.find(Settings.TOKEN_FILE).isEmpty();
    if (isUnsecured
        && Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent()) {
      String urlOption = port == DEFAULT_PORT ? "" : " --url http://127.0.0.1:" + port;
      System.out.println(
          "Next, in another terminal: ./ottla"
              + urlOption
              + " status\n"
              + "README.md shows how to publish and read events. Ctrl-C stops the server.");
    }
  }

  /** Shuts down a server that cannot continue, so that its supervisor restarts it. */
  private void onFatalError(String reason) {
    hasFailed = true;
    LOG.error("shutting down: {}", reason);
    stopRequested.countDown();
  }

  /** Makes {@link #run} shut the server down. Any thread may call this, also repeatedly. */
  void requestGracefulStop() {
    stopRequested.countDown();
  }

  /** Starts a graceful shutdown on the first signal, and halts the process on the second. */
  private void requestStop() {
    if (wasSignalled.getAndSet(true)) {
      Runtime.getRuntime().halt(1);
    }
    stopRequested.countDown();
  }

  private static String urlHost(String host) {
    return host.contains(":") ? "[" + host + "]" : host;
  }

  /** Blocks until the server is ready. Returns false if shutdown is requested first. */
  private boolean awaitReady(Wiring wiring) {
    long startedNanos = System.nanoTime();
    boolean hasWarned = false;
    awaitPreferredLeaders(wiring);
    List<String> reasons = wiring.reasonsNotReady();
    while (!reasons.isEmpty() && stopRequested.getCount() > 0) {
      if (!hasWarned && System.nanoTime() - startedNanos > NOT_READY_WARNING_DELAY.toNanos()) {
        LOG.warn("not ready: waitedFor={} reasons={}", NOT_READY_WARNING_DELAY, reasons);
        hasWarned = true;
      }
      LockSupport.parkNanos(READINESS_POLL_INTERVAL.toNanos());
      reasons = wiring.reasonsNotReady();
    }
    return reasons.isEmpty();
  }

  private static void awaitPreferredLeaders(Wiring wiring) {
    try {
      wiring.awaitPreferredLeaders(PREFERRED_LEADER_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void awaitStop(CrashCounter crashes) {
    try {
      if (!stopRequested.await(CrashCounter.STABLE_UPTIME.toMillis(), TimeUnit.MILLISECONDS)) {
        crashes.onStable();
        stopRequested.await();
      }
      if (!hasFailed) {
        crashes.onRequestedStop();
      }
    } catch (InterruptedException e) {
      LOG.warn("interrupted, shutting down");
    }
  }

  /**
   * Closes the server and returns the exit code. Returns even if the JVM can no longer start
   * threads.
   */
  static int stop(Closeable wiring) {
    LOG.info("stopping: shutdown requested");
    CountDownLatch stopped = new CountDownLatch(1);
    try {
      Thread.ofPlatform().daemon().name("stop-watchdog").start(() -> haltOnTimeout(stopped));
      wiring.close();
      LOG.info("stopped: all data fsynced");
      return 0;
    } catch (IOException | RuntimeException | Error e) {
      LOG.error("unclean shutdown: recovery will run at the next startup", e);
      return 1;
    } finally {
      stopped.countDown();
    }
  }

  private static void haltOnTimeout(CountDownLatch stopped) {
    try {
      if (!stopped.await(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.error("shutdown timed out, halting: recovery will run at the next startup");
        Runtime.getRuntime().halt(1);
      }
    } catch (InterruptedException e) {
      LOG.warn("shutdown watchdog interrupted");
    }
  }

  /**
   * Installs signal handlers. A shutdown hook is not suitable: the JVM would exit with 143 even
   * after a clean shutdown, and it ignores signals while hooks run, so a second signal could not
   * halt the process.
   *
   * <p>{@code sun.misc.Signal} is present in every JDK but is not a supported API. It is accessed
   * by reflection because the compiler warning about it cannot be suppressed.
   */
  private static final class StopSignals {
    private StopSignals() {}

    /**
     * Registers an action that runs on a JVM thread whenever one of the named signals arrives. A
     * signal that was ignored at process start, for example by {@code nohup}, stays ignored.
     */
    static void handle(List<String> names, Runnable action) {
      try {
        Class<?> signalType = Class.forName("sun.misc.Signal");
        Class<?> handlerType = Class.forName("sun.misc.SignalHandler");
        Object handler =
            Proxy.newProxyInstance(
                StopSignals.class.getClassLoader(),
                new Class<?>[] {handlerType},
                (proxy, method, arguments) -> {
                  action.run();
                  return null;
                });
        var handleMethod = signalType.getMethod("handle", signalType, handlerType);
        for (String name : names) {
          handleMethod.invoke(
              null, signalType.getConstructor(String.class).newInstance(name), handler);
        }
      } catch (InvocationTargetException e) {
        throw new IllegalStateException("cannot install signal handlers", e.getCause());
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("cannot install signal handlers", e);
      }
    }
  }
}
