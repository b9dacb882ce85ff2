package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * The time from a restore point to the start of its restore, during which a cluster's data existed
 * only in a backup. It never counts towards the age of that data. Immutable.
 *
 * @param fromMs the start, by the guarded clock of the original cluster
 * @param toMs the end, exclusive, at which the restored cluster's guarded clock continues
 * @param wallMs the end by the wall clock, in epoch milliseconds
 */
public record BackupPeriod(
    @JsonProperty("from_ms") long fromMs,
    @JsonProperty("to_ms") long toMs,
    @JsonProperty("wall_ms") long wallMs) {}
