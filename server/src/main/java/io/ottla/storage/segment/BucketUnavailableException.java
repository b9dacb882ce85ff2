package io.ottla.storage.segment;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when an offloaded segment cannot be read now, because the bucket is slow or unreachable,
 * or the object is missing or damaged. Readers must retry, and must not skip the records. The
 * message reaches clients, so it names the object but not the bucket.
 */
public sealed class BucketUnavailableException extends IOException {
  private static final long serialVersionUID = 1L;

  public BucketUnavailableException(String key, String reason, @Nullable Throwable cause) {
    super("cannot read offloaded events from object %s: %s".formatted(key, reason), cause);
  }

  private BucketUnavailableException(String message) {
    super(message);
  }

  /** Thrown while a restored cluster has yet to repeat an erasure by key in offloaded segments. */
  public static final class ErasurePending extends BucketUnavailableException {
    private static final long serialVersionUID = 1L;

    public ErasurePending(long readableFrom) {
      super(
          "the events below offset %d cannot be read until an erasure by key has been repeated after the restore: see the topic's erasures"
              .formatted(readableFrom));
    }
  }

  /** Thrown to a reader that chose not to wait for a download. Nothing has failed. */
  public static final class DownloadPending extends BucketUnavailableException {
    private static final long serialVersionUID = 1L;

    DownloadPending(String key) {
      super(key, "the download has not finished", null);
    }
  }

  /** Thrown when the bucket has responded that it does not have the object. */
  public static final class ObjectMissing extends BucketUnavailableException {
    private static final long serialVersionUID = 1L;

    public ObjectMissing(String key, @Nullable Throwable cause) {
      super(key, "it is missing from the bucket", cause);
    }
  }
}
