package io.ottla.state.metadata;

import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The texts that a {@link TopicSetting} accepts, and the value that each stands for. All bounds are
 * inclusive. Immutable.
 *
 * @param rule the constraint on the text, phrased to follow the setting's name in an error message
 * @param parser returns the value of a text, or empty if the text violates the rule
 * @param <T> the type of the value
 */
record SettingFormat<T>(SettingType type, String rule, Function<String, Optional<T>> parser) {
  static SettingFormat<Boolean> bool() {
    return new SettingFormat<>(
        SettingType.BOOLEAN,
        "must be true or false",
        text ->
            text.equalsIgnoreCase("true") || text.equalsIgnoreCase("false")
                ? Optional.of(Boolean.valueOf(text))
                : Optional.empty());
  }

  /** Accepts any text as a value of the given type. */
  static SettingFormat<String> any(SettingType type) {
    return new SettingFormat<>(type, "must be a string", Optional::of);
  }

  /** Accepts the keys of a map, and returns their values. */
  static <T> SettingFormat<T> oneOf(Map<String, T> choices) {
    return new SettingFormat<>(
        SettingType.STRING,
        "must be one of " + String.join(", ", new TreeSet<>(choices.keySet())),
        text -> Optional.ofNullable(choices.get(text)));
  }

  static SettingFormat<Long> intFrom(long min) {
    return intBetween(min, Integer.MAX_VALUE);
  }

  static SettingFormat<Long> intBetween(long min, long max) {
    return number(SettingType.INT, Long::valueOf)
        .where(n -> n >= min && n <= max, "must be an integer from " + min + " to " + max);
  }

  static SettingFormat<Long> anyLong() {
    return number(SettingType.LONG, Long::valueOf);
  }

  static SettingFormat<Long> longFrom(long min) {
    return anyLong().where(n -> n >= min, "must be an integer of at least " + min);
  }

  static SettingFormat<Double> fraction() {
    return number(SettingType.DOUBLE, Double::valueOf)
        .where(n -> n >= 0 && n <= 1, "must be a number from 0 to 1");
  }

  private static <T> SettingFormat<T> number(SettingType type, Function<String, T> parser) {
    return new SettingFormat<>(
        type,
        type == SettingType.DOUBLE ? "must be a number" : "must be an integer",
        text -> {
          try {
            return Optional.of(parser.apply(text));
          } catch (NumberFormatException e) {
            return Optional.empty();
          }
        });
  }

  /** Returns a format that accepts fewer values. The new rule must describe all constraints. */
  SettingFormat<T> where(Predicate<T> isValid, String newRule) {
    return new SettingFormat<>(type, newRule, text -> parser.apply(text).filter(isValid));
  }

  /** Returns a format that accepts the same texts, and converts their values. */
  <U> SettingFormat<U> map(Function<T, U> conversion) {
    return new SettingFormat<>(type, rule, text -> parser.apply(text).map(conversion));
  }
}
