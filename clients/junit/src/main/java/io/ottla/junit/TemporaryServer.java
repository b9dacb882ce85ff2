package io.ottla.junit;

import io.ottla.client.Experimental;
import io.ottla.client.OttlaException;
import io.ottla.client.admin.OttlaAdmin;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An empty server in development mode, running as a child process on free ports. It stops and
 * deletes its data when it is closed, or when this JVM ends in any way. Thread-safe.
 *
 * <p>The program is {@code ottla} on the {@code PATH}, unless the environment variable {@code
 * OTTLA_COMMAND} has its path. This class does not require JUnit.
 */
@Experimental
public final class TemporaryServer implements AutoCloseable {
  private static final Pattern READY_LINE =
      Pattern.compile("Ottla is ready at (\\S+)(?:.*Kafka.*?([^\\s,;()]+:\\d+))?");

  /** Includes the time that the launcher may need for a build or a start-up cache. */
  private static final int START_TIMEOUT_SECONDS = 600;

  private static final int STOP_TIMEOUT_SECONDS = 30;
  private static final int MAX_LOG_LINES = 200;

  private final Process process;
  private final CountDownLatch readyOrExited = new CountDownLatch(1);

  /** Guarded by itself. */
  private final Deque<String> logLines = new ArrayDeque<>();

  private volatile String url = "";
  private volatile @Nullable String bootstrapServers;

  private TemporaryServer(Process process) {
    this.process = process;
  }

  /**
   * Starts a server, and blocks until it is ready.
   *
   * @param arguments additional options of {@code ottla serve}
   * @return the server
   * @throws IOException if Ottla is not installed, or the server exits or is not ready within ten
   *     minutes. The message includes its log
   * @throws InterruptedException if the thread is interrupted, which also stops the server
   */
  public static TemporaryServer start(String... arguments)
      throws IOException, InterruptedException {
    TemporaryServer server = new TemporaryServer(launch(List.of(arguments)));
    Thread reader = new Thread(server::readOutput, "ottla-server-output");
    reader.setDaemon(true);
    reader.start();
    try {
      server.awaitReady();
    } catch (IOException | InterruptedException e) {
      server.process.destroy();
      throw e;
    }
    return server;
  }

  private static Process launch(List<String> arguments) throws IOException {
    String configured = System.getenv("OTTLA_COMMAND");
    String program = configured == null || configured.isEmpty() ? "ottla" : configured;
    List<String> command = new ArrayList<>(List.of(program, "serve", "--temporary"));
    command.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);

    // Settings in the environment are meant for another server. The defaults are passed as
    // variables, so that arguments can override them.
    Map<String, String> environment = builder.environment();
    environment
        .keySet()
        .removeIf(name -> name.startsWith("OTTLA_") && !name.equals("OTTLA_JAVA_OPTS"));
    environment.putAll(Map.of("OTTLA_DEV", "true", "OTTLA_PORT", "0", "OTTLA_KAFKA_PORT", "0"));
    try {
      return builder.start();
    } catch (IOException e) {
      throw new IOException(
          "Cannot run " + program + ". Install Ottla, or set OTTLA_COMMAND to its path.", e);
    }
  }

  private void readOutput() {
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        appendToLog(line);
        Matcher ready = READY_LINE.matcher(line);
        if (ready.lookingAt()) {
          bootstrapServers = ready.group(2);
          url = ready.group(1);
          readyOrExited.countDown();
        }
      }
    } catch (IOException e) {
      appendToLog("Cannot read the server's output: " + e);
    } finally {
      readyOrExited.countDown();
    }
  }

  private void appendToLog(String line) {
    synchronized (logLines) {
      if (logLines.size() == MAX_LOG_LINES) {
        logLines.removeFirst();
      }
      logLines.addLast(line);
    }
  }

  private void awaitReady() throws IOException, InterruptedException {
    if (!readyOrExited.await(START_TIMEOUT_SECONDS, TimeUnit.SECONDS) || url.isEmpty()) {
      throw new IOException("Ottla did not start. Its log:\n" + log());
    }
  }

  /** {@return the URL of the HTTP API} */
  public String url() {
    return url;
  }

  /**
   * {@return the {@code bootstrap.servers} of Kafka clients}
   *
   * @throws IllegalStateException if the server was started without a Kafka port
   */
  public String bootstrapServers() {
    if (bootstrapServers == null) {
      throw new IllegalStateException("The server was started without a Kafka port.");
    }
    return bootstrapServers;
  }

  /** {@return the last 200 lines of the server's log} */
  public String log() {
    synchronized (logLines) {
      return String.join("\n", logLines);
    }
  }

  /**
   * Creates or updates topics, queues and webhooks, like {@code ottla apply}.
   *
   * @param manifest a YAML file
   * @throws IOException if the file cannot be read
   * @throws OttlaException if the manifest is invalid
   */
  public void apply(Path manifest) throws IOException {
    try (OttlaAdmin admin = new OttlaAdmin(url)) {
      admin.manifests().apply(null, Files.readString(manifest), false);
    }
  }

  /**
   * Stops the server, and blocks until it has deleted its data. Kills it after 30 seconds. If the
   * thread is interrupted, the server stops in the background. Idempotent.
   *
   * @throws IOException if the server's standard input cannot be closed
   */
  @Override
  public void close() throws IOException {
    process.getOutputStream().close();
    try {
      if (!process.waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly().waitFor();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
