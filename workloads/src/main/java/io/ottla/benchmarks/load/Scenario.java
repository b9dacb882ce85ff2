package io.ottla.benchmarks.load;

import java.util.List;

/**
 * A load profile: the number of connections, each with one request in flight, and the number of
 * events per request. Immutable.
 */
public record Scenario(String name, int connections, int eventsPerRequest) {
  /** The standard scenarios, for which the project's performance goals are defined. */
  public static final List<Scenario> ALL =
      List.of(
          new Scenario("single-16", 16, 1),
          new Scenario("single-64", 64, 1),
          new Scenario("single-256", 256, 1),
          new Scenario("batch-500", 8, 500));

  public Scenario {
    if (connections < 1 || eventsPerRequest < 1) {
      throw new IllegalArgumentException(
          "a scenario needs at least one connection and one event per request");
    }
  }

  /**
   * Parses the name of a standard scenario, or {@code <connections>x<events per request>}.
   *
   * @throws IllegalArgumentException if the text is neither
   */
  public static Scenario parse(String text) {
    for (Scenario scenario : ALL) {
      if (scenario.name.equals(text)) {
        return scenario;
      }
    }
    int separator = text.indexOf('x');
    if (separator <= 0 || separator == text.length() - 1) {
      throw new IllegalArgumentException(
          "unknown scenario \""
              + text
              + "\": use a standard name or CONNECTIONSxEVENTS, such as 32x100");
    }
    return new Scenario(
        text,
        Integer.parseInt(text.substring(0, separator)),
        Integer.parseInt(text.substring(separator + 1)));
  }
}
