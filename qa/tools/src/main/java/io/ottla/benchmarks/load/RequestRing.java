package io.ottla.benchmarks.load;

import io.ottla.testkit.UserInfo;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Finished HTTP requests that are sent again and again, so that making them costs nothing while the
 * clock runs. One owner at a time.
 */
public final class RequestRing {
  /**
   * The size of the requests made in advance. It is large enough that no request repeats within one
   * of the server's rounds.
   */
  private static final int RING_BYTES = 16 << 20;

  private static final int MAX_REQUESTS = 4_096;

  private final ByteBuffer[] requests;
  private int next;

  private RequestRing(ByteBuffer[] requests) {
    this.requests = requests;
  }

  public static RequestRing of(URI server, String topic, int eventsPerRequest, EventSource events) {
    byte[] first = request(server, "/events", body(topic, eventsPerRequest, events));
    int count = Math.clamp(RING_BYTES / first.length, 16, MAX_REQUESTS);
    ByteBuffer[] requests = new ByteBuffer[count];
    requests[0] = direct(first);
    for (int i = 1; i < count; i++) {
      requests[i] = direct(request(server, "/events", body(topic, eventsPerRequest, events)));
    }
    return new RequestRing(requests);
  }

  /** Returns the requests that post these bodies to a path. */
  public static RequestRing of(URI server, String path, List<String> bodies) {
    return new RequestRing(
        bodies.stream()
            .map(body -> direct(request(server, path, body)))
            .toArray(ByteBuffer[]::new));
  }

  private static String body(String topic, int eventsPerRequest, EventSource events) {
    StringBuilder json = new StringBuilder("{\"topic\":\"").append(topic).append("\",");
    if (eventsPerRequest == 1) {
      events.appendFields(json);
      return json.append('}').toString();
    }
    json.append("\"events\":[");
    for (int i = 0; i < eventsPerRequest; i++) {
      json.append(i == 0 ? "{" : ",{");
      events.appendFields(json);
      json.append('}');
    }
    return json.append("]}").toString();
  }

  private static byte[] request(URI server, String path, String body) {
    int bodyBytes = body.getBytes(StandardCharsets.UTF_8).length;
    String head =
        "POST "
            + path
            + " HTTP/1.1\r\n"
            + UserInfo.headerLines(server)
            + "Content-Type: application/json\r\nContent-Length: "
            + bodyBytes
            + "\r\n\r\n";
    return (head + body).getBytes(StandardCharsets.UTF_8);
  }

  private static ByteBuffer direct(byte[] bytes) {
    return ByteBuffer.allocateDirect(bytes.length).put(bytes).flip();
  }

  /** Returns the next request. It shares its bytes with the ring and must not be written to. */
  ByteBuffer next() {
    ByteBuffer request = requests[next].duplicate();
    next = (next + 1) % requests.length;
    return request;
  }
}
