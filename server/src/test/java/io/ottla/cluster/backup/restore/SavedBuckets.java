package io.ottla.cluster.backup.restore;

import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** The buckets that earlier runs have saved as ZIP files among the tests' resources. Stateless. */
public final class SavedBuckets {
  private SavedBuckets() {}

  /** Returns a new store with the objects of the named resource. */
  public static MemoryStore read(String name) throws IOException {
    MemoryStore store = new MemoryStore();
    try (var zip =
        new ZipInputStream(
            Objects.requireNonNull(SavedBuckets.class.getResourceAsStream(name), name))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        store.overwrite(entry.getName(), zip.readAllBytes());
      }
    }
    return store;
  }
}
