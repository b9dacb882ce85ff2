package io.ottla.http.codec;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.IsoTime;
import io.ottla.http.json.JsonTree;
import io.ottla.http.json.KnownFields;
import io.ottla.state.group.model.StartFrom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a request, from its query and its JSON body. Each field must be known, given once,
 * and of the type and range that is asked for. A JSON {@code null} is the same as leaving the field
 * out. The values in a query are text, and are read as the type that is asked for. Immutable.
 */
public final class Fields {
  /**
   * The highest partition number that can be read. It is above the numbers of every topic, whose
   * own refusal names the partitions that the topic has.
   */
  static final int MAX_PARTITION = 1_000_000;

  private static final int MAX_WAIT_MS = 60_000;

  /**
   * The longest wait. It is shorter than 60 seconds, after which proxies end an unanswered request.
   */
  private static final int LONGEST_WAIT_MS = 55_000;

  private static final int MAX_DIGITS = 18;
  private static final int MAX_NUMBER_CHARS = 40;
  private static final Pattern NUMBER = Pattern.compile("-?[0-9]+(\\.[0-9]+)?([eE][+-]?[0-9]+)?");

  private final Map<String, @Nullable Object> values;
  private final String path;

  /** The names of the fields that were given as null. They are not among the values. */
  private final Set<String> nulls = new HashSet<>();

  /** A text from a query, which may stand for any type. */
  private record QueryText(String text) {}

  private Fields(Map<String, @Nullable Object> values, String path) {
    this.values = values;
    this.path = path;
  }

  /**
   * Reads the fields of a query and of the body {@code body[0, lengthBytes)}, which may be empty.
   *
   * @param known the names that may occur
   */
  public static Fields read(
      Map<String, String> query, byte[] body, int lengthBytes, KnownFields known)
      throws InvalidJsonException {
    Map<String, @Nullable Object> values = new LinkedHashMap<>();
    for (Map.Entry<String, String> parameter : query.entrySet()) {
      values.put(parameter.getKey(), new QueryText(parameter.getValue()));
    }
    if (lengthBytes > 0) {
      for (Map.Entry<String, @Nullable Object> member :
          JsonTree.readObject(body, lengthBytes, known).entrySet()) {
        if (values.containsKey(member.getKey())) {
          throw ProduceBody.both(member.getKey());
        }
        values.put(member.getKey(), member.getValue());
      }
    }
    return new Fields(values, "").checked(known);
  }

  private Fields checked(KnownFields known) throws InvalidJsonException {
    for (String name : values.keySet()) {
      if (!known.has(name)) {
        throw known.unknown(path, name);
      }
    }
    values.forEach(
        (name, value) -> {
          if (value == null) {
            nulls.add(name);
          }
        });
    values.keySet().removeAll(nulls);
    return this;
  }

  /** Returns whether the field was given as {@code null}, for the few that give it a meaning. */
  public boolean isNull(String name) {
    return nulls.contains(name);
  }

  /** Returns whether the field was given. */
  public boolean has(String name) {
    return values.containsKey(name);
  }

  /** Returns the text of a field that must be given. */
  public String requiredText(String name) throws InvalidJsonException {
    Optional<String> text = text(name);
    if (text.isEmpty()) {
      throw missing(name);
    }
    return text.get();
  }

  /** Returns the text of a field, if it was given. */
  public Optional<String> text(String name) throws InvalidJsonException {
    return switch (values.get(name)) {
      case null -> Optional.empty();
      case String text -> Optional.of(text);
      case QueryText(String text) -> Optional.of(text);
      default -> throw invalid(name, "must be a string");
    };
  }

  /** Returns a whole number from {@code lowest} to {@code highest}, if it was given. */
  public OptionalInt integer(String name, int lowest, int highest) throws InvalidJsonException {
    OptionalLong number = longInteger(name, lowest, highest);
    return number.isEmpty()
        ? OptionalInt.empty()
        : OptionalInt.of(Math.toIntExact(number.getAsLong()));
  }

  /** Returns a whole number from {@code lowest} to {@code highest}, if it was given. */
  public OptionalLong longInteger(String name, long lowest, long highest)
      throws InvalidJsonException {
    String digits =
        switch (values.get(name)) {
          case null -> null;
          case JsonTree.Numeral(String text, boolean whole) when whole -> text;
          case QueryText(String text) when isWhole(text) -> text;
          default -> throw invalid(name, "must be a whole number");
        };
    if (digits == null) {
      return OptionalLong.empty();
    }
    long number = digits.length() > MAX_DIGITS ? Long.MIN_VALUE : Long.parseLong(digits);
    if (number < lowest || number > highest || digits.length() > MAX_DIGITS) {
      throw invalid(
          name,
          highest == Long.MAX_VALUE
              ? "must be a whole number of at least " + lowest
              : "must be from " + lowest + " to " + highest);
    }
    return OptionalLong.of(number);
  }

  /** Returns the number in the field {@code partition}, if it was given. */
  public OptionalInt partition() throws InvalidJsonException {
    return integer("partition", 0, MAX_PARTITION);
  }

  /** Returns the wait that the field {@code wait_ms} asks for; zero if it was not given. */
  public Duration maxWait() throws InvalidJsonException {
    return Duration.ofMillis(
        Math.min(integer("wait_ms", 0, MAX_WAIT_MS).orElse(0), LONGEST_WAIT_MS));
  }

  /** Returns a finite number, with or without a fraction, if it was given. */
  public OptionalDouble number(String name) throws InvalidJsonException {
    String text =
        switch (values.get(name)) {
          case null -> null;
          case JsonTree.Numeral(String written, boolean whole) -> written;
          case QueryText(String written) when NUMBER.matcher(written).matches() -> written;
          default -> throw invalid(name, "must be a number");
        };
    if (text == null) {
      return OptionalDouble.empty();
    }
    double number = text.length() > MAX_NUMBER_CHARS ? Double.NaN : Double.parseDouble(text);
    if (!Double.isFinite(number)) {
      throw invalid(name, "is out of range");
    }
    return OptionalDouble.of(number);
  }

  /** Returns true or false, if it was given. */
  public Optional<Boolean> bool(String name) throws InvalidJsonException {
    return switch (values.get(name)) {
      case null -> Optional.empty();
      case Boolean value -> Optional.of(value);
      case QueryText(String text) when text.equals("true") -> Optional.of(true);
      case QueryText(String text) when text.equals("false") -> Optional.of(false);
      default -> throw invalid(name, "must be true or false");
    };
  }

  /**
   * Returns the place to start from: earliest, latest, milliseconds since the epoch, or an ISO
   * time.
   */
  public Optional<StartFrom> startFrom(String name) throws InvalidJsonException {
    return switch (values.get(name)) {
      case null -> Optional.empty();
      case JsonTree.Numeral(String text, boolean whole) when whole ->
          Optional.of(startAt(name, text));
      case String text -> Optional.of(startAt(name, text));
      case QueryText(String text) -> Optional.of(startAt(name, text));
      default -> throw notAStart(name);
    };
  }

  private StartFrom startAt(String name, String text) throws InvalidJsonException {
    if (text.equals("earliest")) {
      return new StartFrom.Earliest();
    }
    if (text.equals("latest")) {
      return new StartFrom.Latest();
    }
    if (isWhole(text) && text.length() <= MAX_DIGITS && text.charAt(0) != '-') {
      return new StartFrom.At(Long.parseLong(text));
    }
    Optional<Instant> at = IsoTime.parse(text);
    if (at.isEmpty()) {
      throw notAStart(name);
    }
    return new StartFrom.At(at.get().toEpochMilli());
  }

  private InvalidJsonException notAStart(String name) {
    return invalid(
        name,
        "must be earliest, latest, milliseconds since 1970, a date such as 2026-01-31, or a time"
            + " with a zone such as 2026-01-31T12:00:00Z");
  }

  /** Returns a list of strings, for which a single string may stand; empty if it was not given. */
  public List<String> oneOrMoreTexts(String name) throws InvalidJsonException {
    return values.get(name) instanceof List ? texts(name) : text(name).stream().toList();
  }

  /** Returns a list of strings; empty if the field was not given. */
  public List<String> texts(String name) throws InvalidJsonException {
    Object value = values.get(name);
    if (value == null) {
      return List.of();
    }
    if (!(value instanceof List<?> elements)) {
      throw invalid(name, "must be a list of strings");
    }
    List<String> texts = new ArrayList<>();
    for (Object element : elements) {
      if (!(element instanceof String text)) {
        throw invalid(name, "must be a list of strings");
      }
      texts.add(text);
    }
    return texts;
  }

  /** Returns a list of objects, each with its own fields; empty if the field was not given. */
  public List<Fields> objects(String name, Set<String> known) throws InvalidJsonException {
    return objects(name, KnownFields.of(known));
  }

  List<Fields> objects(String name, KnownFields all) throws InvalidJsonException {
    Object value = values.get(name);
    if (value == null) {
      return List.of();
    }
    if (!(value instanceof List<?> elements)) {
      throw invalid(name, "must be a list of objects");
    }

    List<Fields> objects = new ArrayList<>();
    for (Object element : elements) {
      if (!(element instanceof Map<?, ?> members)) {
        throw invalid(name, "must be a list of objects");
      }
      Map<String, @Nullable Object> copy = new LinkedHashMap<>();
      members.forEach((key, member) -> copy.put((String) key, member));
      String elementPath = path + name + "[" + objects.size() + "].";
      objects.add(new Fields(copy, elementPath).checked(all));
    }
    return objects;
  }

  /** Returns the exception for a required field that is missing. */
  public InvalidJsonException missing(String name) {
    return InvalidJsonException.field(path + name, "\"" + path + name + "\" is required.");
  }

  /** Returns the exception for an invalid value. The rule reads like {@code must be …}. */
  public InvalidJsonException invalid(String name, String rule) {
    return InvalidJsonException.field(path + name, "\"" + path + name + "\" " + rule + ".");
  }

  private static boolean isWhole(String text) {
    int from = text.startsWith("-") ? 1 : 0;
    if (from == text.length()) {
      return false;
    }
    for (int i = from; i < text.length(); i++) {
      if (text.charAt(i) < '0' || text.charAt(i) > '9') {
        return false;
      }
    }
    return true;
  }
}
