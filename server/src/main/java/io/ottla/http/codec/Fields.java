package io.ottla.http.codec;

import static java.util.stream.Collectors.joining;

import io.ottla.cluster.api.TextKeys;
import io.ottla.content.filter.Filter;
import io.ottla.http.json.IsoTime;
import io.ottla.http.json.Json;
import io.ottla.http.json.JsonTree;
import io.ottla.http.json.KnownFields;
import io.ottla.platform.json.JsonScanner.ScanResult;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.yaml.YamlNode;
import io.ottla.state.group.model.StartFrom;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a request, merged from its query string and its JSON body. Each field must be known
 * and occur only once. The accessors throw {@link ServiceException} if a value has the wrong type
 * or is out of range. A JSON {@code null} is treated as absent. Query parameters are converted to
 * the requested type. Immutable.
 */
public final class Fields {
  /**
   * The highest partition number accepted when parsing. It exceeds that of any topic, so that the
   * topic's own check can report the actual range.
   */
  static final int MAX_PARTITION = 1_000_000;

  private static final int MAX_WAIT_MS = 60_000;

  /** Caps the requested wait below 60 seconds, a common request timeout of proxies. */
  private static final int MAX_EFFECTIVE_WAIT_MS = 55_000;

  private static final int MAX_DIGITS = 18;
  private static final int MAX_NUMBER_CHARS = 40;
  private static final Pattern NUMBER = Pattern.compile("-?[0-9]+(\\.[0-9]+)?([eE][+-]?[0-9]+)?");

  private final Map<String, @Nullable Object> values;
  private final String path;

  /** Names of the fields that are explicitly null. They are not in {@code values}. */
  private final Set<String> nullFields = new HashSet<>();

  /** Whether the untyped values are from YAML, which has more spellings of booleans. */
  private boolean isYaml;

  /** An untyped query parameter value. */
  private record QueryText(String text) {}

  private Fields(Map<String, @Nullable Object> values, String path) {
    this.values = values;
    this.path = path;
  }

  /**
   * Parses the query parameters and {@code body[0, lengthBytes)}, which may be empty.
   *
   * @param knownFields the allowed field names
   * @param memory is charged for the parsed body
   * @throws ServiceException if the body is malformed, a field is unknown or duplicated, or memory
   *     is lacking
   */
  public static Fields read(
      Map<String, String> query,
      byte[] body,
      int lengthBytes,
      KnownFields knownFields,
      MemoryReservation memory) {
    Map<String, @Nullable Object> values = new LinkedHashMap<>();
    for (Map.Entry<String, String> parameter : query.entrySet()) {
      values.put(parameter.getKey(), new QueryText(parameter.getValue()));
    }
    if (lengthBytes > 0) {
      for (Map.Entry<String, @Nullable Object> member :
          JsonTree.readObject(body, lengthBytes, knownFields, memory).entrySet()) {
        if (values.containsKey(member.getKey())) {
          throw ProduceBody.duplicateField(member.getKey());
        }
        values.put(member.getKey(), member.getValue());
      }
    }
    return new Fields(values, "").validate(knownFields);
  }

  /**
   * Returns fields whose strings are converted to the requested type, like query parameters.
   *
   * @param members strings, and lists and maps of strings
   * @throws ServiceException if a field is unknown
   */
  public static Fields ofUntyped(Map<String, ?> members, KnownFields knownFields) {
    Map<String, @Nullable Object> values = new LinkedHashMap<>();
    members.forEach((name, value) ->
        values.put(name, value instanceof String text ? new QueryText(text) : value));
    return new Fields(values, "").validate(knownFields);
  }

  /** Like {@link #ofUntyped}, for a mapping in YAML. */
  public static Fields ofYaml(Map<String, ?> members, KnownFields knownFields) {
    Fields fields = ofUntyped(members, knownFields);
    fields.isYaml = true;
    return fields;
  }

  private Fields validate(KnownFields knownFields) {
    for (String name : values.keySet()) {
      if (!knownFields.contains(name)) {
        throw knownFields.unknownField(path, name);
      }
    }
    values.forEach((name, value) -> {
      if (value == null) {
        nullFields.add(name);
      }
    });
    values.keySet().removeAll(nullFields);
    return this;
  }

  /**
   * Returns whether the field is explicitly {@code null}, for the few fields where that differs
   * from absent.
   */
  public boolean isNull(String name) {
    return nullFields.contains(name);
  }

  /**
   * Rejects an explicit {@code null} in the fields that select what a request changes. Treating it
   * as absent would select more than the client intended.
   */
  public void rejectNull(String... selectors) {
    for (String name : selectors) {
      if (isNull(name)) {
        throw invalid(name, "must not be null");
      }
    }
  }

  /** Returns whether the field is present and not null. */
  public boolean has(String name) {
    return values.containsKey(name);
  }

  /** Like {@link #has}, but false for an empty list, which some clients send for an unset one. */
  public boolean hasNonEmpty(String name) {
    return has(name) && !List.of().equals(values.get(name));
  }

  /** Returns a required string field. */
  public String requiredText(String name) {
    Optional<String> text = text(name);
    if (text.isEmpty()) {
      throw missing(name);
    }
    return text.get();
  }

  /** Returns a string field, or empty if it is absent. */
  public Optional<String> text(String name) {
    return switch (values.get(name)) {
      case null -> Optional.empty();
      case String text -> Optional.of(text);
      case QueryText(String text) -> Optional.of(text);
      default -> throw invalid(name, "must be a string");
    };
  }

  /**
   * Returns the text of a {@linkplain KnownFields#withJsonField JSON field}, or empty if it is
   * absent or null. An untyped value is itself the text.
   */
  public Optional<String> json(String name) {
    String text =
        switch (values.get(name)) {
          case null -> "null";
          case JsonTree.JsonText(String json) -> json;
          case QueryText(String json) -> json.strip();
          default -> "";
        };
    if (text.equals("null")) {
      return Optional.empty();
    }
    byte[] bytes = Utf8.encode(text, name);
    ScanResult scan = Json.scanEmbeddable(bytes, 0, bytes.length);
    if (scan == ScanResult.NOT_JSON || scan == ScanResult.UNPAIRED_SURROGATE) {
      throw invalid(name, "must be JSON; in a manifest, quote it, as in '{\"report\": 1}'");
    }
    return Optional.of(text);
  }

  /**
   * Returns an integer field from {@code min} to {@code max} inclusive, or empty if it is absent.
   */
  public OptionalInt integer(String name, int min, int max) {
    OptionalLong number = longInteger(name, min, max);
    return number.isEmpty()
        ? OptionalInt.empty()
        : OptionalInt.of(Math.toIntExact(number.getAsLong()));
  }

  /**
   * Returns an integer field from {@code min} to {@code max} inclusive, or empty if it is absent.
   */
  public OptionalLong longInteger(String name, long min, long max) {
    String digits =
        switch (values.get(name)) {
          case null -> null;
          case JsonTree.NumberLiteral(String text, boolean isInteger) when isInteger -> text;
          case QueryText(String text) when isInteger(text) -> text;
          default -> throw invalid(name, "must be an integer");
        };
    if (digits == null) {
      return OptionalLong.empty();
    }
    long number = digits.length() > MAX_DIGITS ? Long.MIN_VALUE : Long.parseLong(digits);
    if (number < min || number > max || digits.length() > MAX_DIGITS) {
      throw invalid(
          name,
          max == Long.MAX_VALUE
              ? "must be an integer of at least " + min
              : "must be from " + min + " to " + max);
    }
    return OptionalLong.of(number);
  }

  /** Returns the {@code id} field that selects a published event, or empty if it is absent. */
  public Optional<String> eventId() {
    if (hasText("id", "")) {
      throw invalid("id", "must not be empty");
    }
    return text("id");
  }

  /**
   * Returns the stored bytes of the key that {@code key} or {@code key_base64} names, or empty if
   * both are absent.
   */
  public Optional<ByteBuffer> key() {
    if (!has("key_base64")) {
      return has("key")
          ? Optional.of(ByteBuffer.wrap(Utf8.encode(requiredText("key"), "key")))
          : Optional.empty();
    }
    if (has("key")) {
      throw invalid("key_base64", "cannot be combined with \"key\"");
    }
    try {
      return Optional.of(ByteBuffer.wrap(Base64.getDecoder().decode(requiredText("key_base64"))));
    } catch (IllegalArgumentException e) {
      throw invalid("key_base64", "must be Base64");
    }
  }

  /** Returns whether {@code key} is text that no schema can have encoded; see {@link TextKeys}. */
  public boolean hasPlainTextKey() {
    return text("key").filter(TextKeys::isPlain).isPresent();
  }

  /** Returns the {@code partition} field, or empty if it is absent. */
  public OptionalInt partition() {
    return integer("partition", 0, MAX_PARTITION);
  }

  /** Returns whether a field is present and is exactly the given string. */
  public boolean hasText(String name, String text) {
    Object value = values.get(name);
    return text.equals(value) || new QueryText(text).equals(value);
  }

  /** Compiles the {@code filter} field. The value is empty if the field is absent. */
  public Optional<Filter> filter() {
    return Filter.compileIfPresent(text("filter"));
  }

  /** Returns the {@code wait_ms} field, capped at 55 seconds, or zero if it is absent. */
  public Duration maxWait() {
    return Duration.ofMillis(
        Math.min(integer("wait_ms", 0, MAX_WAIT_MS).orElse(0), MAX_EFFECTIVE_WAIT_MS));
  }

  /** Returns a finite numeric field, or empty if it is absent. */
  public OptionalDouble number(String name) {
    String text =
        switch (values.get(name)) {
          case null -> null;
          case JsonTree.NumberLiteral(String literal, boolean isInteger) -> literal;
          case QueryText(String literal) when NUMBER.matcher(literal).matches() -> literal;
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

  /** Returns a boolean field, or empty if it is absent. */
  public Optional<Boolean> bool(String name) {
    return switch (values.get(name)) {
      case null -> Optional.empty();
      case Boolean value -> Optional.of(value);
      case QueryText(String text) when isYaml && YamlNode.booleanOf(text).isPresent() ->
          YamlNode.booleanOf(text);
      case QueryText(String text) when text.equals("true") -> Optional.of(true);
      case QueryText(String text) when text.equals("false") -> Optional.of(false);
      default -> throw invalid(name, "must be true or false");
    };
  }

  /** Returns the constant that a string names, or empty if the field is absent. */
  public <T> Optional<T> oneOf(String name, T[] allowed, Function<T, String> toText) {
    Optional<String> value = text(name);
    if (value.isEmpty()) {
      return Optional.empty();
    }
    for (T candidate : allowed) {
      if (toText.apply(candidate).equals(value.get())) {
        return Optional.of(candidate);
      }
    }
    throw invalid(
        name, "must be " + Arrays.stream(allowed).map(toText).sorted().collect(joining(" or ")));
  }

  /**
   * Returns a start position, or empty if it is absent. Accepts {@code earliest}, {@code latest},
   * milliseconds since the epoch, or an ISO 8601 date or time.
   */
  public Optional<StartFrom> startFrom(String name) {
    return switch (values.get(name)) {
      case null -> Optional.empty();
      case JsonTree.NumberLiteral(String text, boolean isInteger) when isInteger ->
          Optional.of(parseStart(name, text));
      case String text -> Optional.of(parseStart(name, text));
      case QueryText(String text) -> Optional.of(parseStart(name, text));
      default -> throw invalidStart(name);
    };
  }

  /**
   * Parses the ISO 8601 date or time of a field into milliseconds since the epoch. An earlier time
   * than the epoch becomes 0.
   */
  public static long parseTimeMs(String name, String text) {
    Optional<Instant> time = IsoTime.parse(text);
    if (time.isEmpty()) {
      throw ServiceException.invalid(
          name, "\"" + name + "\" must be a time with a zone, such as 2026-01-31T12:00:00Z.");
    }
    return Math.max(0, time.get().toEpochMilli());
  }

  private StartFrom parseStart(String name, String text) {
    if (text.equals("earliest")) {
      return new StartFrom.Earliest();
    }
    if (text.equals("latest")) {
      return new StartFrom.Latest();
    }
    if (isInteger(text) && text.length() <= MAX_DIGITS && text.charAt(0) != '-') {
      return new StartFrom.At(Long.parseLong(text));
    }
    Optional<Instant> instant = IsoTime.parse(text);
    if (instant.isEmpty()) {
      throw invalidStart(name);
    }
    return new StartFrom.At(instant.get().toEpochMilli());
  }

  private ServiceException invalidStart(String name) {
    return invalid(
        name,
        "must be earliest, latest, milliseconds since the epoch, a date such as 2026-01-31, or a"
            + " time with a zone such as 2026-01-31T12:00:00Z");
  }

  /** Returns a field that is either a string or a list of strings; empty if it is absent. */
  public List<String> oneOrMoreTexts(String name) {
    return values.get(name) instanceof List ? texts(name) : text(name).stream().toList();
  }

  /** Returns a list of strings; empty if the field is absent. */
  public List<String> texts(String name) {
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

  /** Returns a list of positive integers of up to nine digits; empty if the field is absent. */
  public List<Integer> ids(String name) {
    Object value = values.get(name);
    if (value == null) {
      return List.of();
    }
    if (!(value instanceof List<?> elements)) {
      throw invalid(name, "must be a list of positive integers");
    }
    List<Integer> ids = new ArrayList<>();
    for (Object element : elements) {
      if (!(element instanceof JsonTree.NumberLiteral(String text, _))
          || !text.matches("[1-9][0-9]{0,8}")) {
        throw invalid(name, "must be a list of positive integers");
      }
      ids.add(Integer.parseInt(text));
    }
    return ids;
  }

  /**
   * Returns a list of objects, each validated against {@code knownFields}; empty if the field is
   * absent.
   */
  public List<Fields> objects(String name, Set<String> knownFields) {
    return objects(name, KnownFields.of(knownFields));
  }

  /** Like {@link #objects(String, Set)}, with hints for unknown fields. */
  public List<Fields> objects(String name, KnownFields knownFields) {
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
      objects.add(nested(members, name + "[" + objects.size() + "]", knownFields));
    }
    return objects;
  }

  /** Returns an object, validated against {@code knownFields}; empty if the field is absent. */
  public Optional<Fields> object(String name, Set<String> knownFields) {
    return Optional.ofNullable(values.get(name))
        .map(value -> {
          if (!(value instanceof Map<?, ?> members)) {
            throw invalid(name, "must be an object");
          }
          return nested(members, name, KnownFields.of(knownFields));
        });
  }

  private Fields nested(Map<?, ?> members, String name, KnownFields knownFields) {
    Map<String, @Nullable Object> copy = new LinkedHashMap<>();
    members.forEach((key, member) ->
        copy.put(
            (String) key, isYaml && member instanceof String text ? new QueryText(text) : member));
    return new Fields(copy, path + name + ".").validate(knownFields);
  }

  /**
   * Returns the members of an object whose values are strings, numbers or booleans, each as text. A
   * null member has an empty value. The map is empty if the field is absent.
   */
  public Map<String, Optional<String>> scalars(String name) {
    if (!(values.getOrDefault(name, Map.of()) instanceof Map<?, ?> members)) {
      throw invalid(name, "must be an object");
    }
    Map<String, Optional<String>> scalars = new LinkedHashMap<>();
    for (Map.Entry<?, ?> member : members.entrySet()) {
      Optional<String> value =
          switch (member.getValue()) {
            case null -> Optional.empty();
            case String text -> Optional.of(text);
            case JsonTree.NumberLiteral number -> Optional.of(number.text());
            case Boolean flag -> Optional.of(flag.toString());
            default ->
                throw invalid(name, "must contain only strings, numbers, booleans and nulls");
          };
      scalars.put((String) member.getKey(), value);
    }
    return scalars;
  }

  /** Returns the exception for a required field that is missing. */
  public ServiceException missing(String name) {
    return ServiceException.invalid(path + name, "\"" + path + name + "\" is required.");
  }

  /**
   * Returns the exception for an invalid value.
   *
   * @param rule the message after the field name, such as {@code must be a string}
   */
  public ServiceException invalid(String name, String rule) {
    return ServiceException.invalid(path + name, "\"" + path + name + "\" " + rule + ".");
  }

  private static boolean isInteger(String text) {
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
