package io.ottla.http.handler.upload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.handler.upload.UploadChunks.Chunk;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import io.ottla.testkit.HangTimeout;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class UploadChunksTest {
  private static final int MEBIBYTE = 1024 * 1024;
  private static final NumberedEvent EVENT =
      new NumberedEvent(
          0, new Event(null, null, ByteBuffer.allocate(1), List.of(), Event.NO_TIMESTAMP));

  private final MemoryPool pool = new MemoryPool(MEBIBYTE);
  private final MemoryReservation reservation = new MemoryReservation(pool);
  private final UploadChunks chunks = new UploadChunks(reservation);

  private static List<NumberedEvent> events(int count) {
    return Collections.nCopies(count, EVENT);
  }

  /**
   * Starts a thread that puts the same events 100 times, and returns a counter of completed puts.
   */
  private AtomicInteger startPutting(List<NumberedEvent> events, int bytes) {
    AtomicInteger puts = new AtomicInteger();
    Thread.ofVirtual()
        .start(() -> {
          try {
            for (int i = 0; i < 100; i++) {
              chunks.put(events, bytes, 0);
              puts.incrementAndGet();
            }
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          }
        });
    return puts;
  }

  @Test
  void chunkIsLimitedToOneMebibyte() throws InterruptedException {
    AtomicInteger puts = startPutting(events(1), 300_000);
    await().until(() -> puts.get() == 3);

    int eventCount = 0;
    while (eventCount < 100) {
      Chunk chunk = chunks.take(HangTimeout.DURATION);
      assertThat(chunk.events()).hasSizeLessThanOrEqualTo(3);
      eventCount += chunk.events().size();
      chunks.markCommitted(chunk);
    }

    assertThat(eventCount).isEqualTo(100);
  }

  @Test
  void chunkIsLimitedToSixteenThousandEvents() throws InterruptedException {
    AtomicInteger puts = startPutting(events(1_000), 1);
    await().until(() -> puts.get() == 16);

    assertThat(chunks.take(HangTimeout.DURATION).events()).hasSize(16_000);
  }

  @Test
  void oversizedEventGetsItsOwnChunk() throws InterruptedException {
    AtomicInteger puts = startPutting(events(1), 5 * MEBIBYTE);
    await().until(() -> puts.get() == 1);

    assertThat(chunks.take(HangTimeout.DURATION).events()).hasSize(1);
  }

  @Test
  void pendingEventsAreDrainedAfterEnd() throws InterruptedException {
    chunks.put(events(2), 1, 0);
    chunks.endInput(Optional.empty());

    assertThat(chunks.isDrained()).isFalse();
    assertThat(chunks.take(HangTimeout.DURATION).events()).hasSize(2);
    assertThat(chunks.take(HangTimeout.DURATION)).isNull();
    assertThat(chunks.isDrained()).isTrue();
  }

  @Test
  void releasesMemoryWhenChunkIsCommitted() throws InterruptedException {
    assertThat(reservation.tryReserve(700_000)).isTrue();
    assertThat(reservation.tryReserve(700_000)).isFalse();
    chunks.put(events(1), 1, 500_000);
    chunks.releaseAfterCommit(200_000);

    Chunk chunk = chunks.take(HangTimeout.DURATION);
    assertThat(pool.reservedBytes()).isEqualTo(700_000);
    assertThat(chunks.isIdle()).isFalse();
    chunks.markCommitted(chunk);

    assertThat(pool.reservedBytes()).isZero();
    assertThat(chunks.isIdle()).isTrue();
  }

  @Test
  void stopUnblocksAllWaiters() throws InterruptedException {
    AtomicInteger puts = startPutting(events(1), MEBIBYTE);
    await().until(() -> puts.get() == 1);

    chunks.stop();
    chunks.awaitIdle();

    await().until(() -> puts.get() == 100);
  }

  @Test
  void isNotIdleAfterStopWhileChunkIsUncommitted() throws InterruptedException {
    chunks.put(events(1), 1, 0);
    chunks.take(HangTimeout.DURATION);

    chunks.stop();

    chunks.awaitIdle(); // must not block forever
    assertThat(chunks.isIdle()).as("chunk may still be in flight").isFalse();
  }
}
