package io.ottla.service.search;

import io.ottla.storage.record.StoredRecord;

/** An event that matched a search, with its partition number. Immutable. */
public record FoundEvent(int partition, StoredRecord event) {}
