package io.ottla.access.right;

import java.util.Arrays;
import java.util.Locale;

/** A set of rights on everything. A role has all rights of those that follow it. */
public enum Role {
  /** All actions. */
  ADMIN,
  /** All actions but those on tokens. */
  OPERATOR;

  /** Returns the role of that name. Throws an {@link IllegalArgumentException} if there is none. */
  public static Role parse(String name) {
    return Arrays.stream(values())
        .filter(role -> role.text().equals(name))
        .findAny()
        .orElseThrow(
            () ->
                new IllegalArgumentException("a role is admin or operator, not \"" + name + "\""));
  }

  boolean allows(Action action) {
    return this == ADMIN || action != Action.ADMINISTER;
  }

  /** The name of this role in files and messages. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
