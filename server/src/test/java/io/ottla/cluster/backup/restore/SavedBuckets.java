package io.ottla.cluster.backup.restore;

import io.ottla.storage.bucket.MemoryStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** The buckets that earlier runs have saved as ZIP files. Stateless. */
public final class SavedBuckets {
  private SavedBuckets() {}

  /** Returns a new store with the objects of the named resource. */
  public static MemoryStore read(String name) throws IOException {
    return read(Objects.requireNonNull(SavedBuckets.class.getResourceAsStream(name), name), "");
  }

  /** Returns a new store with the files below a directory of a ZIP file, and closes the stream. */
  static MemoryStore read(InputStream in, String prefix) throws IOException {
    MemoryStore store = new MemoryStore();
    try (var zip = new ZipInputStream(in)) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (!entry.isDirectory() && entry.getName().startsWith(prefix)) {
          store.overwrite(entry.getName().substring(prefix.length()), zip.readAllBytes());
        }
      }
    }
    return store;
  }
}
