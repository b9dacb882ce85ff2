package io.ottla.storage.bucket;

import java.io.IOException;

/**
 * A failure of the object store. It does not imply that data is corrupt. The message is intended
 * for operators.
 */
public class BucketException extends IOException {
  private static final long serialVersionUID = 1L;

  public BucketException(String message) {
    super(message);
  }

  public BucketException(String message, Throwable cause) {
    super(message, cause);
  }
}
