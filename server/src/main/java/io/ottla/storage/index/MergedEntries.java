package io.ottla.storage.index;

import io.ottla.storage.index.IndexFile.SortedEntries;
import java.io.IOException;

/** The entries of a file, merged with those of later offsets. Single use; not thread-safe. */
final class MergedEntries implements SortedEntries {
  private final IndexFile file;
  private final long offsetShift;
  private final SortedEntries later;
  private int nextIndex;
  private long ownEntry;
  private long laterEntry;

  private MergedEntries(IndexFile file, long baseOffset, SortedEntries later) {
    this.file = file;
    this.offsetShift = file.header().baseOffset() - baseOffset;
    this.later = later;
  }

  /** Returns entries that are relative to a base offset, as the later ones must be. */
  static SortedEntries of(IndexFile file, long baseOffset, SortedEntries later) throws IOException {
    var merged = new MergedEntries(file, baseOffset, later);
    merged.ownEntry = merged.readOwn();
    merged.laterEntry = later.next();
    return merged;
  }

  @Override
  public long next() throws IOException {
    long entry = Math.min(ownEntry, laterEntry);
    if (entry == ownEntry) {
      ownEntry = readOwn();
    } else {
      laterEntry = later.next();
    }
    return entry;
  }

  private long readOwn() throws IOException {
    return nextIndex < file.header().entryCount()
        ? file.entryAt(nextIndex++) + offsetShift
        : Long.MAX_VALUE;
  }
}
