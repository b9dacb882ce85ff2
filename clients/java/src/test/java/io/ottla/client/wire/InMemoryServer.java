package io.ottla.client.wire;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.zip.GZIPInputStream;

/**
 * A fake HTTP server whose endpoints tests can stub. By default it appends events to an in-memory
 * log, deduplicates them by producer id, sequence and partition, and responds as the HTTP API
 * specifies. Thread-safe.
 */
public final class InMemoryServer implements AutoCloseable {

  /** Partition counts by topic name. */
  public final Map<String, Integer> topics = new ConcurrentHashMap<>();

  final List<RecordedRequest> received = new CopyOnWriteArrayList<>();
  private final HttpServer http;
  private final ExecutorService executor = Executors.newCachedThreadPool();
  private final Map<String, Handler> handlers = new ConcurrentHashMap<>();
  private final Map<Integer, List<Map<String, Object>>> log = new TreeMap<>();
  private final Map<String, AppendedBatch> dedupCache = new HashMap<>();

  public InMemoryServer() {
    try {
      http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    http.setExecutor(executor);
    http.createContext("/", this::handle);
    http.start();
  }

  /** Starts a server that has one topic. */
  public static InMemoryServer withTopic(String name, int partitions) {
    var server = new InMemoryServer();
    server.topics.put(name, partitions);
    return server;
  }

  /**
   * A request that the server received.
   *
   * @param rawBody the body as transmitted, one character per byte
   * @param body the decompressed body, decoded as UTF-8
   */
  public record RecordedRequest(
      String method, URI target, Headers headers, boolean gzip, String rawBody, String body) {
    @SuppressWarnings("unchecked")
    public Map<String, Object> json() {
      return (Map<String, Object>) Json.read(body.getBytes(StandardCharsets.UTF_8));
    }

    @SuppressWarnings("unchecked")
    public List<Map<String, Object>> events() {
      return (List<Map<String, Object>>) json().get("events");
    }

    String endpoint() {
      return method + " " + target.getPath();
    }
  }

  private record AppendedBatch(long baseOffset, List<Map<String, Object>> events) {}

  /** A response to send. Status 0 closes the connection without responding. */
  public record Reply(int status, Map<String, String> headers, Object json) {
    public static Reply of(int status, Object json) {
      return new Reply(status, Map.of(), json);
    }

    public static Reply disconnect() {
      return of(0, null);
    }

    /** Returns a gateway's own error page. */
    public static Reply fromGateway(int status) {
      return new Reply(
          status,
          Map.of("Content-Type", "text/html"),
          "<h1>Error</h1>".getBytes(StandardCharsets.UTF_8));
    }

    /** Blocks until the server is closed, like a server that does not respond. */
    public static Reply never() throws InterruptedException {
      new CountDownLatch(1).await();
      return disconnect();
    }

    public static Reply problem(int status, String code, Boolean retriable, Boolean mayBeAppended) {
      return of(status, error(code, retriable, mayBeAppended));
    }
  }

  public static Map<String, Object> error(String code, Boolean retriable, Boolean mayBeAppended) {
    Map<String, Object> error = new LinkedHashMap<>();
    error.put("code", code);
    error.put("detail", "Injected error: " + code + ".");
    error.put("retriable", retriable);
    if (mayBeAppended != null) {
      error.put("may_be_appended", mayBeAppended);
    }
    return error;
  }

  /** Returns the result of a partition that has not committed its records. */
  public static Map<String, Object> failedPartition(
      int status, String code, boolean retriable, boolean mayBeAppended) {
    Map<String, Object> error = error(code, retriable, mayBeAppended);
    error.put("status", status);
    return Map.of("error", error);
  }

  /** Returns the error response to a publish, with the result of each partition. */
  public static Reply partlyCommitted(Map<String, Object> results) {
    Map<String, Object> problem = error("not_committed", true, true);
    problem.putAll(Map.of("cluster", "c1", "committed", false, "partitions", results));
    return Reply.of(503, problem);
  }

  /** Handles the requests to one endpoint. */
  public interface Handler {
    /**
     * Returns the response to a request.
     *
     * @param requestNumber the 1-based index of the request among those to this endpoint
     */
    Reply respond(RecordedRequest request, int requestNumber) throws Exception;
  }

  /** Sets the handler of an endpoint such as {@code POST /events}. */
  public void stub(String endpoint, Handler handler) {
    handlers.put(endpoint, handler);
  }

  public URI url() {
    return URI.create("http://127.0.0.1:" + http.getAddress().getPort());
  }

  public List<RecordedRequest> received(String endpoint) {
    return received.stream().filter(request -> request.endpoint().equals(endpoint)).toList();
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] rawBody = exchange.getRequestBody().readAllBytes();
      boolean gzip = "gzip".equals(exchange.getRequestHeaders().getFirst("Content-Encoding"));
      byte[] body =
          gzip ? new GZIPInputStream(new ByteArrayInputStream(rawBody)).readAllBytes() : rawBody;
      RecordedRequest request =
          new RecordedRequest(
              exchange.getRequestMethod(),
              exchange.getRequestURI(),
              exchange.getRequestHeaders(),
              gzip,
              new String(rawBody, StandardCharsets.ISO_8859_1),
              new String(body, StandardCharsets.UTF_8));
      int requestNumber;
      synchronized (received) {
        received.add(request);
        requestNumber = received(request.endpoint()).size();
      }
      sendReply(exchange, dispatch(request, requestNumber));
    }
  }

  private Reply dispatch(RecordedRequest request, int requestNumber) throws IOException {
    try {
      Handler handler = handlers.get(request.endpoint());
      if (handler != null) {
        return handler.respond(request, requestNumber);
      }
      if (request.endpoint().equals("POST /events")) {
        return append(request);
      }
      return describeTopic(request);
    } catch (Exception e) {
      throw new IOException(e);
    }
  }

  public Reply describeTopic(RecordedRequest request) {
    String topic = request.target().getPath().substring("/topic/".length());
    Integer partitionCount = topics.get(topic);
    if (partitionCount == null) {
      return Reply.problem(404, "topic_not_found", false, null);
    }
    return Reply.of(200, Map.of("name", topic, "cluster", "c1", "partitions", partitionCount));
  }

  /** Appends the events of a request, skipping duplicates, and returns the response. */
  public Reply append(RecordedRequest request) {
    Map<String, Object> results = new LinkedHashMap<>();
    eventsByPartition(request).forEach((partition, events) -> append(request, partition, results));
    return Reply.of(201, Map.of("cluster", "c1", "committed", true, "partitions", results));
  }

  /**
   * Appends a request's events for one partition, unless they are duplicates, and adds the outcome
   * to {@code results}.
   */
  public synchronized void append(
      RecordedRequest request, int partition, Map<String, Object> results) {
    List<Map<String, Object>> events = eventsByPartition(request).get(partition);
    Object producer = request.json().get("producer_uuid");
    String dedupKey = producer + "/" + request.json().get("sequence") + "/" + partition;
    AppendedBatch batch = producer == null ? null : dedupCache.get(dedupKey);
    if (batch == null) {
      List<Map<String, Object>> partitionLog =
          log.computeIfAbsent(partition, p -> new ArrayList<>());
      batch = new AppendedBatch(partitionLog.size(), events);
      partitionLog.addAll(events);
      dedupCache.put(dedupKey, batch);
    } else if (!batch.events().equals(events)) {
      results.put("" + partition, Map.of("error", error("sequence_reused", false, false)));
      return;
    }
    long baseOffset = batch.baseOffset();
    results.put(
        "" + partition,
        Map.of(
            "first_offset",
            baseOffset,
            "last_offset",
            baseOffset + events.size() - 1,
            "count",
            events.size()));
  }

  public static Map<Integer, List<Map<String, Object>>> eventsByPartition(RecordedRequest request) {
    Map<Integer, List<Map<String, Object>>> byPartition = new TreeMap<>();
    for (Map<String, Object> event : request.events()) {
      int partition = ((Long) event.get("partition")).intValue();
      byPartition.computeIfAbsent(partition, p -> new ArrayList<>()).add(event);
    }
    return byPartition;
  }

  /**
   * Returns the given field, such as {@code key} or {@code value}, of every event in a partition.
   */
  public synchronized List<Object> readField(int partition, String field) {
    return log.getOrDefault(partition, List.of()).stream().map(e -> e.get(field)).toList();
  }

  private static void sendReply(HttpExchange exchange, Reply reply) throws IOException {
    if (reply.status() == 0) {
      return;
    }
    byte[] body = reply.json() instanceof byte[] bytes ? bytes : Json.write(reply.json());
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    reply.headers().forEach(exchange.getResponseHeaders()::set);
    exchange.sendResponseHeaders(reply.status(), body.length == 0 ? -1 : body.length);
    exchange.getResponseBody().write(body);
  }

  @Override
  public void close() {
    http.stop(0);
    executor.shutdownNow();
  }
}
