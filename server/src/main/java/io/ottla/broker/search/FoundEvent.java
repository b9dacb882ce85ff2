package io.ottla.broker.search;

import io.ottla.log.batch.StoredRecord;

/** An event that a search found, and the number of its partition. Immutable. */
public record FoundEvent(int partition, StoredRecord event) {}
