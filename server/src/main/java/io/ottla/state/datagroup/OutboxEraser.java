package io.ottla.state.datagroup;

import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.metadata.Erasure;
import io.ottla.state.metadata.ErasureTable;
import io.ottla.state.transaction.TransactionOutbox.OutboxEntry;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.storage.record.Delay;
import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Removes erased events from transaction parts before their delivery. An erasure starts only after
 * the earlier transactions have been delivered, but an unclean recovery can return a part to its
 * outbox. Its events would then be appended beyond the erasure's bound. Stateless.
 */
public final class OutboxEraser {
  private OutboxEraser() {}

  /**
   * Returns the entries without the events that an erasure covers. Each keeps its sequence and its
   * other commands.
   *
   * @param coordinator the data group whose outbox holds the entries
   * @throws IOException if a part cannot be decoded
   */
  public static List<OutboxEntry> erase(
      int coordinator, List<OutboxEntry> entries, ErasureTable erasures) throws IOException {
    List<OutboxEntry> result = new ArrayList<>();
    for (OutboxEntry entry : entries) {
      PartSequence sequence = entry.sequence();
      List<Erasure> covering =
          erasures.all().stream()
              .filter(
                  each -> each.bound().coversPart(coordinator, sequence.index(), sequence.term()))
              .toList();
      result.add(
          covering.isEmpty()
              ? entry
              : new OutboxEntry(
                  sequence,
                  entry.enqueuedAtMs(),
                  entry.forwarded(),
                  erase(entry.part(), covering)));
    }
    return result;
  }

  private static TransactionPart erase(TransactionPart part, List<Erasure> erasures)
      throws IOException {
    List<DataCommand> commands = new ArrayList<>();
    for (DataCommand command : DataEntryCodec.decode(part.commands())) {
      if (command instanceof Append append) {
        erase(append, erasures).ifPresent(commands::add);
      } else {
        commands.add(command);
      }
    }
    return new TransactionPart(
        part.owner(), part.group(), part.groupCount(), DataEntryCodec.encode(commands));
  }

  /** Returns empty if no event remains. The batch of a transaction part has no producer or ids. */
  private static Optional<Append> erase(Append append, List<Erasure> erasures) throws IOException {
    List<Erasure> ofTopic =
        erasures.stream().filter(each -> each.topicId().equals(append.topicId())).toList();
    if (ofTopic.isEmpty()) {
      return Optional.of(append);
    }
    RecordBatch batch = RecordBatch.wrap(append.batch());
    RecordBatchBuilder retained = new RecordBatchBuilder(batch.compression());
    RecordScanner records = batch.scanner();
    while (records.next()) {
      StoredRecord record = records.record();
      if (ofTopic.stream().noneMatch(each -> each.keys().matches(record.key()))) {
        retained.append(record.timestampMs(), record.key(), record.value(), record.headers());
      }
    }
    if (retained.recordCount() == 0) {
      return Optional.empty();
    }
    ByteBuffer bytes = retained.build(/* mustBeSmall= */ true);
    List<Delay> delays = Delay.pendingIn(RecordBatch.wrap(bytes), DueTime.NONE);
    return Optional.of(
        new Append(append.topicId(), append.partition(), bytes, append.dedupToken(), delays));
  }
}
