package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionListener;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class StateDigestsTest {
  private final CompletableFuture<byte[]> slowState = new CompletableFuture<>();

  @Test
  void applyContinuesWhileADigestIsPendingAndDoesNotAffectIt() throws IOException {
    var disk = new SimulatedDisk();
    try (var state =
        new DataGroupStateMachine(
            1,
            disk,
            PartitionDirectories.open(disk, Path.of("/broker")),
            new OpenFileCache(10),
            PartitionListener.NONE,
            _ -> List.of())) {
      state.restore(Optional.empty());
      String expected = Hashing.sha256().hashBytes(state.capture().state()).toString();
      var create =
          new DataCommand.CreatePartition(
              new UUID(1, 1), "t", 0, PartitionConfig.of(TopicConfig.defaults(-1)));
      addSlowDigest(state.stateDigests(), 1);

      state.apply(
          TestEntries.of(
              1, 1, 1, DataEntryCodec.encode(List.of(new DataCommand.DigestState(2), create))));
      slowState.complete(new byte[0]);

      assertThat(state.segmentSource().stateDigest(1)).isPresent();
      assertThat(state.segmentSource().stateDigest(2)).contains(expected);
    }
  }

  @Test
  void pendingDigestsAreLimited() throws IOException {
    var digests = new StateDigests();
    for (int checkId = 0; checkId <= StateDigests.MAX_PENDING; checkId++) {
      addSlowDigest(digests, checkId);
    }

    slowState.complete(new byte[0]);

    assertThat(digests.find(StateDigests.MAX_PENDING - 1)).isPresent();
    assertThat(digests.find(StateDigests.MAX_PENDING)).isEmpty();
    addSlowDigest(digests, 100);
    assertThat(digests.find(100)).isPresent();
  }

  private void addSlowDigest(StateDigests digests, long checkId) {
    Thread caller = Thread.currentThread();
    digests.add(
        checkId,
        () -> {
          assertThat(Thread.currentThread()).isNotSameAs(caller);
          return slowState.join();
        });
  }
}
