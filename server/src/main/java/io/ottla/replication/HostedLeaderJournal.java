package io.ottla.replication;

import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.LeaderJournal;
import io.ottla.replication.api.LeaderJournal.PinnedCheckpoint;
import io.ottla.replication.api.MissingEntryException;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.journal.Envelope;
import io.ottla.replication.journal.JournalReader;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;

/** The {@link LeaderJournal} of a replica on a {@link RaftBroker}. Thread-safe. */
record HostedLeaderJournal(
    RaftBroker broker, RaftBrokerConfig config, HostedReplica hosted, long term)
    implements LeaderJournal {
  private static final Duration APPLY_POLL_INTERVAL = Duration.ofMillis(2);

  private RaftLog journal() {
    return hosted.replica().division().getRaftLog();
  }

  /** Ratis throws an unchecked exception once it has closed the journal. */
  private <T> T withJournal(ParallelIo.IoFunction<RaftLog, T> operation) throws IOException {
    try {
      return operation.apply(journal());
    } catch (IllegalStateException | IllegalArgumentException e) {
      throw new IOException(
          "the leader of group " + hosted.replica().spec().number() + " has stopped", e);
    }
  }

  @Override
  public long lastIndex() throws IOException {
    return withJournal(_ -> hosted.replica().journalEnd().getIndex());
  }

  @Override
  public long commitIndex() {
    return journal().getLastCommittedIndex();
  }

  @Override
  public boolean contains(long index) throws IOException {
    return withJournal(journal -> journal.getTermIndex(index) != null);
  }

  @Override
  public boolean confirm(long index, Duration timeout) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    if (!hosted.replica().leadershipConfirmation().await(term, timeout)) {
      return false;
    }
    while (true) {
      ReplicaStatus status = hosted.replica().status();
      if (!status.leaderReady() || status.term() != term) {
        return false;
      }
      if (status.appliedIndex() >= index || System.nanoTime() - deadlineNanos > 0) {
        return status.appliedIndex() >= index;
      }
      Thread.sleep(APPLY_POLL_INTERVAL);
    }
  }

  @Override
  public int checksum(long index) throws IOException {
    CRC32C checksum = new CRC32C();
    readRaw(
        index,
        index,
        entry -> {
          checksum.update(ByteBuffer.allocate(Long.BYTES).putLong(0, entry.getTerm()));
          entry
              .getStateMachineLogEntry()
              .getLogData()
              .asReadOnlyByteBufferList()
              .forEach(checksum::update);
        });
    return (int) checksum.getValue();
  }

  @Override
  public void read(long afterIndex, long lastIndex, ParallelIo.IoConsumer<Entry> consumer)
      throws IOException {
    readRaw(
        afterIndex + 1,
        lastIndex,
        entry -> {
          if (entry.hasStateMachineLogEntry()) {
            Envelope envelope =
                Envelope.parse(entry.getStateMachineLogEntry().getLogData())
                    .orElseThrow(() -> new MissingEntryException(entry.getIndex()));
            consumer.accept(
                new Entry(
                    entry.getIndex(),
                    entry.getTerm(),
                    envelope.appendTimeMs(),
                    envelope.wallTimeMs(),
                    hosted
                        .replica()
                        .state()
                        .withoutPadding(envelope.payload().asReadOnlyByteBuffer())));
          }
        });
  }

  private void readRaw(
      long firstIndex, long lastIndex, ParallelIo.IoConsumer<LogEntryProto> consumer)
      throws IOException {
    Path directory = broker.files(hosted.replica().spec()).journal();
    OptionalLong missing =
        withJournal(journal ->
            new JournalReader(config.disk(), directory, journal)
                .read(firstIndex, lastIndex, consumer));
    if (missing.isPresent()) {
      throw new MissingEntryException(missing.getAsLong());
    }
  }

  @Override
  public PinnedCheckpoint pinCheckpoint() throws IOException {
    Checkpoint checkpoint =
        broker.callCheckpointTask(() -> {
          if (!hosted.replica().status().running()) {
            throw new ReplicatedState.LostReplicaException("the replica has stopped");
          }
          return hosted.checkpoints().pinFiles();
        });
    return new PinnedCheckpoint(
        checkpoint,
        config.disk(),
        config.directory(),
        hosted.replica().state(),
        () -> broker.runCheckpointTask(this::unpin));
  }

  /** The files of a replica that has stopped may already belong to its rebuilt successor. */
  private void unpin() throws IOException {
    if (hosted.replica().status().running()) {
      hosted.checkpoints().unpinFiles();
    }
  }
}
