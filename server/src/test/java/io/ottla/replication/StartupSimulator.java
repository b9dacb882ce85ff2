package io.ottla.replication;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.ReplicaValidator.ValidationResult;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.TestEntries;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.Envelope;
import io.ottla.replication.journal.VoteFile;
import io.ottla.replication.rebuild.ReplicaRebuild;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntFunction;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;

/**
 * Runs the part of broker startup that precedes Ratis: publishing ack watermarks, finishing
 * rebuilds, and validating and repairing journals. Then reads the contents of each replica with a
 * segment parser that is independent of the production code. Not thread-safe.
 */
public final class StartupSimulator {
  private static final byte[] MAGIC = "RaftLog1".getBytes(StandardCharsets.US_ASCII);

  private final Disk disk;
  private final ClusterNetwork network;
  private final IntFunction<Path> brokerDirectories;

  /**
   * The state of a replica after startup recovery.
   *
   * @param loss the reason why the replica is offline until it is rebuilt, or empty if it is intact
   * @param endTerm the term of the last entry
   * @param endIndex the index of the last entry
   * @param checkpoint the state stored in the newest checkpoint, if any
   * @param entries the entries after the checkpoint, in order, excluding internal Ratis entries
   * @param term the persisted current term, or -1 if there is none
   * @param votedFor the peer voted for in that term, or an empty string if there is none
   */
  public record RecoveredReplica(
      int brokerId,
      GroupSpec spec,
      Optional<String> loss,
      long endTerm,
      long endIndex,
      Optional<byte[]> checkpoint,
      List<Entry> entries,
      long term,
      String votedFor) {}

  /**
   * Creates the simulator without starting any broker.
   *
   * @param brokerDirectories maps a broker id to its directory on {@code disk}
   */
  public StartupSimulator(
      Disk disk, UUID clusterId, List<GroupSpec> specs, IntFunction<Path> brokerDirectories) {
    this.disk = disk;
    this.network = new ClusterNetwork(clusterId, specs);
    this.brokerDirectories = brokerDirectories;
  }

  /** Simulates a simultaneous start of the given brokers and returns all their replicas. */
  public List<RecoveredReplica> start(List<Integer> brokerIds) throws IOException {
    List<RecoveredReplica> replicas = new ArrayList<>();
    TreeMap<Integer, AckWatermarks> watermarks = new TreeMap<>();
    try {
      for (int brokerId : brokerIds) {
        watermarks.put(
            brokerId, AckWatermarks.open(disk, brokerDirectories.apply(brokerId), brokerId));
        publishWatermarks(brokerId, watermarks.get(brokerId));
      }
      for (int brokerId : brokerIds) {
        for (GroupSpec spec : network.groupsOf(brokerId)) {
          replicas.add(recoverReplica(brokerId, spec, watermarks.get(brokerId)));
        }
      }
    } finally {
      for (AckWatermarks brokerWatermarks : watermarks.values()) {
        brokerWatermarks.close();
      }
    }
    return replicas;
  }

  private void publishWatermarks(int brokerId, AckWatermarks watermarks) throws IOException {
    new AckWatermarkWriter(config(brokerId), watermarks, List.of()).publish();
  }

  private RaftBrokerConfig config(int brokerId) {
    return new RaftBrokerConfig(
        brokerId,
        brokerDirectories.apply(brokerId),
        network,
        disk,
        InstantSource.system(),
        TestReplicationSettings.create(),
        true);
  }

  private RecoveredReplica recoverReplica(int brokerId, GroupSpec spec, AckWatermarks watermarks)
      throws IOException {
    ReplicaFiles files = new ReplicaFiles(brokerDirectories.apply(brokerId), spec);
    new ReplicaRebuild(
            disk,
            files,
            CopyContext.withoutReserve(),
            position -> watermarks.recordRebuild(spec.id(), position))
        .finish();
    ValidationResult validation = new ReplicaValidator(config(brokerId), watermarks).validate(spec);
    if (validation.dataLoss().isEmpty()) {
      network
          .voteGuard()
          .onReplicaValidated(
              brokerId, spec.number(), validation.lastEntry(), validation.unverified());
    }
    long fromIndex =
        validation.latestCheckpoint().map(checkpoint -> checkpoint.index() + 1).orElse(0L);
    Properties vote = readVote(files.journal());
    return new RecoveredReplica(
        brokerId,
        spec,
        validation.dataLoss(),
        validation.lastEntry().getTerm(),
        validation.lastEntry().getIndex(),
        validation.latestCheckpoint().map(Checkpoint::stateBytes),
        validation.dataLoss().isPresent()
            ? List.of()
            : readEntries(files.journal(), fromIndex, validation.lastEntry()),
        Long.parseLong(vote.getProperty("term", "-1")),
        vote.getProperty("votedFor", ""));
  }

  private Properties readVote(Path journal) throws IOException {
    Properties vote = new Properties();
    Path path = journal.resolve(VoteFile.NAME);
    if (disk.exists(path)) {
      vote.load(new StringReader(new String(disk.readAll(path), StandardCharsets.UTF_8)));
    }
    return vote;
  }

  /**
   * Reads the entries from {@code fromIndex} to {@code end}, both inclusive. Fails if one is
   * missing.
   */
  private List<Entry> readEntries(Path journal, long fromIndex, TermIndex end) throws IOException {
    Map<Long, LogEntryProto> entriesByIndex = new HashMap<>();
    List<Path> paths = new ArrayList<>(disk.list(journal));
    paths.removeIf(path -> !path.getFileName().toString().startsWith("log_"));
    paths.sort(Comparator.comparingLong(StartupSimulator::firstIndex));
    for (Path path : paths) {
      readSegment(disk.readAll(path), entriesByIndex);
    }
    List<Entry> entries = new ArrayList<>();
    for (long index = fromIndex; index <= end.getIndex(); index++) {
      LogEntryProto entry = entriesByIndex.get(index);
      if (entry == null) {
        throw new AssertionError(
            journal + " is missing entry " + index + " in the range " + fromIndex + " to " + end);
      }
      if (entry.hasStateMachineLogEntry()) {
        Envelope envelope =
            Envelope.parse(entry.getStateMachineLogEntry().getLogData()).orElseThrow();
        entries.add(
            TestEntries.of(
                index,
                entry.getTerm(),
                envelope.appendTimeMs(),
                envelope.payload().asReadOnlyByteBuffer()));
      }
    }
    return entries;
  }

  private static long firstIndex(Path path) {
    return Long.parseLong(path.getFileName().toString().replaceAll("^\\D+|\\D.*$", ""));
  }

  /** Reads entries until one cannot be parsed. Checksums are left to {@link ReplicaValidator}. */
  private static void readSegment(byte[] bytes, Map<Long, LogEntryProto> entriesByIndex) {
    int position = MAGIC.length;
    while (position < bytes.length && bytes[position] != 0) {
      try {
        LengthPrefixedMessage message = new LengthPrefixedMessage(bytes, position);
        LogEntryProto entry = LogEntryProto.parseFrom(message.body());
        entriesByIndex.put(entry.getIndex(), entry);
        position = message.end() + Integer.BYTES;
      } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
        return;
      }
    }
  }

  /** A protobuf message preceded by its length as a varint. */
  private static final class LengthPrefixedMessage {
    private final byte[] bytes;
    private final int start;
    private final int length;

    LengthPrefixedMessage(byte[] bytes, int position) throws IOException {
      CodedInputStream in = CodedInputStream.newInstance(bytes, position, bytes.length - position);
      this.bytes = bytes;
      this.length = in.readRawVarint32();
      this.start = position + in.getTotalBytesRead();
    }

    byte[] body() {
      return Arrays.copyOfRange(bytes, start, end());
    }

    int end() {
      if (length <= 0 || start + length > bytes.length) {
        throw new IllegalArgumentException("invalid entry length");
      }
      return start + length;
    }
  }
}
