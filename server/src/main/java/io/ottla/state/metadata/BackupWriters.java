package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.UUID;

/**
 * What a cluster knows about its own backup. It may continue a backup only if it knows the writer
 * of the newest manifest. Immutable.
 *
 * @param ids the writer of the newest manifest that the cluster has read, then those registered
 *     since
 * @param knownManifest the bucket has a manifest with at least this number; 0 if none is known
 */
public record BackupWriters(
    @JsonProperty("ids") List<UUID> ids, @JsonProperty("known_manifest") long knownManifest) {
  /** The state of a cluster that has never had a bucket. */
  public static final BackupWriters NONE = new BackupWriters(List.of(), 0);

  public BackupWriters {
    ids = List.copyOf(ids);
  }

  /** Returns the state of a cluster that knows only one writer. */
  public static BackupWriters of(UUID writer, long knownManifest) {
    return new BackupWriters(List.of(writer), knownManifest);
  }
}
