package io.ottla.storage.bucket;

import java.io.IOException;
import java.io.InputStream;

/** Reads the objects of a store in tests. */
public final class StoredObjects {
  private StoredObjects() {}

  /** Reads an entire object into memory. */
  public static byte[] read(ObjectStore store, String key) throws IOException {
    try (InputStream in = store.open(key)) {
      return in.readAllBytes();
    }
  }
}
