package io.ottla.service.admin.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.storage.bucket.Operation;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class BackupListingTest {
  private final FaultyStore store = new FaultyStore(new MemoryStore());
  private final Semaphore permits = new Semaphore(1);

  @Test
  void unresponsiveBucketIsReportedAsAnError() {
    store.inject(Fault.STALL);

    BackupListing listing = BackupListing.read(store, permits, List.of(), Duration.ZERO);
    store.heal();

    assertThat(listing.error().orElseThrow()).contains("could not be listed within");
  }

  @Test
  void abandonedListingKeepsItsPermitAndThenReadsNoBackup() throws IOException {
    store.create("a-" + UUID.randomUUID() + "/object", new byte[1]);
    store.inject(Fault.STALL);

    for (int i = 0; i < 10; i++) {
      assertThat(BackupListing.read(store, permits, List.of(), Duration.ZERO).error()).isPresent();
    }
    assertThat(permits.availablePermits()).isZero();
    store.heal();
    permits.acquireUninterruptibly();

    assertThat(store.requests())
        .extracting(FaultyStore.Request::operation)
        .containsExactly(Operation.CREATE, Operation.LIST);
  }

  @Test
  void unreadableBackupDoesNotHideTheOthers() throws IOException {
    store.create("a-" + UUID.randomUUID() + "/object", new byte[1]);
    store.create("b-" + UUID.randomUUID() + "/object", new byte[1]);
    store.inject(Fault.UNAVAILABLE, request -> request.key().startsWith("a-"));

    BackupListing listing = BackupListing.read(store, permits, List.of(), HangTimeout.DURATION);

    assertThat(listing.error()).isPresent();
    assertThat(listing.clusters()).extracting(BackupListing.Entry::name).containsExactly("b");
  }
}
