package io.ottla.testkit.junit;

import java.util.concurrent.ForkJoinPool;
import java.util.function.Predicate;
import org.junit.platform.engine.ConfigurationParameters;
import org.junit.platform.engine.support.hierarchical.ParallelExecutionConfiguration;
import org.junit.platform.engine.support.hierarchical.ParallelExecutionConfigurationStrategy;

/**
 * Runs one test class per processor, and one more because some are always waiting. JUnit's own
 * dynamic strategy has no upper limit, but all classes share one heap.
 */
public final class ClassesPerProcessor implements ParallelExecutionConfigurationStrategy {
  private static final int MAX_CLASSES = 6;
  private static final int KEEP_ALIVE_SECONDS = 30;

  /** Called by JUnit. */
  public ClassesPerProcessor() {}

  @Override
  public ParallelExecutionConfiguration createConfiguration(ConfigurationParameters parameters) {
    return new FixedPool(Math.min(Runtime.getRuntime().availableProcessors() + 1, MAX_CLASSES));
  }

  /** A pool that adds no thread when a test blocks on a future. */
  private record FixedPool(int size) implements ParallelExecutionConfiguration {
    @Override
    public int getParallelism() {
      return size;
    }

    @Override
    public int getMinimumRunnable() {
      return size;
    }

    @Override
    public int getMaxPoolSize() {
      return size;
    }

    @Override
    public int getCorePoolSize() {
      return size;
    }

    @Override
    public Predicate<? super ForkJoinPool> getSaturatePredicate() {
      return _ -> true;
    }

    @Override
    public int getKeepAliveSeconds() {
      return KEEP_ALIVE_SECONDS;
    }
  }
}
