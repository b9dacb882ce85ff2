package io.ottla.platform.quantity;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Parses and formats quantities that consist of an integer and a unit, such as {@code 512MiB}.
 * Immutable.
 *
 * @param units the units, from largest to smallest
 */
public record Units(List<Unit> units) {
  /** The units of sizes, in bytes. */
  public static final Units SIZES =
      new Units(
          List.of(
              new Unit("TiB", 1L << 40),
              new Unit("GiB", 1L << 30),
              new Unit("MiB", 1L << 20),
              new Unit("KiB", 1L << 10),
              new Unit("B", 1)));

  /** The units of durations, in milliseconds. */
  public static final Units DURATIONS =
      new Units(
          List.of(
              new Unit("d", 86_400_000),
              new Unit("h", 3_600_000),
              new Unit("m", 60_000),
              new Unit("s", 1_000),
              new Unit("ms", 1)));

  private static final Pattern QUANTITY = Pattern.compile("([0-9]{1,18})([A-Za-z]+)");

  /**
   * A unit suffix and its multiplier.
   *
   * @param size the unit's size as a multiple of the smallest unit
   */
  public record Unit(String name, long size) {}

  /**
   * Parses a quantity and converts it to the smallest unit.
   *
   * @throws IllegalArgumentException if the text is malformed, has an unknown unit or overflows
   */
  public long parse(String text) {
    Matcher matcher = QUANTITY.matcher(text);
    if (matcher.matches()) {
      long number = Long.parseLong(matcher.group(1));
      for (Unit unit : units) {
        if (unit.name().equals(matcher.group(2)) && number <= Long.MAX_VALUE / unit.size()) {
          return number * unit.size();
        }
      }
    }
    throw new IllegalArgumentException("invalid quantity: " + text);
  }

  /** Formats a quantity in the largest unit that divides it evenly. */
  public String format(long quantity) {
    for (Unit unit : units) {
      if (quantity >= unit.size() && quantity % unit.size() == 0) {
        return quantity / unit.size() + unit.name();
      }
    }
    return quantity + units.getLast().name();
  }

  /** Returns the names of the units, from the smallest to the largest. */
  public String names() {
    return units.reversed().stream().map(Unit::name).collect(Collectors.joining(", "));
  }
}
