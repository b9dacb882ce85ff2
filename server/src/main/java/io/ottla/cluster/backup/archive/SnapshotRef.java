package io.ottla.cluster.backup.archive;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A reference to a {@link Snapshot}. Immutable.
 *
 * @param index the journal index of the last entry that it includes
 * @param timeMs when it was taken, in epoch milliseconds
 * @param mutableBytes the size of its checkpoint and of the active segments that had changed, which
 *     estimates what the next snapshot uploads again
 */
public record SnapshotRef(
    @JsonProperty("object") ObjectRef object,
    @JsonProperty("index") long index,
    @JsonProperty("time_ms") long timeMs,
    @JsonProperty("mutable_bytes") long mutableBytes) {}
