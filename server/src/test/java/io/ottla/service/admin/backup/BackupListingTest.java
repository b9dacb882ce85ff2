package io.ottla.service.admin.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class BackupListingTest {
  private final FaultyStore store = new FaultyStore(new MemoryStore());

  @Test
  void unresponsiveBucketIsReportedAsAnError() {
    store.inject(Fault.STALL);

    BackupListing listing = BackupListing.read(store, List.of(), Duration.ZERO);
    store.heal();

    assertThat(listing.error().orElseThrow()).contains("could not be listed within");
  }

  @Test
  void unreadableBackupDoesNotHideTheOthers() throws IOException {
    store.create("a-" + UUID.randomUUID() + "/object", new byte[1]);
    store.create("b-" + UUID.randomUUID() + "/object", new byte[1]);
    store.inject(Fault.UNAVAILABLE, request -> request.key().startsWith("a-"));

    BackupListing listing = BackupListing.read(store, List.of(), Duration.ofMinutes(2));

    assertThat(listing.error()).isPresent();
    assertThat(listing.clusters()).extracting(BackupListing.Entry::name).containsExactly("b");
  }
}
