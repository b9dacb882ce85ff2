package io.ottla.replication.recovery;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.rebuild.ReplicaRebuild;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The remaining data of a group that cannot elect a leader, while no server runs. Shows what would
 * be given up if one replica replaced all others. Looking changes no file. Immutable.
 */
public final class UncleanRecovery {
  private final Disk disk;
  private final GroupSpec spec;
  private final Map<Integer, Path> directories;
  private final Map<Integer, StoppedReplica> replicas = new TreeMap<>();
  private final Map<Integer, TermIndex> acked = new HashMap<>();
  private TermIndex committed = TermIndex.INITIAL_VALUE;
  private long newestTerm;

  private UncleanRecovery(Disk disk, GroupSpec spec, Map<Integer, Path> directories) {
    this.disk = disk;
    this.spec = spec;
    this.directories = Map.copyOf(directories);
  }

  /**
   * Looks at all replicas of a group.
   *
   * @param directories the broker directories of the members that have one
   */
  public static UncleanRecovery look(Disk disk, GroupSpec spec, Map<Integer, Path> directories)
      throws IOException {
    UncleanRecovery salvage = new UncleanRecovery(disk, spec, directories);
    for (Map.Entry<Integer, Path> each : directories.entrySet()) {
      salvage.add(StoppedReplica.look(disk, each.getKey(), each.getValue(), spec));
    }
    return salvage;
  }

  private void add(StoppedReplica replica) {
    replicas.put(replica.broker(), replica);
    newestTerm = Math.max(newestTerm, replica.term());
    replica.note().ifPresent(note -> learn(replica.broker(), note));
  }

  private void learn(int broker, AckWatermark note) {
    acked.merge(broker, note.end(), AckWatermark::later);
    note.members().forEach((member, end) -> acked.merge(member, end, AckWatermark::later));
    committed = AckWatermark.later(committed, note.committed());
    newestTerm = Math.max(newestTerm, Math.max(note.term(), committed.getTerm()));
    acked.values().forEach(end -> newestTerm = Math.max(newestTerm, end.getTerm()));
  }

  private TermIndex acked(int member) {
    return acked.getOrDefault(member, TermIndex.INITIAL_VALUE);
  }

  private Optional<String> loss(StoppedReplica replica) {
    return replica.loss(acked(replica.broker()), spec.memberBrokerIds().size() == 1);
  }

  /** Returns lines for a person: what each member has, and what it is known to have acked. */
  public List<String> report() {
    List<String> lines = new ArrayList<>();
    for (int member : spec.memberBrokerIds()) {
      StoppedReplica replica = replicas.get(member);
      String what =
          replica == null
              ? "has no directory"
              : "checkpoint: "
                  + StoppedReplica.text(
                      replica.checkpoint().map(Checkpoint::place).orElse(TermIndex.INITIAL_VALUE))
                  + "; whole up to: "
                  + StoppedReplica.text(replica.end())
                  + replica.unfinished().or(() -> loss(replica)).map(why -> "; " + why).orElse("");
      lines.add(
          "  broker %d: %s; noted as acked: %s"
              .formatted(member, what, StoppedReplica.text(acked(member))));
    }
    lines.add("  noted as committed: " + StoppedReplica.text(committed));
    return lines;
  }

  /** Returns the reason why this member's replica cannot replace all others; empty if it can. */
  public Optional<String> objection(int from) {
    StoppedReplica chosen = replicas.get(from);
    if (chosen == null) {
      return Optional.of("broker " + from + " has no directory with a replica of this group");
    }
    for (StoppedReplica each : replicas.values()) {
      if (each.unfinished().isPresent()) {
        return Optional.of(
            "broker "
                + each.broker()
                + ": "
                + each.unfinished().get()
                + "; start the server once, which goes on with that, and look again");
      }
    }
    if (canElect()) {
      return Optional.of(
          "enough replicas have all that they acked: the next start elects a leader and rebuilds"
              + " the others, and nothing has to be given up");
    }
    if (chosen.onlyDamaged()) {
      return Optional.of("no checkpoint of broker " + from + " is whole");
    }
    return chosen.holdsNothing()
        ? Optional.of("broker " + from + " holds nothing of this group")
        : Optional.empty();
  }

  /** Returns whether the next start would elect a leader by itself, as far as the files tell. */
  public boolean canElect() {
    List<StoppedReplica> whole =
        replicas.values().stream().filter(each -> loss(each).isEmpty()).toList();
    boolean allHere = replicas.size() == spec.memberBrokerIds().size();
    boolean sure = allHere || whole.stream().allMatch(each -> each.note().isPresent());
    return sure
        && whole.size() * 2 > spec.memberBrokerIds().size()
        && whole.stream().anyMatch(each -> each.end().compareTo(committed) >= 0);
  }

  /**
   * Returns lines for a person: what is lost for good once this member's replica replaces all
   * others.
   */
  public List<String> givenUp(int from) {
    TermIndex end = replicas.get(from).end();
    List<String> lines = new ArrayList<>();
    lines.add(
        "Every member gets what broker %d holds up to %s."
            .formatted(from, StoppedReplica.text(end)));
    TermIndex highest = highestKnown();
    long entries = highest.getIndex() - end.getIndex();
    if (entries > 0) {
      lines.add(
          "GIVEN UP: entries %d to %d, %d of them, which may hold acked events."
              .formatted(end.getIndex() + 1, highest.getIndex(), entries));
    } else if (highest.compareTo(end) > 0) {
      lines.add("GIVEN UP: what was acked in term " + highest.getTerm() + ", as far as it went.");
    } else {
      lines.add("Nothing beyond it is known to be acked.");
    }
    lines.add("Notes may be 100 ms older than the last ack: that much more may be given up.");
    for (StoppedReplica other : replicas.values()) {
      if (other.end().compareTo(end) > 0 && !other.onlyDamaged() && !other.holdsNothing()) {
        lines.add(
            "Broker %d holds more: it is whole up to %s."
                .formatted(other.broker(), StoppedReplica.text(other.end())));
      }
    }
    return lines;
  }

  private TermIndex highestKnown() {
    TermIndex highest = committed;
    for (TermIndex each : acked.values()) {
      highest = AckWatermark.later(highest, each);
    }
    for (StoppedReplica each : replicas.values()) {
      highest = AckWatermark.later(highest, each.end());
    }
    return highest;
  }

  /**
   * Returns the directories that come with a member's replica, relative to its broker's directory.
   */
  public Collection<Path> arriving(int from) {
    return replicas.get(from).checkpoint().map(ReplicaRebuild::topDirectories).orElse(List.of());
  }

  /**
   * Copies this member's replica beside the replica of every member. Files in use stay untouched.
   * Earlier copies are removed.
   *
   * @param owned the directories that belong to the group alone now, by member, relative to the
   *     member's broker directory
   * @return the swap, ready for {@link RecoverySwap#run}
   */
  public RecoverySwap prepare(int from, Map<Integer, List<Path>> owned) throws IOException {
    StoppedReplica chosen = replicas.get(from);
    List<RecoverySwap.MemberSwap> members = new ArrayList<>();
    for (int member : spec.memberBrokerIds()) {
      RecoveryCopy copy = new RecoveryCopy(disk, spec, directories.get(member));
      List<Path> arriving =
          member == from
              ? copy.make(chosen, newestTerm + 1, Optional.empty())
              : copy.make(chosen, newestTerm + 1, Optional.of(directories.get(from)));
      members.add(
          RecoverySwap.MemberSwap.of(
              member, arriving, copy.leaving(member == from ? List.of() : owned.get(member))));
    }
    return new RecoverySwap(
        newestTerm + 1, chosen.end().getTerm(), chosen.end().getIndex(), members);
  }
}
