package io.ottla.cluster.backup;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.result.ServiceException;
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

    assertThat(errorOf(() -> BackupNames.checkNothingToRestore(new Bucket(store))).detail())
        .contains("may have a backup");
    assertThatNoException().isThrownBy(() -> BackupNames.checkUnused(store, "main"));
  }

  @Test
  void newDirectoryHasNothingToRestoreOnceItIsInitialized(@TempDir Path parent) throws IOException {
    Bucket bucket = Bucket.openConfigured(new BucketUrl.Directory(parent.resolve("new")));
    assertThatThrownBy(() -> BackupNames.checkNothingToRestore(bucket))
        .isInstanceOf(ServiceException.class);

    bucket.initialize();

    assertThatNoException().isThrownBy(() -> BackupNames.checkNothingToRestore(bucket));
  }
}
