package io.ottla.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.result.ServiceResult;
import io.ottla.storage.bucket.Bucket;
import io.ottla.storage.bucket.BucketUrl;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a server that has a bucket, but no cluster, may create one. */
class BackupNamesTest {
  @Test
  void unreadableBucketPreventsOnlyTheDefaultCluster() {
    FaultyStore store = new FaultyStore(new MemoryStore());
    store.inject(FaultyStore.Fault.UNAVAILABLE);

    assertThat(
            ServiceResult.errorOf(() -> BackupNames.checkNothingToRestore(new Bucket(store)))
                .orElseThrow()
                .detail())
        .contains("may have a backup");
    assertThat(ServiceResult.errorOf(() -> BackupNames.checkUnused(store, "main"))).isEmpty();
  }

  @Test
  void newDirectoryHasNothingToRestoreOnceItIsInitialized(@TempDir Path parent) throws IOException {
    Bucket bucket = Bucket.openConfigured(new BucketUrl.Directory(parent.resolve("new")));
    assertThat(ServiceResult.errorOf(() -> BackupNames.checkNothingToRestore(bucket))).isPresent();

    bucket.initialize();

    assertThat(ServiceResult.errorOf(() -> BackupNames.checkNothingToRestore(bucket))).isEmpty();
  }
}
