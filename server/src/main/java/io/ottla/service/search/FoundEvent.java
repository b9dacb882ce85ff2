package io.ottla.service.search;

import io.ottla.storage.record.StoredRecord;

/** An event that a search found, and the number of its partition. Immutable. */
public record FoundEvent(int partition, StoredRecord event) {}
