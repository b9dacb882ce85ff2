package io.ottla.cluster.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.OtherReplicas;
import io.ottla.state.datagroup.PartitionDirectories;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests retention on a partition with five single-record segments, appended at seconds 1 to 5. */
class RetentionSweeperTest {
  private static final PartitionId ID = new PartitionId(new UUID(1, 1), 0);
  private static final long RETENTION_MS = 1_000;

  private DataGroupStateMachine stateMachine;
  private long nowMs;

  @BeforeEach
  void appendFiveRecords() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    stateMachine =
        new DataGroupStateMachine(
            1,
            disk,
            PartitionDirectories.open(disk, Path.of("/data/broker-1")),
            new OpenFileCache(5),
            PartitionListener.NONE,
            OtherReplicas.NONE);
    stateMachine.restore(Optional.empty());
    apply(new DataCommand.CreatePartition(ID.topicId(), "t", ID.partition(), config(false, true)));
    for (int i = 0; i < 5; i++) {
      append();
    }
  }

  @Test
  void deletesRecordsOlderThanRetention() {
    assertThat(newStartOffset(config(false, true), stateMachine.reader(), 2_000)).isEmpty();
    assertThat(newStartOffset(config(false, true), stateMachine.reader(), 3_001)).hasValue(2);
    assertThat(newStartOffset(config(false, true), stateMachine.reader(), 6_001)).hasValue(5);
  }

  @Test
  void retentionDoesNotApplyToCompactOnlyPartition() {
    assertThat(newStartOffset(config(true, false), stateMachine.reader(), 1_000_000)).isEmpty();
    assertThat(newStartOffset(config(true, true), stateMachine.reader(), 1_000_000)).hasValue(5);
  }

  @Test
  void retainsRecordAppendedDuringSweep() {
    nowMs = 1_000_000;
    PartitionReader appendingReader =
        (PartitionReader)
            Proxy.newProxyInstance(
                PartitionReader.class.getClassLoader(),
                new Class<?>[] {PartitionReader.class},
                (_, method, arguments) -> {
                  Object result = method.invoke(stateMachine.reader(), arguments);
                  append();
                  return result;
                });

    OptionalLong offset = newStartOffset(config(false, true), appendingReader, nowMs);

    assertThat(offset.orElse(0)).isLessThanOrEqualTo(5);
  }

  private static OptionalLong newStartOffset(
      PartitionConfig config, PartitionReader reader, long nowMs) {
    return RetentionSweeper.newStartOffset(ID, config, reader, timestampMs -> nowMs - timestampMs);
  }

  private static PartitionConfig config(boolean compacted, boolean retained) {
    return TestPartitionConfigs.of(1, Long.MAX_VALUE, RETENTION_MS, -1, compacted, retained);
  }

  private void append() throws IOException {
    nowMs += 1_000;
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    batch.append(nowMs, null, ByteBuffer.wrap(new byte[] {1}), List.of());
    apply(new DataCommand.Append(ID.topicId(), ID.partition(), batch.build(), Optional.empty()));
  }

  private void apply(DataCommand command) throws IOException {
    stateMachine.apply(
        TestEntries.of(nowMs + 1, 1, nowMs, DataEntryCodec.encode(List.of(command))));
  }
}
