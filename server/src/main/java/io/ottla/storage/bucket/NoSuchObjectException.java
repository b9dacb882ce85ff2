package io.ottla.storage.bucket;

/** Reports that the store is reachable but has no object with the requested key. */
public final class NoSuchObjectException extends BucketException {
  private static final long serialVersionUID = 1L;

  public NoSuchObjectException(String location, String key) {
    super("object " + key + " is missing from bucket " + location);
  }
}
