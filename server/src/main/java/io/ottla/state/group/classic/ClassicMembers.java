package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicMember.AwaitedResponse;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupReply.MemberMetadata;
import io.ottla.state.group.model.TopicLists;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The members of a classic group, keyed by member id and in join order. Not thread-safe. */
final class ClassicMembers {
  private final Map<String, ClassicMember> byId = new LinkedHashMap<>();

  /** The static members. One LeaveGroup request can look up tens of thousands of instance ids. */
  private final Map<String, ClassicMember> byInstanceId = new HashMap<>();

  Collection<ClassicMember> all() {
    return Collections.unmodifiableCollection(byId.values());
  }

  boolean isEmpty() {
    return byId.isEmpty();
  }

  int size() {
    return byId.size();
  }

  boolean contains(String id) {
    return byId.containsKey(id);
  }

  Optional<ClassicMember> find(String id) {
    return Optional.ofNullable(byId.get(id));
  }

  /**
   * Returns the member with the given id.
   *
   * @throws IllegalStateException if there is none
   */
  ClassicMember get(String id) {
    ClassicMember member = byId.get(id);
    if (member == null) {
      throw new IllegalStateException("unknown member: " + id);
    }
    return member;
  }

  /** Returns the static member that currently holds the instance id. */
  Optional<ClassicMember> findByInstanceId(String instanceId) {
    return Optional.ofNullable(byInstanceId.get(instanceId));
  }

  void add(ClassicMember member) {
    byId.put(member.id(), member);
    member.instanceId().ifPresent(instanceId -> byInstanceId.put(instanceId, member));
  }

  /** Removes and returns a member, or returns null if there is none. */
  @Nullable ClassicMember remove(String id) {
    find(id).flatMap(ClassicMember::instanceId).ifPresent(byInstanceId::remove);
    return byId.remove(id);
  }

  /** Removes the members that have not rejoined, except for static members. */
  void removeUnjoinedDynamicMembers() {
    byId.values()
        .removeIf(
            member -> !member.isAwaiting(AwaitedResponse.JOIN) && member.instanceId().isEmpty());
  }

  /** Returns the oldest member that is waiting for a JoinGroup response. */
  Optional<ClassicMember> firstJoined() {
    return byId.values().stream()
        .filter(member -> member.isAwaiting(AwaitedResponse.JOIN))
        .findFirst();
  }

  boolean allJoined() {
    return byId.values().stream().allMatch(member -> member.isAwaiting(AwaitedResponse.JOIN));
  }

  /** Returns an error if the member is unknown, or another member now holds its instance id. */
  Optional<KafkaGroupError> validateMember(RequestingMember requester) {
    Optional<ClassicMember> staticMember = requester.instanceId().flatMap(this::findByInstanceId);
    if (staticMember.isPresent() && !staticMember.get().id().equals(requester.memberId())) {
      return Optional.of(KafkaGroupError.FENCED_INSTANCE);
    }
    boolean isKnown =
        requester.instanceId().isPresent()
            ? staticMember.isPresent()
            : contains(requester.memberId());
    return isKnown ? Optional.empty() : Optional.of(KafkaGroupError.UNKNOWN_MEMBER);
  }

  /**
   * Returns whether the request has the group's protocol type, not too many protocols, and one that
   * all other members support.
   *
   * @param protocolType the protocol type of the current members
   */
  boolean isCompatible(ClassicRequest.Join request, String protocolType) {
    List<ClassicMember> others =
        byId.values().stream()
            .filter(member -> !member.id().equals(request.member().memberId()))
            .filter(member ->
                member.instanceId().isEmpty()
                    || !member.instanceId().equals(request.member().instanceId()))
            .toList();
    return !request.protocolType().isEmpty()
        && request.protocols().size() <= ClassicLimits.MAX_PROTOCOLS
        && (others.isEmpty() || request.protocolType().equals(protocolType))
        && request.protocols().stream()
            .anyMatch(
                protocol -> others.stream().allMatch(other -> other.supports(protocol.name())));
  }

  /**
   * Selects the group's protocol by vote. Each member votes for its preferred protocol among those
   * that all members support.
   */
  String selectProtocol() {
    List<String> candidates =
        byId.values().iterator().next().protocols().stream()
            .map(Protocol::name)
            .filter(
                protocol -> byId.values().stream().allMatch(member -> member.supports(protocol)))
            .toList();
    Map<String, Integer> votes = new LinkedHashMap<>();
    for (ClassicMember member : byId.values()) {
      member.protocols().stream()
          .map(Protocol::name)
          .filter(candidates::contains)
          .findFirst()
          .ifPresent(protocol -> votes.merge(protocol, 1, Integer::sum));
    }
    return votes.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .orElseThrow(() -> new IllegalStateException("no common protocol"))
        .getKey();
  }

  /** Returns the member list for the leader's JoinGroup response. */
  List<MemberMetadata> memberMetadata(String protocol) {
    return byId.values().stream()
        .map(member ->
            new MemberMetadata(member.id(), member.instanceId(), member.metadata(protocol)))
        .toList();
  }

  /** Returns the maximum rebalance timeout of all members, or 0 if there are none. */
  long rebalanceTimeoutMs() {
    return byId.values().stream()
        .mapToLong(member -> member.client().rebalanceTimeoutMs())
        .max()
        .orElse(0);
  }

  /** Returns the protocols with the instances of their lists of topics that members already use. */
  List<Protocol> share(List<Protocol> protocols) {
    TopicLists lists = topicListsOf(byId.values());
    return protocols.stream()
        .map(protocol -> new Protocol(protocol.name(), protocol.metadata().sharedThrough(lists)))
        .toList();
  }

  static TopicLists topicListsOf(Collection<ClassicMember> members) {
    TopicLists lists = new TopicLists();
    for (ClassicMember member : members) {
      member.protocols().forEach(protocol -> lists.share(protocol.topics()));
    }
    return lists;
  }

  static long heapBytes(TopicLists lists) {
    return lists.distinct().stream()
        .flatMap(List::stream)
        .mapToLong(topic -> 64L + topic.length())
        .sum();
  }

  long heapBytes() {
    return heapBytes(topicListsOf(byId.values()))
        + byId.values().stream().mapToLong(ClassicMember::heapBytes).sum();
  }
}
