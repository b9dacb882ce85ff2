package io.ottla.broker.identity;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** The result of reading an identity file. Immutable. */
sealed interface IdentityRead<T> {
  /** Returns the path of the file. */
  Path path();

  /** Returns the value, if the file is whole. */
  Optional<T> value();

  /**
   * A whole file.
   *
   * @param isCurrent whether the file has the current format. An older build's file has no checksum
   *     and is rewritten.
   */
  record Whole<T>(Path path, T found, boolean isCurrent) implements IdentityRead<T> {
    @Override
    public Optional<T> value() {
      return Optional.of(found);
    }
  }

  /** A file that does not exist. */
  record Missing<T>(Path path) implements IdentityRead<T> {
    @Override
    public Optional<T> value() {
      return Optional.empty();
    }
  }

  /** A file that exists, but whose content cannot be trusted. */
  record Damaged<T>(Path path, String reason) implements IdentityRead<T> {
    @Override
    public Optional<T> value() {
      return Optional.empty();
    }
  }

  /** A file that cannot be read, so that nobody knows whether it exists. */
  record Unreadable<T>(Path path, IOException cause) implements IdentityRead<T> {
    @Override
    public Optional<T> value() {
      return Optional.empty();
    }
  }

  /**
   * Returns what is wrong with the file, as a clause. Returns empty if the file is whole or
   * missing.
   */
  default Optional<String> damage() {
    return switch (this) {
      case Whole<T> whole -> Optional.empty();
      case Missing<T> missing -> Optional.empty();
      case Damaged<T>(Path path, String reason) -> Optional.of(reason);
      case Unreadable<T>(Path path, IOException cause) ->
          Optional.of("it cannot be read: " + cause);
    };
  }
}
