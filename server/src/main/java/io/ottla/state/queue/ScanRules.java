package io.ottla.state.queue;

/**
 * The settings of a queue that depend on the content of its events. Immutable.
 *
 * @param filter the CEL expression that selects the events, or the empty string for all
 * @param orderedByKey whether the events of a key are delivered one at a time, in offset order
 */
public record ScanRules(String filter, boolean orderedByKey) {
  /** The rules of a queue that needs no scans. */
  public static final ScanRules NONE = new ScanRules("", false);

  public ScanRules {
    // Every replica of every partition holds the same text.
    filter = filter.intern();
  }

  /** Returns whether the queue receives its events through {@link Scan} commands. */
  public boolean needsScan() {
    return orderedByKey || !filter.isEmpty();
  }
}
