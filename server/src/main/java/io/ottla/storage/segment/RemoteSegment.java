package io.ottla.storage.segment;

/**
 * The object in the bucket that holds an offloaded segment; see {@link SegmentObjects}. Immutable.
 *
 * @param key the object's key, as the backup records it
 * @param sizeBytes the size of the entire object
 * @param sha256 the SHA-256 of the entire object, in hexadecimal
 * @param logBytes the size of the batches, with which the object begins
 */
public record RemoteSegment(String key, long sizeBytes, String sha256, long logBytes) {
  public RemoteSegment {
    // A process may have three replicas of tens of thousands of these.
    key = key.intern();
    sha256 = sha256.intern();
  }
}
