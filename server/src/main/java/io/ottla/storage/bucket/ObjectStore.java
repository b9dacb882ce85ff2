package io.ottla.storage.bucket;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/**
 * A strongly consistent store of immutable objects. Thread-safe.
 *
 * <p>A key consists of names separated by {@code /}. A name consists of ASCII letters, digits,
 * {@code .}, {@code _} and {@code -}, and does not start with a dot.
 *
 * <p>A failure of the store is a {@link BucketException}, also while a stream is being read. A
 * write that fails may have taken effect, or may take effect later. Methods block, and never
 * interrupt the calling thread.
 */
public interface ObjectStore extends AutoCloseable {
  /** The limit of {@link #listDirectories}. */
  int MAX_DIRECTORIES = 10_000;

  /**
   * Creates an object atomically and durably, unless its key exists.
   *
   * @return false if the key exists. This call may itself have created it before a retry, so a
   *     caller that competes for a key must read the object to find the winner
   * @throws IOException if the store fails or the content cannot be read
   */
  boolean create(String key, Content content) throws IOException;

  /** Like {@link #create(String, Content)}, for an array that the caller no longer modifies. */
  default boolean create(String key, byte[] bytes) throws IOException {
    return create(key, Content.of(bytes));
  }

  /**
   * Atomically and durably replaces a damaged or missing object. The content must be what the key
   * was created with, so that the write is harmless however late it takes effect.
   */
  void replace(String key, Content content) throws IOException;

  /**
   * Opens an entire object. The stream fails if the transfer ends early.
   *
   * @throws NoSuchObjectException if the object does not exist
   */
  InputStream open(String key) throws IOException;

  /**
   * Opens a range of an object. The stream either provides exactly {@code lengthBytes} or fails.
   *
   * @throws NoSuchObjectException if the object does not exist
   */
  InputStream open(String key, long positionBytes, long lengthBytes) throws IOException;

  /** Reads exactly the given range of an object into memory. */
  default byte[] get(String key, long positionBytes, int lengthBytes) throws IOException {
    try (var in = new DataInputStream(open(key, positionBytes, lengthBytes))) {
      byte[] bytes = new byte[lengthBytes];
      in.readFully(bytes);
      return bytes;
    }
  }

  /**
   * Lists the objects whose keys start with a prefix, in ascending order. Omits objects of other
   * programs whose keys are not valid here.
   *
   * @param startAfter an exclusive lower bound for the keys; empty to start at the first one
   * @param limit the maximum number of objects; fewer are returned only at the end of the listing
   */
  List<ObjectInfo> list(String prefix, String startAfter, int limit) throws IOException;

  /** Lists all objects whose keys start with a prefix, in ascending order. */
  default List<ObjectInfo> list(String prefix) throws IOException {
    return list(prefix, "", Integer.MAX_VALUE);
  }

  /**
   * Returns the distinct names that occur in keys between a prefix and the next {@code /}, in
   * ascending order.
   *
   * @param prefix either empty or ending with {@code /}
   * @throws BucketException if there are more than {@link #MAX_DIRECTORIES}
   */
  List<String> listDirectories(String prefix) throws IOException;

  /** Deletes an object; does nothing if it does not exist. */
  void delete(String key) throws IOException;

  /** Returns the store's URL or path, which contains no credentials. */
  String location();

  /** Releases the store's connections. Calls in progress may fail. */
  @Override
  void close();
}
