package io.ottla.security.authorization;

import io.ottla.platform.memory.Claimant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The permissions of a principal. Anything that is not explicitly allowed is denied. Immutable.
 *
 * @param role an optional role, which applies to all resources
 * @param grants permissions on specific topics and groups
 * @param owner the identity whose producers, consumers and queues may be used. Permissions that are
 *     not yet assigned to a principal, such as those in the configuration, have {@link
 *     Owner#ANONYMOUS}
 * @param claims the value of {@code auth} in the filters of read grants; empty if there are none
 */
public record Permissions(
    Optional<Role> role, List<Grant> grants, Owner owner, Map<String, Object> claims) {
  /** Allows every action. */
  public static final Permissions ALL = of(Role.ADMIN);

  /** Allows no action. */
  public static final Permissions NONE = of(List.of());

  /** The part of a transient resource for an owner that may send or receive batches of events. */
  private static final int BULK_PERCENT = 67;

  /** The part for an owner that may only describe, register schemas, or read as an end user. */
  private static final int LIGHT_PERCENT = 25;

  public Permissions {
    grants = List.copyOf(grants);
    claims = Map.copyOf(claims);
  }

  /** Creates permissions that are not yet assigned to a principal. */
  public Permissions(Optional<Role> role, List<Grant> grants) {
    this(role, grants, Owner.ANONYMOUS, Map.of());
  }

  /** Returns permissions that consist of a role only. */
  public static Permissions of(Role role) {
    return new Permissions(Optional.of(role), List.of());
  }

  /** Returns permissions that consist of grants only. */
  public static Permissions of(List<Grant> grants) {
    return new Permissions(Optional.empty(), grants);
  }

  /**
   * Parses a whitespace-separated list of roles and grants, such as {@code produce:orders
   * consume:*}.
   *
   * @throws IllegalArgumentException if the text is malformed; the message is suitable for users
   */
  public static Permissions parse(String text) {
    return Arrays.stream(text.strip().split("\\s+"))
        .map(item -> item.indexOf(':') < 0 ? of(Role.parse(item)) : of(List.of(Grant.parse(item))))
        .reduce(NONE, Permissions::union);
  }

  /**
   * Returns the union of the permissions of the given names. Names that are not in the map are
   * ignored.
   */
  public static Permissions ofNames(
      Collection<String> names, Map<String, Permissions> permissionsByName) {
    return names.stream()
        .distinct()
        .map(name -> permissionsByName.getOrDefault(name, NONE))
        .reduce(NONE, Permissions::union);
  }

  /** Returns the union of both sets of permissions: all grants and the more privileged role. */
  public Permissions union(Permissions other) {
    List<Grant> mergedGrants = new ArrayList<>(grants);
    mergedGrants.addAll(other.grants);
    return new Permissions(
        Stream.concat(role.stream(), other.role.stream()).min(Role::compareTo),
        mergedGrants,
        owner,
        claims);
  }

  /** Returns the same role and grants for the given owner. */
  public Permissions assignedTo(Owner newOwner) {
    return new Permissions(role, grants, newOwner, claims);
  }

  /** Returns these permissions with the given claims, unless no grant has a filter to use them. */
  public Permissions withClaims(Map<String, Object> newClaims) {
    return filterNames().isEmpty() ? this : new Permissions(role, grants, owner, newClaims);
  }

  /** Returns the names of the filters that the grants refer to. */
  public List<String> filterNames() {
    return grants.stream().flatMap(grant -> grant.filter().stream()).toList();
  }

  /** Returns whether there are read grants and nothing else, as for an application's end user. */
  public boolean hasOnlyReadGrants() {
    return role.isEmpty()
        && !grants.isEmpty()
        && grants.stream().allMatch(grant -> grant.action() == Action.READ);
  }

  /** Returns whether a grant has exactly this action. */
  public boolean hasGrant(Action action) {
    return grants.stream().anyMatch(grant -> grant.action() == action);
  }

  /**
   * Returns the names of the filters that restrict reading a topic. An event may be read if any of
   * them matches, so an empty list allows none.
   *
   * @return absent if all events may be read
   */
  public Optional<List<String>> readFilters(String cluster, String topic) {
    if (roleAllows(Action.READ)) {
      return Optional.empty();
    }
    List<String> names = new ArrayList<>();
    for (Grant grant : grants) {
      if (grant.covers(Action.READ, Optional.of(cluster), Optional.of(topic))) {
        if (grant.filter().isEmpty()) {
          return Optional.empty();
        }
        names.add(grant.filter().get());
      }
    }
    return Optional.of(names);
  }

  /**
   * Returns the owner's claim to transient resources, such as memory and connections. End users
   * share one account, because anyone who can sign up for an application can have many identities.
   * For the same reason, principals without permissions count as unauthenticated.
   */
  public Claimant claimant() {
    if (isEmpty()) {
      return Claimant.UNAUTHENTICATED;
    }
    if (owner.equals(Owner.ANONYMOUS)) {
      return Claimant.UNRESTRICTED;
    }
    if (hasOnlyReadGrants()) {
      return new Claimant("end users", BULK_PERCENT, Optional.of(owner.id()));
    }
    boolean isBulk = allows(Action.PRODUCE) || allows(Action.CONSUME);
    return new Claimant(owner.id(), isBulk ? BULK_PERCENT : LIGHT_PERCENT);
  }

  /** Returns the claimant of the work that the server does for an owner, such as its webhooks. */
  public static Claimant backgroundClaimant(Owner owner) {
    return owner.equals(Owner.ANONYMOUS)
        ? Claimant.UNRESTRICTED
        : new Claimant(owner.id(), BULK_PERCENT);
  }

  /**
   * Returns whether a read or erase grant reveals the name of a topic. One with a filter does so
   * only for the topic that it names exactly, because its pattern may cover the topics of other end
   * users.
   */
  public boolean revealsTopic(String cluster, String topic) {
    return grants.stream()
        .filter(grant -> grant.filter().isEmpty() || grant.topic().text().equals(topic))
        .anyMatch(grant ->
            (grant.action() == Action.READ || grant.action() == Action.ERASE)
                && grant.covers(grant.action(), Optional.of(cluster), Optional.of(topic)));
  }

  /** Returns whether there is neither a role nor a grant. */
  public boolean isEmpty() {
    return role.isEmpty() && grants.isEmpty();
  }

  /** Returns whether the action is allowed on at least one resource. */
  public boolean allows(Action action) {
    return allows(action, Optional.empty(), Optional.empty());
  }

  /**
   * Returns whether the role or a single grant allows the action on this combination of cluster and
   * topic, for a request that involves no group. An empty name is not checked.
   */
  public boolean allows(Action action, Optional<String> cluster, Optional<String> topic) {
    if (roleAllows(action)) {
      return true;
    }
    for (Grant grant : grants) {
      if (grant.covers(action, cluster, topic)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the role or a single grant allows the action on a topic in a consumer group,
   * queue or webhook. A produce grant never does, not even to describe it.
   *
   * @param topic empty for any topic
   * @param groupOwner returns empty if the group does not exist. Called only if it decides
   */
  public boolean allowsInGroup(
      Action action,
      String cluster,
      Optional<String> topic,
      String group,
      Supplier<Optional<Owner>> groupOwner) {
    Predicate<Grant> applies =
        grant ->
            grant.action() != Action.PRODUCE && grant.covers(action, Optional.of(cluster), topic);
    return roleAllows(action) || reaches(applies, group, groupOwner);
  }

  private boolean reaches(
      Predicate<Grant> applies, String name, Supplier<Optional<Owner>> nameOwner) {
    return grants.stream().anyMatch(applies.and(grant -> grant.matchesGroup(name)))
        || (grants.stream().anyMatch(applies.and(grant -> grant.group().isEmpty()))
            && nameOwner.get().orElse(owner).equals(owner));
  }

  /**
   * Returns a grant that would allow the action in a group or transactional id, for an error.
   *
   * @param topic if empty, the only topic for which the action is granted, or else a placeholder
   */
  public String grantFor(Action action, Optional<String> topic, String name) {
    List<String> granted =
        grants.stream()
            .filter(grant -> grant.action().implies(action))
            .map(grant -> grant.topic().text())
            .distinct()
            .toList();
    String names = topic.orElse(granted.size() == 1 ? granted.getFirst() : "TOPIC") + "@" + name;
    return action.text() + (names.contains("/") ? ":*/" : ":") + names;
  }

  /**
   * Returns whether the action is allowed on all clusters and topics, except possibly the internal
   * topic. That does not include the groups of other owners.
   */
  public boolean allowsEverywhere(Action action) {
    return roleAllows(action) || grants.stream().anyMatch(grant -> grant.coversEverything(action));
  }

  /** Like {@link #allowsEverywhere}, but also in the groups and queues of all owners. */
  public boolean allowsInAllGroups(Action action) {
    return roleAllows(action)
        || grants.stream()
            .anyMatch(grant -> grant.coversEverything(action) && grant.group().isPresent());
  }

  /**
   * Returns whether a producer may use the transactional id, and thereby fence other producers that
   * use it.
   *
   * @param idOwner returns empty if the id does not exist. Called only if it decides
   */
  public boolean allowsTransactionalId(
      String cluster, String id, Supplier<Optional<Owner>> idOwner) {
    Predicate<Grant> applies =
        grant -> grant.covers(Action.PRODUCE, Optional.of(cluster), Optional.empty());
    return roleAllows(Action.PRODUCE) || reaches(applies, id, idOwner);
  }

  /** Returns whether objects of the given owner may be used: by that owner, and by operators. */
  public boolean actsFor(Owner objectOwner) {
    return owner.equals(objectOwner) || roleAllows(Action.OPERATE);
  }

  /**
   * Returns whether a queue with this name may be created, which requires a role, or a consume
   * grant with a matching group pattern other than {@code *}.
   */
  public boolean allowsNewQueue(String cluster, String name) {
    return roleAllows(Action.OPERATE)
        || grants.stream()
            .filter(grant -> grant.namesGroup(name))
            .anyMatch(
                grant -> grant.covers(Action.CONSUME, Optional.of(cluster), Optional.empty()));
  }

  /** Returns whether {@link #allowsNewQueue} is true for any cluster and name. */
  public boolean allowsSomeNewQueue() {
    return roleAllows(Action.OPERATE)
        || grants.stream()
            .anyMatch(grant -> grant.action() == Action.CONSUME && grant.namesGroups());
  }

  private boolean roleAllows(Action action) {
    return role.isPresent() && role.get().allows(action);
  }

  /** Returns the role and grants in the format that {@link #parse} accepts. */
  @Override
  public String toString() {
    return Stream.concat(role.stream().map(Role::text), grants.stream().map(Grant::toString))
        .collect(Collectors.joining(" "));
  }

  /**
   * A predefined set of permissions on all resources. Roles are declared from most to least
   * privileged, and each includes those after it.
   */
  public enum Role {
    /** All actions. */
    ADMIN,
    /** All actions except token management. */
    OPERATOR;

    /**
     * Returns the role with the given lowercase name.
     *
     * @throws IllegalArgumentException if there is no such role
     */
    public static Role parse(String name) {
      return Arrays.stream(values())
          .filter(role -> role.text().equals(name))
          .findAny()
          .orElseThrow(() ->
              new IllegalArgumentException(
                  "a role must be admin or operator, not \"" + name + "\""));
    }

    boolean allows(Action action) {
      return this == ADMIN || action != Action.ADMINISTER;
    }

    /** Returns the lowercase name that is used in files and messages. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
