package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeIncarnations;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.replication.rpc.RpcCodec;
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
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks all nodes again and again who they are. Thread-safe; each address has a virtual thread.
 *
 * <p>Each question names the address of the node that asks, and each answer those of all nodes that
 * are there. They are then asked as well. So a node that has moved to another machine is found
 * there, if it knows one of the others.
 *
 * <p>An answer counts for two seconds, and for longer if it was slow. More than three nodes ask
 * each other less often, and their answers count for longer. A node with news does not wait to be
 * asked: see {@link #tell}.
 */
final class NodeStatusPoller implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeStatusPoller.class);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(1);
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(2);
  private static final long ASK_EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long WORD_HOLDS_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The log names a given address at which nobody has answered for so long. */
  private static final long COMPLAIN_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The most addresses that are asked at once. */
  private static final int MOST_ADDRESSES = 4 * Membership.MOST;

  /** A learned address at which nobody has answered for so long is given up. */
  private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final String own;
  private final List<String> given;
  private final Optional<PeerTls> tls;
  private final Map<String, WakeupSignal> asked = new ConcurrentHashMap<>();
  private final AtomicLong told = new AtomicLong();
  private final Map<UUID, LastWord> byNode = new ConcurrentHashMap<>();
  private volatile Runnable onWord = () -> {};
  private final Map<String, LastWord> heard = new ConcurrentHashMap<>();

  /** Why the last question failed, by given address. */
  private final Map<String, String> failures = new ConcurrentSkipListMap<>();

  private final Semaphore news = new Semaphore(0);
  private volatile List<UUID> members = List.of();
  private volatile Predicate<NodeIncarnations> isTrusted = _ -> true;
  private volatile boolean closed;

  /** A node's last answer. */
  private record LastWord(String address, NodeStatus word, long atNanos, long holdsNanos) {
    /** The time of the node's clock now, in milliseconds since 1970. */
    long clockMs(long nowNanos) {
      return word.nowMs() + TimeUnit.NANOSECONDS.toMillis(nowNanos - atNanos);
    }

    boolean isRecent() {
      return System.nanoTime() - atNanos < holdsNanos;
    }
  }

  /**
   * Creates a watch that asks nobody yet.
   *
   * @param own the address of this node
   * @param given the addresses that the configuration names; the first nodes are numbered so
   */
  NodeStatusPoller(String own, List<String> given, Optional<PeerTls> tls) {
    this.own = own;
    this.given = List.copyOf(given);
    this.tls = tls;
  }

  /** Has all nodes ask this one at once, since its word has changed. Never blocks. */
  void tell() {
    told.incrementAndGet();
    asked.values().forEach(WakeupSignal::signal);
  }

  /** Asks at this address at once. */
  void askNow(String address) {
    Optional.ofNullable(asked.get(address)).ifPresent(WakeupSignal::signal);
  }

  /** Calls the listener after each answer. It must not block. */
  void onWord(Runnable listener) {
    onWord = listener;
  }

  private long pauseNanos() {
    return members.size() > ClusterLayout.CELL_BROKERS ? 4 * ASK_EVERY_NANOS : ASK_EVERY_NANOS;
  }

  void start() {
    given.forEach(this::watch);
  }

  /** Tells which nodes have a place in the deployment now, and which starts were seen of them. */
  void members(NodeFile now) {
    members = now.nodes();
    isTrusted = now.starts()::trusts;
  }

  /** Waits until a node tells of another start, or until the next question is due. */
  void awaitNews() throws InterruptedException {
    var _ = news.tryAcquire(pauseNanos(), TimeUnit.NANOSECONDS);
    news.drainPermits();
  }

  /**
   * Asks at this address from now on, too.
   *
   * @throws IOException if it is no address
   */
  void learn(String address) throws IOException {
    try {
      var _ = NodeConfig.address(address);
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
    if (asked.size() < MOST_ADDRESSES) {
      watch(address);
    }
  }

  private void watch(String address) {
    if (!asked.containsKey(address)
        && asked.putIfAbsent(address, new WakeupSignal(IdleTracker.ALWAYS_ACTIVE)) == null) {
      Thread.ofVirtual().name("node-watch-" + address).start(() -> ask(address));
    }
  }

  private void ask(String address) {
    InetSocketAddress target = NodeConfig.address(address);
    boolean isGiven = given.contains(address);
    boolean hasComplained = false;
    long toldThere = 0;
    long answeredNanos = System.nanoTime();
    try (PeerClient client = new PeerClient(() -> target, tls, NodeRpc.NAME)) {
      while (!closed && (isGiven || System.nanoTime() - answeredNanos < FORGET_NANOS)) {
        try {
          long askedNanos = System.nanoTime();
          long toldNow = told.get();
          var request = new NodeStatusRequest(own, toldNow != toldThere);
          var answer = client.call(NodeRpc.frame(request), CALL_LIMIT);
          toldThere = toldNow;
          NodeStatus word = RpcCodec.decodeResponse(request, answer.body());
          answeredNanos = System.nanoTime();
          long holdsNanos =
              WORD_HOLDS_NANOS + pauseNanos() - ASK_EVERY_NANOS + 2 * (answeredNanos - askedNanos);
          note(new LastWord(address, word, answeredNanos, holdsNanos));
          failures.remove(address);
          hasComplained = false;

          for (String other : word.peers()) {
            learn(other);
          }
        } catch (IOException | RuntimeException e) {
          LOG.debug("node does not say who it is: address={}", address, e);
          if (isGiven) {
            failures.put(address, e.toString());
            if (!hasComplained && !closed && System.nanoTime() - answeredNanos > COMPLAIN_NANOS) {
              LOG.warn("node does not answer: address={} reason={}", address, e.toString());
              hasComplained = true;
            }
          }
        }
        asked.get(address).await(Duration.ofNanos(pauseNanos()));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    asked.remove(address);
    heard.remove(address);
  }

  private void note(LastWord last) {
    LastWord before = heard.put(last.address(), last);
    NodeIncarnations starts = last.word().starts();
    if (members.contains(last.word().uuid())) {
      byNode.put(last.word().uuid(), last);
    }
    if (before == null
        || !before.word().starts().seenRuns().equals(starts.seenRuns())
        || !before.word().starts().now().run().equals(starts.now().run())) {
      news.release();
    }
    onWord.run();
  }

  /**
   * Returns what was said within the last two seconds, by address. The nodes at the given addresses
   * count, and the other nodes of their deployment, which may have moved.
   */
  Map<String, NodeStatus> words() {
    Map<String, NodeStatus> words = new HashMap<>();
    Set<UUID> deployments = new HashSet<>();
    for (String address : given) {
      LastWord last = heard.get(address);
      if (last != null && last.isRecent()) {
        words.put(address, last.word());
        if (last.word().isMember()) {
          deployments.add(last.word().deploymentId());
        }
      }
    }
    heard.values().stream()
        .filter(LastWord::isRecent)
        .filter(each -> deployments.contains(each.word().deploymentId()))
        .forEach(each -> words.put(each.address(), each.word()));
    return words;
  }

  /** Returns why given addresses do not answer, in brackets; empty if all of them do. */
  String whySilent() {
    String all =
        failures.entrySet().stream()
            .map(each -> each.getKey() + ": " + each.getValue())
            .collect(Collectors.joining("; "));
    return all.isEmpty() ? "" : " (" + all + ")";
  }

  /** Returns the addresses at which somebody has answered within the last two seconds. */
  List<String> answering() {
    return heard.values().stream().filter(LastWord::isRecent).map(LastWord::address).toList();
  }

  /** Returns the addresses at which nodes of a deployment have answered. */
  List<String> addressesIn(UUID deployment) {
    return heard.values().stream()
        .filter(last -> last.word().deploymentId().equals(deployment))
        .map(LastWord::address)
        .toList();
  }

  /** Returns what was said at each address within the last two seconds. */
  List<NodeStatus> recent() {
    return heard.values().stream().filter(LastWord::isRecent).map(LastWord::word).toList();
  }

  /** Returns what each node has said within the last two seconds, once for each node. */
  Collection<NodeStatus> all() {
    Map<UUID, NodeStatus> words = new HashMap<>();
    heard.values().stream()
        .filter(LastWord::isRecent)
        .sorted(Comparator.comparingLong(LastWord::atNanos))
        .forEach(each -> words.put(each.word().uuid(), each.word()));
    return words.values();
  }

  /** Returns what the nodes that have a place have said within the last two seconds, by number. */
  SortedMap<Integer, NodeStatus> members() {
    SortedMap<Integer, NodeStatus> words = new TreeMap<>();
    List<UUID> now = members;
    for (NodeStatus word : recent()) {
      if (word.id() > 0
          && word.id() == now.indexOf(word.uuid()) + 1
          && isTrusted.test(word.starts())) {
        words.put(word.id(), word);
      }
    }
    return words;
  }

  /** Returns what the node with this place has said within the last two seconds. */
  Optional<NodeStatus> member(int id) {
    return lastOf(id)
        .filter(LastWord::isRecent)
        .map(LastWord::word)
        .filter(word -> word.id() == id);
  }

  /**
   * Returns the last answer of the node that has this place now, however long ago it was. An older
   * copy of the node does not have its place.
   */
  private Optional<LastWord> lastOf(int id) {

    List<UUID> now = members;
    return id < 1 || id > now.size()
        ? Optional.empty()
        : heard.values().stream()
            .filter(each -> each.word().uuid().equals(now.get(id - 1)))
            .filter(each -> isTrusted.test(each.word().starts()))
            .max(Comparator.comparingLong(LastWord::atNanos));
  }

  /**
   * Returns the times of other nodes' clocks now, in milliseconds since 1970. A node that has
   * answered once counts for as long as this process runs.
   */
  List<Long> clocksMs(UUID self) {
    long nowNanos = System.nanoTime();
    return members.stream()
        .map(byNode::get)
        .filter(Objects::nonNull)
        .filter(each -> !each.word().uuid().equals(self))
        .map(each -> each.clockMs(nowNanos))
        .toList();
  }

  /**
   * Returns the times of the clocks now, in milliseconds since 1970, by the numbers of the nodes
   * that have answered within the last two seconds.
   */
  Map<Integer, Long> clocksMsByNode() {
    long nowNanos = System.nanoTime();
    Map<Integer, Long> clocksMs = new HashMap<>();
    for (int id = 1; id <= members.size(); id++) {
      int node = id;
      lastOf(id)
          .filter(LastWord::isRecent)
          .ifPresent(last -> clocksMs.put(node, last.clockMs(nowNanos)));
    }
    return clocksMs;
  }

  /** Opens a connection to a node. A slow handshake goes on for as long as the node answers. */
  PeerConnection open(int id, String service) throws IOException {
    return PeerConnection.open(
        addressOf(id), tls, service, CONNECT_LIMIT, () -> member(id).isPresent());
  }

  /**
   * Returns the address of the node that has this place now. Before the node has said where it is,
   * this is the address from which the first one has got its number.
   */
  InetSocketAddress addressOf(int id) {
    return NodeConfig.address(
        lastOf(id).map(LastWord::address).orElseGet(() -> given.get((id - 1) % given.size())));
  }

  @Override
  public void close() {
    closed = true;
  }
}
