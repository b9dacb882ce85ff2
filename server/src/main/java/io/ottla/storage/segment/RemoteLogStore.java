package io.ottla.storage.segment;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/** Reads the objects of offloaded segments. Thread-safe. */
public interface RemoteLogStore {
  /** The store of a server without a bucket, in which every read fails. */
  RemoteLogStore NONE =
      (segment, _, _, _) -> {
        throw new BucketUnavailableException(
            segment.key(), "this node has no bucket configured", null);
      };

  /** Downloads ranges of objects. Thread-safe. */
  @FunctionalInterface
  interface Source {
    /**
     * Opens a range of an object.
     *
     * @throws BucketUnavailableException.ObjectMissing if the object does not exist
     */
    InputStream open(String key, long positionBytes, long lengthBytes) throws IOException;
  }

  /**
   * Fills a buffer from an object. The range lies either within the batches or within the trailer.
   *
   * @param waits whether to wait for a download, instead of throwing {@link
   *     BucketUnavailableException.DownloadPending}
   */
  void read(RemoteSegment segment, ByteBuffer target, long positionBytes, boolean waits)
      throws BucketUnavailableException;

  /** Reports that an object could not be read, or was corrupt. Does not block. */
  default void onFailure(RemoteSegment segment) {}

  /** Deletes any cached parts of an object. */
  default void evict(RemoteSegment segment) {}

  /** Returns a store that makes one request per read, and always waits for it. */
  static RemoteLogStore uncached(Source source) {
    return (segment, target, positionBytes, _) -> {
      try (InputStream in = source.open(segment.key(), positionBytes, target.remaining())) {
        if (target.put(in.readNBytes(target.remaining())).hasRemaining()) {
          throw new EOFException("the response is incomplete");
        }
      } catch (BucketUnavailableException e) {
        throw e;
      } catch (IOException e) {
        throw new BucketUnavailableException(segment.key(), "the request to the bucket failed", e);
      }
    };
  }
}
