package io.ottla.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cli.terminal.JsonObject;
import io.ottla.cli.terminal.TraceVariables;
import io.ottla.client.Header;
import io.ottla.client.consumer.ConsumerRecord;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Describes an event in the environment of a worker command. Not thread-safe.
 *
 * <p>No event may prevent the command from starting, since that stops the worker. Binary and large
 * fields are therefore omitted. A variable is never inherited from the worker's own environment.
 */
final class EventVariables {
  /** Linux allows 128 KiB for a variable, and older macOS 256 KiB for all of them. */
  private static final int MAX_VALUE_BYTES = 32 * 1024;

  private final Map<String, String> environment;
  private boolean complete = true;

  private EventVariables(Map<String, String> environment) {
    this.environment = environment;
  }

  /** Sets the variables, and returns false if the key or a header had to be omitted. */
  static boolean addTo(Map<String, String> environment, ConsumerRecord event, int delivery) {
    environment.put("OTTLA_UID", event.uid());
    environment.put("OTTLA_TOPIC", event.topic());
    environment.put("OTTLA_PARTITION", Integer.toString(event.partition()));
    environment.put("OTTLA_OFFSET", Long.toString(event.offset()));
    environment.put("OTTLA_TIMESTAMP", Long.toString(event.timestamp()));
    environment.put("OTTLA_DELIVERY", Integer.toString(delivery));
    var variables = new EventVariables(environment);
    variables.set(
        "OTTLA_KEY", event.keySchemaId() == null ? variables.decode(event.key()) : event.keyText());
    variables.setHeaders(event.headers());
    return variables.complete;
  }

  private void setHeaders(List<Header> headers) {
    Map<String, @Nullable String> values = new LinkedHashMap<>();
    headers.forEach(header -> values.put(header.name(), decode(header.value())));
    set("OTTLA_ID", values.get("ottla-id"));
    TraceVariables.HEADERS.forEach(name -> set(TraceVariables.variableOf(name), values.get(name)));
    var json = new JsonObject();
    values.forEach(json::put);
    set("OTTLA_HEADERS", json.toString());
  }

  /** Returns null unless the bytes are valid UTF-8. */
  private @Nullable String decode(byte @Nullable [] bytes) {
    try {
      return bytes == null ? null : UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      complete = false;
      return null;
    }
  }

  private void set(String name, @Nullable String value) {
    environment.remove(name);
    if (value == null) {
      return;
    }
    if (value.indexOf('\0') >= 0 || value.getBytes(UTF_8).length > MAX_VALUE_BYTES) {
      complete = false;
    } else {
      environment.put(name, value);
    }
  }
}
