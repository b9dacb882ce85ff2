package io.ottla.replication.transport;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.WriteBarrier;
import io.ottla.replication.api.WriteFence;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.replica.LocalReplicationGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.IntSupplier;
import java.util.function.IntToLongFunction;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * This process's registry of the brokers and groups of one cluster. Brokers use it to reach each
 * other, and callers use it to find a group's leader. Local brokers join and leave, and remote
 * brokers are registered with {@link #connect}. The network outlives its brokers. Thread-safe.
 *
 * <p>A broker is unreachable until it has joined. Clusters in the same JVM are isolated from each
 * other.
 */
public final class ClusterNetwork {
  private final UUID clusterId;
  private final IdleTracker idleTracker;
  private final boolean isMultiNode;
  private final Map<Integer, GroupSpec> specs = new ConcurrentSkipListMap<>();
  private final Map<Integer, LocalReplicationGroup> groups = new ConcurrentHashMap<>();
  private final ConcurrentMap<RaftPeerId, LinkRpc> localEndpoints = new ConcurrentHashMap<>();
  private final ConcurrentMap<RaftPeerId, TransportEndpoint> remoteEndpoints =
      new ConcurrentHashMap<>();
  private final ConcurrentMap<Integer, BrokerLink> brokers = new ConcurrentHashMap<>();
  private final ConcurrentMap<Integer, RaftPeerId> peerIds = new ConcurrentHashMap<>();
  private final VoteGuard voteGuard = new VoteGuard();
  private final CandidateSelector candidateSelector = new CandidateSelector(this);
  private final WriteBarrier writeBarrier = new WriteBarrier();
  private final WriteFence writeFence = new WriteFence();

  /** If true, leadership is not moved back to the preferred brokers. */
  private volatile boolean leaderBalancingDisabled;

  private volatile IntPredicate lowDiskCheck = _ -> false;
  private volatile BooleanSupplier canServe = () -> true;
  private volatile IntSupplier brokenLinkCount = () -> 0;
  private volatile IntSupplier lastingBrokenLinkCount = () -> 0;
  private volatile IntToLongFunction backupRetention = _ -> Long.MAX_VALUE;

  /** Creates a network that may have remote brokers, with an idle tracker of its own. */
  public ClusterNetwork(UUID clusterId, List<GroupSpec> specs) {
    this(clusterId, specs, new IdleTracker(), /* isMultiNode= */ true);
  }

  /**
   * Creates a network.
   *
   * @param isMultiNode whether brokers may be remote
   */
  public ClusterNetwork(
      UUID clusterId, List<GroupSpec> specs, IdleTracker idleTracker, boolean isMultiNode) {
    this.isMultiNode = isMultiNode;
    this.idleTracker = idleTracker;
    this.clusterId = clusterId;
    specs.forEach(this::add);
  }

  /**
   * Adds a group. Must be called before any of its members starts.
   *
   * @throws IllegalArgumentException if the group number is already in use
   */
  public void add(GroupSpec spec) {
    if (groups.putIfAbsent(
            spec.number(),
            new LocalReplicationGroup(spec.number(), idleTracker, writeBarrier, writeFence))
        != null) {
      throw new IllegalArgumentException("duplicate group number " + spec.number());
    }
    specs.put(spec.number(), spec);
  }

  /**
   * Returns the tracker of cluster activity: entries, elections, and replicas starting or stopping.
   * The brokers' periodic tasks sleep while the cluster is idle.
   */
  public IdleTracker idleTracker() {
    return idleTracker;
  }

  /** Returns whether brokers may be remote. */
  public boolean isMultiNode() {
    return isMultiNode;
  }

  public UUID clusterId() {
    return clusterId;
  }

  /**
   * Declares that the given brokers are about to start in parallel. Votes are blocked until all of
   * them have validated their files. {@link #onStartupFinished} must be called for each broker,
   * even if its startup fails.
   */
  public void expectStartups(Collection<Integer> brokerIds) {
    voteGuard.onBrokersStarting(brokerIds);
  }

  /** Records that a broker's startup has succeeded or failed. */
  public void onStartupFinished(int brokerId) {
    voteGuard.onStartupFinished(brokerId);
  }

  /**
   * Disables elections because the cluster is shutting down one broker at a time. A new leader's
   * entries could be missing on the brokers that have already stopped.
   */
  public void beginShutdown() {
    voteGuard.shutDown();
  }

  public VoteGuard voteGuard() {
    return voteGuard;
  }

  CandidateSelector candidateSelector() {
    return candidateSelector;
  }

  /** Sets the condition for {@link #canServe}. It must not block. */
  public void setCanServe(BooleanSupplier condition) {
    canServe = condition;
  }

  /**
   * Returns whether this process can serve the cluster's clients. While it cannot, other nodes do
   * not transfer leadership to its brokers. They can still win an election, so that a group never
   * remains without a leader.
   */
  public boolean canServe() {
    return canServe.getAsBoolean();
  }

  /**
   * Sets the sources of {@link #brokenLinkCount} and {@link #lastingBrokenLinkCount}. They must not
   * block.
   */
  public void setBrokenLinks(IntSupplier count, IntSupplier lastingCount) {
    brokenLinkCount = count;
    lastingBrokenLinkCount = lastingCount;
  }

  /** Returns the number of running nodes that this node cannot call, or that cannot call it. */
  public int brokenLinkCount() {
    return brokenLinkCount.getAsInt();
  }

  /** Like {@link #brokenLinkCount}, without the links that have broken in the last few seconds. */
  int lastingBrokenLinkCount() {
    return lastingBrokenLinkCount.getAsInt();
  }

  /** Returns the barrier that all proposals to local leaders pass. */
  public WriteBarrier writeBarrier() {
    return writeBarrier;
  }

  /** Returns the fence that all local proposals pass. */
  public WriteFence writeFence() {
    return writeFence;
  }

  /** Sets the source of {@link #backupRetainedIndex}. It must not block. */
  public void setBackupRetention(IntToLongFunction retainedIndexOfGroup) {
    backupRetention = retainedIndexOfGroup;
  }

  /** Returns the first entry of a group that a backup needs, or {@link Long#MAX_VALUE}. */
  public long backupRetainedIndex(int group) {
    return backupRetention.applyAsLong(group);
  }

  /** Stops moving leadership to the preferred brokers. */
  public void disableLeaderBalancing() {
    leaderBalancingDisabled = true;
  }

  /**
   * Sets the check for whether a local broker's disk is below its reserve.
   *
   * @param check receives a broker id; must not block
   */
  public void setLowDiskCheck(IntPredicate check) {
    lowDiskCheck = check;
    idleTracker.markActive();
  }

  /** Returns whether the disk of a broker in this process is below its reserve. Never blocks. */
  public boolean isLocalDiskLow(int brokerId) {
    return lowDiskCheck.test(brokerId);
  }

  /** Returns the id of a group's preferred leader, or 0 if leader balancing is disabled. */
  public int preferredBroker(GroupSpec spec) {
    return leaderBalancingDisabled ? 0 : spec.preferredBrokerId();
  }

  /**
   * Returns the broker id of a group's leader according to the local replicas, or empty if it is
   * unknown. Never blocks.
   */
  public OptionalInt knownLeader(int group) {
    return localGroup(group).knownLeader().stream().mapToInt(this::brokerId).findAny();
  }

  /** Confirms the local leaders of all groups. See {@link LocalReplicationGroup#confirmLeaders}. */
  public boolean confirmLeaders(long sinceNanos, Duration timeout) throws InterruptedException {
    return LocalReplicationGroup.confirmLeaders(groups.values(), sinceNanos, timeout);
  }

  /** Returns all groups, ordered by number. */
  public List<GroupSpec> groups() {
    return List.copyOf(specs.values());
  }

  /**
   * Returns the group with the given number. It is usable while at least one member runs in this
   * process.
   *
   * @throws IllegalArgumentException if there is no such group
   */
  public ReplicationGroup group(int number) {
    return localGroup(number);
  }

  public LocalReplicationGroup localGroup(int number) {
    LocalReplicationGroup group = groups.get(number);
    if (group == null) {
      throw new IllegalArgumentException("unknown group " + number);
    }
    return group;
  }

  public GroupSpec spec(int number) {
    return specs.get(number);
  }

  /** Returns the number of replicas on the brokers that run in this process. */
  public int localReplicaCount() {
    return brokers.values().stream()
        .filter(broker -> !broker.isRemote())
        .mapToInt(broker -> groupsOf(broker.brokerId()).size())
        .sum();
  }

  /** Returns the groups that have a replica on the given broker. */
  public List<GroupSpec> groupsOf(int brokerId) {
    List<GroupSpec> memberGroups = new ArrayList<>(specs.values());
    memberGroups.removeIf(spec -> !spec.memberBrokerIds().contains(brokerId));
    return memberGroups;
  }

  /**
   * Returns a broker's Ratis peer id. It is unique within the JVM, because Ratis uses it to name
   * threads, locks and MBeans.
   */
  public RaftPeerId peerId(int brokerId) {
    return peerIds.computeIfAbsent(brokerId, id -> RaftPeerId.valueOf(clusterId + "-" + id));
  }

  private int brokerId(RaftPeerId peerId) {
    String name = peerId.toString();
    return Integer.parseInt(name.substring(name.lastIndexOf('-') + 1));
  }

  /**
   * Converts a group definition to a Ratis group. All members have equal priority, because Ratis
   * enforces priorities only on idle leaders.
   */
  public RaftGroup raftGroup(GroupSpec spec) {
    List<RaftPeer> peers = new ArrayList<>();
    for (int brokerId : spec.memberBrokerIds()) {
      peers.add(RaftPeer.newBuilder().setId(peerId(brokerId)).build());
    }
    return RaftGroup.valueOf(RaftGroupId.valueOf(spec.id()), peers);
  }

  public void join(LinkRpc rpc) {
    localEndpoints.put(rpc.id(), rpc);
  }

  public void leave(LinkRpc rpc) {
    localEndpoints.remove(rpc.id(), rpc);
  }

  /** Returns a local broker's transport endpoint, or null if the broker has not joined. */
  @Nullable LinkRpc localEndpoint(RaftPeerId id) {
    return localEndpoints.get(id);
  }

  /**
   * Returns a local or remote broker's transport endpoint, or null if the broker is not registered.
   */
  @Nullable TransportEndpoint endpoint(RaftPeerId id) {
    LinkRpc local = localEndpoints.get(id);
    return local == null ? remoteEndpoints.get(id) : local;
  }

  /**
   * Returns a local broker's transport endpoint, to handle a call from another node.
   *
   * @throws IOException if the broker is not running in this process
   */
  public LinkRpc requireLocalEndpoint(int brokerId) throws IOException {
    LinkRpc endpoint = localEndpoint(peerId(brokerId));
    if (endpoint == null) {
      throw new IOException("broker " + brokerId + " is not running on this node");
    }
    return endpoint;
  }

  /** Closes all links from this process to a replica that has stopped. */
  public void closeLinks(int brokerId, RaftGroupId group) {
    TransportEndpoint endpoint = endpoint(peerId(brokerId));
    if (endpoint != null) {
      endpoint.closeLinks(group);
    }
  }

  /** Registers a remote broker, replacing any previous link to it. */
  public void connect(BrokerLink broker, TransportEndpoint endpoint) {
    brokers.put(broker.brokerId(), broker);
    remoteEndpoints.put(endpoint.id(), endpoint);
  }

  /** Unregisters a remote broker. */
  public void disconnect(BrokerLink broker, TransportEndpoint endpoint) {
    remoteEndpoints.remove(endpoint.id(), endpoint);
    leave(broker);
  }

  public void join(BrokerLink broker) {
    if (brokers.putIfAbsent(broker.brokerId(), broker) != null) {
      throw new IllegalStateException("broker " + broker.brokerId() + " is already running");
    }
  }

  public void leave(BrokerLink broker) {
    if (brokers.remove(broker.brokerId(), broker)) {
      voteGuard.onBrokerStopped(broker.brokerId());
    }
  }

  public Optional<BrokerLink> broker(int brokerId) {
    return Optional.ofNullable(brokers.get(brokerId));
  }

  /** Returns the highest {@link BrokerLink#responseLatency} of any broker. Never blocks. */
  Duration maxResponseLatency() {
    return brokers.values().stream()
        .map(BrokerLink::responseLatency)
        .max(Comparator.naturalOrder())
        .orElse(Duration.ZERO);
  }

  Optional<GroupSpec> spec(RaftGroupId group) {
    return specs.values().stream().filter(spec -> spec.id().equals(group.getUuid())).findAny();
  }

  /**
   * Returns the last durable entry of each connected local member, by broker id. Never blocks on
   * disk I/O, even if a journal's write queue is full, so a hung disk affects only its own broker.
   */
  public Map<Integer, TermIndex> lastDurableEntries(GroupSpec spec) {
    Map<Integer, TermIndex> entries = new HashMap<>();
    for (int member : spec.memberBrokerIds()) {
      connectedReplica(spec, member)
          .flatMap(GroupReplica::lastDurableEntry)
          .ifPresent(entry -> entries.put(member, entry));
    }
    return entries;
  }

  /** Returns a member's replica, or empty unless it runs on a connected broker in this process. */
  Optional<GroupReplica> connectedReplica(GroupSpec spec, int member) {
    return Optional.ofNullable(localEndpoint(peerId(member)))
        .flatMap(rpc -> rpc.connectedReplica(RaftGroupId.valueOf(spec.id())));
  }

  /** Throws if the {@link VoteGuard} does not allow this vote. */
  void checkVoteAllowed(
      RaftGroupId group, RaftPeerId candidate, RaftPeerId voter, TermIndex candidateLastEntry)
      throws IOException {
    GroupSpec spec = spec(group).orElseThrow(() -> new IOException("unknown group " + group));
    voteGuard.checkVote(
        spec,
        brokerId(candidate),
        brokerId(voter),
        candidateLastEntry,
        () -> lastDurableEntries(spec));
  }

  /**
   * Rejects a pre-vote while another local member is a healthy leader. Raft infers leader failure
   * from timeouts, which gives false positives on a busy machine, whereas local members can be
   * checked directly. Leadership transfers skip the pre-vote and are unaffected.
   */
  void requireNoLeader(RaftGroupId group, RaftPeerId candidate, long term) throws IOException {
    GroupSpec spec = spec(group).orElseThrow(() -> new IOException("unknown group " + group));
    Optional<Integer> leader = healthyLeader(spec, brokerId(candidate), term);
    if (leader.isPresent()) {
      throw new IOException("vote rejected: broker " + leader.get() + " is the leader");
    }
  }

  /** Returns a local member other than the candidate that is a healthy leader, if there is one. */
  Optional<Integer> healthyLeader(GroupSpec spec, int candidate, long term) {
    return spec.memberBrokerIds().stream()
        .filter(member -> member != candidate)
        .filter(member ->
            connectedReplica(spec, member).filter(r -> isHealthyLeader(r, term)).isPresent())
        .findAny();
  }

  /**
   * Returns whether the replica is the leader in the given term or a later one, and is not stalled.
   */
  private static boolean isHealthyLeader(GroupReplica replica, long term) {
    ReplicaStatus status = replica.status();
    return status.running()
        && status.term() >= term
        && !status.isStalled()
        && replica.division().getInfo().isLeader();
  }

  /** Blocks until a member's latest vote is durable. */
  void syncVote(RaftGroupId group, RaftPeerId member) throws IOException {
    GroupSpec spec = spec(group).orElseThrow(() -> new IOException("unknown group " + group));
    broker(brokerId(member))
        .orElseThrow(() -> new IOException("unknown broker " + member))
        .syncVote(spec);
  }

  /** Notifies a member's broker of a vote, so that the ack watermark is updated promptly. */
  void onVoted(RaftGroupId group, RaftPeerId member) {
    spec(group).ifPresent(spec -> broker(brokerId(member)).ifPresent(b -> b.onVoted(spec)));
  }

  /**
   * Requests that a member's broker rebuild its replica.
   *
   * @param lostEntry an entry that the replica acked and no longer has, or null if the replica only
   *     needs an entry that the leader has purged
   */
  void requestRebuild(RaftPeerId member, RaftGroupId group, @Nullable TermIndex lostEntry) {
    Optional<GroupSpec> spec = spec(group);
    Optional<BrokerLink> broker = broker(brokerId(member));
    if (spec.isPresent() && broker.isPresent()) {
      if (lostEntry == null) {
        broker.get().rebuildLagging(spec.get().number());
      } else {
        broker.get().rebuildIfMissing(spec.get().number(), lostEntry);
      }
    }
  }
}
