package io.ottla.storage.log;

/**
 * The offloaded part of a log. Immutable.
 *
 * @param sizeBytes the total size of the batches in offloaded segments
 * @param endOffset the exclusive end of the last offloaded segment, or 0 if there is none. All
 *     records from there on are local
 */
public record RemoteExtent(long sizeBytes, long endOffset) {
  public static final RemoteExtent NONE = new RemoteExtent(0, 0);
}
