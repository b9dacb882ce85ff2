package io.ottla.testkit;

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
 * A stream of server-sent events, read as the HTML standard says: a block counts once its empty
 * line has come. Closing it cuts the connection at once. One owner at a time, but any thread may
 * close it.
 */
public final class EventSource implements AutoCloseable {
  private final LineStream lines;
  private String lastId;

  private EventSource(LineStream lines, String lastId) {
    this.lines = lines;
    this.lastId = lastId;
  }

  /**
   * A block of the stream.
   *
   * @param type {@code message} if the block does not name its type
   * @param id the id with which a new connection continues behind this block
   * @param data the lines of data, joined by line feeds; empty if the block has none
   */
  public record Event(String type, String id, String data) {
    public JsonNode json() {
      return Api.parse(data);
    }
  }

  /**
   * Connects and reads the answer's head. Throws an exception if the answer is not a stream of
   * events.
   *
   * @param path the path, which may carry a query
   * @param lastId the id that is sent as {@code Last-Event-ID}; empty to send none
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
      throw new IOException("not a stream of events: " + lines.status() + " " + type);
    }
    return new EventSource(lines, lastId);
  }

  /** A header of the answer, by its name in any case. */
  public Optional<String> header(String name) {
    return lines.header(name);
  }

  /** The id with which a new connection continues where this one is; empty if none came yet. */
  public String lastId() {
    return lastId;
  }

  /**
   * Returns the next block that has data, or nothing at the stream's end. Throws an {@link
   * EOFException} if the connection ends before the stream does. Throws a {@link
   * SocketTimeoutException} if no line comes within the time-out.
   */
  public Optional<Event> readEvent(Duration timeout) throws IOException {
    Optional<Event> block = readBlock(timeout);
    while (block.isPresent() && block.get().data().isEmpty()) {
      block = readBlock(timeout);
    }
    return block;
  }

  /**
   * Returns the next block that has data or a new id. Ends and fails as {@link #readEvent} does.
   */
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
        boolean hasNews = !data.isEmpty() || !id.equals(lastId);
        lastId = id;
        if (hasNews) {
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
