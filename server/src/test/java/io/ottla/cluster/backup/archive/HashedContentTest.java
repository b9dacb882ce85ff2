package io.ottla.cluster.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.storage.bucket.Content;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class HashedContentTest {
  private final Semaphore permits = new Semaphore(0, true);

  @Test
  void hashingWaitsForAPermitAndGivesItUpBetweenChunks() throws Exception {
    byte[] bytes = new byte[1_000_000];
    new Random(1).nextBytes(bytes);
    var hashing = new FutureTask<>(() -> HashedContent.of("key", Content.of(bytes), permits));
    Thread.startVirtualThread(hashing);
    await().until(() -> permits.getQueueLength() == 1);
    Thread competitor = Thread.startVirtualThread(permits::acquireUninterruptibly);
    await().until(() -> permits.getQueueLength() == 2);

    permits.release();
    competitor.join();
    await().until(permits::hasQueuedThreads);
    permits.release();

    assertThat(hashing.get().object().sha256())
        .isEqualTo(HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes)));
    assertThat(permits.availablePermits()).isOne();
  }
}
