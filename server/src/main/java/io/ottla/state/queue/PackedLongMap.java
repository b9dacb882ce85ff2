package io.ottla.state.queue;

import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A sorted map from long to long that takes about {@value #ENTRY_BYTES} bytes per entry, a quarter
 * of what a {@link TreeMap} takes. Not thread-safe.
 */
final class PackedLongMap {
  static final int ENTRY_BYTES = 22;

  private static final int MAX_PAGE_ENTRIES = 64;

  /** The pages by the lowest key that each may hold. None is empty. */
  private final TreeMap<Long, Page> pages = new TreeMap<>();

  private int size;

  interface Visitor {
    void visit(long key, long value);
  }

  int size() {
    return size;
  }

  long getOrDefault(long key, long defaultValue) {
    Map.Entry<Long, Page> entry = pages.floorEntry(key);
    int index = entry == null ? -1 : entry.getValue().search(key);
    return entry == null || index < 0 ? defaultValue : entry.getValue().values[index];
  }

  void put(long key, long value) {
    if (pages.isEmpty()) {
      pages.put(Long.MIN_VALUE, new Page());
    } else if (key < pages.firstKey()) {
      pages.put(Long.MIN_VALUE, pages.pollFirstEntry().getValue());
    }
    Page page = pages.floorEntry(key).getValue();
    int index = page.search(key);
    if (index >= 0) {
      page.values[index] = value;
      return;
    }
    page.insert(-index - 1, key, value);
    size++;
    if (page.size > MAX_PAGE_ENTRIES) {
      Page upper = new Page();
      page.moveTail(page.size / 2, upper);
      pages.put(upper.keys[0], upper);
    }
  }

  /** Removes a key, which must be present. */
  void remove(long key) {
    Map.Entry<Long, Page> entry = pages.floorEntry(key);
    Page page = entry.getValue();
    page.delete(page.search(key));
    size--;
    Map.Entry<Long, Page> lower =
        page.size < MAX_PAGE_ENTRIES / 4 ? pages.lowerEntry(entry.getKey()) : null;
    if (lower != null && lower.getValue().size + page.size <= MAX_PAGE_ENTRIES) {
      page.moveTail(0, lower.getValue());
    }
    if (page.size == 0) {
      pages.remove(entry.getKey());
    }
  }

  /** Visits the entries with keys in {@code [first, end)}, in order. The map must not change. */
  void forEachWithin(long first, long end, Visitor visitor) {
    long firstPage = Objects.requireNonNullElse(pages.floorKey(first), first);
    for (Page page : pages.subMap(firstPage, end).values()) {
      int index = page.search(first);
      for (int i = index < 0 ? -index - 1 : index; i < page.size && page.keys[i] < end; i++) {
        visitor.visit(page.keys[i], page.values[i]);
      }
    }
  }

  private static final class Page {
    private static final int SPARE_ENTRIES = 4;

    long[] keys = new long[1];
    long[] values = new long[1];
    int size;

    int search(long key) {
      return Arrays.binarySearch(keys, 0, size, key);
    }

    void insert(int index, long key, long value) {
      int movedCount = size - index;
      resize(size + 1);
      System.arraycopy(keys, index, keys, index + 1, movedCount);
      System.arraycopy(values, index, values, index + 1, movedCount);
      keys[index] = key;
      values[index] = value;
    }

    void delete(int index) {
      System.arraycopy(keys, index + 1, keys, index, size - index - 1);
      System.arraycopy(values, index + 1, values, index, size - index - 1);
      resize(size - 1);
    }

    /** Appends the entries from an index on to another page, and removes them from this one. */
    void moveTail(int index, Page target) {
      int targetIndex = target.size;
      target.resize(targetIndex + size - index);
      System.arraycopy(keys, index, target.keys, targetIndex, size - index);
      System.arraycopy(values, index, target.values, targetIndex, size - index);
      resize(index);
    }

    private void resize(int newSize) {
      size = newSize;
      if (keys.length < size || keys.length > size + 2 * SPARE_ENTRIES) {
        keys = Arrays.copyOf(keys, size + SPARE_ENTRIES);
        values = Arrays.copyOf(values, size + SPARE_ENTRIES);
      }
    }
  }
}
