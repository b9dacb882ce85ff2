package io.ottla.storage.bucket;

import java.nio.file.Path;

/** Indicates that a directory lacks the marker of a bucket, so it may be an empty mount point. */
public final class UninitializedBucketException extends BucketException {
  private static final long serialVersionUID = 1L;

  UninitializedBucketException(Path directory) {
    super(
        "directory "
            + directory
            + " is not a bucket: mount its volume or, if it is new, run 'ottla backup init'");
  }
}
