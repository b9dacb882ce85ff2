package io.ottla.broker.identity;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records whether any copy of an identity file has the right content. A copy that cannot be written
 * does not prevent service while another copy is right. An instance has one owner.
 */
final class CopyMending {
  private static final Logger LOG = LoggerFactory.getLogger(CopyMending.class);

  private boolean anyHolds;
  private @Nullable IOException failure;

  /** Gives one copy the right content. */
  @FunctionalInterface
  interface Copy {
    void restore() throws IOException;
  }

  /** Restores one copy, or records why that failed. */
  void count(Copy copy) {
    try {
      copy.restore();
      anyHolds = true;
    } catch (IOException e) {
      LOG.warn("copy of an identity file cannot be written; another one counts", e);
      failure = e;
    }
  }

  /**
   * Ends the restoration, after all copies were tried.
   *
   * @throws IOException if no copy has the right content
   */
  void end() throws IOException {
    if (!anyHolds && failure != null) {
      throw failure;
    }
  }
}
