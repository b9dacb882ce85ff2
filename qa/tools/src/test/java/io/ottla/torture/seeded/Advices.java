package io.ottla.torture.seeded;

import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.GroupTable;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.ReadResult;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongUnaryOperator;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.implementation.bytecode.assign.Assigner.Typing;

/**
 * Byte Buddy advice classes, each of which is inlined into a server method. An advice must not
 * refer to the class that it modifies, because that would load the class before it is transformed.
 */
final class Advices {
  private Advices() {}

  static final class DropBatch {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(
        @Advice.Argument(0) ByteBuffer batch, @Advice.FieldValue("directory") Path directory) {
      return Mutations.shouldMutateBatch(batch, directory, 6);
    }

    @Advice.OnMethodExit
    static void exit(
        @Advice.Enter boolean dropped,
        @Advice.FieldValue("endOffset") long endOffset,
        @Advice.Return(readOnly = false) long result) {
      if (dropped) {
        result = endOffset;
      }
    }
  }

  static final class DropBatchOnOneReplica {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(
        @Advice.Argument(0) ByteBuffer batch, @Advice.FieldValue("directory") Path directory) {
      return directory.toString().contains("broker-2")
          && Mutations.shouldMutateBatch(batch, directory, 6);
    }

    @Advice.OnMethodExit
    static void exit(
        @Advice.Enter boolean dropped,
        @Advice.FieldValue("endOffset") long endOffset,
        @Advice.Return(readOnly = false) long result) {
      if (dropped) {
        result = endOffset;
      }
    }
  }

  static final class WrongOffset {
    @Advice.OnMethodExit
    static void exit(
        @Advice.Argument(0) ByteBuffer batch,
        @Advice.FieldValue("directory") Path directory,
        @Advice.Return(readOnly = false) long result) {
      if (Mutations.shouldMutateBatch(batch, directory, 6)) {
        result = result + 1;
      }
    }
  }

  static final class AppendTwice {
    @Advice.OnMethodExit
    static void exit(
        @Advice.This(typing = Typing.DYNAMIC) Object log,
        @Advice.Argument(0) ByteBuffer batch,
        @Advice.Argument(1) int epoch,
        @Advice.Argument(2) long time)
        throws IOException {
      Mutations.appendAgain(log, batch, epoch, time);
    }
  }

  static final class NeverReject {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false, typing = Typing.DYNAMIC) Optional<?> error) {
      if (error.isPresent()) {
        Mutations.markFired();
        error = Optional.empty();
      }
    }
  }

  static final class IgnoreDataLoss {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) Optional<String> loss) {
      if (loss.isPresent()) {
        loss = Optional.empty();
      }
    }
  }

  static final class FlipBit {
    @Advice.OnMethodExit
    static void exit(@Advice.Return ByteBuffer batch) {
      Mutations.flipBit(batch);
    }
  }

  static final class Skip {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter() {
      return true;
    }
  }

  static final class SkipAndMarkFired {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter() {
      Mutations.markFired();
      return true;
    }
  }

  static final class ReturnTrue {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) boolean result) {
      if (!result) {
        Mutations.markFired();
        result = true;
      }
    }
  }

  static final class ReturnFalse {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) boolean result) {
      if (result) {
        Mutations.markFired();
        result = false;
      }
    }
  }

  static final class RetryOnce {
    @Advice.OnMethodExit(onThrowable = IOException.class, repeatOn = Advice.OnNonDefaultValue.class)
    static boolean exit(@Advice.Thrown Throwable failure) {
      return failure != null && Mutations.fireOnce();
    }
  }

  static final class UnsafeFlush {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(typing = Typing.DYNAMIC) Object settings) {
      Mutations.enableUnsafeFlush(settings);
    }
  }

  static final class WriteWithoutFsync {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(
        @Advice.This(typing = Typing.DYNAMIC) Object disk,
        @Advice.Argument(0) Path path,
        @Advice.Argument(1) byte[] bytes)
        throws IOException {
      Mutations.writeWithoutFsync(disk, path, bytes);
      return true;
    }
  }

  /**
   * Injects a fault rather than a bug: the leader processes a proposal, but its response is lost.
   */
  static final class DropResponse {
    @Advice.OnMethodExit
    static void exit(@Advice.Argument(1) Enum<?> rpc) throws IOException {
      if (rpc.name().equals("PROPOSE") && Mutations.shouldDropResponse()) {
        throw new SocketException("injected response loss");
      }
    }
  }

  static final class ReportUnknownAsNotAppended {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) ProposalOutcome outcome) {
      if (outcome instanceof ProposalOutcome.Unknown) {
        Mutations.markFired();
        outcome = new ProposalOutcome.NotAppended("never sent");
      }
    }
  }

  static final class StaleRead {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(@Advice.FieldValue("log") Object log, @Advice.Argument(0) long offset) {
      return Mutations.shouldReadStale(log, offset);
    }

    @Advice.OnMethodExit
    static void exit(
        @Advice.Enter boolean stale,
        @Advice.Argument(0) long offset,
        @Advice.Return(readOnly = false, typing = Typing.DYNAMIC) Object result) {
      if (stale) {
        result = new ReadResult.Batches(ByteBuffer.allocate(0), offset);
      }
    }
  }

  static final class ReportNotAppended {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 0, readOnly = false) List<CommandResult> results) {
      results = Mutations.asNotAppended(results);
    }
  }

  static final class ReportAppended {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(@Advice.This Object pending) {
      return Mutations.completeAsAppended(pending);
    }
  }

  static final class DropCommits {
    @Advice.OnMethodEnter
    static void enter(
        @Advice.Argument(value = 0, readOnly = false) List<GroupTable.KeyValue> records) {
      records = Mutations.withoutCommits(records);
    }
  }

  static final class LowerCommit {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 1, readOnly = false) long offset) {
      offset = Mutations.lowerOffset(offset);
    }
  }

  static final class CommitWithoutOwnership {
    @Advice.OnMethodExit
    static void exit(
        @Advice.Argument(value = 0, typing = Typing.DYNAMIC) Object draft,
        @Advice.Argument(3) Cursor cursor,
        @Advice.Argument(value = 4, typing = Typing.DYNAMIC) Object topics,
        @Advice.Argument(value = 5, typing = Typing.DYNAMIC) Object bounds,
        @Advice.Argument(6) long nowMs,
        @Advice.Return(readOnly = false) Optional<?> error) {
      error = Mutations.commitWithoutOwnership(error, draft, cursor, topics, bounds, nowMs);
    }
  }

  static final class AssignPartitionZero {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) List<PollResult.NamedPartition> assignment) {
      assignment = Mutations.withPartitionZero(assignment);
    }
  }

  static final class DropRecord {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 3, readOnly = false) List<StoredRecord> records) {
      records = Mutations.dropRecord(records);
    }
  }

  static final class DuplicateRecord {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 3, readOnly = false) List<StoredRecord> records) {
      records = Mutations.duplicateRecord(records);
    }
  }

  static final class DropHeaders {
    @Advice.OnMethodExit
    static void exit(
        @Advice.FieldValue("offset") long offset,
        @Advice.Return(readOnly = false) List<Header> headers) {
      if (Mutations.shouldDropHeaders(offset, headers)) {
        headers = List.of();
      }
    }
  }

  static final class DropKey {
    @Advice.OnMethodExit
    static void exit(
        @Advice.FieldValue("offset") long offset, @Advice.Return(readOnly = false) ByteBuffer key) {
      if (Mutations.shouldDropKey(offset, key)) {
        key = null;
      }
    }
  }

  static final class ShiftTimestamp {
    @Advice.OnMethodExit
    static void exit(
        @Advice.FieldValue("offset") long offset, @Advice.Return(readOnly = false) long timestamp) {
      if (Mutations.shouldMutateRecord(offset)) {
        timestamp = timestamp + 1;
      }
    }
  }

  static final class InflateAge {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 2, readOnly = false) LongUnaryOperator ageMs) {
      ageMs = Mutations.inflateAge(ageMs);
    }
  }

  static final class StallAfterDeadLetter {
    @Advice.OnMethodExit
    static void exit(@Advice.This Object view, @Advice.Return(readOnly = false) long waitMs) {
      if (Mutations.shouldStall(view)) {
        waitMs = Integer.MAX_VALUE;
      }
    }
  }

  static final class IgnoreAbortIndexes {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 1, readOnly = false) List<?> indexes) {
      if (!indexes.isEmpty()) {
        Mutations.markFired();
        indexes = List.of();
      }
    }
  }

  static final class ClearFences {
    private ClearFences() {}

    @Advice.OnMethodEnter
    static void enter(@Advice.FieldValue("byProducerId") Map<?, ?> fences) {
      fences.clear();
      Mutations.markFired();
    }
  }
}
