package io.ottla.storage.segment;

/** Observes an {@link OpenFileCache}. */
public final class TestOpenFiles {
  private TestOpenFiles() {}

  public static int openCount(OpenFileCache cache) {
    synchronized (cache) {
      return cache.openHandles.size();
    }
  }
}
