package io.ottla.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.segment.BucketUnavailableException.DownloadPending;
import io.ottla.testkit.HangTimeout;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the invariants of the cache against a faulty store. */
class SegmentCacheTest {
  private static final Path DIRECTORY = Path.of("/cache");
  private static final int CHUNK_BYTES = 100;
  private static final int LOG_BYTES = 4050;
  private static final RemoteSegment OBJECT =
      new RemoteSegment("key", LOG_BYTES + 20, "hash", LOG_BYTES);

  private final SimulatedDisk disk = new SimulatedDisk();
  private final MemoryStore memory = new MemoryStore();
  private final FaultyStore bucket = new FaultyStore(memory);
  private final byte[] content = new byte[LOG_BYTES + 20];
  private SegmentCache cache;
  private RemoteLogStore store;

  @BeforeEach
  void upload() throws IOException {
    new Random(1).nextBytes(content);
    memory.create(OBJECT.key(), content);
    open(1 << 20, HangTimeout.DURATION);
  }

  private void open(long capacityBytes, Duration timeout) throws IOException {
    cache =
        SegmentCache.open(
            disk,
            DIRECTORY,
            new SegmentCache.Config(capacityBytes, CHUNK_BYTES, timeout, Duration.ZERO));
    store = cache.store(bucket::open);
  }

  @Test
  void overlappingSequentialReadsDownloadEachByteOnce() {
    readAll();

    assertThat(cache.stats().downloadedBytes()).isEqualTo(LOG_BYTES);
    assertThat(bucket.requests()).hasSize(Math.ceilDiv(LOG_BYTES, CHUNK_BYTES));
  }

  @Test
  void onlySequentialReadsStartReadAhead() {
    assertReads(1000, 1);
    assertThat(bucket.requests()).hasSize(1);

    assertReads(1100, 1);
    eventually(() -> assertThat(bucket.requests()).hasSize(5));
  }

  @Test
  void concurrentReadsAndEvictionsReturnTheRightBytesWithinTheCapacity() throws IOException {
    open(5 * CHUNK_BYTES, HangTimeout.DURATION);

    IntStream.range(0, 8)
        .mapToObj(seed ->
            CompletableFuture.runAsync(
                () -> readAtRandom(new Random(seed)), Thread::startVirtualThread))
        .toList()
        .forEach(CompletableFuture::join);

    store.evict(OBJECT);
    eventually(() -> assertThat(disk.list(DIRECTORY)).isEmpty());
    assertThat(cache.stats().sizeBytes()).isZero();
  }

  private void readAtRandom(Random random) {
    for (int i = 0; i < 100; i++) {
      assertReads(random.nextInt(LOG_BYTES - 300), random.nextInt(300));
      assertThat(cache.stats().sizeBytes()).isBetween(0L, 5L * CHUNK_BYTES);
      if (random.nextInt(20) == 0) {
        store.evict(OBJECT);
      }
    }
  }

  @Test
  void downloadOutlivesTheReadsThatTimeOut() throws IOException {
    open(1 << 20, Duration.ofMillis(1));
    bucket.inject(Fault.STALL);
    for (int i = 0; i < 3; i++) {
      assertThatThrownBy(() -> assertReads(0, 10)).hasMessageContaining("slow or unreachable");
    }

    bucket.heal();

    eventually(() -> assertThat(cache.stats().sizeBytes()).isPositive());
    assertReads(0, 10);
    assertThat(bucket.requests()).hasSize(1);
  }

  @Test
  void stalledDownloadsAreBoundedAndDoNotBlockCachedChunks() {
    assertReads(0, 10);
    bucket.inject(Fault.STALL);

    for (int chunk = 40; chunk > 0; chunk--) {
      long position = (long) chunk * CHUNK_BYTES;
      assertThatThrownBy(() -> store.read(OBJECT, ByteBuffer.allocate(1), position, false))
          .isInstanceOf(DownloadPending.class);
    }

    assertThat(cache.stats().misses()).isEqualTo(1 + 16);
    assertReads(0, 10);
    bucket.heal();
  }

  @Test
  void shortResponseIsNotCached() {
    RemoteLogStore truncating =
        cache.store((_, _, length) -> new ByteArrayInputStream(content, 0, (int) length - 1));

    assertThatThrownBy(() -> truncating.read(OBJECT, ByteBuffer.allocate(1), 0, true))
        .isInstanceOf(BucketUnavailableException.class);

    assertThat(cache.stats().sizeBytes()).isZero();
    assertReads(0, CHUNK_BYTES);
  }

  @Test
  void readsSucceedIfTheDiskFails() {
    assertReads(0, 10);
    disk.failPowerAfter(0);

    readAll();
  }

  @Test
  void cacheStaysSmallOnANearlyFullDisk() {
    disk.setSpace(new DiskSpace(100, 1 << 20));

    readAll();

    assertThat(cache.stats().sizeBytes()).isLessThanOrEqualTo(16L * CHUNK_BYTES);
  }

  private void readAll() {
    for (int position = 0; position < LOG_BYTES; position += 30) {
      assertReads(position, Math.min(120, LOG_BYTES - position));
    }
  }

  private void assertReads(int position, int length) {
    ByteBuffer target = ByteBuffer.allocate(length);
    try {
      store.read(OBJECT, target, position, true);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    assertThat(target.flip()).isEqualTo(ByteBuffer.wrap(content, position, length));
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().untilAsserted(assertion);
  }
}
