package io.ottla.replication;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.JournalScan;
import io.ottla.replication.journal.JournalStatus;
import io.ottla.replication.journal.TruncationMarker;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.VoteGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides, before a replica takes part, whether it still has everything that it once acked. A
 * replica that has less never votes and is rebuilt. Damage that can be mended in place is mended on
 * the way. Used by the thread that starts a broker or rebuilds a replica.
 */
public final class ReplicaValidator {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaValidator.class);

  private final RaftBrokerConfig config;
  private final Disk disk;
  private final AckWatermarks notes;
  private final VoteGuard votes;

  /**
   * The judgement of one replica. Immutable.
   *
   * @param loss a description of what the replica has lost; if present, nothing else counts
   * @param newest the checkpoint from which the replica goes on
   * @param end the replica's last entry
   * @param unsure whether the replica may have lost something that no file shows, because nothing
   *     is noted of it
   */
  record Judgement(
      Optional<String> loss, Optional<Checkpoint> newest, TermIndex end, boolean unsure) {
    static Judgement lost(String reason) {
      return new Judgement(Optional.of(reason), Optional.empty(), TermIndex.INITIAL_VALUE, false);
    }
  }

  ReplicaValidator(RaftBrokerConfig config, AckWatermarks notes) {
    this.config = config;
    this.disk = config.disk();
    this.notes = notes;
    this.votes = config.network().votes();
  }

  Judgement judge(GroupSpec spec) throws IOException {
    ReplicaFiles files = new ReplicaFiles(config.directory(), spec);
    CheckpointStore store = new CheckpointStore(disk, files.checkpoints(), spec.id());
    Optional<Checkpoint> newest = store.newest();
    if (newest.isEmpty() && !store.isEmpty()) {
      return Judgement.lost("no checkpoint is whole");
    }
    if (newest.isPresent()) {
      store.force();
    }
    if (!config.known() && newest.isEmpty() && !disk.exists(files.raftGroup())) {
      notes.change(spec.id(), note -> note);
      return new Judgement(Optional.empty(), newest, TermIndex.INITIAL_VALUE, false);
    }
    TermIndex checkpoint = newest.map(Checkpoint::place).orElse(TermIndex.INITIAL_VALUE);
    boolean alone = spec.memberBrokerIds().size() == 1;
    if (!disk.exists(files.journal()) && !alone) {
      return Judgement.lost("journal directory is missing");
    }
    JournalStatus judged = JournalScan.judge(disk, files.journal(), checkpoint);
    Optional<String> loss =
        judged.loss().isPresent() ? judged.loss() : lossByNotes(spec, judged, newest);
    if (loss.isPresent()) {
      return Judgement.lost(loss.get());
    }
    boolean unsure = notes.of(spec.id()).isEmpty();
    if (unsure) {
      LOG.warn(
          "nothing is noted of what a replica acked: broker={} group={} end={}; {}",
          config.brokerId(),
          spec.number(),
          judged.end(),
          alone ? "there is nobody to ask" : "its vote counts only while all members are here");
    }
    mendVote(spec, judged.end());
    JournalScan.force(disk, files.journal());
    return new Judgement(Optional.empty(), newest, judged.end(), unsure && !alone);
  }

  private Optional<String> lossByNotes(
      GroupSpec spec, JournalStatus judged, Optional<Checkpoint> newest) throws IOException {
    Optional<TermIndex> noted = notes.of(spec.id()).map(AckWatermark::end);
    TermIndex acked = votes.mayHaveAcked(spec.number(), config.brokerId());
    if (judged.end().compareTo(acked) < 0 && !wasCut(spec, judged.end(), acked)) {
      return Optional.of("it ends at " + judged.end() + ", but has acked " + acked);
    }
    if (judged.empty() && newest.isEmpty() && noted.isEmpty()) {
      return Optional.of("it has neither journal nor checkpoint");
    }
    // Only a replica that was just rebuilt has a checkpoint and no journal, and its note says so.
    if (judged.empty() && noted.isPresent() && !noted.get().equals(judged.end())) {
      return Optional.of(
          "its journal is gone, and its checkpoint at " + judged.end() + " may not be all");
    }
    return Optional.empty();
  }

  private boolean wasCut(GroupSpec spec, TermIndex end, TermIndex acked) throws IOException {
    Path journal = new ReplicaFiles(config.directory(), spec).journal();
    return TruncationMarker.read(disk, journal).filter(cut -> cut.explains(end, acked)).isPresent();
  }

  /**
   * Mends the files that hold the replica's vote and configuration. A rebuilt replica keeps its own
   * vote, unless that is in doubt.
   */
  void mendVote(GroupSpec spec, TermIndex end) throws IOException {
    ReplicaFiles files = new ReplicaFiles(config.directory(), spec);
    AckWatermark note = notes.of(spec.id()).orElse(AckWatermark.NOTHING);
    long newestTerm = Math.max(end.getTerm(), votes.newestTerm(spec.number()));
    VoteFile.mend(disk, files.journal(), note, newestTerm);
    Set<String> members =
        spec.memberBrokerIds().stream()
            .map(id -> config.network().peerId(id).toString())
            .collect(Collectors.toSet());
    VoteFile.mendConfiguration(disk, files.journal(), members, end.getIndex());
    disk.createDirectories(files.raftGroup().resolve("sm"));
  }
}
