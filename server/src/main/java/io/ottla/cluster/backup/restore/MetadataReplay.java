package io.ottla.cluster.backup.restore;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.Snapshot;
import io.ottla.replication.api.Entry;
import io.ottla.state.metadata.MetadataCodec;
import io.ottla.state.metadata.MetadataStateMachine;
import java.io.IOException;
import java.util.Optional;

/**
 * Replays the metadata group within limits on its size. A server checks its limits before it
 * proposes a command, so the state machine accepts whatever a backup contains. Not thread-safe.
 */
final class MetadataReplay {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
  private static final long MAX_ENCODED_BYTES = HEAP_BYTES / 7;

  /** A parsed JSON value takes up to about 64 bytes besides its text. */
  private static final long MAX_VALUES = HEAP_BYTES / 4 / 64;

  /** How much WAL is applied between two checks. */
  private static final long CHECK_INTERVAL_BYTES = HEAP_BYTES / 512;

  private final RestoreChain chain;
  private final MetadataStateMachine stateMachine = new MetadataStateMachine(_ -> {});
  private long uncheckedBytes;

  MetadataReplay(RestoreChain chain) {
    this.chain = chain;
  }

  MetadataStateMachine stateMachine() {
    return stateMachine;
  }

  void loadSnapshot() throws IOException {
    Snapshot snapshot = chain.archive().snapshot(chain.restorePoint().groups().get(METADATA_GROUP));
    String key = snapshot.checkpoint().key();
    if (snapshot.checkpoint().sizeBytes() > MAX_ENCODED_BYTES) {
      throw chain.archive().tooLarge(key);
    }
    byte[] state = chain.archive().checkpoint(snapshot).stateBytes();
    requireWithinLimits(key, state);
    stateMachine.restore(Optional.of(state));
  }

  void apply(Entry entry) throws IOException {
    uncheckedBytes += entry.payload().remaining();
    stateMachine.apply(entry);
    if (uncheckedBytes >= CHECK_INTERVAL_BYTES) {
      uncheckedBytes = 0;
      requireWithinLimits(
          ObjectKeys.restorePoint(chain.restorePoint().number()),
          MetadataCodec.encodeView(stateMachine.view()));
    }
  }

  private void requireWithinLimits(String key, byte[] state) throws IOException {
    if (state.length > MAX_ENCODED_BYTES || MetadataCodec.hasMoreValuesThan(state, MAX_VALUES)) {
      throw chain.archive().tooLarge(key);
    }
  }
}
