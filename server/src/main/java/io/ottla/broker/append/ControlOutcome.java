package io.ottla.broker.append;

import io.ottla.broker.store.DataResult;
import java.util.List;

/** The outcome of control commands that were submitted together. Immutable. */
public sealed interface ControlOutcome {
  /**
   * The commands are committed, and all replicas apply them.
   *
   * @param results one result per command
   */
  record Applied(List<DataResult> results) implements ControlOutcome {}

  /** The commands were not and will not be applied. */
  record NotApplied(String reason) implements ControlOutcome {}

  /** The commands may have been applied, or may still be. */
  record Unknown(String reason) implements ControlOutcome {}
}
