package io.ottla.replication.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.replication.FakeDivision;
import io.ottla.replication.rebuild.BoundedSource.SourceHangsException;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Whatever becomes of a source, its checkpoint is released once, or its broker purges no more. */
class BoundedSourceTest {
  private static final long PATIENT = TimeUnit.HOURS.toNanos(1);

  private final CountDownLatch answers = new CountDownLatch(1);
  private final AtomicInteger closed = new AtomicInteger();
  private final ReplicaSource found = FakeDivision.proxy(this::ofSource, ReplicaSource.class);

  private Object ofSource(String name, Object[] arguments) throws Exception {
    return switch (name) {
      case "close" -> closed.incrementAndGet();
      case "read" -> {
        answers.await();
        yield 0;
      }
      default -> throw new AssertionError(name);
    };
  }

  @Test
  void aSourceThatIsFoundAfterItWasGivenUpIsReleased() {
    BoundedSource source = new BoundedSource(2, 0, () -> false);

    assertThatThrownBy(
            () ->
                source.open(
                    () -> {
                      await(answers);
                      return Optional.of(found);
                    }))
        .isInstanceOf(SourceHangsException.class);
    assertThat(source.hangs()).isTrue();
    assertThat(closed).hasValue(0);

    answers.countDown();
    Awaitility.await().until(() -> closed.get() == 1);
    assertThat(source.hangs()).isFalse();
  }

  @Test
  void aSourceIsReleasedOnlyOnceAReadThatWasGivenUpHasEnded() throws Exception {
    AtomicBoolean abandoned = new AtomicBoolean();
    BoundedSource source = new BoundedSource(2, PATIENT, abandoned::get);
    assertThat(source.open(() -> Optional.of(found))).isTrue();
    abandoned.set(true);

    assertThatThrownBy(() -> source.read(null, ByteBuffer.allocate(1), 0))
        .isInstanceOf(IOException.class)
        .hasMessage("abandoned");
    source.close();
    assertThat(closed).hasValue(0);

    answers.countDown();
    Awaitility.await().until(() -> closed.get() == 1);
  }

  @Test
  void aBrokerWithoutASourceLeavesNothingToRelease() throws Exception {
    BoundedSource source = new BoundedSource(2, PATIENT, () -> false);

    assertThat(source.open(Optional::empty)).isFalse();

    assertThat(source.hangs()).isFalse();
    assertThat(closed).hasValue(0);
  }

  private static void await(CountDownLatch latch) throws IOException {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }
}
