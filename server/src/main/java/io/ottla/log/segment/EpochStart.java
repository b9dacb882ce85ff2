package io.ottla.log.segment;

/** A leader epoch and the first offset that it appended. Immutable. */
public record EpochStart(int epoch, long startOffset) {}
