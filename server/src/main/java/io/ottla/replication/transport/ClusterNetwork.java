package io.ottla.replication.transport;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicationGroup;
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
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * The brokers of one cluster, as this process knows them. Its own brokers join and leave. Those on
 * other machines are made known by {@link #connect}. The brokers find each other here, and users
 * find a group's leader. The network outlives its brokers. Thread-safe.
 *
 * <p>A broker that has not joined does not exist for the others. Two clusters in one JVM never
 * meet.
 */
public final class ClusterNetwork {
  private final UUID clusterId;
  private final IdleTracker activity;
  private final Map<Integer, GroupSpec> specs = new ConcurrentSkipListMap<>();
  private final Map<Integer, LocalReplicationGroup> groups = new ConcurrentHashMap<>();
  private final ConcurrentMap<RaftPeerId, LinkRpc> rpcs = new ConcurrentHashMap<>();
  private final ConcurrentMap<RaftPeerId, TransportEnd> distant = new ConcurrentHashMap<>();
  private final ConcurrentMap<Integer, BrokerLink> brokers = new ConcurrentHashMap<>();
  private final VoteGuard votes = new VoteGuard();

  /** Whether leaders stay where they are elected. */
  private volatile boolean keepsLeaders;

  /** Creates a network whose brokers never sleep. */
  public ClusterNetwork(UUID clusterId, List<GroupSpec> specs) {
    this(clusterId, specs, IdleTracker.ALWAYS_ACTIVE);
  }

  /**
   * Creates a network.
   *
   * @param activity must be {@link IdleTracker#ALWAYS_ACTIVE} if a broker is on another machine
   */
  public ClusterNetwork(UUID clusterId, List<GroupSpec> specs, IdleTracker activity) {
    this.activity = activity;
    this.clusterId = clusterId;
    specs.forEach(this::add);
  }

  /** Adds a group. None of its members may have started yet. */
  public void add(GroupSpec spec) {
    if (groups.putIfAbsent(spec.number(), new LocalReplicationGroup(spec.number(), activity))
        != null) {
      throw new IllegalArgumentException("two groups have the number " + spec.number());
    }
    specs.put(spec.number(), spec);
  }

  /** Notes entries, elections, and replicas that come or go. The brokers sleep while it is idle. */
  public IdleTracker activity() {
    return activity;
  }

  public UUID clusterId() {
    return clusterId;
  }

  /**
   * Announces that these brokers are about to be started side by side. No vote counts until each
   * broker has judged its files. For each broker, {@link #startEnded} must follow, even if its
   * start fails.
   */
  public void expectStarts(Collection<Integer> brokerIds) {
    votes.expect(brokerIds);
  }

  /** Announces that the broker has started, or that its start has failed. */
  public void startEnded(int brokerId) {
    votes.startEnded(brokerId);
  }

  /**
   * Announces that the whole cluster ends, one broker after the other. From now on, no group elects
   * a leader. Entries of a new leader could be missing on the brokers that have already ended.
   */
  public void end() {
    votes.end();
  }

  public VoteGuard votes() {
    return votes;
  }

  /** Lets each group keep its leader, whichever broker it prefers. */
  public void keepLeaders() {
    keepsLeaders = true;
  }

  /** Returns the broker that should lead a group now; 0 if it may keep its leader. */
  public int preferredBroker(GroupSpec spec) {
    return keepsLeaders ? 0 : spec.preferredBrokerId();
  }

  /** Returns the broker that leads a group, as far as the replicas here know. Never blocks. */
  public OptionalInt knownLeader(int group) {
    return ledGroup(group).knownLeader().stream().mapToInt(this::brokerId).findAny();
  }

  /** Does {@link LocalReplicationGroup#proveLeaders} for all groups. */
  public boolean proveLeaders(long sinceNanos, Duration longest) throws InterruptedException {
    return LocalReplicationGroup.proveLeaders(groups.values(), sinceNanos, longest);
  }

  /** All groups, by number. */
  public List<GroupSpec> groups() {
    return List.copyOf(specs.values());
  }

  /** Returns the group as its users see it. The group works while at least one member runs here. */
  public ReplicationGroup group(int number) {
    return ledGroup(number);
  }

  public LocalReplicationGroup ledGroup(int number) {
    LocalReplicationGroup group = groups.get(number);
    if (group == null) {
      throw new IllegalArgumentException("no group " + number);
    }
    return group;
  }

  public GroupSpec spec(int number) {
    return specs.get(number);
  }

  /** The groups that have a replica on this broker. */
  public List<GroupSpec> groupsOf(int brokerId) {
    List<GroupSpec> found = new ArrayList<>(specs.values());
    found.removeIf(spec -> !spec.memberBrokerIds().contains(brokerId));
    return found;
  }

  /**
   * Returns the broker's id for Ratis. It is unique in the JVM, because Ratis names threads, locks
   * and beans by it.
   */
  public RaftPeerId peerId(int brokerId) {
    return RaftPeerId.valueOf(clusterId + "-" + brokerId);
  }

  private int brokerId(RaftPeerId peerId) {
    String name = peerId.toString();
    return Integer.parseInt(name.substring(name.lastIndexOf('-') + 1));
  }

  /**
   * Returns the group in Ratis' form. All members have equal priority, because Ratis enforces
   * unequal priorities only on idle leaders.
   */
  public RaftGroup raftGroup(GroupSpec spec) {
    List<RaftPeer> peers = new ArrayList<>();
    for (int brokerId : spec.memberBrokerIds()) {
      peers.add(RaftPeer.newBuilder().setId(peerId(brokerId)).build());
    }
    return RaftGroup.valueOf(RaftGroupId.valueOf(spec.id()), peers);
  }

  public void join(LinkRpc rpc) {
    rpcs.put(rpc.id(), rpc);
  }

  public void leave(LinkRpc rpc) {
    rpcs.remove(rpc.id(), rpc);
  }

  /** Returns the end of a broker in this process; null while that broker has not joined. */
  @Nullable LinkRpc rpc(RaftPeerId id) {
    return rpcs.get(id);
  }

  /** Returns a broker's end of the transport; null while that broker is not known here. */
  @Nullable TransportEnd end(RaftPeerId id) {
    LinkRpc here = rpcs.get(id);
    return here == null ? distant.get(id) : here;
  }

  /** Returns the end of a broker in this process, for calls from other machines. */
  public LinkRpc here(int brokerId) throws IOException {
    LinkRpc found = rpc(peerId(brokerId));
    if (found == null) {
      throw new IOException("broker " + brokerId + " does not run here now");
    }
    return found;
  }

  /** Closes all links from this process to a broker's replica of a group, which is out. */
  public void endLinks(int brokerId, RaftGroupId group) {
    TransportEnd end = end(peerId(brokerId));
    if (end != null) {
      end.endLinks(group);
    }
  }

  /** Makes a broker on another machine known, in the place of an earlier link to it. */
  public void connect(BrokerLink broker, TransportEnd end) {
    brokers.put(broker.brokerId(), broker);
    distant.put(end.id(), end);
  }

  /** Forgets a broker on another machine. */
  public void disconnect(BrokerLink broker, TransportEnd end) {
    distant.remove(end.id(), end);
    leave(broker);
  }

  public void join(BrokerLink broker) {
    if (brokers.putIfAbsent(broker.brokerId(), broker) != null) {
      throw new IllegalStateException("broker " + broker.brokerId() + " runs already");
    }
  }

  public void leave(BrokerLink broker) {
    if (brokers.remove(broker.brokerId(), broker)) {
      votes.left(broker.brokerId());
    }
  }

  public Optional<BrokerLink> broker(int brokerId) {
    return Optional.ofNullable(brokers.get(brokerId));
  }

  /** Returns the {@link BrokerLink#answerTime} of the slowest broker. Never blocks. */
  Duration answerTime() {
    return brokers.values().stream()
        .map(BrokerLink::answerTime)
        .max(Comparator.naturalOrder())
        .orElse(Duration.ZERO);
  }

  private Optional<GroupSpec> spec(RaftGroupId group) {
    return specs.values().stream().filter(spec -> spec.id().equals(group.getUuid())).findAny();
  }

  /**
   * Returns the last forced entry of each member that can be called, by broker. Never waits for a
   * disk, even if a journal's queue is full. So a disk that hangs holds up only its own broker.
   */
  public Map<Integer, TermIndex> forcedEnds(GroupSpec spec) {
    Map<Integer, TermIndex> ends = new HashMap<>();
    for (int member : spec.memberBrokerIds()) {
      LinkRpc rpc = rpc(peerId(member));
      if (rpc != null) {
        rpc.connectedReplica(RaftGroupId.valueOf(spec.id()))
            .flatMap(GroupReplica::forcedEnd)
            .ifPresent(end -> ends.put(member, end));
      }
    }
    return ends;
  }

  /** Throws if this vote must not be given. */
  void admitVote(RaftGroupId group, RaftPeerId candidate, RaftPeerId voter, TermIndex last)
      throws IOException {
    GroupSpec spec = spec(group).orElseThrow(() -> new IOException("no group " + group));
    votes.admit(spec, brokerId(candidate), brokerId(voter), last, () -> forcedEnds(spec));
  }

  /**
   * Throws while another member leads. Raft guesses by time whether there is a leader, and guesses
   * wrong on a busy machine. In one process, the members can be asked. A hand-over needs no vote of
   * this kind.
   */
  void requireNoLeader(RaftGroupId group, RaftPeerId candidate, long term) throws IOException {
    GroupSpec spec = spec(group).orElseThrow(() -> new IOException("no group " + group));
    for (int member : spec.memberBrokerIds()) {
      LinkRpc rpc = peerId(member).equals(candidate) ? null : rpc(peerId(member));
      if (rpc != null && rpc.connectedReplica(group).filter(r -> leads(r, term)).isPresent()) {
        throw new IOException("no vote: broker " + member + " leads");
      }
    }
  }

  /**
   * Returns whether the replica leads in this term or a later one, and no part of it has stalled.
   */
  private static boolean leads(GroupReplica replica, long term) {
    ReplicaStatus now = replica.status();
    return now.running()
        && now.term() >= term
        && now.stalled().isEmpty()
        && replica.division().getInfo().isLeader();
  }

  /** Makes a member's latest vote durable before it returns. */
  void forceVote(RaftGroupId group, RaftPeerId member) throws IOException {
    GroupSpec spec = spec(group).orElseThrow(() -> new IOException("no group " + group));
    broker(brokerId(member))
        .orElseThrow(() -> new IOException("no broker " + member))
        .forceVote(spec);
  }

  /** Tells a member's broker that the member has voted, so that the vote is noted soon. */
  void voted(RaftGroupId group, RaftPeerId member) {
    spec(group).ifPresent(spec -> broker(brokerId(member)).ifPresent(b -> b.voted(spec)));
  }

  /**
   * Tells a member's broker to rebuild its replica.
   *
   * @param lost an entry that the replica has acked and does not have any more; null if the leader
   *     has only purged the entry that the replica needs next
   */
  void requestRebuild(RaftPeerId member, RaftGroupId group, @Nullable TermIndex lost) {
    Optional<GroupSpec> found = spec(group);
    Optional<BrokerLink> broker = broker(brokerId(member));
    if (found.isPresent() && broker.isPresent()) {
      if (lost == null) {
        broker.get().rebuildLagging(found.get().number());
      } else {
        broker.get().rebuildLost(found.get().number(), lost);
      }
    }
  }
}
