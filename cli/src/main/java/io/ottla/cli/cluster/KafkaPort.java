package io.ottla.cli.cluster;

import io.ottla.cli.terminal.CommandFailure;
import java.util.Optional;

/** Parses the value of {@code --kafka-port}. */
final class KafkaPort {
  private KafkaPort() {}

  /** Returns the first broker's port, or empty for {@code off}. */
  static Optional<Integer> parse(String value) {
    if (value.equals("off")) {
      return Optional.empty();
    }
    if (!value.matches("[0-9]{1,5}")) {
      throw CommandFailure.usage("--kafka-port must be a port number, 0 or off, not " + value);
    }
    return Optional.of(Integer.parseInt(value));
  }
}
