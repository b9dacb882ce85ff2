package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ottla.driver.Api;
import io.ottla.http.server.RouteSamples.Sample;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.http.wire.head.MediaType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import tools.jackson.databind.JsonNode;

/** The hostile variants of a sample request, as the bytes to send. Immutable. */
final class HostileRequests {
  /** The most that a parser accepts is somewhere among these. */
  private static final List<Integer> ELEMENT_COUNTS = List.of(1_000, 10_000, 49_000);

  private static final int MAX_PARAMETER_BODY_BYTES = 1 << 20;
  private static final int MAX_END_USER_BODY_BYTES = 16 << 10;
  private static final int MAX_QUERY_BYTES = 30_000;

  private final Sample sample;
  private final Optional<String> token;
  private final int maxBodyBytes;

  HostileRequests(Sample sample, Optional<String> token) {
    this.sample = sample;
    this.token = token;
    boolean isPublish = sample.method().equals("POST") && sample.path().equals(List.of("events"));
    boolean isEndUser = sample.permissions().filter(text -> text.startsWith("read:")).isPresent();
    this.maxBodyBytes =
        isPublish
            ? BodyReader.MAX_BODY_BYTES
            : isEndUser ? MAX_END_USER_BODY_BYTES : MAX_PARAMETER_BODY_BYTES;
  }

  byte[] plain() {
    return encode(sample.target(), "", sample.body().getBytes(ISO_8859_1));
  }

  /** Returns the sample with a header and trailing spaces of the given size. */
  byte[] padded(int bytes) {
    String body = sample.body().isEmpty() ? "" : sample.body() + " ".repeat(bytes);
    return encode(
        sample.target(), "Padding: " + "p".repeat(bytes) + "\r\n", body.getBytes(ISO_8859_1));
  }

  /** Returns the sample with its body padded to the route's limit. */
  byte[] largest() throws IOException {
    String body = sample.body().isEmpty() ? "{}" : sample.body();
    return withBody(body + " ".repeat(maxBodyBytes - body.length()));
  }

  /** Returns requests with repeated elements, long strings, long parameters and many headers. */
  List<byte[]> all() throws IOException {
    List<byte[]> requests = new ArrayList<>(List.of(plain(), largest()));
    if (!sample.body().isEmpty()) {
      for (IntFunction<String> variant : variantsOf(Api.parse(sample.body()))) {
        int baseBytes = variant.apply(1).length();
        int elementBytes = (variant.apply(1_001).length() - baseBytes + 999) / 1_000;
        int maxCount = (maxBodyBytes - baseBytes) / elementBytes;
        for (int count : elementBytes == 1 ? List.<Integer>of() : ELEMENT_COUNTS) {
          if (count < maxCount) {
            requests.add(withBody(variant.apply(count)));
          }
        }
        requests.add(withBody(variant.apply(maxCount)));
      }
    }
    if (sample.type() == MediaType.NDJSON) {
      requests.add(withBody("1\n".repeat(MAX_PARAMETER_BODY_BYTES / 2)));
    }
    byte[] body = sample.body().getBytes(ISO_8859_1);
    String target = sample.target();
    String lastParameter = target.contains("?") ? target.replaceFirst(".*[?&]", "") : "";
    if (!lastParameter.isEmpty()) {
      int count = MAX_QUERY_BYTES / (lastParameter.length() + 1);
      requests.add(encode(target + ("&" + lastParameter).repeat(count), "", body));
    }
    requests.add(encode(target + "x".repeat(MAX_QUERY_BYTES), "", body));
    requests.add(encode(target, "a:b\r\n".repeat(MAX_QUERY_BYTES / 5), body));
    return requests;
  }

  /** Returns a generator for each part of the value that can grow: an array, object or string. */
  private static List<IntFunction<String>> variantsOf(JsonNode value) {
    List<IntFunction<String>> variants = new ArrayList<>();
    if (value.isString()) {
      variants.add(count -> "\"" + "x".repeat(count) + "\"");
    } else if (value.isArray()) {
      String element = value.get(0).toString();
      variants.add(count -> "[" + (element + ",").repeat(count - 1) + element + "]");
      variantsOf(value.get(0))
          .forEach(inner -> variants.add(count -> "[" + inner.apply(count) + "]"));
    } else if (value.isObject()) {
      for (Map.Entry<String, JsonNode> member : value.properties()) {
        String others = value.deepCopy().asObject().without(member.getKey()).toString();
        String start =
            (others.equals("{}") ? "{" : others.substring(0, others.length() - 1) + ",")
                + "\"%s\":".formatted(member.getKey());
        List<IntFunction<String>> inners =
            member.getValue().isObject()
                ? List.of(HostileRequests::objectOfStrings)
                : variantsOf(member.getValue());
        inners.forEach(inner -> variants.add(count -> start + inner.apply(count) + "}"));
      }
    }
    return variants;
  }

  private static String objectOfStrings(int count) {
    return IntStream.range(0, count)
        .mapToObj(index -> "\"a" + (10_000_000 + index) + "\":\"\"")
        .collect(Collectors.joining(",", "{", "}"));
  }

  /** Compresses the body where the server allows it, which makes the attack cheap to send. */
  private byte[] withBody(String body) throws IOException {
    if (token.isEmpty()) {
      return encode(sample.target(), "", body.getBytes(ISO_8859_1));
    }
    var compressed = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(compressed)) {
      out.write(body.getBytes(ISO_8859_1));
    }
    return encode(sample.target(), "Content-Encoding: gzip\r\n", compressed.toByteArray());
  }

  private byte[] encode(String target, String extraHeaders, byte[] body) {
    String contentType =
        switch (sample.type()) {
          case JSON, ANY -> "application/json";
          case NDJSON -> "application/x-ndjson";
          case CSV -> "text/csv";
          case BYTES -> "application/octet-stream";
          case CLOUD_EVENTS -> "application/cloudevents+json";
        };
    Optional<String> credentials =
        target.startsWith("/ingest/") ? Optional.of(RouteSamples.PASSWORD) : token;
    String head =
        "%s %s HTTP/1.1\r\nHost: localhost\r\n".formatted(sample.method(), target)
            + credentials.map(secret -> "Authorization: Bearer " + secret + "\r\n").orElse("")
            + (target.contains("follow=") ? "Accept: application/x-ndjson\r\n" : "")
            + (body.length == 0 ? "" : "Content-Type: " + contentType + "\r\n")
            + extraHeaders
            + "Content-Length: %d\r\n\r\n".formatted(body.length);
    var request = new ByteArrayOutputStream();
    request.writeBytes(head.getBytes(ISO_8859_1));
    request.writeBytes(body);
    return request.toByteArray();
  }
}
