package io.ottla.storage.bucket;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Validates keys. They may come from a corrupt or forged restore point, and must not address
 * anything outside the store.
 */
final class ObjectKeys {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9._-]*");

  private ObjectKeys() {}

  static boolean isValid(String key) {
    return Arrays.stream(key.split("/", -1)).allMatch(NAME.asMatchPredicate());
  }

  /** Sorts the result of {@link ObjectStore#listDirectories}, and enforces its limit. */
  static List<String> sortedDirectories(ObjectStore store, List<String> names)
      throws BucketException {
    if (names.size() > ObjectStore.MAX_DIRECTORIES) {
      throw new BucketException(
          "bucket %s has more than %s directories: use a location that has only backups"
              .formatted(store.location(), ObjectStore.MAX_DIRECTORIES));
    }
    return names.stream().sorted().toList();
  }

  static String requireValid(String key) throws BucketException {
    if (!isValid(key)) {
      throw new BucketException("invalid object key: " + key);
    }
    return key;
  }
}
