package io.ottla.state.group.model;

import java.util.Collection;
import java.util.Optional;

/** The groups of one partition of {@code __consumer_offsets}, for reading. Thread-safe. */
public interface GroupView {
  /** Returns the group as it is now. */
  Optional<Group> group(String name);

  /** Returns all groups, each as it was at some moment during the call. */
  Collection<Group> groups();

  /** An upper estimate of the heap that the groups take, in bytes; 0 if it is not counted. */
  default long heapBytes() {
    return 0;
  }
}
