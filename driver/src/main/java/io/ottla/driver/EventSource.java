package io.ottla.driver;

import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * A client for server-sent events. As in the HTML standard, a block is dispatched only after its
 * terminating blank line. Not thread-safe, except that any thread may close it, which disconnects
 * immediately.
 */
public final class EventSource implements AutoCloseable {
  private final LineStream lines;
  private String lastId;

  private EventSource(LineStream lines, String lastId) {
    this.lines = lines;
    this.lastId = lastId;
  }

  /**
   * One block of the stream.
   *
   * @param type the event type; {@code message} if unspecified
   * @param id the {@code Last-Event-ID} that resumes the stream after this block
   * @param data the data lines, joined by line feeds; empty if there are none
   */
  public record Event(String type, String id, String data) {
    public JsonNode json() {
      return Api.parse(data);
    }
  }

  /**
   * Connects and reads the response headers.
   *
   * @param path the path, optionally with a query string
   * @param lastId the {@code Last-Event-ID} header; empty to omit it
   * @throws IOException if the response is not an event stream
   */
  public static EventSource open(URI server, String path, String lastId) throws IOException {
    Map<String, String> headers = new HashMap<>(Map.of("Accept", "text/event-stream"));
    if (!lastId.isEmpty()) {
      headers.put("Last-Event-ID", lastId);
    }
    LineStream lines = LineStream.open(server, path, headers);
    String type = lines.header("Content-Type").orElse("");
    if (lines.status() != 200 || !type.startsWith("text/event-stream")) {
      lines.close();
      throw new IOException("not an event stream: " + lines.status() + " " + type);
    }
    return new EventSource(lines, lastId);
  }

  /** Returns a response header. The name is case-insensitive. */
  public Optional<String> header(String name) {
    return lines.header(name);
  }

  /** Returns the id that resumes the stream at the current position; empty if there is none yet. */
  public String lastId() {
    return lastId;
  }

  /**
   * Returns the next block that has data, or empty at the end of the stream.
   *
   * @throws EOFException if the connection closes before the end of the stream
   * @throws SocketTimeoutException if nothing arrives within the timeout
   */
  public Optional<Event> readEvent(Duration timeout) throws IOException {
    Optional<Event> block = readBlock(timeout);
    while (block.isPresent() && block.get().data().isEmpty()) {
      block = readBlock(timeout);
    }
    return block;
  }

  /** Like {@link #readEvent}, but also returns blocks that only change the id. */
  public Optional<Event> readBlock(Duration timeout) throws IOException {
    String type = "message";
    String id = lastId;
    StringBuilder data = new StringBuilder();
    while (true) {
      Optional<String> next = lines.readLine(timeout);
      if (next.isEmpty()) {
        return Optional.empty();
      }
      String line = next.get();
      if (line.startsWith("id: ")) {
        id = line.substring("id: ".length());
      } else if (line.startsWith("event: ")) {
        type = line.substring("event: ".length());
      } else if (line.startsWith("data: ")) {
        data.append(data.isEmpty() ? "" : "\n").append(line, "data: ".length(), line.length());
      } else if (line.isEmpty()) {
        boolean hasUpdate = !data.isEmpty() || !id.equals(lastId);
        lastId = id;
        if (hasUpdate) {
          return Optional.of(new Event(type, id, data.toString()));
        }
        type = "message";
      }
    }
  }

  @Override
  public void close() throws IOException {
    lines.close();
  }
}
