package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicMember.AwaitedAnswer;
import io.ottla.state.group.classic.ClassicReply.Peer;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The members of a classic group by their ids, and what they have in common. One owner. */
final class ClassicMembers {
  private final Map<String, ClassicMember> byId = new LinkedHashMap<>();

  Collection<ClassicMember> all() {
    return Collections.unmodifiableCollection(byId.values());
  }

  boolean isEmpty() {
    return byId.isEmpty();
  }

  int size() {
    return byId.size();
  }

  boolean has(String id) {
    return byId.containsKey(id);
  }

  Optional<ClassicMember> find(String id) {
    return Optional.ofNullable(byId.get(id));
  }

  /** Returns the member with this id, which must be there. */
  ClassicMember get(String id) {
    ClassicMember member = byId.get(id);
    if (member == null) {
      throw new IllegalStateException("no member " + id);
    }
    return member;
  }

  /** Returns the member that has an instance id now. */
  Optional<ClassicMember> ofInstance(String instanceId) {
    return byId.values().stream()
        .filter(member -> member.instanceId().filter(instanceId::equals).isPresent())
        .findFirst();
  }

  void add(ClassicMember member) {
    byId.put(member.id(), member);
  }

  /** Removes a member, and returns it; null if there is none. */
  @Nullable ClassicMember remove(String id) {
    return byId.remove(id);
  }

  /** Removes the members that have not joined again, except for static ones. */
  void removeAbsent() {
    byId.values().removeIf(m -> !m.waitsFor(AwaitedAnswer.JOIN) && m.instanceId().isEmpty());
  }

  /** Returns the member that came first of those that wait to join. */
  Optional<ClassicMember> firstJoined() {
    return byId.values().stream().filter(member -> member.waitsFor(AwaitedAnswer.JOIN)).findFirst();
  }

  boolean allJoined() {
    return byId.values().stream().allMatch(member -> member.waitsFor(AwaitedAnswer.JOIN));
  }

  /** Returns a refusal if the caller is not a member, or no longer the one of its instance id. */
  Optional<ClassicGroupError> refusal(RequestingMember caller) {
    Optional<ClassicMember> holder = caller.instanceId().flatMap(this::ofInstance);
    if (holder.isPresent() && !holder.get().id().equals(caller.memberId())) {
      return Optional.of(ClassicGroupError.FENCED_INSTANCE);
    }
    boolean isKnown = caller.instanceId().isPresent() ? holder.isPresent() : has(caller.memberId());
    return isKnown ? Optional.empty() : Optional.of(ClassicGroupError.UNKNOWN_MEMBER);
  }

  /**
   * Returns whether the request has a protocol that all other members support.
   *
   * @param type the type of the present members' protocols
   */
  boolean agree(ClassicRequest.Join request, String type) {
    List<ClassicMember> others =
        byId.values().stream()
            .filter(member -> !member.id().equals(request.caller().memberId()))
            .filter(
                member ->
                    member.instanceId().isEmpty()
                        || !member.instanceId().equals(request.caller().instanceId()))
            .toList();
    return !request.protocolType().isEmpty()
        && (others.isEmpty() || request.protocolType().equals(type))
        && request.protocols().stream()
            .anyMatch(one -> others.stream().allMatch(other -> other.supports(one.name())));
  }

  /** Returns the protocol that all members support and most of them prefer. */
  String commonProtocol() {
    List<String> common =
        byId.values().iterator().next().protocols().stream()
            .map(ClassicRequest.Protocol::name)
            .filter(one -> byId.values().stream().allMatch(member -> member.supports(one)))
            .toList();
    Map<String, Integer> votes = new LinkedHashMap<>();
    for (ClassicMember member : byId.values()) {
      member.protocols().stream()
          .map(ClassicRequest.Protocol::name)
          .filter(common::contains)
          .findFirst()
          .ifPresent(one -> votes.merge(one, 1, Integer::sum));
    }
    return votes.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .orElseThrow(() -> new IllegalStateException("no common protocol"))
        .getKey();
  }

  /** Returns all members as the leader gets to know them. */
  List<Peer> peers(String protocol) {
    return byId.values().stream()
        .map(member -> new Peer(member.id(), member.instanceId(), member.metadata(protocol)))
        .toList();
  }

  /** Returns the longest time that a member takes to join again, in milliseconds. */
  long rebalanceTimeoutMs() {
    return byId.values().stream()
        .mapToLong(member -> member.client().rebalanceTimeoutMs())
        .max()
        .orElse(0);
  }

  long heapBytes() {
    return byId.values().stream().mapToLong(ClassicMember::heapBytes).sum();
  }
}
