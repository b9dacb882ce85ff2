package io.ottla.cluster.directory.space;

/**
 * A resource that a broker may lack. The broker is started again automatically once the resource is
 * available.
 */
public enum Shortage {
  SPACE("waiting_for_space"),
  DESCRIPTORS("waiting_for_descriptors");

  private final String wireName;

  Shortage(String wireName) {
    this.wireName = wireName;
  }

  /** Returns the reason as the HTTP contract writes it. */
  public String wireName() {
    return wireName;
  }
}
