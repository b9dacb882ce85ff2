package io.ottla.replication.remote;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.replication.remote.PinnedSources.SourceLease;
import io.ottla.replication.transport.ReplicaSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class PinnedSourcesTest {
  private final AtomicInteger closeCount = new AtomicInteger();
  private final UUID group = UUID.randomUUID();

  /** A source with two files: the first has five bytes, and the second is missing. */
  private final class FakeSource implements ReplicaSource {
    @Override
    public Checkpoint checkpoint() {
      return new Checkpoint(
          group,
          1,
          2,
          List.of(new PinnedFile(Path.of("a", "b"), 5), new PinnedFile(Path.of("a", "c"), 5)),
          ByteBuffer.allocate(3));
    }

    @Override
    public int brokerId() {
      return 1;
    }

    @Override
    public int read(PinnedFile file, ByteBuffer target, long positionBytes) throws IOException {
      if (file.path().endsWith("c")) {
        throw new NoSuchFileException("c");
      }
      int count = Math.clamp(5 - positionBytes, 0, target.remaining());
      target.put("12345".getBytes(US_ASCII), 5 - count, count);
      return count;
    }

    @Override
    public void close() {
      closeCount.incrementAndGet();
    }
  }

  @Test
  void leaseFromBeforeRestartDoesNotMatchNewSource() throws Exception {
    SourceLease stale = new PinnedSources().add(new FakeSource());
    PinnedSources restarted = new PinnedSources();
    SourceLease current = restarted.add(new FakeSource());

    restarted.release(stale.id());

    assertThat(restarted.read(current.id(), 0, 0, 5)).isPresent();
  }

  @Test
  void readsChunksOfFilesAndCheckpoint() throws Exception {
    PinnedSources sources = new PinnedSources();
    SourceLease lease = sources.add(new FakeSource());

    assertThat(sources.read(lease.id(), 0, 3, 100).orElseThrow().remaining()).isEqualTo(2);
    assertThat(sources.read(lease.id(), 0, 5, 100).orElseThrow().remaining()).isZero();
    assertThat(
            sources
                .read(lease.id(), PinnedSources.CHECKPOINT_FILE_NUMBER, 0, 1_000)
                .orElseThrow()
                .array())
        .startsWith(new FakeSource().checkpoint().toBytes());
    assertThatThrownBy(() -> sources.read(lease.id(), 1, 0, 1))
        .isInstanceOf(NoSuchFileException.class);
    assertThatThrownBy(() -> sources.read(lease.id(), 2, 0, 1))
        .hasMessageContaining("no file number 2");
    assertThatThrownBy(() -> sources.read(lease.id(), -2, 0, 1)).hasMessageContaining("no file");
    assertThatThrownBy(() -> sources.read(99, 0, 0, 1)).hasMessageContaining("released");

    sources.release(lease.id());
    sources.release(lease.id());
    assertThat(closeCount).hasValue(1);
  }

  @Test
  void idleSourceIsReleased() throws Exception {
    Duration idleTimeout = Duration.ofMillis(20);
    AtomicLong nowNanos = new AtomicLong();
    PinnedSources sources = new PinnedSources(idleTimeout, nowNanos::get);
    SourceLease activeLease = sources.add(new FakeSource());
    SourceLease idleLease = sources.add(new FakeSource());

    nowNanos.addAndGet(idleTimeout.toNanos() - 1);
    assertThat(sources.read(activeLease.id(), 0, 0, 5)).isPresent();
    nowNanos.addAndGet(idleTimeout.toNanos() - 1);

    Awaitility.await().during(idleTimeout.multipliedBy(5)).until(() -> closeCount.get() == 1);
    assertThat(sources.read(activeLease.id(), 0, 0, 5)).isPresent();
    nowNanos.addAndGet(idleTimeout.toNanos());
    Awaitility.await().until(() -> closeCount.get() == 2);
    assertThatThrownBy(() -> sources.read(activeLease.id(), 0, 0, 5))
        .hasMessage("the rebuild source was released");
    assertThatThrownBy(() -> sources.read(idleLease.id(), 0, 0, 5))
        .hasMessage("the rebuild source was released");
  }
}
