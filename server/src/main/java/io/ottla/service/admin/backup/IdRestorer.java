package io.ottla.service.admin.backup;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataGroupIds;
import io.ottla.state.datagroup.StoredIds;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdWindow;
import io.ottla.storage.ids.IdRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Gives a restored partition the ids of its events, and no others. Single use; not thread-safe. */
final class IdRestorer {
  private static final int RECORDS_PER_ENTRY = 16_384;

  private final DataGroupIds backup;
  private final PartitionId source;
  private final RestoreWriter writer;
  private final Topic topic;
  private final int partition;
  private final long endOffset;
  private final long expiredBeforeMs;
  private final ByteBuffer records = ByteBuffer.allocate(RECORDS_PER_ENTRY * IdRecord.BYTES);

  IdRestorer(
      DataGroupIds backup,
      PartitionId source,
      RestoreWriter writer,
      Topic topic,
      long endOffset,
      long nowMs) {
    this.backup = backup;
    this.source = source;
    this.writer = writer;
    this.topic = topic;
    this.partition = source.partition();
    this.endOffset = endOffset;
    this.expiredBeforeMs = nowMs - Math.max(topic.config().minIdWindowMs(), IdWindow.MAX_AGE_MS);
  }

  /** Copies the ids from the backup, whose level is at most the given one. */
  void restore(int featureLevel) throws IOException {
    for (IdWindow.Snapshot ids : backup.onHeap(source)) {
      for (IdWindow.Snapshot chunk : ids.chunksBelow(endOffset)) {
        if (featureLevel >= FeatureLevel.V2_0) {
          add(StoredIds.ofIds(chunk.ids()));
        } else {
          apply(new DataCommand.RestoreIds(topic.id(), partition, chunk));
        }
      }
    }
    backup.readLog(source, this::add);
    if (featureLevel >= FeatureLevel.V2_0
        && (records.position() > 0 || backup.forgottenUpToMs(source) > 0)) {
      flush();
    }
  }

  private void add(List<IdRecord> added) throws IOException {
    for (IdRecord record : added) {
      StoredIds.below(record, endOffset)
          .filter(kept -> kept.timeMs() >= expiredBeforeMs)
          .ifPresent(kept -> kept.writeTo(records));
      if (!records.hasRemaining()) {
        flush();
      }
    }
  }

  private void flush() throws IOException {
    ByteBuffer copy = ByteBuffer.allocate(records.position()).put(records.flip()).flip();
    long forgottenUpToMs = Math.max(expiredBeforeMs, backup.forgottenUpToMs(source));
    apply(new DataCommand.RestoreIdRecords(topic.id(), partition, copy, forgottenUpToMs));
    records.clear();
  }

  private void apply(DataCommand.OfPartition command) throws IOException {
    writer.apply(topic.groupOfPartition().get(partition), List.of(command));
  }
}
