package io.ottla.storage.bucket;

import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * Validates keys. They may come from a corrupt or forged manifest, and must not address anything
 * outside the store.
 */
final class ObjectKeys {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9._-]*");

  private ObjectKeys() {}

  static boolean isValid(String key) {
    return Arrays.stream(key.split("/", -1)).allMatch(NAME.asMatchPredicate());
  }

  static String requireValid(String key) throws BucketException {
    if (!isValid(key)) {
      throw new BucketException("invalid object key: " + key);
    }
    return key;
  }
}
