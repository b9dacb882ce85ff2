package io.ottla.state.schema;

import com.fasterxml.jackson.annotation.JsonProperty;

/** Which changes a subject accepts. The names are persisted, and are Confluent's. */
public enum RegistryMode {
  /** The registry checks new versions, and assigns their ids. */
  @JsonProperty("READWRITE")
  READWRITE,
  /** Only the mode can be changed. */
  @JsonProperty("READONLY")
  READONLY,
  /** Operators add versions with given ids, and compatibility is not checked. */
  @JsonProperty("IMPORT")
  IMPORT
}
