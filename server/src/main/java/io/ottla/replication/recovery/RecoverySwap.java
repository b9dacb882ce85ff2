package io.ottla.replication.recovery;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.VoteFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Puts complete copies in the places of all replicas of a group, while no server runs. Each step
 * may be done twice, because power may fail between any two. Immutable.
 *
 * <p>After the swap, every member holds exactly what the chosen one held, and every note says so.
 *
 * @param term a term in which nobody has voted
 * @param endTerm the term of the last entry that all members then have
 * @param endIndex the index of that entry
 */
public record RecoverySwap(
    @JsonProperty("term") long term,
    @JsonProperty("end_term") long endTerm,
    @JsonProperty("end_index") long endIndex,
    @JsonProperty("members") List<MemberSwap> members) {
  public RecoverySwap {
    members = List.copyOf(members);
  }

  /**
   * The changes to one member's files, with all paths relative to its broker's directory.
   * Immutable.
   *
   * @param arriving the paths that the copy puts in place
   * @param leaving the paths that are set aside, if they exist
   */
  public record MemberSwap(
      @JsonProperty("broker") int broker,
      @JsonProperty("arriving") List<String> arriving,
      @JsonProperty("leaving") List<String> leaving) {
    public MemberSwap {
      arriving = List.copyOf(arriving);
      leaving = List.copyOf(leaving);
    }

    static MemberSwap of(int broker, List<Path> arriving, List<Path> leaving) {
      return new MemberSwap(
          broker,
          arriving.stream().map(Path::toString).toList(),
          leaving.stream().map(Path::toString).toList());
    }
  }

  /**
   * Runs the swap.
   *
   * @param directories the broker directories of all members
   * @param aside the directory for each member's old files, in the same file system
   */
  public void run(
      Disk disk, GroupSpec spec, Map<Integer, Path> directories, Map<Integer, Path> aside)
      throws IOException {
    for (MemberSwap member : members) {
      swap(disk, spec, member, directories.get(member.broker()), aside.get(member.broker()));
    }
    for (MemberSwap member : members) {
      note(disk, spec, directories.get(member.broker()), member.broker());
    }
    for (MemberSwap member : members) {
      Path broker = directories.get(member.broker());
      disk.deleteTree(RecoveryCopy.side(broker, spec).getParent());
      disk.forceDirectory(broker);
    }
  }

  private static void swap(Disk disk, GroupSpec spec, MemberSwap member, Path broker, Path aside)
      throws IOException {
    Path side = RecoveryCopy.side(broker, spec);
    Set<String> names = new LinkedHashSet<>(member.leaving());
    names.addAll(member.arriving());
    for (String name : names) {
      Path place = broker.resolve(name);
      boolean arrives = member.arriving().contains(name);
      if (arrives && !disk.exists(side.resolve(name))) {
        continue; // it has arrived before
      }
      if (disk.exists(place)) {
        move(disk, place, aside.resolve(name), aside.getParent());
      }
      if (arrives) {
        move(disk, side.resolve(name), place, broker);
      }
    }
  }

  /**
   * Moves a file or directory. The move is durable when this returns, with all names from {@code
   * above} on.
   */
  private static void move(Disk disk, Path from, Path to, Path above) throws IOException {
    disk.createDirectories(to.getParent());
    disk.rename(from, to);
    for (Path each = to.getParent(); each.startsWith(above); each = each.getParent()) {
      disk.forceDirectory(each);
    }
    disk.forceDirectory(from.getParent());
  }

  private void note(Disk disk, GroupSpec spec, Path broker, int id) throws IOException {
    TermIndex end = endIndex < 0 ? TermIndex.INITIAL_VALUE : TermIndex.valueOf(endTerm, endIndex);
    Map<Integer, TermIndex> ends = new HashMap<>();
    for (MemberSwap each : members) {
      ends.put(each.broker(), end);
    }
    VoteFile.Read vote =
        VoteFile.read(disk, new ReplicaFiles(broker, spec).journal())
            .orElseThrow(() -> new IOException("there is no vote in " + broker));
    AckWatermark note = new AckWatermark(end, end, term, OptionalLong.of(vote.sum()), ends);
    try (AckWatermarks notes = AckWatermarks.open(disk, broker, id)) {
      notes.change(spec.id(), _ -> note);
    }
  }
}
