package io.ottla.testkit;

import io.ottla.driver.Api;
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
 * A headless browser with a single page, controlled through the DevTools protocol. Not thread-safe.
 */
public final class Chromium implements AutoCloseable {
  private static final List<String> EXECUTABLE_NAMES =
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

  private final Process process;
  private final HttpClient client;
  private final WebSocket socket;
  private final BlockingQueue<JsonNode> responses;
  private int lastRequestId;

  private Chromium(
      Process process, HttpClient client, WebSocket socket, BlockingQueue<JsonNode> responses) {
    this.process = process;
    this.client = client;
    this.socket = socket;
    this.responses = responses;
  }

  /** Returns the first Chromium or Chrome executable on the PATH, if any. */
  public static Optional<Path> find() {
    for (String directory : System.getenv("PATH").split(File.pathSeparator, -1)) {
      for (String name : EXECUTABLE_NAMES) {
        Path candidate = Path.of(directory, name);
        if (Files.isExecutable(candidate)) {
          return Optional.of(candidate);
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Starts a browser and waits for the page to load.
   *
   * @param profile the user data directory; need not exist
   * @param options additional command-line options
   */
  public static Chromium start(Path browser, Path profile, URI page, String... options)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(browser.toString()));
    command.addAll(OPTIONS);
    command.addAll(List.of(options));
    command.add("--user-data-dir=" + profile);
    command.add(page.toString());
    // The browser looks for user-imported certificates under $HOME.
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
      Chromium chromium = new Chromium(process, client, socket, listener.responses);
      await(process, () -> chromium.hasLoadedPage(page) ? Optional.of(page) : Optional.empty());
      return chromium;
    } catch (IOException | InterruptedException | RuntimeException e) {
      process.destroyForcibly();
      client.shutdownNow();
      throw e;
    }
  }

  /** A polled condition, which returns empty until it is met. */
  @FunctionalInterface
  private interface BrowserCondition<T> {
    Optional<T> poll() throws IOException, InterruptedException;
  }

  /** Polls the condition until it yields a value. Fails on timeout or if the browser exits. */
  private static <T> T await(Process process, BrowserCondition<T> condition)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    while (System.nanoTime() - startNanos < HangTimeout.DURATION.toNanos()) {
      Optional<T> result = condition.poll();
      if (result.isPresent()) {
        return result.get();
      }
      if (process.waitFor(20, TimeUnit.MILLISECONDS)) {
        throw new IOException("the browser exited with code " + process.exitValue());
      }
    }
    throw new IOException("timed out waiting for the browser");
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
    try (Api api = new Api(debugger, HangTimeout.DURATION)) {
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

  /** Navigates to the URL, and waits until a page from its host has loaded. */
  public void open(URI page) throws IOException, InterruptedException {
    evaluate("location.href = '" + page + "'; true");
    try {
      await(process, () -> hasLoadedHost(page.getHost()) ? Optional.of(page) : Optional.empty());
    } catch (IOException e) {
      throw new IOException(
          "expected a page on "
              + page.getHost()
              + ", but the browser is at "
              + text("location.href"),
          e);
    }
  }

  private boolean hasLoadedHost(String host) throws InterruptedException {
    String script = "document.readyState == 'complete' ? location.hostname : ''";
    try {
      return evaluate(script, Duration.ofSeconds(5)).asString().equals(host);
    } catch (IOException e) {
      return false; // While a page unloads, evaluation fails or times out.
    }
  }

  private boolean hasLoadedPage(URI page) throws IOException, InterruptedException {
    String script = "document.readyState == 'complete' ? location.href : ''";
    return evaluate(script).asString().equals(page.toString());
  }

  /**
   * Evaluates a JavaScript expression in the page, awaiting it if it is a Promise. The result must
   * be JSON-serializable.
   */
  public JsonNode evaluate(String expression) throws IOException, InterruptedException {
    return evaluate(expression, HangTimeout.DURATION);
  }

  /** Evaluates an expression that yields a string or a Promise of a string. */
  public String text(String expression) throws IOException, InterruptedException {
    return evaluate(expression).asString();
  }

  private JsonNode evaluate(String expression, Duration timeout)
      throws IOException, InterruptedException {
    ObjectNode request = Api.object().put("id", ++lastRequestId).put("method", "Runtime.evaluate");
    request
        .putObject("params")
        .put("expression", expression)
        .put("returnByValue", true)
        .put("awaitPromise", true);
    socket.sendText(request.toString(), true).join();
    while (true) {
      JsonNode response = responses.poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
      if (response == null) {
        throw new IOException("the browser did not respond");
      }
      if (response.path("id").asInt(-1) == lastRequestId) {
        if (response.has("error") || response.required("result").has("exceptionDetails")) {
          throw new IOException(response.toString());
        }
        return response.required("result").required("result").path("value");
      }
    }
  }

  @Override
  public void close() {
    client.shutdownNow();
    List<ProcessHandle> processes = new ArrayList<>(process.descendants().toList());
    processes.add(process.toHandle());
    processes.forEach(ProcessHandle::destroyForcibly);
    processes.forEach(handle -> handle.onExit().join());
  }

  /** Reassembles fragmented WebSocket messages. */
  private static final class Listener implements WebSocket.Listener {
    private final BlockingQueue<JsonNode> responses = new LinkedBlockingQueue<>();
    private final StringBuilder message = new StringBuilder();

    @Override
    public @Nullable CompletionStage<?> onText(
        WebSocket webSocket, CharSequence data, boolean last) {
      message.append(data);
      if (last) {
        responses.add(Api.parse(message.toString()));
        message.setLength(0);
      }
      webSocket.request(1);
      return null;
    }
  }
}
