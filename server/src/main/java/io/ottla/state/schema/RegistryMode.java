package io.ottla.state.schema;

/** Which changes a subject accepts. The names are persisted, and are Confluent's. */
public enum RegistryMode {
  /** The registry checks new versions, and assigns their ids. */
  READWRITE,
  /** Only the mode can be changed. */
  READONLY,
  /** Operators add versions with given ids, and compatibility is not checked. */
  IMPORT
}
