package io.ottla.client.wire;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The members of a JSON object in the server's answer. A member that is missing or of another type
 * causes an {@link OttlaException}. Immutable.
 */
public record Fields(Map<String, Object> members) {
  public static Fields of(Response response) {
    return new Fields(response.json());
  }

  public String text(String name) {
    return required(name, optionalText(name));
  }

  /** Returns a text; null if there is none. */
  public @Nullable String optionalText(String name) {
    return typed(name, String.class);
  }

  public int integer(String name) {
    return Math.toIntExact(number(name));
  }

  public long number(String name) {
    return required(name, optionalNumber(name));
  }

  /** Returns a whole number; null if there is none. */
  public @Nullable Long optionalNumber(String name) {
    return typed(name, Long.class);
  }

  /** Returns a number that may have a fraction. */
  public double decimal(String name) {
    return required(name, typed(name, Number.class)).doubleValue();
  }

  public boolean flag(String name) {
    return required(name, typed(name, Boolean.class));
  }

  public Fields object(String name) {
    return new Fields(object(name, required(name, members.get(name))));
  }

  /** The objects of an array; empty if there is no such array. */
  public <T> List<T> objects(String name, Function<Fields, T> read) {
    return array(name).stream().map(one -> read.apply(new Fields(object(name, one)))).toList();
  }

  /** The texts of an array; empty if there is no such array. */
  public List<String> texts(String name) {
    return elements(name, String.class).toList();
  }

  /** The whole numbers of an array; empty if there is no such array. */
  public List<Integer> integers(String name) {
    return elements(name, Long.class).map(Math::toIntExact).toList();
  }

  private <T> Stream<T> elements(String name, Class<T> type) {
    if (!array(name).stream().allMatch(type::isInstance)) {
      throw unexpected(name);
    }
    return array(name).stream().map(type::cast);
  }

  /** The partition that the members name. */
  public TopicPartition partition() {
    return new TopicPartition(text("topic"), integer("partition"));
  }

  /** Returns all members as a JSON document. */
  public String json() {
    return new String(Json.write(members), StandardCharsets.UTF_8);
  }

  private List<?> array(String name) {
    List<?> elements = typed(name, List.class);
    return elements == null ? List.of() : elements;
  }

  @SuppressWarnings("unchecked") // the names of a JSON object's members are strings
  private static Map<String, Object> object(String name, Object element) {
    if (element instanceof Map<?, ?> object) {
      return (Map<String, Object>) object;
    }
    throw unexpected(name);
  }

  private <T> @Nullable T typed(String name, Class<T> type) {
    Object value = members.get(name);
    if (value != null && !type.isInstance(value)) {
      throw unexpected(name);
    }
    return type.cast(value);
  }

  private static <T> T required(String name, @Nullable T value) {
    if (value == null) {
      throw unexpected(name);
    }
    return value;
  }

  private static OttlaException unexpected(String name) {
    return OttlaException.noAnswer(
        "bad_answer", "The answer's \"" + name + "\" is missing or of another type.", null);
  }
}
