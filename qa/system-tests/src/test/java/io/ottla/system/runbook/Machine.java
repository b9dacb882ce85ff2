package io.ottla.system.runbook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.DirectoryTrees;
import io.ottla.driver.FreePorts;
import io.ottla.system.TestServer;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.node.ObjectNode;

/**
 * A directory with a server's configuration, data and log, and the process that runs in it. Only
 * {@link #api} and {@link #isRunning} are thread-safe.
 */
final class Machine implements AutoCloseable {
  private final Path directory;
  private final URI url;
  private final Api api;
  private final ObjectNode settings = Api.object();
  private volatile Process process;

  private Machine(Path directory, int port, String token) {
    this.directory = directory;
    this.url = URI.create("http://127.0.0.1:" + port);
    this.api = new Api(URI.create("http://me:%s@127.0.0.1:%d".formatted(token, port)));
    settings.put("port", port).put("data_dir", "data").put("token_file", Machines.TOKEN_FILE);
    settings.putObject("kafka").put("port", 0);
  }

  /** Creates the directory, and reserves a port for clients. */
  static Machine create(Path directory, String token) throws IOException {
    return new Machine(Files.createDirectories(directory), FreePorts.find(1).getFirst(), token);
  }

  Path directory() {
    return directory;
  }

  Path dataDirectory() {
    return directory.resolve("data");
  }

  URI url() {
    return url;
  }

  /** Returns a client with the admin's token. */
  Api api() {
    return api;
  }

  /** Returns the content of {@code ottla.yaml}. A change takes effect at the next start. */
  ObjectNode settings() {
    return settings;
  }

  /** Starts the server, and does not wait for it. */
  void start() throws IOException {
    assertThat(isRunning()).as("%s is running already", this).isFalse();
    Files.writeString(directory.resolve("ottla.yaml"), settings.toPrettyString());
    process = new TestServer(directory).command("--config", "ottla.yaml").launch();
  }

  boolean isRunning() {
    return process != null && process.isAlive();
  }

  /** Waits until the server accepts requests, which it may not be able to serve yet. */
  void awaitLive() {
    awaitOk("/health/live");
  }

  /** Waits until all of the server's replicas are in sync. */
  void awaitReady() {
    awaitOk("/health/ready?scope=node");
  }

  private void awaitOk(String path) {
    await(this + path)
        .failFast(this + " has exited", () -> !isRunning())
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> {
          Api.Reply reply = api.get(path);
          assertThat(reply.status()).as("%s", reply).isEqualTo(200);
        });
  }

  /** Returns how many lines of the server's log contain a text, in all of its runs. */
  long countLogLines(String text) throws IOException {
    Path log = directory.resolve("server.log");
    return Files.exists(log)
        ? Files.readAllLines(log).stream().filter(line -> line.contains(text)).count()
        : 0;
  }

  /** Sends SIGTERM, and asserts that the server shuts down cleanly. */
  void stop() throws InterruptedException {
    process.destroy();
    assertThat(process.waitFor(HangTimeout.SECONDS, TimeUnit.SECONDS)).as("%s", this).isTrue();
    assertThat(process.exitValue()).as("exit code of %s", this).isZero();
  }

  /** Sends SIGKILL if the server is running, and waits until it has exited. */
  void kill() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }

  /** Kills the server and deletes its data. The configuration remains, for a replacement. */
  void lose() throws IOException {
    kill();
    DirectoryTrees.delete(dataDirectory());
  }

  @Override
  public void close() {
    kill();
    api.close();
  }

  @Override
  public String toString() {
    return directory.toString();
  }
}
