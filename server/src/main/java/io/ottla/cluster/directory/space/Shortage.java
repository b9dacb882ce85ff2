package io.ottla.cluster.directory.space;

/**
 * A resource that a broker has run out of. The broker restarts automatically once it is available.
 */
public enum Shortage {
  SPACE("waiting_for_space"),
  DESCRIPTORS("waiting_for_descriptors");

  private final String wireName;

  Shortage(String wireName) {
    this.wireName = wireName;
  }

  /** Returns the reason code used in the HTTP API. */
  public String wireName() {
    return wireName;
  }
}
