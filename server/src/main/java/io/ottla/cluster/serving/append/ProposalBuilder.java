package io.ottla.cluster.serving.append;

import io.ottla.cluster.serving.append.PartitionAppend.Events;
import io.ottla.state.datagroup.DataCommand;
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
 * Converts queued items to the commands of one Raft entry. Small appends to the same partition are
 * merged into one record batch, while batches built by the caller or the client stay separate. An
 * instance is used once, on the sender thread.
 */
final class ProposalBuilder {
  private final List<DataCommand> commands = new ArrayList<>();
  private final Map<PartitionId, OpenBatch> openBatches = new HashMap<>();

  /**
   * A batch that is collecting small appends. {@code index} is the index of its command in the
   * entry.
   */
  private record OpenBatch(int index, RecordBatchBuilder builder, Compression compression) {}

  private ProposalBuilder() {}

  /** Returns the entry's commands as a mutable list, and sets the command index of each item. */
  static List<DataCommand> build(List<PendingItem> items) {
    ProposalBuilder proposal = new ProposalBuilder();
    for (int i = 0; i < items.size(); i++) {
      switch (items.get(i)) {
        case PendingAppend append -> proposal.add(append);
        case PendingControl control -> proposal.add(control);
      }
    }
    proposal.finishOpenBatches();
    return proposal.commands;
  }

  private void add(PendingControl control) {
    control.setCommandIndex(commands.size());
    commands.addAll(control.commands());
  }

  private void add(PendingAppend append) {
    PartitionAppend request = append.request();
    ByteBuffer encodedBatch = append.batch();
    if (encodedBatch != null) {
      append.setCommandIndex(commands.size());
      commands.add(
          new DataCommand.Append(
              request.topicId(),
              request.partition(),
              encodedBatch,
              request.dedupToken(),
              request.delays()));
    } else if (request.payload() instanceof Events events) {
      add(append, events);
    } else {
      throw new IllegalStateException("append has neither a batch nor events");
    }
  }

  private void add(PendingAppend append, Events events) {
    PartitionAppend request = append.request();
    PartitionId id = new PartitionId(request.topicId(), request.partition());
    OpenBatch batch = openBatches.get(id);
    if (batch == null) {
      batch =
          new OpenBatch(
              commands.size(), BatchBuilders.borrow(events.compression()), events.compression());
      openBatches.put(id, batch);
      commands.add(null); // placeholder, replaced in finishOpenBatches
    }
    append.setCommandIndex(batch.index());
    append.setFirstRecordIndex(BatchBuilders.append(batch.builder(), events));
  }

  private void finishOpenBatches() {
    openBatches.forEach((id, batch) -> {
      int usedBytes = batch.builder().uncompressedSizeBytes();
      ByteBuffer encodedBatch = batch.builder().build();
      BatchBuilders.release(batch.builder(), batch.compression(), usedBytes);
      commands.set(
          batch.index(),
          new DataCommand.Append(id.topicId(), id.partition(), encodedBatch, Optional.empty()));
    });
  }
}
