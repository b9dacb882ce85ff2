package io.ottla.cluster.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.result.ServiceException;
import io.ottla.storage.bucket.FaultyStore;
import io.ottla.storage.bucket.FaultyStore.Fault;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.storage.bucket.Operation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a restore outlasts failed requests, and that it ends if it cannot succeed. */
class InterruptedRestoreTest {
  private ScriptedBackup backup;
  private FaultyStore store;

  @BeforeEach
  void writeARestorePoint() throws IOException {
    backup = new ScriptedBackup();
    backup.commit(1);
    backup.cut();
    store = new FaultyStore(backup.store);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "SHORT_BODY"})
  void everyObjectMayFailOnce(Fault fault, @TempDir Path scratch) throws IOException {
    for (ObjectInfo object : backup.store.list("")) {
      store.injectOnce(fault, request -> request.key().equals(object.key()));
    }

    assertThatNoException()
        .isThrownBy(() ->
            BackupVerifier.verify(
                store, Optional.empty(), Optional.empty(), scratch, RestoreProgress.NONE));
  }

  @Test
  void takeOverEndsIfItLosesEveryRace() {
    SelectedBackup selected =
        SelectedBackup.use(store, Optional.empty(), Optional.empty(), found -> found);
    AtomicInteger races = new AtomicInteger();
    store.inject(
        Fault.UNAVAILABLE,
        request -> {
          if (request.operation() == Operation.CREATE
              && request.key().contains("/restore-point/")) {
            assertThat(races.incrementAndGet()).isLessThan(1_000);
            cut();
          }
          return false;
        });

    assertThatThrownBy(() -> selected.takeOver(UUID.randomUUID(), 9000, true))
        .isInstanceOf(ServiceException.class)
        .hasMessageContaining("stop that server");
  }

  private void cut() {
    try {
      backup.cut();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
