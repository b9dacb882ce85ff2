package io.ottla.torture.seeded;

import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.partition.CommandResult;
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
 * What is put into the product's methods; each class is copied into one method of theirs. None
 * names the class that it changes: that would load it before it is changed.
 */
final class Advices {
  private Advices() {}

  static final class DropBatch {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(
        @Advice.Argument(0) ByteBuffer batch, @Advice.FieldValue("directory") Path directory) {
      return Mutations.hits(batch, directory, 6);
    }

    @Advice.OnMethodExit
    static void exit(
        @Advice.Enter boolean dropped,
        @Advice.FieldValue("endOffset") long endOffset,
        @Advice.Return(readOnly = false) long returned) {
      if (dropped) {
        returned = endOffset;
      }
    }
  }

  static final class DropBatchOnOneReplica {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(
        @Advice.Argument(0) ByteBuffer batch, @Advice.FieldValue("directory") Path directory) {
      return directory.toString().contains("broker-2") && Mutations.hits(batch, directory, 6);
    }

    @Advice.OnMethodExit
    static void exit(
        @Advice.Enter boolean dropped,
        @Advice.FieldValue("endOffset") long endOffset,
        @Advice.Return(readOnly = false) long returned) {
      if (dropped) {
        returned = endOffset;
      }
    }
  }

  static final class WrongOffset {
    @Advice.OnMethodExit
    static void exit(
        @Advice.Argument(0) ByteBuffer batch,
        @Advice.FieldValue("directory") Path directory,
        @Advice.Return(readOnly = false) long returned) {
      if (Mutations.hits(batch, directory, 6)) {
        returned = returned + 1;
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

  static final class NeverRefuse {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false, typing = Typing.DYNAMIC) Object refusal) {
      if (refusal != null) {
        Mutations.fired();
        refusal = null;
      }
    }
  }

  static final class NothingLost {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) Optional<String> loss) {
      if (loss.isPresent()) {
        loss = Optional.empty();
      }
    }
  }

  static final class Flip {
    @Advice.OnMethodExit
    static void exit(@Advice.Return ByteBuffer batch) {
      Mutations.flip(batch);
    }
  }

  static final class Skip {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter() {
      return true;
    }
  }

  static final class SkipAndSay {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter() {
      Mutations.fired();
      return true;
    }
  }

  static final class Yes {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) boolean answer) {
      if (!answer) {
        Mutations.fired();
        answer = true;
      }
    }
  }

  static final class No {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) boolean answer) {
      if (answer) {
        Mutations.fired();
        answer = false;
      }
    }
  }

  static final class Repeat {
    @Advice.OnMethodExit(onThrowable = IOException.class, repeatOn = Advice.OnNonDefaultValue.class)
    static boolean exit(@Advice.Thrown Throwable failure) {
      return failure != null && Mutations.isFirst();
    }
  }

  static final class UnsafeFlush {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(typing = Typing.DYNAMIC) Object settings) {
      Mutations.flushUnsafely(settings);
    }
  }

  static final class WriteUnforced {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(
        @Advice.This(typing = Typing.DYNAMIC) Object disk,
        @Advice.Argument(0) Path path,
        @Advice.Argument(1) byte[] bytes)
        throws IOException {
      Mutations.writeUnforced(disk, path, bytes);
      return true;
    }
  }

  /** A fault, and no bug: the leader has dealt with a round, and its answer does not arrive. */
  static final class LoseAnswer {
    @Advice.OnMethodExit
    static void exit(@Advice.Argument(1) Enum<?> call) throws IOException {
      if (call.name().equals("ROUND") && Mutations.losesAnswer()) {
        throw new SocketException("the answer is lost");
      }
    }
  }

  static final class NeverSent {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) ProposalOutcome outcome) {
      if (outcome instanceof ProposalOutcome.Unknown) {
        Mutations.fired();
        outcome = new ProposalOutcome.NotAppended("never sent");
      }
    }
  }

  static final class Stale {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(@Advice.FieldValue("log") Object log, @Advice.Argument(0) long offset) {
      return Mutations.stale(log, offset);
    }

    @Advice.OnMethodExit
    static void exit(
        @Advice.Enter boolean stale,
        @Advice.Argument(0) long offset,
        @Advice.Return(readOnly = false, typing = Typing.DYNAMIC) Object returned) {
      if (stale) {
        returned = new ReadResult.Batches(ByteBuffer.allocate(0), offset);
      }
    }
  }

  static final class NotAppended {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 0, readOnly = false) List<CommandResult> results) {
      results = Mutations.asNotAppended(results);
    }
  }

  static final class Appended {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(@Advice.This Object pending) {
      return Mutations.settleAsAppended(pending);
    }
  }

  static final class WithoutCommits {
    @Advice.OnMethodEnter
    static void enter(
        @Advice.Argument(value = 0, readOnly = false) List<GroupTable.KeyValue> records) {
      records = Mutations.withoutCommits(records);
    }
  }

  static final class LowerCommit {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 1, readOnly = false) long offset) {
      offset = Mutations.lowered(offset);
    }
  }

  static final class CommitAnyway {
    @Advice.OnMethodExit
    static void exit(
        @Advice.Argument(value = 0, typing = Typing.DYNAMIC) Object draft,
        @Advice.Argument(2) Cursor cursor,
        @Advice.Argument(value = 3, typing = Typing.DYNAMIC) Object topics,
        @Advice.Argument(value = 4, typing = Typing.DYNAMIC) Object bounds,
        @Advice.Argument(5) long nowMs,
        @Advice.Return(readOnly = false) Optional<?> refusal) {
      refusal = Mutations.commitAnyway(refusal, draft, cursor, topics, bounds, nowMs);
    }
  }

  static final class PartitionZero {
    @Advice.OnMethodExit
    static void exit(@Advice.Return(readOnly = false) List<PollResult.NamedPartition> owned) {
      owned = Mutations.withPartitionZero(owned);
    }
  }

  static final class WithoutOne {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 2, readOnly = false) List<StoredRecord> records) {
      records = Mutations.withoutOne(records);
    }
  }

  static final class OneTwice {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 2, readOnly = false) List<StoredRecord> records) {
      records = Mutations.oneTwice(records);
    }
  }

  static final class NoHeaders {
    @Advice.OnMethodExit
    static void exit(
        @Advice.FieldValue("offset") long offset,
        @Advice.Return(readOnly = false) List<Header> headers) {
      if (Mutations.loses(offset, headers)) {
        headers = List.of();
      }
    }
  }

  static final class NoKey {
    @Advice.OnMethodExit
    static void exit(
        @Advice.FieldValue("offset") long offset, @Advice.Return(readOnly = false) ByteBuffer key) {
      if (Mutations.losesKey(offset, key)) {
        key = null;
      }
    }
  }

  static final class OtherTimestamp {
    @Advice.OnMethodExit
    static void exit(
        @Advice.FieldValue("offset") long offset, @Advice.Return(readOnly = false) long timestamp) {
      if (Mutations.losesOneIn(offset)) {
        timestamp = timestamp + 1;
      }
    }
  }

  static final class Older {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(value = 2, readOnly = false) LongUnaryOperator ageMs) {
      ageMs = Mutations.older(ageMs);
    }
  }

  static final class NoFence {
    private NoFence() {}

    @Advice.OnMethodEnter
    static void enter(@Advice.FieldValue("fences") Map<?, ?> fences) {
      fences.clear();
      Mutations.fired();
    }
  }
}
