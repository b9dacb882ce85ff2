package io.ottla.storage.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import java.io.IOException;
import java.net.URLDecoder;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The part of S3 that a probe uses, for the bucket {@code name}. It ignores unknown headers, and
 * has only one page per listing. Thread-safe.
 */
final class FakeS3 implements HttpHandler {
  private static final String PATH = "/name/";

  private final Map<String, byte[]> objects = new LinkedHashMap<>();
  private final Comparator<String> order;
  private final boolean supportsStartAfter;

  /** Creates a service whose listings have the given order, and otherwise that of creation. */
  FakeS3(Comparator<String> order, boolean supportsStartAfter) {
    this.order = order;
    this.supportsStartAfter = supportsStartAfter;
  }

  synchronized List<String> keys() {
    return List.copyOf(objects.keySet());
  }

  @Override
  public synchronized void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String query = exchange.getRequestURI().getRawQuery();
      if (query != null) {
        send(exchange, 200, list(parse(query)).getBytes(UTF_8));
        return;
      }
      String key = exchange.getRequestURI().getPath().substring(PATH.length());
      switch (exchange.getRequestMethod()) {
        case "PUT" -> {
          byte[] body = exchange.getRequestBody().readAllBytes();
          exchange.sendResponseHeaders(objects.putIfAbsent(key, body) == null ? 200 : 412, -1);
        }
        case "DELETE" -> {
          objects.remove(key);
          exchange.sendResponseHeaders(204, -1);
        }
        default -> {
          exchange.getResponseHeaders().set("Content-Range", "bytes 1-1/3");
          send(exchange, 206, new byte[] {objects.getOrDefault(key, new byte[2])[1]});
        }
      }
    }
  }

  private String list(Map<String, String> query) {
    String startAfter = supportsStartAfter ? query.getOrDefault("start-after", "") : "";
    return objects.keySet().stream()
        .filter(key -> key.startsWith(query.getOrDefault("prefix", "")))
        .filter(key -> key.compareTo(startAfter) > 0)
        .sorted(order)
        .limit(Long.parseLong(query.getOrDefault("max-keys", "1000")))
        .map(key -> "<Contents><Key>" + key + "</Key><Size>1</Size></Contents>")
        .collect(Collectors.joining("", "<ListBucketResult>", "</ListBucketResult>"));
  }

  private static Map<String, String> parse(String query) {
    Map<String, String> parameters = new HashMap<>();
    for (String parameter : query.split("&", -1)) {
      String[] nameAndValue = parameter.split("=", 2);
      parameters.put(nameAndValue[0], URLDecoder.decode(nameAndValue[1], UTF_8));
    }
    return parameters;
  }

  private static void send(HttpExchange exchange, int status, byte[] body) throws IOException {
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }
}
