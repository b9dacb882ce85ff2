package io.ottla.testkit;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A browser without a window and one page in it, driven over the DevTools protocol. One owner at a
 * time.
 */
public final class Chromium implements AutoCloseable {
  private static final List<String> NAMES =
      List.of("chromium", "chromium-browser", "google-chrome", "google-chrome-stable");
  private static final List<String> OPTIONS =
      List.of(
          "--headless",
          "--no-sandbox",
          "--disable-gpu",
          "--disable-quic",
          "--no-first-run",
          "--disable-background-networking",
          "--disable-component-update",
          "--disable-sync",
          "--remote-debugging-port=0");
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final Process process;
  private final HttpClient client;
  private final WebSocket socket;
  private final BlockingQueue<JsonNode> answers;
  private int lastId;

  private Chromium(
      Process process, HttpClient client, WebSocket socket, BlockingQueue<JsonNode> answers) {
    this.process = process;
    this.client = client;
    this.socket = socket;
    this.answers = answers;
  }

  /** The first browser on the PATH. */
  public static Optional<Path> find() {
    for (String directory : System.getenv("PATH").split(File.pathSeparator, -1)) {
      for (String name : NAMES) {
        Path candidate = Path.of(directory, name);
        if (Files.isExecutable(candidate)) {
          return Optional.of(candidate);
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Starts a browser with one page.
   *
   * @param profile a directory that the browser may fill; it need not exist
   * @param options more options for the browser's command line
   */
  public static Chromium start(Path browser, Path profile, URI page, String... options)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(browser.toString()));
    command.addAll(OPTIONS);
    command.addAll(List.of(options));
    command.add("--user-data-dir=" + profile);
    command.add(page.toString());
    // The certificates that a user has imported lie in the home directory.
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(profile.resolveSibling("browser.log").toFile());
    builder.environment().put("HOME", profile.toAbsolutePath().getParent().toString());
    Process process = builder.start();
    HttpClient client = HttpClient.newHttpClient();
    try {
      URI debugger = URI.create("http://127.0.0.1:" + debuggerPort(process, profile));
      Listener listener = new Listener();
      WebSocket socket =
          client
              .newWebSocketBuilder()
              .buildAsync(pageSocket(process, debugger, page), listener)
              .join();
      Chromium chromium = new Chromium(process, client, socket, listener.answers);
      await(process, () -> chromium.isAt(page) ? Optional.of(page) : Optional.empty());
      return chromium;
    } catch (IOException | InterruptedException | RuntimeException e) {
      process.destroyForcibly();
      client.shutdownNow();
      throw e;
    }
  }

  /** Something that the browser may not have done yet. */
  @FunctionalInterface
  private interface BrowserCondition<T> {
    Optional<T> look() throws IOException, InterruptedException;
  }

  /** Returns what the browser has done as soon as it is there. */
  private static <T> T await(Process process, BrowserCondition<T> outcome)
      throws IOException, InterruptedException {
    long beganNanos = System.nanoTime();
    while (System.nanoTime() - beganNanos < PATIENCE.toNanos()) {
      Optional<T> there = outcome.look();
      if (there.isPresent()) {
        return there.get();
      }
      if (process.waitFor(20, TimeUnit.MILLISECONDS)) {
        throw new IOException("the browser has ended with exit code " + process.exitValue());
      }
    }
    throw new IOException("the browser does not do what it should");
  }

  private static String debuggerPort(Process process, Path profile)
      throws IOException, InterruptedException {
    Path file = profile.resolve("DevToolsActivePort");
    return await(
        process,
        () -> {
          List<String> lines = Files.exists(file) ? Files.readAllLines(file) : List.of();
          return lines.size() < 2 ? Optional.empty() : Optional.of(lines.getFirst());
        });
  }

  private static URI pageSocket(Process process, URI debugger, URI page)
      throws IOException, InterruptedException {
    try (Api api = new Api(debugger, PATIENCE)) {
      JsonNode target = await(process, () -> pageTarget(api.get("/json/list").expect(200), page));
      return URI.create(target.required("webSocketDebuggerUrl").asString());
    }
  }

  private static Optional<JsonNode> pageTarget(JsonNode targets, URI page) {
    for (JsonNode target : targets) {
      if (target.required("type").asString().equals("page")
          && target.required("url").asString().equals(page.toString())) {
        return Optional.of(target);
      }
    }
    return Optional.empty();
  }

  /** Loads another page in place of the current one. */
  public void open(URI page) throws IOException, InterruptedException {
    evaluate("location.href = '" + page + "'; true");
    try {
      await(process, () -> isOn(page.getHost()) ? Optional.of(page) : Optional.empty());
    } catch (IOException e) {
      throw new IOException("not at " + page.getHost() + ", but at " + text("location.href"), e);
    }
  }

  private boolean isOn(String host) throws InterruptedException {
    String loaded = "document.readyState == 'complete' ? location.hostname : ''";
    try {
      return evaluate(loaded, Duration.ofSeconds(5)).asString().equals(host);
    } catch (IOException e) {
      return false; // a page that is being left answers with an error, or never
    }
  }

  private boolean isAt(URI page) throws IOException, InterruptedException {
    String loaded = "document.readyState == 'complete' ? location.href : ''";
    return evaluate(loaded).asString().equals(page.toString());
  }

  /**
   * Returns the value of a JavaScript expression in the page, which must be JSON. Waits for a
   * promise.
   */
  public JsonNode evaluate(String expression) throws IOException, InterruptedException {
    return evaluate(expression, PATIENCE);
  }

  /** Returns the value of an expression whose value is a text, or the promise of one. */
  public String text(String expression) throws IOException, InterruptedException {
    return evaluate(expression).asString();
  }

  private JsonNode evaluate(String expression, Duration patience)
      throws IOException, InterruptedException {
    ObjectNode request = Api.object().put("id", ++lastId).put("method", "Runtime.evaluate");
    request
        .putObject("params")
        .put("expression", expression)
        .put("returnByValue", true)
        .put("awaitPromise", true);
    socket.sendText(request.toString(), true).join();
    while (true) {
      JsonNode answer = answers.poll(patience.toMillis(), TimeUnit.MILLISECONDS);
      if (answer == null) {
        throw new IOException("the browser does not answer");
      }
      if (answer.path("id").asInt(-1) == lastId) {
        if (answer.has("error") || answer.required("result").has("exceptionDetails")) {
          throw new IOException(answer.toString());
        }
        return answer.required("result").required("result").path("value");
      }
    }
  }

  @Override
  public void close() {
    client.shutdownNow();
    List<ProcessHandle> processes = new ArrayList<>(process.descendants().toList());
    processes.add(process.toHandle());
    processes.forEach(ProcessHandle::destroyForcibly);
    processes.forEach(ended -> ended.onExit().join());
  }

  /** Puts the pieces of messages together. */
  private static final class Listener implements WebSocket.Listener {
    private final BlockingQueue<JsonNode> answers = new LinkedBlockingQueue<>();
    private final StringBuilder message = new StringBuilder();

    @Override
    public @Nullable CompletionStage<?> onText(
        WebSocket webSocket, CharSequence data, boolean last) {
      message.append(data);
      if (last) {
        answers.add(Api.parse(message.toString()));
        message.setLength(0);
      }
      webSocket.request(1);
      return null;
    }
  }
}
