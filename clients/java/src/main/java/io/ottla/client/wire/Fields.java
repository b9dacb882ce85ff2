package io.ottla.client.wire;

import io.ottla.client.Internal;
import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Typed access to the fields of a JSON object in a response. Accessors throw {@link OttlaException}
 * if a required field is missing or a field has the wrong type. Immutable.
 */
@Internal
public record Fields(Map<String, Object> members) {
  public static Fields of(Response response) {
    return new Fields(response.json());
  }

  /** Parses a response whose body is an array, as an object with one field of the given name. */
  public static Fields ofArray(String name, Response response) {
    return new Fields(Map.of(name, response.jsonArray()));
  }

  /**
   * Returns this object, after checking that it has a field. Callers that read only optional fields
   * use this to tell Ottla's response from a gateway's.
   */
  public Fields require(String name) {
    required(name, members.get(name));
    return this;
  }

  public String text(String name) {
    return required(name, optionalText(name));
  }

  /** Returns a string field, or null if it is absent. */
  public @Nullable String optionalText(String name) {
    return typed(name, String.class);
  }

  public int integer(String name) {
    return Math.toIntExact(number(name));
  }

  /** Returns an integer field, or null if it is absent. */
  public @Nullable Integer optionalInteger(String name) {
    return has(name) ? integer(name) : null;
  }

  public long number(String name) {
    return required(name, optionalNumber(name));
  }

  /** Returns an integer field, or null if it is absent. */
  public @Nullable Long optionalNumber(String name) {
    return typed(name, Long.class);
  }

  /** Returns a counter, or 0 if it is absent. */
  public long count(String name) {
    return Objects.requireNonNullElse(optionalNumber(name), 0L);
  }

  /** Returns an ISO 8601 time. */
  public Instant instant(String name) {
    return Instant.parse(text(name));
  }

  /** Returns an ISO 8601 time, or null if it is absent. */
  public @Nullable Instant optionalInstant(String name) {
    return has(name) ? instant(name) : null;
  }

  /** Returns whether a field is present and not null. */
  public boolean has(String name) {
    return members.get(name) != null;
  }

  /** Returns whether a boolean field is present and true. */
  public boolean isTrue(String name) {
    return has(name) && flag(name);
  }

  /** Returns a numeric field, which need not be an integer. */
  public double decimal(String name) {
    return required(name, typed(name, Number.class)).doubleValue();
  }

  public boolean flag(String name) {
    return required(name, typed(name, Boolean.class));
  }

  public Fields object(String name) {
    return new Fields(object(name, required(name, members.get(name))));
  }

  /** Returns the objects of an array field, or an empty list if it is absent. */
  public List<Fields> objects(String name) {
    return array(name).stream().map(element -> new Fields(object(name, element))).toList();
  }

  /** Maps each of the {@link #objects(String)}. */
  public <T> List<T> objects(String name, Function<Fields, T> mapper) {
    return objects(name).stream().map(mapper).toList();
  }

  /** Returns a string array field, or an empty list if it is absent. */
  public List<String> texts(String name) {
    return elements(name, String.class).toList();
  }

  /** Returns an object of strings, sorted by name, or an empty map if the field is absent. */
  public Map<String, String> textMap(String name) {
    Map<String, String> texts = new TreeMap<>();
    if (members.get(name) != null) {
      Fields object = object(name);
      object.members.keySet().forEach(key -> texts.put(key, object.text(key)));
    }
    return Collections.unmodifiableMap(texts);
  }

  /** Returns an integer array field, or an empty list if it is absent. */
  public List<Integer> integers(String name) {
    return elements(name, Long.class).map(Math::toIntExact).toList();
  }

  private <T> Stream<T> elements(String name, Class<T> type) {
    if (!array(name).stream().allMatch(type::isInstance)) {
      throw invalidField(name);
    }
    return array(name).stream().map(type::cast);
  }

  /** Returns the partition identified by the {@code topic} and {@code partition} fields. */
  public TopicPartition partition() {
    return new TopicPartition(text("topic"), integer("partition"));
  }

  /** Serializes the object as JSON. */
  public String json() {
    return new String(Json.write(members), StandardCharsets.UTF_8);
  }

  private List<?> array(String name) {
    List<?> elements = typed(name, List.class);
    return elements == null ? List.of() : elements;
  }

  @SuppressWarnings("unchecked") // JSON object keys are always strings
  private static Map<String, Object> object(String name, Object element) {
    if (element instanceof Map<?, ?> object) {
      return (Map<String, Object>) object;
    }
    throw invalidField(name);
  }

  private <T> @Nullable T typed(String name, Class<T> type) {
    Object value = members.get(name);
    if (value != null && !type.isInstance(value)) {
      throw invalidField(name);
    }
    return type.cast(value);
  }

  private static <T> T required(String name, @Nullable T value) {
    if (value == null) {
      throw invalidField(name);
    }
    return value;
  }

  private static OttlaException invalidField(String name) {
    return Response.malformed(
        "The response field \"" + name + "\" is missing or has the wrong type.", null);
  }
}
