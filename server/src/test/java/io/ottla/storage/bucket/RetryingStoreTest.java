package io.ottla.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.storage.bucket.FaultyStore.Fault;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RetryingStoreTest extends ObjectStoreContract {
  private final FaultyStore faults = new FaultyStore(new MemoryStore());
  private final Bucket counted = new Bucket(faults);
  private final AtomicBoolean isCancelled = new AtomicBoolean();
  private final AtomicLong nowNanos = new AtomicLong();
  private final RetryingStore retrying =
      new RetryingStore(
          counted, isCancelled::get, nowNanos::get, pause -> nowNanos.addAndGet(pause.toNanos()));

  @Override
  ObjectStore newStore() {
    return retrying;
  }

  @Test
  void brokenDownloadTransfersNoByteTwice() throws IOException {
    byte[] bytes = randomBytes(1_000);
    retrying.create("a", bytes);
    long earlierBytes = counted.counters().get(Operation.GET).bytes();
    AtomicInteger responses = new AtomicInteger();
    faults.inject(Fault.SHORT_BODY, _ -> responses.incrementAndGet() % 6 > 0);

    assertThat(StoredObjects.read(retrying, "a")).isEqualTo(bytes);
    assertThat(retrying.get("a", 100, 500)).isEqualTo(Arrays.copyOfRange(bytes, 100, 600));

    assertThat(counted.counters().get(Operation.GET).bytes() - earlierBytes).isEqualTo(1_500);
  }

  @Test
  void outageIsWaitedOutForAsLongAsTheOperationHasRunUpToTenMinutes() {
    faults.inject(Fault.UNAVAILABLE);

    assertThat(timeUntilFailure()).isZero();
    nowNanos.set(Duration.ofSeconds(30).toNanos());
    assertThat(timeUntilFailure()).hasSeconds(30);
    nowNanos.set(Duration.ofHours(5).toNanos());
    assertThat(timeUntilFailure()).hasMinutes(10);
    isCancelled.set(true);
    assertThat(timeUntilFailure()).isZero();
  }

  @Test
  void missingObjectIsRequestedOnce() {
    assertThatThrownBy(() -> StoredObjects.read(retrying, "a"))
        .isInstanceOf(NoSuchObjectException.class);

    assertThat(faults.requests()).hasSize(1);
  }

  private Duration timeUntilFailure() {
    long startNanos = nowNanos.get();
    assertThatThrownBy(() -> retrying.list("")).isInstanceOf(BucketException.class);
    return Duration.ofNanos(nowNanos.get() - startNanos);
  }
}
