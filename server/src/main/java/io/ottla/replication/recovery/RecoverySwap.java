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
 * The final step of unclean recovery, which replaces every replica of a group with its staged copy.
 * The server must be stopped. Every step is idempotent, because power may fail between any two.
 * Immutable.
 *
 * <p>After the swap, every member has exactly the data of the chosen replica, and all ack
 * watermarks match it.
 *
 * <p>This record is persisted, so its JSON property names are part of the on-disk format.
 *
 * @param term a term in which no member has voted
 * @param endTerm the term of the last entry after the swap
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
   * The changes to one member's files. Paths are relative to its broker directory. Immutable.
   *
   * @param pathsToInstall the paths to install from the staged copy
   * @param pathsToQuarantine the paths to quarantine, if they exist
   */
  public record MemberSwap(
      @JsonProperty("broker") int broker,
      @JsonProperty("paths_to_install") List<String> pathsToInstall,
      @JsonProperty("paths_to_quarantine") List<String> pathsToQuarantine) {
    public MemberSwap {
      pathsToInstall = List.copyOf(pathsToInstall);
      pathsToQuarantine = List.copyOf(pathsToQuarantine);
    }

    static MemberSwap of(int broker, List<Path> pathsToInstall, List<Path> pathsToQuarantine) {
      return new MemberSwap(
          broker,
          pathsToInstall.stream().map(Path::toString).toList(),
          pathsToQuarantine.stream().map(Path::toString).toList());
    }
  }

  /**
   * Installs the staged copies, resets the ack watermarks and deletes the staging directories.
   *
   * @param directories the broker directory of every member, by broker id
   * @param quarantineDirectories the directory for each member's old files, on the same file system
   *     as its broker directory
   */
  public void run(
      Disk disk,
      GroupSpec spec,
      Map<Integer, Path> directories,
      Map<Integer, Path> quarantineDirectories)
      throws IOException {
    for (MemberSwap member : members) {
      swap(
          disk,
          spec,
          member,
          directories.get(member.broker()),
          quarantineDirectories.get(member.broker()));
    }
    for (MemberSwap member : members) {
      resetWatermark(disk, spec, directories.get(member.broker()), member.broker());
    }
    for (MemberSwap member : members) {
      Path brokerDirectory = directories.get(member.broker());
      disk.deleteTree(RecoveryCopy.stagingDirectory(brokerDirectory, spec).getParent());
      disk.forceDirectory(brokerDirectory);
    }
  }

  private static void swap(
      Disk disk, GroupSpec spec, MemberSwap member, Path brokerDirectory, Path quarantineDirectory)
      throws IOException {
    Path stagingDirectory = RecoveryCopy.stagingDirectory(brokerDirectory, spec);
    Set<String> names = new LinkedHashSet<>(member.pathsToQuarantine());
    names.addAll(member.pathsToInstall());
    for (String name : names) {
      Path target = brokerDirectory.resolve(name);
      boolean hasReplacement = member.pathsToInstall().contains(name);
      if (hasReplacement && !disk.exists(stagingDirectory.resolve(name))) {
        continue; // Already installed by an earlier attempt.
      }
      if (disk.exists(target)) {
        move(disk, target, quarantineDirectory.resolve(name), quarantineDirectory.getParent());
      }
      if (hasReplacement) {
        move(disk, stagingDirectory.resolve(name), target, brokerDirectory);
      }
    }
  }

  /**
   * Durably moves a file or directory, fsyncing the target's ancestors up to and including {@code
   * syncRoot}.
   */
  private static void move(Disk disk, Path source, Path target, Path syncRoot) throws IOException {
    disk.createDirectories(target.getParent());
    disk.rename(source, target);
    for (Path directory = target.getParent();
        directory.startsWith(syncRoot);
        directory = directory.getParent()) {
      disk.forceDirectory(directory);
    }
    disk.forceDirectory(source.getParent());
  }

  private void resetWatermark(Disk disk, GroupSpec spec, Path brokerDirectory, int brokerId)
      throws IOException {
    TermIndex lastEntry =
        endIndex < 0 ? TermIndex.INITIAL_VALUE : TermIndex.valueOf(endTerm, endIndex);
    Map<Integer, TermIndex> lastEntryByMember = new HashMap<>();
    for (MemberSwap member : members) {
      lastEntryByMember.put(member.broker(), lastEntry);
    }
    VoteFile.Summary vote =
        VoteFile.read(disk, new ReplicaFiles(brokerDirectory, spec).journal())
            .orElseThrow(() -> new IOException("vote file is missing in " + brokerDirectory));
    AckWatermark watermark =
        new AckWatermark(
            lastEntry, lastEntry, term, OptionalLong.of(vote.checksum()), lastEntryByMember);
    try (AckWatermarks watermarks = AckWatermarks.open(disk, brokerDirectory, brokerId)) {
      watermarks.update(spec.id(), _ -> watermark);
    }
  }
}
