package io.ottla.cluster.directory.identity;

import io.ottla.cluster.directory.identity.BrokerDirectories.Storage;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.recovery.UncleanRecovery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Copies one member's replica of a group to all its members, on an operator's command. This is for
 * a group in which too few members still have what they acknowledged. A recovery has one owner,
 * which holds the deployment's lock.
 *
 * <h2>Restartable</h2>
 *
 * First, copies are made beside the replicas. No replica has changed until all copies are complete.
 * Then {@code recovery.json} and a copy of it record the remaining steps. While one of these two
 * files exists, the cluster does not start, and the next run continues the recovery. They are
 * removed last. Nothing is deleted: the former files are set aside by renames.
 */
public final class GroupRecovery {
  private final Storage storage;
  private final DirectoryInspector inspector;
  private final DirectoryAdoption adoption;
  private final ClusterFile cluster;
  private final GroupSpec spec;
  private final Directories directories;

  /** Finds the data groups that a broker's partition directories belong to. */
  @FunctionalInterface
  public interface Directories {
    /**
     * Returns the data group of each partition directory, by its path relative to the broker's
     * directory.
     */
    Map<Path, Integer> of(Path broker) throws IOException;
  }

  /**
   * Creates a recovery of one group of the cluster that {@code cluster} describes.
   *
   * @param groups all groups of the cluster
   * @param spec the group to recover
   * @param directories finds the partition directories that belong to the group
   */
  public GroupRecovery(
      Storage storage,
      ClusterFile cluster,
      List<GroupSpec> groups,
      GroupSpec spec,
      Directories directories) {
    this.storage = storage;
    this.inspector = new DirectoryInspector(storage.disk(), storage.dataDirectories(), groups);
    this.adoption = new DirectoryAdoption(storage, cluster, groups);
    this.cluster = DirectoryInspector.moved(cluster, storage.dataDirectories());
    this.spec = spec;
    this.directories = directories;
  }

  /**
   * Returns a description of the cluster's recovery that was begun and not finished, if there is
   * one.
   */
  public static Optional<String> unfinished(Storage storage, ClusterFile cluster)
      throws IOException {
    return find(storage, cluster).map(GroupRecovery::describe);
  }

  /** Returns the number of the group whose recovery was begun and not finished, if there is one. */
  public static Optional<Integer> begunGroup(Storage storage, ClusterFile cluster)
      throws IOException {
    return find(storage, cluster).map(RecoveryFile::group);
  }

  private static Optional<RecoveryFile> find(Storage storage, ClusterFile cluster)
      throws IOException {
    return RecoveryFile.find(
        storage.disk(), storage.dataDirectories(), cluster.identity().logDirectory());
  }

  private static String describe(RecoveryFile file) {
    return "the recovery of group %d from broker %d was begun and is not finished"
        .formatted(file.group(), file.from());
  }

  /**
   * Returns whether this group's recovery from that broker was begun, and only has to be finished.
   */
  public boolean isBegun(int from) throws IOException {
    return find(storage, cluster).filter(file -> isThis(file, from)).isPresent();
  }

  private boolean isThis(RecoveryFile file, int from) {
    return file.group() == spec.number() && file.from() == from;
  }

  /** Returns whether the next start would elect no leader for the group without a recovery. */
  public boolean isNeeded() throws IOException {
    return !look().canElectLeader();
  }

  /** Returns lines for an operator that say what each member has. */
  public List<String> report() throws IOException {
    return look().report();
  }

  private UncleanRecovery look() throws IOException {
    return UncleanRecovery.inspect(storage.disk(), spec, own());
  }

  /** Returns the directories of the members that have their current ones. */
  private Map<Integer, Path> own() throws IOException {
    Map<Integer, Path> own = new TreeMap<>();
    for (int member : spec.memberBrokerIds()) {
      DirectoryStatus found = inspector.find(cluster, member);
      if (found instanceof DirectoryStatus.Own) {
        own.put(member, DirectoryInspector.place(found.dataDirectory(), cluster, member));
      }
    }
    return own;
  }

  /** Returns the reason why the group cannot be recovered from that broker, or empty if it can. */
  public Optional<String> objection(int from) throws IOException {
    Optional<RecoveryFile> begun = find(storage, cluster);
    if (begun.isPresent()) {
      return isThis(begun.get(), from) ? Optional.empty() : begun.map(GroupRecovery::describe);
    }
    for (int member : spec.memberBrokerIds()) {
      DirectoryStatus found = inspector.find(cluster, member);
      if (!(found instanceof DirectoryStatus.Own) && !(found instanceof DirectoryStatus.Nothing)) {
        return Optional.of(
            "what stands in the place of broker "
                + member
                + " is not its current directory: adopt it, or move it away, before");
      }
    }
    UncleanRecovery salvage = look();
    Optional<String> objection = salvage.rejectionReason(from);
    return objection.isPresent() ? objection : collision(salvage, from);
  }

  private Optional<String> collision(UncleanRecovery salvage, int from) throws IOException {
    for (Map.Entry<Integer, Path> each : own().entrySet()) {
      Map<Path, Integer> groups = directories.of(each.getValue());
      for (Path arriving : salvage.incomingDirectories(from)) {
        int group = groups.getOrDefault(arriving, spec.number());
        if (each.getKey() != from && group != spec.number()) {
          return Optional.of(
              "directory %s of broker %d belongs to group %d: move it away before"
                  .formatted(arriving, each.getKey(), group));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns lines for an operator that say what the recovery would give up. */
  public List<String> givenUp(int from) throws IOException {
    List<String> lines = new ArrayList<>(look().describeDataLoss(from));
    List<String> partitions = new ArrayList<>();
    for (Path each : owned(own().get(from))) {
      partitions.add(each.getFileName().toString());
    }
    if (spec.number() == 0) {
      lines.add("At most topics, their settings and their deletion are given up, and no event.");
      lines.add(
          "The next start shows the events of a topic that is given up as topic"
              + " set-aside-<id>-<name>. Consumers and producers may have to register again.");
    } else {
      lines.add("At most these partitions lose events: " + String.join(", ", partitions) + ".");
      lines.add(
          "A transaction may be left in part, if this group has decided it or has some of its"
              + " events.");
    }
    return lines;
  }

  private List<Path> owned(Path broker) throws IOException {
    List<Path> owned = new ArrayList<>();
    directories
        .of(broker)
        .forEach(
            (path, group) -> {
              if (group == spec.number()) {
                owned.add(path);
              }
            });
    owned.sort(null);
    return owned;
  }

  /**
   * Recovers the group from that broker, or finishes the recovery that was begun. The caller has
   * checked that there is no {@link #objection}.
   */
  public void execute(int from) throws IOException {
    Optional<RecoveryFile> begun = find(storage, cluster);
    finish(begun.isPresent() ? begun.get() : begin(from));
  }

  private RecoveryFile begin(int from) throws IOException {
    if (spec.number() == 0) {
      adoption.beginRecovery();
    }
    for (int member : spec.memberBrokerIds()) {
      if (inspector.find(cluster, member) instanceof DirectoryStatus.Nothing) {
        adoption.makeAgain(member);
      }
    }
    Map<Integer, Path> places = places();
    UncleanRecovery salvage = UncleanRecovery.inspect(storage.disk(), spec, places);
    Map<Integer, List<Path>> owned = new HashMap<>();
    for (Map.Entry<Integer, Path> each : places.entrySet()) {
      owned.put(each.getKey(), owned(each.getValue()));
    }
    return new RecoveryFile(
        ChecksummedJson.VERSION,
        spec.number(),
        from,
        new Quarantine(storage.disk(), storage.clock())
            .mark(places.values(), "group-" + spec.number()),
        salvage.prepare(from, owned));
  }

  private Map<Integer, Path> places() throws IOException {
    Map<Integer, Path> places = new TreeMap<>();
    for (int member : spec.memberBrokerIds()) {
      Path dataDirectory = inspector.find(adoption.current(), member).dataDirectory();
      places.put(member, DirectoryInspector.place(dataDirectory, cluster, member));
    }
    return places;
  }

  private void finish(RecoveryFile file) throws IOException {
    file.write(
        storage.disk(),
        inspector.find(adoption.current(), file.from()).dataDirectory(),
        cluster.identity().logDirectory());
    Map<Integer, Path> places = places();
    Map<Integer, Path> aside = new HashMap<>();
    places.forEach(
        (member, place) ->
            aside.put(member, place.resolveSibling(place.getFileName() + file.aside())));
    file.swap().run(storage.disk(), spec, places, aside);
    RecoveryFile.remove(
        storage.disk(), storage.dataDirectories(), cluster.identity().logDirectory());
  }
}
