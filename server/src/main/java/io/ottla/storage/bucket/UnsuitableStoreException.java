package io.ottla.storage.bucket;

/** The store has responded, but lacks a property that Ottla needs. A retry does not help. */
final class UnsuitableStoreException extends BucketException {
  private static final long serialVersionUID = 1L;

  UnsuitableStoreException(String location, String defect) {
    super("bucket %s cannot be used, because the service %s".formatted(location, defect));
  }
}
