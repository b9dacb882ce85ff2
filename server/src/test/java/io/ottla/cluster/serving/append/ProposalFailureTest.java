package io.ottla.cluster.serving.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Appended;
import io.ottla.state.datagroup.CommandResult.NotAppended;
import io.ottla.state.datagroup.CommandResult.Reason;
import io.ottla.state.datagroup.CommandResult.Unknown;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.storage.record.Compression;
import io.ottla.testkit.HangTimeout;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Verifies that after any failure in a proposal, its appends complete and the accumulator
 * continues.
 */
class ProposalFailureTest {
  private static final UUID TOPIC = new UUID(7, 7);
  private static final long TIMEOUT_NANOS = HangTimeout.DURATION.toNanos();

  private final ScriptedGroup group = new ScriptedGroup();
  private final AtomicBoolean failNextSubmit = new AtomicBoolean();

  @AutoClose
  private final Accumulator accumulator =
      Accumulator.start(new ThrowingGroup(), AccumulatorLimits.production());

  /** Delegates to the scripted group, but throws an error from {@code submit} on demand. */
  private final class ThrowingGroup implements ReplicationGroup {
    @Override
    public int number() {
      return group.number();
    }

    @Override
    public Optional<Leadership> leadership() {
      return group.leadership();
    }

    @Override
    public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
      if (failNextSubmit.getAndSet(false)) {
        var _ = group.submit(term, payload); // the entry may still be appended
        throw new LinkageError("thrown by the test");
      }
      return group.submit(term, payload);
    }

    @Override
    public void onLeadershipChange(Runnable listener) {}
  }

  private static Event event() {
    return new Event(0, null, ByteBuffer.wrap(new byte[] {1}), List.of(), Event.NO_TIMESTAMP);
  }

  private static PartitionAppend appendOf(List<Event> events, long timeoutNanos) {
    return new PartitionAppend(
        TOPIC,
        0,
        Compression.NONE,
        events,
        1_000,
        new PartitionAppend.Condition.None(),
        System.nanoTime() + timeoutNanos);
  }

  private void assertNextAppendSucceeds() {
    PendingAppend next = accumulator.append(appendOf(List.of(event()), TIMEOUT_NANOS));
    group.next().succeed();
    assertThat(next.await()).isInstanceOf(Appended.class);
    assertThat(accumulator.isAlive()).isTrue();
    await().until(() -> accumulator.proposalAge().isZero());
  }

  @Test
  void submitErrorYieldsUnknownAndAccumulatorContinues() {
    failNextSubmit.set(true);

    PendingAppend pending = accumulator.append(appendOf(List.of(event()), TIMEOUT_NANOS));

    assertThat(pending.await()).isInstanceOf(Unknown.class);
    group.next();
    assertNextAppendSucceeds();
  }

  @Test
  void proposalBuildErrorYieldsNotAppendedAndAccumulatorContinues() {
    AtomicBoolean armed = new AtomicBoolean();
    List<Event> events =
        new AbstractList<>() {
          @Override
          public Event get(int index) {
            if (armed.get()) {
              throw new LinkageError("thrown by the test");
            }
            return event();
          }

          @Override
          public int size() {
            return 1;
          }
        };
    PendingAppend pending = accumulator.prepare(appendOf(events, TIMEOUT_NANOS));
    armed.set(true);

    accumulator.enqueue(List.of(pending));

    assertThat(pending.await()).isEqualTo(new NotAppended(Reason.FAILED, "an internal error"));
    assertThat(group.isIdle()).isTrue();
    assertNextAppendSucceeds();
  }

  @Test
  void submitErrorAlsoCompletesControlCommands() {
    failNextSubmit.set(true);

    CommandResult result =
        accumulator.submitAndAwait(List.of(new DataCommand.AdvanceLogStartOffset(TOPIC, 0, 1)));

    assertThat(result).isInstanceOf(CommandResult.Unknown.class);
    group.next();
    assertNextAppendSucceeds();
  }

  @Test
  void appendsWithdrawnDuringLingerDoNotStopAccumulator() throws InterruptedException {
    AtomicBoolean stopped = new AtomicBoolean();
    Thread completer =
        Thread.ofVirtual()
            .start(() -> {
              while (!stopped.get()) {
                try {
                  ScriptedGroup.Submission next = group.poll(1);
                  if (next != null) {
                    next.succeed();
                  }
                } catch (InterruptedException e) {
                  throw new AssertionError(e);
                }
              }
            });
    List<Thread> callers = new ArrayList<>();
    for (int i = 0; i < 16; i++) {
      callers.add(
          Thread.ofVirtual()
              .start(() -> {
                for (int n = 0; n < 1_000; n++) {
                  accumulator.append(appendOf(List.of(event()), 500_000)).await();
                }
              }));
    }
    for (Thread caller : callers) {
      caller.join();
    }
    // A proposal from those callers may still be pending. It completes before this later append.
    CommandResult last = accumulator.append(appendOf(List.of(event()), TIMEOUT_NANOS)).await();
    stopped.set(true);
    completer.join();

    assertThat(last).isInstanceOf(Appended.class);
    assertNextAppendSucceeds();
  }

  @Test
  void stuckProposalReportsItsAgeAndCompletesAsUnknownOnClose() {
    PendingAppend pending = accumulator.append(appendOf(List.of(event()), TIMEOUT_NANOS));
    group.next();

    await().until(() -> accumulator.proposalAge().compareTo(Duration.ofMillis(50)) > 0);
    accumulator.close();

    assertThat(pending.await()).isInstanceOf(Unknown.class);
    await().until(() -> !accumulator.isAlive());
  }

  @Test
  void waitForControlCommandsTimesOut() {
    DataCommand trim = new DataCommand.AdvanceLogStartOffset(TOPIC, 0, 1);
    Duration shortTimeout = Duration.ofMillis(1);

    assertThat(
            new PendingControl(List.of(trim), OptionalLong.empty())
                .await(shortTimeout, new DeadlineTimer("unstarted", List::of), () -> false))
        .isInstanceOf(CommandResult.Unknown.class);
    assertThat(
            new PendingControl(List.of(trim), OptionalLong.empty())
                .await(shortTimeout, new DeadlineTimer("unstarted", List::of), () -> true))
        .isInstanceOf(CommandResult.NotAppended.class);
  }
}
