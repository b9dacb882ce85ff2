package io.ottla.state.queue;

/** The offsets {@code [first, end)}, which all belong to aborted transactions. Immutable. */
public record AbortedRange(long first, long end) {}
