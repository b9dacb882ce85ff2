package io.ottla.cluster.directory.identity;

import io.ottla.cluster.directory.identity.ClusterFile.Home;
import io.ottla.cluster.directory.identity.ClusterFile.Stay;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.GroupSpec;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides before each start of a broker which directory belongs to it. Recreates a broker whose
 * directory is missing.
 *
 * <h2>What is always true</h2>
 *
 * <ul>
 *   <li>Nothing is deleted because something is missing. A directory in a broker's place that is
 *       not its current one is set aside by a rename.
 *   <li>A broker is recreated only while, in each of its groups, more than half of the other
 *       members have their directories. Otherwise nothing is changed and its start is refused.
 *   <li>{@code cluster.json} durably holds the new incarnation before the broker is recreated. The
 *       new directory holds it before the broker hosts anything. If the former directory comes
 *       back, it is recognized by its old incarnation.
 *   <li>Each start raises the broker's generation, first in {@code cluster.json} and then in the
 *       broker's directory. A copy made before the last start is recognized by its lower
 *       generation. The directory of a broker that was merely down is not mistaken for a copy.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. One lock is held while files are read and written. Only threads that start this
 * cluster's brokers or end the cluster wait for it, never threads that serve requests.
 */
public final class BrokerDirectories {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerDirectories.class);

  private final Storage storage;
  private final ClusterFiles clusterFiles;
  private final BrokerFiles brokerFiles;

  private final Quarantine setAside;
  private final List<Path> dataDirectories;

  /** Guards the fields below, and the files. */
  private final ReentrantLock lock = new ReentrantLock();

  private ClusterFile current;
  private DirectoryInspector inspector;

  /** The brokers whose directories were made or found when the cluster was opened. */
  private final Set<Integer> first = new TreeSet<>();

  /** Whether the cluster has ended, so that its directories may be gone, or somebody else's. */
  private boolean hasEnded;

  /**
   * The decisions that {@link #create} or {@link #open} made for all brokers together. Each is kept
   * until the broker's first start.
   */
  private final Map<Integer, HomeDecision> decided = new HashMap<>();

  /**
   * The disk and the data directories that hold a cluster's homes, and the cluster's clock.
   *
   * @param isSpread whether the cluster is on several nodes, so that only some brokers live here
   */
  public record Storage(
      Disk disk, GuardedClock clock, List<Path> dataDirectories, boolean isSpread) {
    /** Creates the storage of a cluster whose brokers all live here. */
    public Storage(Disk disk, GuardedClock clock, List<Path> dataDirectories) {
      this(disk, clock, dataDirectories, false);
    }
  }

  private sealed interface HomeDecision {
    record Start(boolean known) implements HomeDecision {}

    record Refuse(BrokerDirectoryException why) implements HomeDecision {}

    static Refuse refuse(String reason, @Nullable IOException cause) {
      return new Refuse(new BrokerDirectoryException(reason, cause));
    }
  }

  /**
   * Creates the homes of the cluster that {@code file} describes.
   *
   * @param groups all groups of the cluster
   */
  public BrokerDirectories(Storage storage, ClusterFile file, List<GroupSpec> groups) {
    this.storage = storage;
    this.clusterFiles = new ClusterFiles(storage.disk(), storage.dataDirectories());
    this.brokerFiles = new BrokerFiles(storage.disk());
    this.inspector = new DirectoryInspector(storage.disk(), storage.dataDirectories(), groups);
    this.setAside = new Quarantine(storage.disk(), storage.clock());
    this.dataDirectories = List.copyOf(storage.dataDirectories());

    this.current = DirectoryInspector.moved(file, storage.dataDirectories());
  }

  /** Writes a new cluster's first file, which says that the cluster is still being created. */
  public void announce() throws IOException {
    lock.lock();
    try {
      write(ClusterFile.ClusterStage.CREATING, current.brokers());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Creates the directories of a new cluster's brokers.
   *
   * @param known whether these brokers were part of the cluster before, and have lost everything
   */
  public void create(IntPredicate isHere, boolean known) throws IOException {
    lock.lock();
    try {
      current.brokers().stream().map(Home::id).filter(isHere::test).forEach(first::add);
      List<Home> homes = new ArrayList<>();
      for (Home home : current.brokers()) {
        homes.add(
            first.contains(home.id())
                ? home.startingFrom(0).movedTo(inspector.firstPlace(home.id()).toString()).started()
                : home);
      }
      write(ClusterFile.ClusterStage.CREATING, homes);
      if (first.isEmpty()) { // Otherwise the brokers' files make the cluster's directory durable.
        storage.disk().createDirectoriesDurably(current.mainDirectory(dataDirectories));
      }
      for (Home home : here()) {
        writeBroker(home.id());
        decided.put(home.id(), new HomeDecision.Start(known));
      }
    } finally {
      lock.unlock();
    }
  }

  /** Marks the cluster as complete. From then on, a start never removes it. */
  public void ready() throws IOException {
    lock.lock();
    try {
      write(ClusterFile.ClusterStage.READY, current.brokers());
      for (Home home : here()) {
        writeBroker(home.id());
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Marks the cluster for removal. If it is not removed now, the next start removes it.
   *
   * @throws IOException if the mark cannot be written everywhere. Then either the mark was taken
   *     back, or {@link #isReady} is false.
   */
  public void deleting() throws IOException {
    lock.lock();
    try {
      ClusterFile before = current;
      try {
        write(ClusterFile.ClusterStage.DELETING, before.brokers());
      } catch (IOException e) {
        takeBack(before, e);
        throw e;
      }
    } finally {
      lock.unlock();
    }
  }

  private void takeBack(ClusterFile before, IOException failure) {
    if (before.state() != ClusterFile.ClusterStage.READY) {
      return;
    }
    try {
      write(ClusterFile.ClusterStage.READY, before.brokers());
    } catch (IOException e) {
      failure.addSuppressed(e);
      current = current.next(ClusterFile.ClusterStage.DELETING, before.brokers());
    }
  }

  /** Returns whether the cluster is complete and not marked for removal. */
  public boolean isReady() {
    return current().state() == ClusterFile.ClusterStage.READY;
  }

  /** Returns the choice of ports for Kafka's clients. */
  public int kafkaPort() {
    return current().kafkaPort();
  }

  /** Writes another choice of ports for Kafka's clients. */
  public void listenOn(int kafkaPort) throws IOException {
    lock.lock();
    try {
      int before = current.kafkaPort();
      current = current.withKafkaPort(kafkaPort);
      try {
        write(current.state(), current.brokers());
      } catch (IOException e) {
        current = current.withKafkaPort(before);
        throw e;
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Takes the identity after a split, unless it is known. If it cannot be written now, the next
   * write has it.
   *
   * @param groups all groups of the larger cluster
   */
  public void splitInto(ClusterIdentity larger, List<GroupSpec> groups) {
    lock.lock();
    try {
      if (larger.brokers().size() > current.brokers().size()) {
        current = current.splitInto(larger);
        inspector = new DirectoryInspector(storage.disk(), dataDirectories, groups);
        if (!hasEnded) {
          write(current.state(), current.brokers());
        }
      }
    } catch (IOException e) {
      LOG.warn("the split cannot be written down yet: cluster={}", name(), e);
    } finally {
      lock.unlock();
    }
  }

  /** Returns what is known of recoveries by hand that concerned the metadata. */
  public ClusterFile.Recovered recovered() {
    return current().lastRecovery();
  }

  /** Notes durably that the metadata fits the data groups again, unless the cluster has ended. */
  public void endRecovery(long skippedTo) throws IOException {
    lock.lock();
    try {
      if (hasEnded) {
        return;
      }
      ClusterFile.Recovered before = current.lastRecovery();
      current = current.with(new ClusterFile.Recovered(false, skippedTo));
      try {
        write(current.state(), current.brokers());
      } catch (IOException e) {
        current = current.with(before);
        throw e;
      }
    } finally {
      lock.unlock();
    }
  }

  /** Says that the cluster has ended. A recovery that ends later writes nothing. */
  public void end() {
    lock.lock();
    try {
      hasEnded = true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Decides for all brokers together which directories belong to them, before the first broker
   * starts.
   *
   * @throws BrokerDirectoryException if a broker's data directory is not among those given; then
   *     nothing was changed
   * @throws IOException if no copy of {@code cluster.json} can be written, or if a group's recovery
   *     is not finished
   */
  public void open() throws IOException {
    lock.lock();
    try {
      Optional<String> unfinished = GroupRecovery.unfinished(storage, current);
      if (unfinished.isPresent()) {
        throw new IOException(unfinished.get() + ": see ./ottla recover");
      }
      Map<Integer, DirectoryStatus> found = find(current.brokers());
      if (storage.isSpread()) { // The others are looked at if they turn out to live here.
        found.values().removeIf(each -> !(each instanceof DirectoryStatus.Own));
      }
      first.addAll(found.keySet());
      for (DirectoryStatus each : found.values()) {
        if (each instanceof DirectoryStatus.Failed(Path where, BrokerDirectoryException cause)) {
          throw cause;
        }
      }
      clusterFiles.restore(current);
      decided.putAll(decide(found, found.keySet(), Set.of()));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Makes sure that {@link #directory} belongs to the broker. Must be called before each start of
   * the broker.
   *
   * @return whether the broker has been part of the cluster before. Then anything missing in its
   *     directory is lost, and comes from the other brokers.
   * @throws BrokerDirectoryException if the broker must not start
   */
  public boolean prepare(int id) throws IOException {
    return prepare(id, Set.of());
  }

  /**
   * Does the same on one of several nodes, which cannot look at the other brokers' directories.
   *
   * @param wholeElsewhere the brokers of other nodes that run, and have all their data
   */
  public boolean prepare(int id, Set<Integer> wholeElsewhere) throws IOException {
    lock.lock();
    try {
      HomeDecision decision = decided.remove(id);
      if (decision == null) {
        decision =
            decide(
                    find(storage.isSpread() ? List.of(current.home(id)) : current.brokers()),
                    Set.of(id),
                    wholeElsewhere)
                .get(id);
      }
      return switch (decision) {
        case HomeDecision.Start(boolean known) -> known;
        case HomeDecision.Refuse(BrokerDirectoryException why) -> throw why;
      };
    } finally {
      lock.unlock();
    }
  }

  /** Returns the directory of a broker. */
  public Path directory(int id) {
    lock.lock();
    try {
      return DirectoryInspector.place(dataDirectory(id), current, id);
    } finally {
      lock.unlock();
    }
  }

  private Path dataDirectory(int id) {
    String written = current.home(id).dataDirectory();
    boolean isOfOtherMachine = storage.isSpread() && !dataDirectories.contains(Path.of(written));
    return written.isEmpty() || isOfOtherMachine ? inspector.firstPlace(id) : Path.of(written);
  }

  /** Returns what the broker's directory here has to do with moves. */
  public Stay stay(int id) {
    return current().home(id).stay().orElse(new Stay(0, 0));
  }

  /** Notes durably that the broker stands still for a move. */
  public void leave(int id, long move) throws IOException {
    lock.lock();
    try {
      write(current.home(id).with(new Stay(stay(id).since(), move)));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Makes this node the broker's home. May be repeated after a crash, for as long as the copy is
   * there.
   *
   * @param copy becomes the broker's directory. If it does not exist, the next start rebuilds the
   *     broker
   */
  public void takeIn(int id, long since, Path copy) throws IOException {
    lock.lock();
    try {
      Path place = directory(id);
      Disk disk = storage.disk();
      setAside(id, "replaced");
      decided.remove(id);
      write(
          current.home(id).remade(dataDirectory(id).toString()).started().with(new Stay(since, 0)));
      if (disk.exists(copy)) {
        brokerFiles.write(dataDirectory(id), copy, BrokerFile.of(current, id));
        disk.rename(copy, place);
        disk.forceDirectory(place.getParent());
      }
    } finally {
      lock.unlock();
    }
  }

  private void write(Home changed) throws IOException {
    List<Home> homes = new ArrayList<>(current.brokers());
    homes.set(changed.id() - 1, changed);
    write(current.state(), homes);
  }

  /** Sets a broker's directory aside, if there is one. */
  public void setAside(int id, String reason) throws IOException {
    if (storage.disk().exists(directory(id))) {
      setAside.move(directory(id), reason);
    }
  }

  /** Moves parts of a broker's directory out of it. Their paths are relative to it. */
  public void setAside(int id, List<Path> parts) throws IOException {
    setAside.moveParts(directory(id), parts, "unknown-partitions");
  }

  /**
   * Returns the directories that were set aside for all brokers. They are ordered by broker and
   * data directory, and within these the oldest comes first.
   */
  public List<QuarantinedDirectory> setAside() throws IOException {
    List<QuarantinedDirectory> all = new ArrayList<>();
    int brokers = current().brokers().size();
    for (int id = 1; id <= brokers; id++) {
      for (Path dataDirectory : dataDirectories) {
        all.addAll(setAside.of(DirectoryInspector.place(dataDirectory, current(), id)));
      }
    }
    return all;
  }

  /** Returns the homes of the brokers that live on this node. */
  private List<Home> here() {
    return current.brokers().stream().filter(home -> first.contains(home.id())).toList();
  }

  private ClusterFile current() {
    lock.lock();
    try {
      return current;
    } finally {
      lock.unlock();
    }
  }

  private Map<Integer, DirectoryStatus> find(List<Home> homes) throws NewerFormatException {
    Map<Integer, DirectoryStatus> found = new TreeMap<>();
    for (Home home : homes) {
      try {
        found.put(home.id(), inspector.find(current, home.id()));
      } catch (NewerFormatException e) {
        throw e;
      } catch (IOException e) {
        found.put(home.id(), new DirectoryStatus.Failed(dataDirectory(home.id()), e));
      }
    }
    return found;
  }

  private Map<Integer, HomeDecision> decide(
      Map<Integer, DirectoryStatus> found, Set<Integer> starting, Set<Integer> wholeElsewhere) {
    Set<Integer> own = new TreeSet<>(wholeElsewhere);
    found.forEach(
        (id, each) -> {
          if (each instanceof DirectoryStatus.Own || DirectoryStatus.adopts(id, found)) {
            own.add(id);
          }
        });
    Map<Integer, HomeDecision> decisions = new HashMap<>();
    Map<Integer, DirectoryStatus> go = new TreeMap<>();
    for (int id : starting) {
      DirectoryStatus finding = found.get(id);
      IOException failure =
          finding instanceof DirectoryStatus.Failed failed ? failed.cause() : null;
      if (failure == null && (own.contains(id) || inspector.canBeRebuilt(id, own))) {
        go.put(id, finding);
      } else {
        decisions.put(id, HomeDecision.refuse(refusal(id, finding), failure));
      }
    }
    decisions.putAll(settle(go, own));
    return decisions;
  }

  private String refusal(int id, DirectoryStatus found) {
    String place = directory(id).toString();
    return "broker "
        + id
        + " of cluster "
        + current.identity().name()
        + " is not started, and nothing was touched: "
        + found.describe(place)
        + (found instanceof DirectoryStatus.Failed
            ? ""
            : "; and too few other brokers have theirs to make it again from. Put the right"
                + " directory back, or see ./ottla recover");
  }

  /**
   * Records that these brokers start. Sets aside directories that do not belong to them, and
   * recreates the brokers concerned.
   */
  private Map<Integer, HomeDecision> settle(Map<Integer, DirectoryStatus> go, Set<Integer> own) {
    Map<Integer, HomeDecision> decisions = new HashMap<>();
    if (go.isEmpty()) {
      return decisions;
    }
    List<Home> homes = new ArrayList<>(current.brokers());
    go.forEach(
        (id, finding) -> {
          String where = finding.dataDirectory().toString();
          Home home = homes.get(id - 1).movedTo(where);
          if (!storage.isSpread()) {
            home = home.with(null); // its entries would mean something else in the next deployment
          }
          homes.set(id - 1, next(home, finding, own.contains(id)));
        });
    try {
      write(current.state(), homes);
    } catch (IOException e) {
      LOG.warn("start of brokers cannot be written down: cluster={}", name(), e);
      go.forEach((id, finding) -> decisions.put(id, withoutNote(id, own.contains(id), e)));
      return decisions;
    }
    // A broker whose own file could not be written stays marked as starting. Its older file is then
    // valid too.
    Set<Integer> noted = new HashSet<>();
    go.forEach((id, finding) -> decisions.put(id, settleOne(id, finding, own.contains(id), noted)));
    List<Home> after = new ArrayList<>(homes);
    for (int id : noted) {
      after.set(id - 1, homes.get(id - 1).started());
    }
    try {
      write(current.state(), after);
    } catch (IOException e) {
      LOG.warn("start of brokers cannot be written down: cluster={}", name(), e);
    }
    return decisions;
  }

  private static Home next(Home home, DirectoryStatus finding, boolean own) {
    return switch (finding) {
      case DirectoryStatus.Own found -> home.startingFrom(found.generation());
      default -> own ? home.startingFrom(home.generation()) : home.remade(home.dataDirectory());
    };
  }

  /**
   * Decides for a broker whose start could not be recorded, for example on a full disk. A broker
   * with its own directory starts anyway, but an old copy of it is then detected less reliably.
   */
  private static HomeDecision withoutNote(int id, boolean own, IOException failure) {
    return own
        ? new HomeDecision.Start(true)
        : HomeDecision.refuse(
            "broker " + id + " cannot be made again: cluster.json cannot be written: " + failure,
            failure);
  }

  /** Settles one broker. Adds it to {@code noted} once directory and cluster file agree. */
  private HomeDecision settleOne(int id, DirectoryStatus finding, boolean own, Set<Integer> noted) {
    Path place = DirectoryInspector.place(finding.dataDirectory(), current, id);
    try {
      if (!own) {
        makeRoom(id, place, finding);
      } else if (!(finding
          instanceof DirectoryStatus.Own(Path dataDirectory, long generation, boolean isWhole))) {
        LOG.warn("directory without identity adopted: cluster={} broker={}", name(), id);
      } else if (!isWhole) {
        LOG.warn("broker.json restored: cluster={} broker={} directory={}", name(), id, place);
      }
      writeBroker(id);
      noted.add(id);
      if (own) {
        setAside.prune(place);
      }
      return new HomeDecision.Start(true);
    } catch (IOException e) {
      LOG.warn("identity of a broker cannot be written: cluster={} broker={}", name(), id, e);
      return own
          ? new HomeDecision.Start(true)
          : HomeDecision.refuse("broker " + id + " cannot be made again: " + e, e);
    }
  }

  private void makeRoom(int id, Path place, DirectoryStatus finding) throws IOException {
    String reason = finding.whyNotUsed();
    if (!(finding instanceof DirectoryStatus.Nothing)) {
      setAside.move(place, reason);
    }
    LOG.warn(
        "broker is made again and rebuilt from the others: cluster={} broker={} reason={}",
        name(),
        id,
        reason);
  }

  private void writeBroker(int id) throws IOException {
    Path dataDirectory = Path.of(current.home(id).dataDirectory());
    brokerFiles.write(
        dataDirectory,
        DirectoryInspector.place(dataDirectory, current, id),
        BrokerFile.of(current, id));
  }

  private String name() {
    return current.identity().name();
  }

  /**
   * Writes the cluster's file. If this throws, the next write has a higher revision than any copy
   * that may have been written.
   */
  private void write(ClusterFile.ClusterStage state, List<Home> homes) throws IOException {
    ClusterFile before = current;
    ClusterFile next = before.next(state, homes);
    current = next;
    try {
      clusterFiles.write(next);
    } catch (IOException e) {
      current = next.next(before.state(), before.brokers());
      throw e;
    }
  }
}
