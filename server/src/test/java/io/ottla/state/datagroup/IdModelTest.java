package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.CommandResult.IdsChecked;
import io.ottla.state.datagroup.IdModel.Stored;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdWindow.JobLoss;
import io.ottla.state.queue.GiveUp;
import io.ottla.state.queue.Opens;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.ids.IdLog;
import io.ottla.storage.ids.IdRecord;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.log.SegmentErasure;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.RemoteSegment;
import io.ottla.storage.segment.SegmentSummary;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares three replicas with an {@link IdModel} over a simulated month. Partition 0 has a queue,
 * whose jobs are cancelled, deleted and lost. Partition 1 is compacted, erased and offloaded.
 */
@Tag("merge")
class IdModelTest {
  private static final int STEPS = TestScale.of(500, 3_000);
  private static final long STEP_SECONDS = 31 * 86_400L / STEPS;
  private static final int CHILD = 4;

  /** An id whose job is cancelled and published again all the time. */
  private static final long REUSED_HASH = 7;

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final List<Entry> journal = new ArrayList<>();
  private final List<RestartableReplica> replicas = new ArrayList<>();
  private final Set<String> covered = new TreeSet<>();
  private List<IdModel> models = List.of(new IdModel(), new IdModel());
  private UUID topic = new UUID(3, 4);
  private int partitionCount = 2;
  private RestartableReplica leader;
  private Backup backup;
  private long term = 1;
  private long nowMs = 1_800_000_000_000L;

  private record Backup(RestartableReplica replica, UUID topic, List<IdModel> models) {}

  private record Request(int partition, List<Fingerprint> ids) {}

  @Test
  void eachIdIsStoredOnceWithinItsWindowAndNoLostOneIsRepeated() throws IOException {
    for (int i = 0; i < 3; i++) {
      var replica = new RestartableReplica(journal);
      replica.disk.createDirectoriesDurably(replica.directory);
      start(i, replica);
    }
    createPartitions(0, 0);

    for (int step = 1; step <= STEPS; step++) {
      nowMs += 1000 * (STEP_SECONDS / 2 + random.nextLong(STEP_SECONDS));
      publish();
      removeJobs();
      maintain();
      if (step % (STEPS / 100) == 0) {
        injectFault(step / (STEPS / 100));
      }
    }

    assertThat(covered)
        .as("seed %d", seed)
        .contains("NONE", "CANCELLED", "DISCARDED_OR_EXPIRED", "replaced", "expired", "stale");
    assertThat(replicas.get(0).checkpoint())
        .as("seed %d", seed)
        .isEqualTo(replicas.get(1).checkpoint())
        .isEqualTo(replicas.get(2).checkpoint());
    for (int pass = 0; pass < 2; pass++) {
      nowMs += IdModel.WINDOW_MS + 1000;
      apply(new DataCommand.ExpireIds());
    }
    updateIndexes(leader);
    assertThat(leader.stateMachine.eventIds().logs().all())
        .hasSize(2)
        .allMatch(log -> log.sizeBytes() == 0);
  }

  /** Sends concurrent requests, and repeats each as a client would until it has a result. */
  private void publish() throws IOException {
    List<Request> pending = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      pending.add(newRequest());
    }
    if (random.nextInt(10) == 0) {
      pending.add(pending.getFirst());
    }
    for (int attempt = 0; !pending.isEmpty(); attempt++) {
      List<DataCommand> commands = new ArrayList<>(pending.stream().map(this::toAppend).toList());
      Map<Integer, CommandResult> known = leader.stateMachine.checkIds(commands, nowMs);
      if (attempt == 0 && known.isEmpty() && random.nextInt(10) == 0) {
        overtake(pending.getFirst());
      }
      List<IdModel> before = copyOfModels();
      List<CommandResult> results = new ArrayList<>(applyAll(commands));
      known.forEach(results::set);

      List<Request> remaining = new ArrayList<>();
      for (int i = 0; i < pending.size(); i++) {
        Request request = pending.get(i);
        if (results.get(i) instanceof IdsChecked result) {
          verify(request, result, result.appended() == null ? before : models)
              .ifPresent(remaining::add);
        } else {
          assertThat(((CommandResult.NotAppended) results.get(i)).reason())
              .isEqualTo(CommandResult.Reason.IDS_NOT_CHECKED);
          assertThat(attempt).as("seed %d: %s", seed, results.get(i)).isLessThan(10);
          remaining.add(request);
          repair(leader);
        }
      }
      pending = remaining;
    }
  }

  /** Commits a request between the check and the commit of another proposal that has it. */
  private void overtake(Request request) throws IOException {
    List<DataCommand> commands = new ArrayList<>(List.of(toAppend(request)));
    if (leader.stateMachine.checkIds(commands, nowMs).isEmpty()) {
      verify(request, (IdsChecked) applyAll(commands).getFirst(), models);
      covered.add("stale");
    }
  }

  /** Returns the part of a request that remains to be sent. */
  private Optional<Request> verify(Request request, IdsChecked result, List<IdModel> state) {
    IdModel model = state.get(request.partition());
    List<Fingerprint> unsent = new ArrayList<>();
    for (int i = 0; i < request.ids().size(); i++) {
      Optional<Stored> expected = model.original(request.ids().get(i), nowMs);
      assertThat(
              Optional.ofNullable(result.duplicates().get(i))
                  .map(found -> List.of(found.offset(), found.checksum(), found.jobLoss())))
          .as("seed %d", seed)
          .isEqualTo(
              expected.map(event -> List.of(event.offset(), event.id().checksum(), event.loss())));
      expected.ifPresent(event -> covered.add(event.loss().name()));
      if (expected.isEmpty()) {
        unsent.add(request.ids().get(i));
      }
    }
    if (result.appended() != null) {
      long offset = result.appended().baseOffset();
      for (Fingerprint id : request.ids()) {
        model.events.add(new Stored(id, offset++, nowMs, JobLoss.NONE));
      }
      return Optional.empty();
    }
    return unsent.isEmpty()
        ? Optional.empty()
        : Optional.of(new Request(request.partition(), unsent));
  }

  private Request newRequest() {
    int partition = random.nextInt(2);
    List<Stored> events = models.get(partition).events;
    Map<List<Long>, Fingerprint> ids = new HashMap<>();
    int count = random.nextInt(4) == 0 ? 1 : 1 + random.nextInt(40);
    boolean repeats = random.nextBoolean() && !events.isEmpty();
    while (ids.size() < count) {
      var id = new Fingerprint(random.nextLong(), random.nextLong(), nowMs, 2);
      if (random.nextInt(20) == 0) {
        id = new Fingerprint(REUSED_HASH, 1, random.nextInt(20), 2);
      } else if (repeats && random.nextInt(3) == 0) {
        id =
            vary(events.get(events.size() - 1 - random.nextInt(1 + random.nextInt(events.size()))));
      }
      ids.put(List.of(id.idHash(), (long) id.hashExtension()), id);
    }
    return new Request(partition, List.copyOf(ids.values()));
  }

  /** Returns a retry, the same id from another clock, or another id with the same 64 bits. */
  private Fingerprint vary(Stored event) {
    Fingerprint id = event.id();
    if (event.timeMs() + IdModel.WINDOW_MS < nowMs) {
      covered.add("expired");
    }
    return switch (random.nextInt(4)) {
      case 0 -> {
        covered.add(event.loss() == JobLoss.CANCELLED ? "replaced" : "");
        long timestampMs = id.timestampMs() + random.nextInt(-5, 5);
        yield new Fingerprint(id.idHash(), id.checksum(), timestampMs, id.hashExtension());
      }
      case 1 -> new Fingerprint(id.idHash(), id.checksum(), nowMs, id.hashExtension() + 1);
      default -> id;
    };
  }

  private DataCommand toAppend(Request request) {
    var batch = new RecordBatchBuilder(Compression.NONE);
    request.ids().forEach(id -> batch.append(id.timestampMs(), null, null, List.of()));
    var token = new IdDedupToken(request.ids(), partitionCount, IdDedupToken.UNCHECKED);
    return new DataCommand.Append(topic, request.partition(), batch.build(), Optional.of(token));
  }

  private void removeJobs() throws IOException {
    IdModel model = models.getFirst();
    long start = partition(0).startOffset();
    long end = partition(0).endOffset();
    if (start == end) {
      return;
    }
    for (int i = 0; i < 4; i++) {
      long offset = end - 1 - random.nextLong(Math.min(end - start, 200));
      for (Stored event : i == 0 ? model.events : List.<Stored>of()) {
        offset = event.id().idHash() == REUSED_HASH ? Math.max(start, event.offset()) : offset;
      }
      var cancel = new QueueCommand.ChangeJob(offset, Long.MAX_VALUE, -1);
      apply(new DataCommand.OfQueue(new QueueKey(topic, 0, 9), cancel));
      model.removeJobs(offset, offset + 1, JobLoss.CANCELLED);
    }
    long offset = random.nextLong(start, end);
    if (random.nextInt(20) == 0) {
      apply(new DataCommand.AdvanceLogStartOffset(topic, 0, offset));
      model.removeJobs(start, offset, JobLoss.DISCARDED_OR_EXPIRED);
    } else if (random.nextInt(10) == 0) {
      giveUp(offset, Math.min(end, offset + 1 + random.nextInt(100)));
    }
  }

  private void giveUp(long first, long end) throws IOException {
    apply(new DataCommand.OfQueue(new QueueKey(topic, 0, 0), new GiveUp(first, end, 0)));
    models.getFirst().removeJobs(first, end, JobLoss.EVENT_LOST);
  }

  private void maintain() throws IOException {
    if (leader.stateMachine.eventIds().nextExpiryMs() < nowMs) {
      apply(new DataCommand.ExpireIds());
    }
    if (random.nextInt(10) == 0) {
      anyReplica().checkpoint();
      updateIndexes(anyReplica());
    }
  }

  /** Goes through all kinds of faults in turn. */
  private void injectFault(int number) throws IOException {
    for (RestartableReplica replica : replicas) {
      repair(replica);
    }
    int victim = random.nextInt(3);
    switch (number == 50 ? -1 : number % 12) {
      case -1 -> split();
      case 0, 6 -> replicas.get(victim).simulatePowerFailure(random);
      case 1 -> start(victim, copyOf(replicas.get((victim + 1) % 3), new SimulatedDisk()));
      case 2 -> backup = new Backup(copyOf(leader, new SimulatedDisk()), topic, copyOfModels());
      case 3, 7 -> corruptIds(replicas.get(victim));
      case 4 -> rewind();
      case 5 -> rewriteEvents(0);
      case 8 -> rewriteEvents(1);
      case 9 -> rewriteEvents(2);
      case 10 -> addPartition();
      default -> restoreTopic();
    }
    leader = replicas.get(victim);
    term++;
  }

  private void corruptIds(RestartableReplica replica) throws IOException {
    replica.checkpoint();
    Path directory =
        replica
            .stateMachine
            .log(new PartitionId(topic, ~random.nextInt(2)))
            .orElseThrow()
            .log()
            .directory();
    List<Path> files = new ArrayList<>(replica.disk.list(directory.resolve(IdLog.INDEX_DIRECTORY)));
    replica.disk.list(directory).stream()
        .filter(file -> file.toString().endsWith(".log"))
        .forEach(files::add);
    for (Path path : files) {
      try (DiskFile file = replica.disk.open(path, Disk.OpenMode.READ_WRITE)) {
        if (file.sizeBytes() > 0) {
          var content = ByteBuffer.wrap(replica.disk.readAll(path));
          int position = random.nextInt(content.limit());
          file.write(
              content.put(position, (byte) ~content.get(position)).slice(position, 1), position);
          file.force();
        }
      }
    }
    replica.restart();
  }

  /** Compacts, erases or offloads the newest events of partition 1. */
  private void rewriteEvents(int kind) throws IOException {
    SegmentSummary segment = partition(1).segments().getLast();
    long first = segment.baseOffset();
    long end = partition(1).endOffset();
    if (first == end) {
      return;
    }
    apply(new DataCommand.RollSegment(topic, 1, first));
    apply(new DataCommand.AlterPartition(topic, 1, config(kind == 0)));
    var retained = new RetainedOffsets.Builder(first);
    retained.remove(first);
    var object = new RemoteSegment("key", segment.sizeBytes(), "00", segment.sizeBytes());
    DataCommand command =
        switch (kind) {
          case 0 ->
              new DataCommand.Compact(
                  topic, 1, new Compaction(first, end, Compression.NONE, retained.build()));
          case 1 -> {
            var erasure = SegmentErasure.of(List.of(segment), first, end, retained.build());
            apply(new DataCommand.PrepareErasure(topic, 1, erasure));
            apply(new DataCommand.ContinueErasure(topic, 1));
            yield new DataCommand.EraseRecords(
                topic, 1, erasure, Map.of(topic, new ErasureProgress(end, 1)));
          }
          default -> new DataCommand.OffloadSegment(topic, 1, first, 0, object);
        };
    assertThat(apply(command)).as("seed %d: %s", seed, command).isEqualTo(CommandResult.DONE);
  }

  private void addPartition() throws IOException {
    partitionCount++;
    apply(new DataCommand.FencePartitionCount(topic, 0, partitionCount));
  }

  /** Returns every replica to the backup, but leaves its index files, as a recovery may. */
  private void rewind() throws IOException {
    for (int i = 0; i < 3 && backup.replica().group == leader.group; i++) {
      replicas.get(i).stateMachine.close();
      start(i, copyOf(backup.replica(), replicas.get(i).disk));
      topic = backup.topic();
      models = backup.models().stream().map(IdModel::copy).toList();
    }
  }

  /** Restores the topic under a new id, up to the middle of some lost events. */
  private void restoreTopic() throws IOException {
    UUID source = topic;
    long oldEnd = partition(0).endOffset();
    long lostFrom = Math.max(partition(0).startOffset(), oldEnd - 200);
    if (lostFrom < oldEnd) {
      giveUp(lostFrom, oldEnd);
    }
    long[] ends = {Math.min(lostFrom + 10, oldEnd), partition(1).endOffset()};
    List<List<IdRecord>> records = List.of(new ArrayList<>(), new ArrayList<>());
    for (int partition = 0; partition < 2; partition++) {
      var id = new PartitionId(source, partition);
      leader.stateMachine.eventIds().readLog(id, records.get(partition)::addAll);
      apply(new DataCommand.DropPartition(source, partition));
    }
    topic = new UUID(random.nextLong(), 4);
    createPartitions(ends[0], ends[1]);
    for (int partition = 0; partition < 2; partition++) {
      long end = ends[partition];
      ByteBuffer bytes = ByteBuffer.allocate(records.get(partition).size() * IdRecord.BYTES);
      for (IdRecord record : records.get(partition)) {
        StoredIds.below(record, end).ifPresent(kept -> kept.writeTo(bytes));
      }
      apply(new DataCommand.RestoreIdRecords(topic, partition, bytes.flip(), 0));
      models.get(partition).events.removeIf(event -> event.offset() >= end);
    }
  }

  private void split() throws IOException {
    var moved = List.of(new PartitionId(topic, 0), new PartitionId(topic, 1));
    apply(new DataCommand.SplitGroup(6, new TreeMap<>(Map.of(CHILD, moved))));
    for (int i = 0; i < 3; i++) {
      replicas.get(i).checkpoint();
      var child = new RestartableReplica(journal);
      child.group = CHILD;
      child.bootstrapFrom(replicas.get(i), CHILD);
      child.disk.createDirectoriesDurably(child.directory);
      child.checkpointIndex = journal.size();
      start(i, child);
    }
  }

  /** Copies the files that a checkpoint pins, as a rebuild and a backup do. */
  private RestartableReplica copyOf(RestartableReplica source, SimulatedDisk disk)
      throws IOException {
    var copy = new RestartableReplica(journal);
    copy.disk = disk;
    copy.group = source.group;
    copy.directory = source.directory;
    copy.checkpointIndex = journal.size();
    ReplicatedState.Capture capture = source.stateMachine.capture();
    copy.checkpoint = capture.state();
    for (ReplicatedState.PinnedFile file : capture.files()) {
      Path path = source.directory.resolve(file.path());
      disk.createDirectoriesDurably(path.getParent());
      disk.writeDurably(path, source.disk.readAll(path));
    }
    copy.restart();
    return copy;
  }

  private void start(int index, RestartableReplica replica) throws IOException {
    replica.otherReplicas =
        own ->
            replicas.stream()
                .filter(other -> other.stateMachine != null && other.stateMachine != own)
                .map(other -> other.stateMachine.segmentSource())
                .toList();
    replica.restart();
    if (index == replicas.size()) {
      replicas.add(replica);
    }
    replicas.set(index, replica);
    leader = replica;
  }

  private void createPartitions(long... firstOffsets) throws IOException {
    for (int i = 0; i < firstOffsets.length; i++) {
      apply(new DataCommand.RestorePartition(topic, "t", i, config(false), firstOffsets[i]));
    }
    apply(new DataCommand.OfQueue(new QueueKey(topic, 0, 9), Opens.of(firstOffsets[0], false, 1)));
  }

  private static PartitionConfig config(boolean isCompacted) {
    return new PartitionConfig(
        1 << 20, Long.MAX_VALUE, -1, -1, isCompacted, true, false, IdModel.WINDOW_MS);
  }

  private void repair(RestartableReplica replica) throws IOException {
    for (PartitionReplica log : replica.stateMachine.eventIds().logs().replicas()) {
      log.repair().retryRepairs();
      var result = log.repair().scrub(Optional.empty(), Long.MAX_VALUE);
      assertThat(result.repairedCount()).as("seed %d", seed).isEqualTo(result.corruptCount());
    }
  }

  private static void updateIndexes(RestartableReplica replica) {
    for (IdLog log : replica.stateMachine.eventIds().logs().all()) {
      try {
        while (log.updateIndex(_ -> 0)) {}
      } catch (IOException e) {
        assertThat(e).hasMessageContaining("being rebuilt");
      }
    }
  }

  private List<IdModel> copyOfModels() {
    return models.stream().map(IdModel::copy).toList();
  }

  private RestartableReplica anyReplica() {
    return replicas.get(random.nextInt(3));
  }

  private PartitionReplica partition(int number) {
    return leader.stateMachine.partition(topic, number).orElseThrow();
  }

  private CommandResult apply(DataCommand command) throws IOException {
    return applyAll(List.of(command)).getFirst();
  }

  private List<CommandResult> applyAll(List<DataCommand> commands) throws IOException {
    Entry entry = TestEntries.of(journal.size() + 1, term, nowMs, DataEntryCodec.encode(commands));
    journal.add(entry);
    Set<List<CommandResult>> results = new LinkedHashSet<>();
    for (RestartableReplica replica : replicas) {
      results.add(replica.stateMachine.apply(entry));
    }
    assertThat(results).as("seed %d", seed).hasSize(1);
    return results.iterator().next();
  }
}
