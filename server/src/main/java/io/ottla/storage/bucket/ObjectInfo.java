package io.ottla.storage.bucket;

/** An entry in a listing of objects. Immutable. */
public record ObjectInfo(String key, long sizeBytes) {}
