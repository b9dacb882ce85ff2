package io.ottla.benchmarks.load;

import io.ottla.driver.UserInfo;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * A ring of pre-encoded HTTP requests, which keeps the encoding cost out of the measurement. Not
 * thread-safe.
 */
public final class RequestRing {
  /** Target size of the ring. Large enough that no request appears twice in one Raft proposal. */
  private static final int RING_BYTES = 16 << 20;

  private static final int MAX_REQUESTS = 4_096;

  private final ByteBuffer[] requests;
  private int nextIndex;

  private RequestRing(ByteBuffer[] requests) {
    this.requests = requests;
  }

  /** Creates a ring of publish requests for the topic. */
  public static RequestRing of(URI server, String topic, int eventsPerRequest, EventSource events) {
    byte[] first = encodeRequest(server, "/events", buildBody(topic, eventsPerRequest, events));
    int count = Math.clamp(RING_BYTES / first.length, 16, MAX_REQUESTS);
    ByteBuffer[] requests = new ByteBuffer[count];
    requests[0] = toDirectBuffer(first);
    for (int i = 1; i < count; i++) {
      requests[i] =
          toDirectBuffer(
              encodeRequest(server, "/events", buildBody(topic, eventsPerRequest, events)));
    }
    return new RequestRing(requests);
  }

  /** Creates a ring with one POST request to {@code path} for each body. */
  public static RequestRing of(URI server, String path, List<String> bodies) {
    return new RequestRing(
        bodies.stream()
            .map(body -> toDirectBuffer(encodeRequest(server, path, body)))
            .toArray(ByteBuffer[]::new));
  }

  private static String buildBody(String topic, int eventsPerRequest, EventSource events) {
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

  private static byte[] encodeRequest(URI server, String path, String body) {
    int bodyBytes = body.getBytes(StandardCharsets.UTF_8).length;
    String header =
        "POST "
            + path
            + " HTTP/1.1\r\n"
            + UserInfo.headerLines(server)
            + "Content-Type: application/json\r\nContent-Length: "
            + bodyBytes
            + "\r\n\r\n";
    return (header + body).getBytes(StandardCharsets.UTF_8);
  }

  private static ByteBuffer toDirectBuffer(byte[] bytes) {
    return ByteBuffer.allocateDirect(bytes.length).put(bytes).flip();
  }

  /**
   * Returns the next request. The buffer shares its content with the ring and must not be modified.
   */
  ByteBuffer next() {
    ByteBuffer request = requests[nextIndex].duplicate();
    nextIndex = (nextIndex + 1) % requests.length;
    return request;
  }
}
