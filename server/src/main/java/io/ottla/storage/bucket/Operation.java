package io.ottla.storage.bucket;

/** The kinds of requests to an object store. */
public enum Operation {
  CREATE,
  GET,
  LIST,
  DELETE
}
