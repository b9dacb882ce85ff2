package io.ottla.storage.bucket;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/** An object store in memory. Thread-safe. It remains usable after it is closed. */
public final class MemoryStore implements ObjectStore {
  private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
  private long capacityBytes = Long.MAX_VALUE;

  /** Replaces an object, to simulate corruption. */
  public synchronized void overwrite(String key, byte[] bytes) {
    objects.put(key, bytes.clone());
  }

  /** Fails each later upload after which the objects would take more space than they do now. */
  public synchronized void limitToCurrentSize() {
    capacityBytes = usedBytes();
  }

  private long usedBytes() {
    return objects.values().stream().mapToLong(bytes -> bytes.length).sum();
  }

  /** Returns an independent store with the objects that exist at one instant. */
  public synchronized MemoryStore copy() {
    MemoryStore copy = new MemoryStore();
    copy.objects.putAll(objects);
    return copy;
  }

  @Override
  public boolean create(String key, Content content) throws IOException {
    try (InputStream in = content.open()) {
      byte[] bytes = in.readAllBytes();
      synchronized (this) {
        if (capacityBytes < Long.MAX_VALUE && usedBytes() + bytes.length > capacityBytes) {
          throw new BucketException("cannot write " + key + ": the bucket is full");
        }
        return objects.putIfAbsent(ObjectKeys.requireValid(key), bytes) == null;
      }
    }
  }

  @Override
  public void replace(String key, Content content) throws IOException {
    try (InputStream in = content.open()) {
      overwrite(ObjectKeys.requireValid(key), in.readAllBytes());
    }
  }

  @Override
  public InputStream open(String key) throws IOException {
    byte[] bytes = objects.get(ObjectKeys.requireValid(key));
    if (bytes == null) {
      throw new NoSuchObjectException(location(), key);
    }
    return new ByteArrayInputStream(bytes);
  }

  @Override
  public InputStream open(String key, long positionBytes, long lengthBytes) throws IOException {
    InputStream in = open(key);
    in.skipNBytes(Math.min(positionBytes, in.available()));
    return new FixedLengthStream(
        in, lengthBytes, e -> new BucketException("cannot read " + key + ": " + e.getMessage(), e));
  }

  @Override
  public List<ObjectInfo> list(String prefix, String startAfter, int limit) {
    return objects.subMap(prefix, prefix + Character.MAX_VALUE).entrySet().stream()
        .filter(entry -> entry.getKey().compareTo(startAfter) > 0)
        .limit(limit)
        .map(entry -> new ObjectInfo(entry.getKey(), entry.getValue().length))
        .toList();
  }

  @Override
  public List<String> listDirectories(String prefix) throws IOException {
    return list(prefix).stream()
        .map(object -> object.key().substring(prefix.length()))
        .filter(rest -> rest.contains("/"))
        .map(rest -> rest.substring(0, rest.indexOf('/')))
        .distinct()
        .sorted()
        .toList();
  }

  @Override
  public synchronized void delete(String key) throws IOException {
    objects.remove(ObjectKeys.requireValid(key));
  }

  @Override
  public String location() {
    return "memory";
  }

  @Override
  public void close() {}
}
