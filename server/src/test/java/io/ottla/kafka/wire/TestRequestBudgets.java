package io.ottla.kafka.wire;

import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.MemoryPool;

/** Builds budgets for calls that did not arrive over a connection. */
public final class TestRequestBudgets {
  private TestRequestBudgets() {}

  /** Returns a budget with unlimited memory. */
  public static RequestBudget unbounded() {
    var pool = new MemoryPool(Long.MAX_VALUE);
    return new RequestBudget(pool, pool.shareOf(Claimant.UNRESTRICTED), System::nanoTime);
  }
}
