package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.platform.time.GuardedClockExchange;
import io.ottla.replication.remote.RemoteLink;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the {@link NodeStatus} of every node, with one {@link NodeHeartbeat} per address.
 * Thread-safe. A dedicated thread samples the local status and calls the listener.
 *
 * <p>Addresses are discovered by gossip: a request carries the sender's address, and a response
 * lists all addresses that the responder can reach. A node that has moved to another machine is
 * therefore found as long as it has the address of one peer.
 *
 * <p>A status is <em>recent</em> for two seconds plus twice its round-trip time. With more than
 * three nodes, those without a Raft link exchange fewer heartbeats, and statuses stay recent for
 * longer. A change of the local status, other than of its measurements, is sent immediately.
 */
final class NodeStatusTracker implements AutoCloseable {
  static final long STATUS_TTL_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final long MAX_HEARTBEAT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(350);
  private static final long UNLINKED_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Maximum number of addresses that receive heartbeats. */
  private static final int MAX_ADDRESSES = 4 * Membership.MAX_NODES;

  private final String localAddress;
  private final List<String> joinAddresses;
  private final Optional<PeerTls> tls;
  private final long heartbeatIntervalNanos;
  private final Map<String, NodeHeartbeat> heartbeats = new ConcurrentHashMap<>();
  private final Map<Integer, List<RemoteLink>> linksByNode = new ConcurrentHashMap<>();
  private final Map<UUID, ReceivedStatus> statusByNode = new ConcurrentHashMap<>();
  private final Map<String, ReceivedStatus> statusByAddress = new ConcurrentHashMap<>();
  private final Map<UUID, Long> lastCallNanosByMember = new ConcurrentHashMap<>();
  private final GuardedClockExchange guardedClocks = new GuardedClockExchange();
  private final AtomicLong localStatusVersion = new AtomicLong();
  private final AtomicBoolean hasChanged = new AtomicBoolean();
  private final WakeupSignal wakeupSignal = new WakeupSignal(IdleTracker.ALWAYS_ACTIVE);
  private final WakeupSignal incarnationChanges = new WakeupSignal(IdleTracker.ALWAYS_ACTIVE);
  private volatile StatusListener listener = _ -> {};
  private volatile List<UUID> members = List.of();
  private volatile Predicate<NodeIncarnations> isTrusted = _ -> true;
  private volatile boolean closed;

  /** When a status was last requested whose node turned out to be the controller. */
  private volatile OptionalLong controllerHeardNanos = OptionalLong.empty();

  /** Confined to the tracker's thread. */
  private List<String> lastReachableAddresses = List.of();

  /** Called once per heartbeat interval, and after each change. Must not block. */
  interface StatusListener {
    /**
     * Evaluates the recent statuses.
     *
     * @param hasChanged whether a status has appeared, expired or changed in more than its
     *     measurements
     */
    void onStatuses(boolean hasChanged);
  }

  /** A status, with where and when it was received. */
  private record ReceivedStatus(
      String address,
      NodeStatus status,
      long reportedClockMs,
      long sentNanos,
      long receivedNanos,
      long ttlNanos) {
    /** Extrapolates the node's current wall-clock time, in milliseconds since the epoch. */
    long clockMs(long nowNanos) {
      return reportedClockMs + TimeUnit.NANOSECONDS.toMillis(nowNanos - receivedNanos);
    }

    QuorumClock.PeerTime time(long nowNanos) {
      long earliestMs = clockMs(nowNanos);
      return new QuorumClock.PeerTime(
          earliestMs, earliestMs + Math.ceilDiv(receivedNanos - sentNanos, 1_000_000));
    }

    boolean isRecent() {
      return System.nanoTime() - receivedNanos < ttlNanos;
    }
  }

  /**
   * Creates a tracker that is not started yet.
   *
   * @param localAddress the peer address of this node
   * @param joinAddresses the configured addresses; the initial nodes are numbered in this order
   * @param electionTimeout the minimum election timeout; linked nodes get at least two heartbeats
   *     within it
   */
  NodeStatusTracker(
      String localAddress,
      List<String> joinAddresses,
      Optional<PeerTls> tls,
      Duration electionTimeout) {
    this.localAddress = localAddress;
    this.joinAddresses = List.copyOf(joinAddresses);
    this.tls = tls;
    this.heartbeatIntervalNanos =
        Math.min(MAX_HEARTBEAT_INTERVAL_NANOS, electionTimeout.toNanos() / 2);
  }

  /** Starts sampling the local status, and sending heartbeats to the join addresses. */
  void start(NodeStatusPublisher publisher) throws IOException {
    publisher.sample();
    Loop.create(Thread.ofPlatform().daemon(), "node-status", () -> runOnce(publisher)).start();
    for (String address : joinAddresses) {
      addAddress(address);
    }
  }

  private boolean runOnce(NodeStatusPublisher publisher) throws InterruptedException {
    wakeupSignal.await(Duration.ofNanos(heartbeatIntervalNanos));
    if (closed) {
      return false;
    }
    publisher.sample();
    List<String> reachable = reachableAddresses();
    boolean isChange = hasChanged.getAndSet(false) || !reachable.equals(lastReachableAddresses);
    lastReachableAddresses = reachable;
    if (isChange) {
      incarnationChanges.signal();
    }
    try {
      listener.onStatuses(isChange);
    } catch (RuntimeException | Error e) {
      hasChanged.set(true); // The next iteration retries.
      throw e;
    }
    return true;
  }

  /**
   * Samples the local status now instead of within a heartbeat interval, and reports a change to
   * the listener. Does not block.
   */
  void announceStatusChange() {
    hasChanged.set(true);
    wakeupSignal.signal();
  }

  /** Triggers an immediate heartbeat to the address, if it is known. */
  void sendHeartbeatNow(String address) {
    Optional.ofNullable(heartbeats.get(address)).ifPresent(NodeHeartbeat::sendNow);
  }

  void setListener(StatusListener newListener) {
    listener = newListener;
  }

  GuardedClockExchange guardedClocks() {
    return guardedClocks;
  }

  String localAddress() {
    return localAddress;
  }

  /** Returns a number that grows whenever peers should fetch the local status immediately. */
  long localStatusVersion() {
    return localStatusVersion.get();
  }

  /** Returns the interval between the heartbeats that carry Raft links. */
  long heartbeatIntervalNanos() {
    return heartbeatIntervalNanos;
  }

  /** Returns the interval between the heartbeats that carry only the node's status. */
  long statusIntervalNanos() {
    return members.size() > ClusterLayout.CELL_BROKERS
        ? UNLINKED_INTERVAL_NANOS
        : heartbeatIntervalNanos;
  }

  /** Updates the current members and their known incarnations from the node file. */
  void updateMembers(NodeFile file) {
    boolean haveMembersChanged = !file.nodes().equals(members);
    members = file.nodes();
    isTrusted = file.incarnations()::trusts;
    if (haveMembersChanged) {
      announceStatusChange();
    }
  }

  /** Blocks until a status changes, a peer issues an incarnation mark, or the timeout expires. */
  void awaitIncarnationChange(Duration timeout) throws InterruptedException {
    incarnationChanges.await(timeout);
  }

  /**
   * Starts sending heartbeats to an address, unless {@link #MAX_ADDRESSES} has been reached.
   *
   * @throws IOException if the address is malformed
   */
  void addAddress(String address) throws IOException {
    if (address.equals(localAddress) || heartbeats.size() >= MAX_ADDRESSES) {
      return;
    }
    try {
      NodeHeartbeat heartbeat =
          heartbeats.computeIfAbsent(address, _ -> NodeHeartbeat.start(this, address, tls));
      if (closed) {
        heartbeat.close();
      }
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Forgets an unresponsive address. Returns false if it is a join address, which is retained. */
  boolean tryForget(String address) {
    if (joinAddresses.contains(address)) {
      return false;
    }
    statusByAddress.remove(address);
    guardedClocks.forget(address);
    heartbeats.remove(address); // last, because it allows a new heartbeat thread to start
    return true;
  }

  /** Includes a link in the heartbeats to a node, starting immediately. */
  void addLink(int node, RemoteLink link) {
    linksTo(node).add(link);
    preferredAddressOf(node).ifPresent(this::sendHeartbeatNow);
  }

  void removeLink(int node, RemoteLink link) {
    linksTo(node).remove(link);
  }

  private List<RemoteLink> linksTo(int node) {
    return linksByNode.computeIfAbsent(node, _ -> new CopyOnWriteArrayList<>());
  }

  /** Returns the links to the node at an address, unless another of its addresses carries them. */
  List<RemoteLink> linksAt(String address) {
    ReceivedStatus received = statusByAddress.get(address);
    int node = received == null ? 0 : members.indexOf(received.status().uuid()) + 1;
    return preferredAddressOf(node).equals(Optional.of(address))
        ? List.copyOf(linksTo(node))
        : List.of();
  }

  /**
   * Returns the address of a member. Among several that respond, the choice is stable. If none
   * does, it is the last one that did.
   */
  private Optional<String> preferredAddressOf(int id) {
    return trustedStatusesOf(id)
        .filter(received -> received.isRecent() && failureOf(received.address()).isEmpty())
        .map(ReceivedStatus::address)
        .min(Comparator.naturalOrder())
        .or(() -> lastStatusOf(id).map(ReceivedStatus::address));
  }

  private Optional<String> failureOf(String address) {
    return Optional.ofNullable(heartbeats.get(address)).flatMap(NodeHeartbeat::failure);
  }

  /** Records a sample of the local status, and tells all peers if it has changed. */
  void recordLocalStatus(NodeStatus status, long clockMs) {
    ReceivedStatus previous = store(localAddress, status, clockMs, System.nanoTime());
    if (isChange(previous, status)) {
      hasChanged.set(true);
      localStatusVersion.incrementAndGet();
      heartbeats.values().forEach(NodeHeartbeat::sendNow);
    }
  }

  /**
   * Records the response to a request that was sent at {@code sentNanos}.
   *
   * @throws IOException if the status lists a malformed address
   */
  void recordPeerStatus(String address, NodeStatus status, long clockMs, long sentNanos)
      throws IOException {
    ReceivedStatus previous = store(address, status, clockMs, sentNanos);
    if (isChange(previous, status)) {
      announceStatusChange();
    }
    if (previous != null
        && !previous.status().incarnations().current().equals(status.incarnations().current())) {
      incarnationChanges.signal();
    }
    for (String peer : status.reachablePeers()) {
      addAddress(peer);
    }
  }

  /** Returns the previous status from the address. */
  private @Nullable ReceivedStatus store(
      String address, NodeStatus status, long clockMs, long sentNanos) {
    long nowNanos = System.nanoTime();
    long ttlNanos = minTtlNanos() + 2 * (nowNanos - sentNanos);
    var received = new ReceivedStatus(address, status, clockMs, sentNanos, nowNanos, ttlNanos);
    if (members.contains(status.uuid())) {
      statusByNode.put(status.uuid(), received);
      if (status.quorum().leaderTerm() > 0) {
        controllerHeardNanos = OptionalLong.of(sentNanos);
      }
    }
    return statusByAddress.put(address, received);
  }

  /**
   * Returns the time since this node last heard from a controller or was one. Empty if it has not
   * since it started.
   */
  Optional<Duration> timeSinceController() {
    return controllerHeardNanos.stream()
        .mapToObj(nanos -> Duration.ofNanos(System.nanoTime() - nanos))
        .findAny();
  }

  private long minTtlNanos() {
    return STATUS_TTL_NANOS + statusIntervalNanos() - heartbeatIntervalNanos;
  }

  /** Returns this node's UUID, or empty unless it is a member that its peers would accept. */
  Optional<UUID> localMember() {
    return Optional.ofNullable(statusByAddress.get(localAddress))
        .filter(ReceivedStatus::isRecent)
        .map(ReceivedStatus::status)
        .filter(status -> status.isMember() && !status.incarnations().stale())
        .map(NodeStatus::uuid);
  }

  /** Records that a node has sent a heartbeat to this one. */
  void recordCall(UUID caller) {
    if (members.contains(caller)) {
      lastCallNanosByMember.put(caller, System.nanoTime());
    }
  }

  /** Returns the ids of the members that have sent a heartbeat to this node recently. */
  Set<Integer> recentCallers() {
    List<UUID> memberIds = members;
    return lastCallNanosByMember.entrySet().stream()
        .filter(call -> System.nanoTime() - call.getValue() < minTtlNanos())
        .map(call -> memberIds.indexOf(call.getKey()) + 1)
        .filter(id -> id > 0)
        .collect(Collectors.toSet());
  }

  private static boolean isChange(@Nullable ReceivedStatus previous, NodeStatus status) {
    if (previous == null || !previous.isRecent()) {
      return true;
    }
    return !previous.status().equals(status)
        && !previous.status().withoutMeasurements().equals(status.withoutMeasurements());
  }

  /**
   * Returns the recent statuses from the join addresses, and from all nodes that those list as
   * members. These include nodes with a changed address, and replacements that have yet to join.
   */
  Map<String, NodeStatus> statusesByAddress() {
    Map<String, NodeStatus> statuses = new HashMap<>();
    Set<UUID> listedMembers = new HashSet<>();
    for (String address : joinAddresses) {
      ReceivedStatus received = statusByAddress.get(address);
      if (received != null && received.isRecent()) {
        statuses.put(address, received.status());
        listedMembers.addAll(received.status().nodes());
      }
    }
    statusByAddress.values().stream()
        .filter(ReceivedStatus::isRecent)
        .filter(received -> listedMembers.contains(received.status().uuid()))
        .forEach(received -> statuses.put(received.address(), received.status()));
    return statuses;
  }

  /**
   * Returns the errors of unreachable join addresses as a parenthesized message suffix, or an empty
   * string if there are none.
   */
  String describeFailures() {
    String details =
        joinAddresses.stream()
            .sorted()
            .flatMap(address -> failureOf(address).map(error -> address + ": " + error).stream())
            .collect(Collectors.joining("; "));
    return details.isEmpty() ? "" : " (" + details + ")";
  }

  /** Returns the addresses that have a recent status, sorted. */
  List<String> reachableAddresses() {
    return statusByAddress.values().stream()
        .filter(ReceivedStatus::isRecent)
        .map(ReceivedStatus::address)
        .sorted()
        .toList();
  }

  /** Returns the addresses whose last response came from a member of the deployment. */
  List<String> addressesIn(UUID deployment) {
    return statusByAddress.values().stream()
        .filter(received -> received.status().deploymentId().equals(deployment))
        .map(ReceivedStatus::address)
        .toList();
  }

  /** Returns the addresses at which the node with this UUID has a recent status, sorted. */
  List<String> addressesOf(UUID node) {
    return statusByAddress.values().stream()
        .filter(received -> received.isRecent() && received.status().uuid().equals(node))
        .map(ReceivedStatus::address)
        .sorted()
        .toList();
  }

  /** Returns all recent statuses, one per address. */
  List<NodeStatus> recentStatuses() {
    return statusByAddress.values().stream()
        .filter(ReceivedStatus::isRecent)
        .map(ReceivedStatus::status)
        .toList();
  }

  /** Returns the latest status of each node that has a recent one, including non-members. */
  Collection<NodeStatus> latestStatusPerNode() {
    Map<UUID, NodeStatus> statuses = new HashMap<>();
    statusByAddress.values().stream()
        .filter(ReceivedStatus::isRecent)
        .sorted(Comparator.comparingLong(ReceivedStatus::receivedNanos))
        .forEach(received -> statuses.put(received.status().uuid(), received.status()));
    return statuses.values();
  }

  /** Returns the recent statuses of current members, by node id. Excludes stale incarnations. */
  SortedMap<Integer, NodeStatus> members() {
    SortedMap<Integer, NodeStatus> statuses = new TreeMap<>();
    List<UUID> memberIds = members;
    for (NodeStatus status : recentStatuses()) {
      if (status.id() > 0
          && status.id() == memberIds.indexOf(status.uuid()) + 1
          && isTrusted.test(status.incarnations())) {
        statuses.put(status.id(), status);
      }
    }
    return statuses;
  }

  /** Returns the last status of a member, even if its address has been forgotten. */
  Optional<NodeStatus> lastStatus(int id) {
    return lastReceived(id).map(ReceivedStatus::status);
  }

  /** Returns the age of the {@link #lastStatus}. */
  Optional<Duration> timeSinceStatus(int id) {
    return lastReceived(id).map(last -> Duration.ofNanos(System.nanoTime() - last.receivedNanos()));
  }

  private Optional<ReceivedStatus> lastReceived(int id) {
    return members.stream().skip(id - 1L).findFirst().map(statusByNode::get);
  }

  /** Returns the status of the member with this number, or empty if it has no recent one. */
  Optional<NodeStatus> member(int id) {
    return lastStatusOf(id)
        .filter(ReceivedStatus::isRecent)
        .map(ReceivedStatus::status)
        .filter(status -> status.id() == id);
  }

  /**
   * Returns the last status of the member with this number, regardless of its age. Ignores stale
   * incarnations.
   */
  private Optional<ReceivedStatus> lastStatusOf(int id) {
    return trustedStatusesOf(id).max(Comparator.comparingLong(ReceivedStatus::receivedNanos));
  }

  private Stream<ReceivedStatus> trustedStatusesOf(int id) {
    List<UUID> memberIds = members;
    return id < 1 || id > memberIds.size()
        ? Stream.empty()
        : statusByAddress.values().stream()
            .filter(received -> received.status().uuid().equals(memberIds.get(id - 1)))
            .filter(received -> isTrusted.test(received.status().incarnations()));
  }

  /**
   * Returns the estimated current time of each peer. Includes every other member that has responded
   * at least once since this process started.
   */
  List<QuorumClock.PeerTime> peerTimes(UUID self) {
    long nowNanos = System.nanoTime();
    return members.stream()
        .map(statusByNode::get)
        .filter(Objects::nonNull)
        .filter(received -> !received.status().uuid().equals(self))
        .map(received -> received.time(nowNanos))
        .toList();
  }

  /** Returns whether a member's status is still recent, and was requested before the given time. */
  boolean hasRecentStatusFromBefore(long nanos) {
    return statusByNode.values().stream()
        .anyMatch(received -> received.isRecent() && received.sentNanos() - nanos < 0);
  }

  /**
   * Returns the estimated current time of each member that has a recent status, in milliseconds
   * since the epoch, by node id.
   */
  Map<Integer, Long> clocksMsByNode() {
    long nowNanos = System.nanoTime();
    Map<Integer, Long> clocksMs = new HashMap<>();
    for (int id = 1; id <= members.size(); id++) {
      int node = id;
      lastStatusOf(id)
          .filter(ReceivedStatus::isRecent)
          .ifPresent(received -> clocksMs.put(node, received.clockMs(nowNanos)));
    }
    return clocksMs;
  }

  /**
   * Opens a connection to a service of a node. A slow handshake does not time out while the node
   * responds to heartbeats.
   */
  PeerConnection connect(int id, String service) throws IOException {
    return PeerConnection.open(
        addressOf(id), tls, service, CONNECT_TIMEOUT, () -> member(id).isPresent());
  }

  /**
   * Returns the peer address of the member with this number. Until it has responded, falls back to
   * the join address from which the number was originally derived.
   */
  InetSocketAddress addressOf(int id) {
    return NodeConfig.parseAddress(
        lastStatusOf(id)
            .map(ReceivedStatus::address)
            .orElseGet(() -> joinAddresses.get((id - 1) % joinAddresses.size())));
  }

  @Override
  public void close() {
    closed = true;
    heartbeats.values().forEach(NodeHeartbeat::close);
    wakeupSignal.signal();
    incarnationChanges.signal();
  }
}
