package io.ottla.cluster.append;

import io.ottla.cluster.append.PartitionAppend.Events;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.DataEntryCodec;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Packs the items taken from the queue into one entry. Small shares of a partition become one
 * batch; a share that was built alone, here or by a client, stays a separate batch. Used once, by
 * the thread of the rounds.
 */
final class ProposalBuilder {
  private final BatchBuilders builders;
  private final List<DataCommand> commands = new ArrayList<>();
  private final Map<PartitionId, OpenBatch> open = new HashMap<>();

  /** A batch to which small shares are added; {@code index} is the index of its command. */
  private record OpenBatch(int index, RecordBatchBuilder builder, Compression compression) {}

  private ProposalBuilder(BatchBuilders builders) {
    this.builders = builders;
  }

  /** Returns the payload of the entry, and tells each item the index of its commands in it. */
  static ByteBuffer pack(List<PendingItem> items, BatchBuilders builders) {
    ProposalBuilder round = new ProposalBuilder(builders);
    for (int i = 0; i < items.size(); i++) {
      switch (items.get(i)) {
        case PendingAppend append -> round.add(append);
        case PendingControl control -> round.add(control);
      }
    }
    round.finishOpenBatches();
    return DataEntryCodec.encode(round.commands);
  }

  private void add(PendingControl control) {
    control.packedAt(commands.size());
    commands.addAll(control.commands());
  }

  private void add(PendingAppend append) {
    PartitionAppend share = append.share();
    ByteBuffer finished = append.batch();
    if (finished != null) {
      append.packedAt(commands.size());
      commands.add(
          new DataCommand.Append(
              share.topicId(), share.partition(), finished, share.claim(), share.delays()));
    } else if (share.payload() instanceof Events events) {
      add(append, events);
    } else {
      throw new IllegalStateException("a finished batch was lost");
    }
  }

  private void add(PendingAppend append, Events events) {
    PartitionAppend share = append.share();
    PartitionId id = new PartitionId(share.topicId(), share.partition());
    OpenBatch batch = open.get(id);
    if (batch == null) {
      batch =
          new OpenBatch(
              commands.size(), builders.borrow(events.compression()), events.compression());
      open.put(id, batch);
      commands.add(null); // reserves the index; set when the batch is finished
    }
    append.packedAt(batch.index());
    append.firstRecordAt(BatchBuilders.append(batch.builder(), events));
  }

  private void finishOpenBatches() {
    open.forEach(
        (id, batch) -> {
          int usedBytes = batch.builder().uncompressedSizeBytes();
          ByteBuffer finished = batch.builder().build();
          builders.giveBack(batch.builder(), batch.compression(), usedBytes);
          commands.set(
              batch.index(),
              new DataCommand.Append(id.topicId(), id.partition(), finished, Optional.empty()));
        });
  }
}
