package io.ottla.kafka.handler.topic;

import java.util.function.Function;

/** The types of Kafka's settings, with the codes that clients know. */
enum SettingType {
  BOOLEAN(1, "true or false"),
  STRING(2, "a text"),
  INT(3, "a whole number"),
  LONG(5, "a whole number"),
  DOUBLE(6, "a number"),
  LIST(7, "a list with commas");

  private final byte code;
  private final String form;

  SettingType(int code, String form) {
    this.code = (byte) code;
    this.form = form;
  }

  /** Returns the code in descriptions of settings. */
  byte code() {
    return code;
  }

  /** Returns what a value of this type looks like, for messages. */
  String form() {
    return form;
  }

  /** Returns whether a text is a value of this type. */
  boolean accepts(String value) {
    return switch (this) {
      case BOOLEAN -> value.equalsIgnoreCase("true") || value.equalsIgnoreCase("false");
      case STRING, LIST -> true;
      case INT -> isNumber(value, Integer::valueOf);
      case LONG -> isNumber(value, Long::valueOf);
      case DOUBLE -> isNumber(value, Double::valueOf);
    };
  }

  private static boolean isNumber(String value, Function<String, Number> read) {
    try {
      return read.apply(value) != null;
    } catch (NumberFormatException e) {
      return false;
    }
  }
}
