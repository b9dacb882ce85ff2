package io.ottla.kafka.server;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;

/** Accesses the fields of any Kafka message by their names. */
final class MessageFields {
  /** The fields that identify an item of a response, in order of preference. */
  private static final List<String> KEYS =
      List.of(
          "partitionIndex",
          "partitionId",
          "partition",
          "index",
          "name",
          "topic",
          "topicName",
          "resourceName",
          "groupId",
          "transactionalId",
          "memberId",
          "key",
          "user");

  private MessageFields() {}

  /**
   * Returns copies of a message in which a field has each of the values. If the field is within an
   * array, there is only one copy, in which the innermost array has an element for each value.
   *
   * @param path the names of the enclosing arrays and of the field, separated by dots. An empty
   *     array first gets an element with default values
   */
  static List<Message> with(Message message, String path, List<String> values)
      throws ReflectiveOperationException {
    String[] names = path.split("\\.", 2);
    Field field = message.getClass().getDeclaredField(names[0]);
    field.setAccessible(true);
    List<Object> replacements = new ArrayList<>();
    if (Collection.class.isAssignableFrom(field.getType())) {
      boolean isList = field.getType() == List.class;
      Type arrayType = isList ? field.getGenericType() : field.getType().getGenericSuperclass();
      var elementType = (Class<?>) ((ParameterizedType) arrayType).getActualTypeArguments()[0];
      @SuppressWarnings("unchecked") // the elements have the field's element type
      var array =
          (Collection<Object>)
              (isList ? new ArrayList<>() : field.getType().getConstructor().newInstance());
      if (names.length == 1) {
        values.forEach(value -> array.add(parse(elementType, value)));
      } else {
        Collection<?> elements =
            field.get(message) instanceof Collection<?> present && !present.isEmpty()
                ? present
                : List.of(elementType.getConstructor().newInstance());
        for (Object element : elements) {
          array.addAll(with((Message) element, names[1], values));
        }
      }
      replacements.add(array);
    } else {
      values.forEach(value -> replacements.add(parse(field.getType(), value)));
    }

    List<Message> copies = new ArrayList<>();
    for (Object replacement : replacements) {
      copies.add(message.duplicate());
      field.set(copies.getLast(), replacement);
    }
    return copies;
  }

  private static Object parse(Class<?> type, String text) {
    return switch (type.getSimpleName()) {
      case "byte", "Byte" -> Byte.valueOf(text);
      case "short" -> Short.valueOf(text);
      case "int", "Integer" -> Integer.valueOf(text);
      case "long" -> Long.valueOf(text);
      case "boolean" -> Boolean.valueOf(text);
      case "Uuid" -> Uuid.fromString(text);
      default -> text;
    };
  }

  /**
   * Returns the errors of a response with their places, in alphabetical order. An error of the
   * whole response is only its name, and one of a partition reads {@code topic/0=NAME}. An
   * innermost item that succeeded has the error {@code NONE}.
   */
  static String errorsOf(Message response) throws IllegalAccessException {
    return collectErrors(response, "").stream().sorted().collect(Collectors.joining(" "));
  }

  private static List<String> collectErrors(Message message, String place)
      throws IllegalAccessException {
    List<String> errors = new ArrayList<>();
    boolean hasErrorField = false;
    String prefix = place.isEmpty() ? "" : place + "=";
    for (Map.Entry<String, Object> field : fieldsOf(message).entrySet()) {
      if (field.getKey().matches(".*[eE]rrorCode") && field.getValue() instanceof Short code) {
        hasErrorField = true;
        if (code != Errors.NONE.code()) {
          errors.add(prefix + Errors.forCode(code).name());
        }
      } else if (field.getValue() instanceof Collection<?> array) {
        for (Object element : array) {
          if (element instanceof Message item) {
            errors.addAll(collectErrors(item, (place.isEmpty() ? "" : place + "/") + keyOf(item)));
          }
        }
      }
    }
    return errors.isEmpty() && hasErrorField ? List.of(prefix + "NONE") : errors;
  }

  /** Returns what identifies an item, or an asterisk if it has no name or number. */
  private static String keyOf(Message item) throws IllegalAccessException {
    Map<String, Object> fields = fieldsOf(item);
    return KEYS.stream()
        .filter(fields::containsKey)
        .map(name -> fields.get(name).toString())
        .filter(key -> !key.isEmpty())
        .findFirst()
        .orElse("*");
  }

  /** Returns the fields that are not null. */
  private static Map<String, Object> fieldsOf(Message message) throws IllegalAccessException {
    Map<String, Object> fields = new TreeMap<>();
    for (Field field : message.getClass().getDeclaredFields()) {
      field.setAccessible(true);
      if (!Modifier.isStatic(field.getModifiers()) && field.get(message) != null) {
        fields.put(field.getName(), field.get(message));
      }
    }
    return fields;
  }
}
