package io.ottla.cluster.backup.archive;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * One group's part of a restore point: a snapshot, and the entry up to which the WAL is replayed on
 * top of it. Immutable.
 *
 * @param term the term of the last entry in the cut
 * @param index the index of that entry, which is not below the index of the snapshot
 * @param checksum distinguishes that entry from one that a clone of the cluster wrote at the same
 *     term and index
 * @param walBytes approximately how much WAL follows the snapshot, with a minimum for each restore
 *     point
 */
public record GroupCut(
    @JsonProperty("group") int group,
    @JsonProperty("term") long term,
    @JsonProperty("index") long index,
    @JsonProperty("checksum") int checksum,
    @JsonProperty("snapshot") SnapshotRef snapshot,
    @JsonProperty("wal_bytes") long walBytes) {}
