package io.ottla.torture.matrix;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * One bucket in memory, with the part of S3's API that the server uses, and with faults. It checks
 * no signatures. Thread-safe.
 */
final class S3Bucket implements AutoCloseable {
  /** The JVM options without which the AWS SDK sends no request. */
  static final List<String> CREDENTIAL_OPTIONS =
      List.of("-Daws.accessKeyId=torture", "-Daws.secretAccessKey=torture");

  /** The message with which a write beyond the quota is rejected. */
  static final String FULL_MESSAGE = "the quota of the bucket is exceeded";

  private static final String NAME = "backups";

  /** Concurrent transfers take turns after this many bytes. */
  private static final int CHUNK_BYTES = 4 << 10;

  private final HttpServer server;

  /** Held for the time that a chunk takes. */
  private final Semaphore link = new Semaphore(1, /* fair= */ true);

  /** 0 for no limit. */
  private volatile int bytesPerSecond;

  // Both are guarded by this. The arrays never change.
  private final NavigableMap<String, byte[]> objects = new TreeMap<>();
  private long quotaBytes = Long.MAX_VALUE;

  private S3Bucket(HttpServer server) {
    this.server = server;
  }

  /** Starts an empty bucket on a free port of the address. */
  static S3Bucket start(String address) throws IOException {
    S3Bucket bucket = new S3Bucket(HttpServer.create(new InetSocketAddress(address, 0), 0));
    bucket.server.setExecutor(Thread::startVirtualThread);
    bucket.server.createContext("/" + NAME, bucket::handle);
    bucket.server.start();
    return bucket;
  }

  /** Returns the value for the {@code bucket} setting. */
  String url() {
    InetSocketAddress address = server.getAddress();
    return "s3://%s?endpoint=http://%s:%s"
        .formatted(NAME, address.getHostString(), address.getPort());
  }

  /** Limits the sum of all uploads and downloads, including those in progress. */
  void limitBandwidth(int newBytesPerSecond) {
    bytesPerSecond = newBytesPerSecond;
  }

  /** Rejects each further write that would make the bucket larger than it is now. */
  synchronized void limitToPresentSize() {
    quotaBytes = usedBytes();
  }

  private synchronized long usedBytes() {
    return objects.values().stream().mapToLong(object -> object.length).sum();
  }

  synchronized void deleteAll() {
    objects.clear();
  }

  /** Flips a bit of an ASCII text in each object with such a key, and throws if none has it. */
  synchronized void flipBit(String keyPart, String text) throws IOException {
    boolean isFound = false;
    for (Map.Entry<String, byte[]> object : objects.entrySet()) {
      int position = new String(object.getValue(), ISO_8859_1).indexOf(text);
      if (position >= 0 && object.getKey().contains(keyPart)) {
        byte[] damaged = object.getValue().clone();
        damaged[position + text.length() / 2] ^= 1;
        object.setValue(damaged);
        isFound = true;
      }
    }
    if (!isFound) {
      throw new IOException("no object under " + keyPart + " has the event");
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // instances are never compared
  private record Response(int status, byte[] body) {
    Response(int status, String body) {
      this(status, body.getBytes(UTF_8));
    }

    static Response error(int status, String code, String message) {
      return new Response(
          status, "<Error><Code>%s</Code><Message>%s</Message></Error>".formatted(code, message));
    }
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      Response response = respond(exchange);
      byte[] body = response.body();
      exchange.sendResponseHeaders(response.status(), body.length == 0 ? -1 : body.length);
      for (int position = 0; position < body.length; position += CHUNK_BYTES) {
        int length = Math.min(CHUNK_BYTES, body.length - position);
        awaitLink(length);
        exchange.getResponseBody().write(body, position, length);
      }
    }
  }

  private Response respond(HttpExchange exchange) throws IOException {
    String query = exchange.getRequestURI().getRawQuery();
    if (query != null) {
      return list(parse(query));
    }
    String key = exchange.getRequestURI().getPath().substring(NAME.length() + 2);
    return switch (exchange.getRequestMethod()) {
      case "GET" -> get(key, exchange);
      case "PUT" ->
          put(key, receive(exchange), exchange.getRequestHeaders().containsKey("If-None-Match"));
      case "DELETE" -> delete(key);
      default -> Response.error(501, "NotImplemented", exchange.getRequestMethod());
    };
  }

  private byte[] receive(HttpExchange exchange) throws IOException {
    var body = new ByteArrayOutputStream();
    byte[] chunk = exchange.getRequestBody().readNBytes(CHUNK_BYTES);
    while (chunk.length > 0) {
      awaitLink(chunk.length);
      body.write(chunk);
      chunk = exchange.getRequestBody().readNBytes(CHUNK_BYTES);
    }
    return body.toByteArray();
  }

  private void awaitLink(int lengthBytes) throws InterruptedIOException {
    int limit = bytesPerSecond;
    if (limit == 0) {
      return;
    }
    link.acquireUninterruptibly();
    try {
      Thread.sleep(Duration.ofSeconds(lengthBytes).dividedBy(limit));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    } finally {
      link.release();
    }
  }

  private synchronized Response put(String key, byte[] content, boolean isConditional) {
    if (isConditional && objects.containsKey(key)) {
      return Response.error(412, "PreconditionFailed", "the object exists");
    }
    if (usedBytes() + content.length > quotaBytes) {
      return Response.error(507, "QuotaExceeded", FULL_MESSAGE);
    }
    objects.put(key, content);
    return new Response(200, "");
  }

  private synchronized Response delete(String key) {
    objects.remove(key);
    return new Response(204, "");
  }

  private synchronized byte @Nullable [] find(String key) {
    return objects.get(key);
  }

  private Response get(String key, HttpExchange exchange) {
    byte[] object = find(key);
    String range = exchange.getRequestHeaders().getFirst("Range");
    if (object == null) {
      return Response.error(404, "NoSuchKey", "the object does not exist");
    }
    if (range == null) {
      return new Response(200, object);
    }
    String[] bounds = range.substring("bytes=".length()).split("-", 2);
    int first = Integer.parseInt(bounds[0]);
    int last = Math.min(Integer.parseInt(bounds[1]), object.length - 1);
    if (first > last) {
      return Response.error(416, "InvalidRange", range);
    }
    exchange
        .getResponseHeaders()
        .set("Content-Range", "bytes %s-%s/%s".formatted(first, last, object.length));
    return new Response(206, Arrays.copyOfRange(object, first, last + 1));
  }

  /** Implements ListObjectsV2. A listing with a delimiter has only prefixes, and only one page. */
  private synchronized Response list(Map<String, String> query) {
    String prefix = query.getOrDefault("prefix", "");
    String after = query.getOrDefault("continuation-token", query.getOrDefault("start-after", ""));
    List<String> keys =
        objects.tailMap(after, false).keySet().stream()
            .filter(key -> key.startsWith(prefix))
            .toList();
    var xml = new StringBuilder("<ListBucketResult>");
    if (query.containsKey("delimiter")) {
      keys.stream()
          .map(key -> key.substring(0, key.indexOf('/', prefix.length()) + 1))
          .filter(directory -> !directory.isEmpty())
          .distinct()
          .forEach(directory ->
              xml.append(
                  "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>".formatted(directory)));
    } else {
      int count = Math.min(keys.size(), Integer.parseInt(query.getOrDefault("max-keys", "1000")));
      for (String key : keys.subList(0, count)) {
        xml.append(
            "<Contents><Key>%s</Key><Size>%s</Size></Contents>"
                .formatted(key, Objects.requireNonNull(objects.get(key)).length));
      }
      if (count < keys.size()) {
        xml.append(
            "<IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken>"
                .formatted(keys.get(count - 1)));
      }
    }
    return new Response(200, xml.append("</ListBucketResult>").toString());
  }

  private static Map<String, String> parse(String query) {
    Map<String, String> parameters = new HashMap<>();
    for (String parameter : query.split("&", -1)) {
      String[] parts = parameter.split("=", 2);
      parameters.put(parts[0], parts.length == 1 ? "" : URLDecoder.decode(parts[1], UTF_8));
    }
    return parameters;
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
