package io.ottla.security.authorization;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All rights of one caller. What they do not allow is forbidden. Immutable.
 *
 * @param role a role, whose rights hold for everything
 * @param grants rights on some topics and groups
 */
public record Permissions(Optional<Role> role, List<Grant> grants) {
  /** The rights to do everything. */
  public static final Permissions ALL = of(Role.ADMIN);

  /** No rights. */
  public static final Permissions NONE = of(List.of());

  public Permissions {
    grants = List.copyOf(grants);
  }

  /** Returns the rights of a role. */
  public static Permissions of(Role role) {
    return new Permissions(Optional.of(role), List.of());
  }

  /** Returns the rights of these grants. */
  public static Permissions of(List<Grant> grants) {
    return new Permissions(Optional.empty(), grants);
  }

  /**
   * Reads a role, grants, or both, with spaces between them: {@code produce:orders consume:*}.
   * Throws an {@link IllegalArgumentException} that says what is wrong.
   */
  public static Permissions parse(String text) {
    return Arrays.stream(text.strip().split("\\s+"))
        .map(each -> each.indexOf(':') < 0 ? of(Role.parse(each)) : of(List.of(Grant.parse(each))))
        .reduce(NONE, Permissions::and);
  }

  /** Returns the rights of all these names together; those that are not listed have none. */
  public static Permissions ofNames(Collection<String> names, Map<String, Permissions> listed) {
    return names.stream()
        .distinct()
        .map(name -> listed.getOrDefault(name, NONE))
        .reduce(NONE, Permissions::and);
  }

  /** Returns these and the other rights together. */
  public Permissions and(Permissions other) {
    List<Grant> all = new ArrayList<>(grants);
    all.addAll(other.grants);
    return new Permissions(
        Stream.concat(role.stream(), other.role.stream()).min(Role::compareTo), all);
  }

  /** Returns whether the action is allowed on anything at all. */
  public boolean allow(Action action) {
    return allow(action, Optional.empty(), Optional.empty(), Optional.empty());
  }

  /**
   * Returns whether the action is allowed with these names together. An absent name stands for any
   * one.
   */
  public boolean allow(
      Action action, Optional<String> cluster, Optional<String> topic, Optional<String> group) {
    if (allowByRole(action)) {
      return true;
    }
    for (Grant grant : grants) {
      if (grant.covers(action, cluster, topic, group)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the action is allowed on everything. */
  public boolean allowEverywhere(Action action) {
    return allowByRole(action) || grants.stream().anyMatch(grant -> grant.coversEverything(action));
  }

  /** Returns whether a producer may use this transactional id, and so fence others that use it. */
  public boolean allowTransactionalId(String cluster, String id) {
    return allowByRole(Action.PRODUCE)
        || grants.stream()
            .anyMatch(
                grant ->
                    grant.action() == Action.PRODUCE
                        && grant.cluster().matches(cluster)
                        && grant.group().matches(id));
  }

  private boolean allowByRole(Action action) {
    return role.isPresent() && role.get().allows(action);
  }

  /** The text from which the same rights are read. */
  @Override
  public String toString() {
    return Stream.concat(role.stream().map(Role::text), grants.stream().map(Grant::toString))
        .collect(Collectors.joining(" "));
  }

  /** A set of rights on everything. A role has all rights of those that follow it. */
  public enum Role {
    /** All actions. */
    ADMIN,
    /** All actions but those on tokens. */
    OPERATOR;

    /**
     * Returns the role of that name. Throws an {@link IllegalArgumentException} if there is none.
     */
    public static Role parse(String name) {
      return Arrays.stream(values())
          .filter(role -> role.text().equals(name))
          .findAny()
          .orElseThrow(
              () ->
                  new IllegalArgumentException(
                      "a role is admin or operator, not \"" + name + "\""));
    }

    boolean allows(Action action) {
      return this == ADMIN || action != Action.ADMINISTER;
    }

    /** The name of this role in files and messages. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
