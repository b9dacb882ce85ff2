package io.ottla.http.handler.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.service.monitoring.HealthProblem;
import io.ottla.service.monitoring.HealthProblem.Resource;
import io.ottla.service.monitoring.HealthProblem.ResourceType;
import io.ottla.service.monitoring.ProblemKind;
import io.ottla.testkit.HangTimeout;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProblemMetricsTest {
  @Test
  void lateCheckIsReportedAndItsResultReachesALaterScrape() {
    var checks = new Semaphore(0);
    var metrics =
        new ProblemMetrics(
            () -> {
              checks.acquireUninterruptibly();
              return List.of(failing("mails"));
            },
            Duration.ZERO);

    assertThat(labels(metrics, "code")).containsExactly("not_checked");
    checks.release();

    await().until(() -> labels(metrics, "code").contains("failing"));
    checks.release();
  }

  @Test
  void problemsBeyondTheLimitShareOneSeries() {
    List<HealthProblem> many = IntStream.range(0, 500).mapToObj(i -> failing("q" + i)).toList();

    List<String> names = labels(new ProblemMetrics(() -> many, HangTimeout.DURATION), "name");

    assertThat(names).hasSize(ProblemMetrics.MAX_NAMED + 1).contains("q0", Scrape.OTHER);
  }

  private static HealthProblem failing(String queue) {
    var resource = new Resource(ResourceType.QUEUE, Optional.of("c"), queue);
    return new HealthProblem(ProblemKind.FAILING, resource, "", "", List.of(), Optional.empty());
  }

  private static List<String> labels(ProblemMetrics metrics, String label) {
    var scrape = new Scrape();
    metrics.addTo(scrape);
    return scrape.snapshots().stream()
        .flatMap(metric -> metric.getDataPoints().stream())
        .map(point -> point.getLabels().get(label))
        .toList();
  }
}
