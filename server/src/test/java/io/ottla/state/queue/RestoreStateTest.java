package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.datagroup.StateUsages;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the limits of restored queue state. {@link JobModelTest} tests its contents. */
class RestoreStateTest {
  private final JobFixture original = new JobFixture(1 << 20);

  @Test
  void stateThatWouldEvictEventsIsRejected() {
    RestoreState first = exportDeadLetter().getFirst();

    assertThat(new JobFixture(first.heapBytes()).table.checkRestore(original.key, first)).isEmpty();
    assertThat(new JobFixture(first.heapBytes() - 1).table.checkRestore(original.key, first))
        .map(LimitExceeded::kind)
        .contains(StateKind.QUEUE_STATE);
  }

  @Test
  void droppedPartitionLeavesNoChunks() {
    JobFixture restored = new JobFixture(1 << 20);
    restored.apply(restored.key, exportDeadLetter().getFirst());
    assertThat(restored.table.toBytes()).isNotEmpty();

    restored.table.drop(restored.key.topicId(), 0);

    assertThat(restored.table.toBytes()).isEmpty();
  }

  @Test
  void elapsedDueTimesAreFreedSoonAfterARestoredQueueIsUsed() {
    original.open(ScanRules.NONE);
    original.publish(original.nowMs + 1);
    original.restoreTopic(RestoreState.MAX_CHUNK_BYTES);
    original.advance(10);

    original.take(1);
    original.ack(new Ack(AckType.ACCEPT, 1, 0, 1));
    original.advance(120_000);

    assertThat(StateUsages.heapBytes(original.table)).isZero();
  }

  private List<RestoreState> exportDeadLetter() {
    original.open(ScanRules.NONE);
    original.publish(0);
    original.take(1);
    original.ack(new Ack(AckType.REJECT, 1, 0, 1));
    return original.table.export(original.key, Opens.of(0, false, 1), 0, 1, 10);
  }
}
