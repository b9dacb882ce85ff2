package io.ottla.security.authorization;

import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The unused names of groups, queues, webhooks and transactional ids that a grant without {@code @}
 * cannot take. A grant reserves the names that its pattern matches, unless that is {@code *}.
 * Otherwise, whoever came first could commit offsets for the intended user. Thread-safe.
 *
 * <p>A reserved name counts as belonging to {@link Owner#ANONYMOUS}, which no client is when
 * authentication is enabled.
 *
 * @param issued supplies the permissions of all tokens, and those in the configuration. Must not
 *     block
 */
public record NameReservations(Supplier<Stream<Permissions>> issued) {
  public static final NameReservations NONE = new NameReservations(Stream::empty);

  /** Returns the owner of an unused group, queue or webhook name, or empty if it is free. */
  public Optional<Owner> ownerOfGroup(String cluster, String name, Permissions caller) {
    return ownerOf(Set.of(Action.CONSUME, Action.MANAGE_WEBHOOK), cluster, name, caller);
  }

  /** Returns the owner of an unused transactional id, or empty if it is free. */
  public Optional<Owner> ownerOfTransactionalId(String cluster, String id, Permissions caller) {
    return ownerOf(Set.of(Action.PRODUCE), cluster, id, caller);
  }

  private Optional<Owner> ownerOf(
      Set<Action> actions, String cluster, String name, Permissions caller) {
    boolean isReserved =
        reserves(issued.get(), actions, cluster, name)
            && !reserves(Stream.of(caller), actions, cluster, name);
    return isReserved ? Optional.of(Owner.ANONYMOUS) : Optional.empty();
  }

  private static boolean reserves(
      Stream<Permissions> permissions, Set<Action> actions, String cluster, String name) {
    return permissions
        .flatMap(each -> each.grants().stream())
        .filter(grant -> actions.contains(grant.action()) && grant.cluster().matches(cluster))
        .anyMatch(grant -> grant.namesGroup(name));
  }
}
