package io.ottla.http.handler.metrics;

import io.ottla.service.monitoring.HealthProblem;
import io.ottla.service.monitoring.HealthProblem.Resource;
import io.ottla.service.monitoring.HealthProblem.ResourceType;
import io.ottla.service.monitoring.ProblemKind;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds the list of problems to a scrape. Thread-safe.
 *
 * <p>A check can wait for unresponsive nodes for longer than Prometheus waits for a scrape. It
 * therefore runs on its own thread, one at a time. If it is late or fails, the scrape gets the
 * previous list and {@link ProblemKind#NOT_CHECKED}.
 */
final class ProblemMetrics {
  /** The number of problems of one kind that name their resource. The rest share one series. */
  static final int MAX_NAMED = 200;

  private static final Logger LOG = LoggerFactory.getLogger(ProblemMetrics.class);

  private final Supplier<List<HealthProblem>> check;
  private final Duration timeout;
  private volatile List<HealthProblem> latest = List.of();

  /** Whether the current or last check has succeeded. Guarded by {@code this}. */
  private CompletableFuture<Boolean> outcome = CompletableFuture.completedFuture(false);

  ProblemMetrics(Supplier<List<HealthProblem>> check, Duration timeout) {
    this.check = check;
    this.timeout = timeout;
  }

  /** Blocks for up to the timeout. */
  void addTo(Scrape scrape) {
    if (!startCheck().completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS).join()) {
      add(scrape, ProblemKind.NOT_CHECKED, Resource.DEPLOYMENT);
    }
    Map<ProblemKind, Integer> counts = new EnumMap<>(ProblemKind.class);
    for (HealthProblem problem : latest) {
      ResourceType type = problem.resource().type();
      Resource resource =
          counts.merge(problem.kind(), 1, Integer::sum) <= MAX_NAMED
              ? problem.resource()
              : new Resource(type, Optional.of(Scrape.OTHER), Scrape.OTHER);
      add(scrape, problem.kind(), resource);
    }
  }

  private synchronized CompletableFuture<Boolean> startCheck() {
    if (outcome.isDone()) {
      outcome =
          CompletableFuture.supplyAsync(
              this::tryCheck, Thread.ofVirtual().name("problem-check")::start);
    }
    return outcome.copy();
  }

  private boolean tryCheck() {
    try {
      latest = check.get();
      return true;
    } catch (RuntimeException e) {
      LOG.warn("cannot check for problems", e);
      return false;
    }
  }

  private static void add(Scrape scrape, ProblemKind kind, Resource resource) {
    scrape.add(
        Metric.HEALTH_PROBLEMS,
        1,
        label(kind),
        label(kind.severity()),
        resource.cluster().orElse(""),
        label(resource.type()),
        resource.name());
  }

  private static String label(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
