package io.ottla.http.handler.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import org.junit.jupiter.api.Test;

class ScrapeTest {
  @Test
  void overflowSeriesReportsMaximumIdleTime() {
    Scrape scrape = new Scrape();
    for (int i = 0; i < Scrape.MAX_SERIES + 2; i++) {
      scrape.add(Metric.IDLE_TIME, 60, "c1", "g1", "topic-" + i);
    }

    var gauge = (GaugeSnapshot) scrape.snapshots().getFirst();

    assertThat(gauge.getDataPoints())
        .filteredOn(point -> Scrape.OTHER.equals(point.getLabels().get("topic")))
        .extracting(point -> point.getValue())
        .containsExactly(60.0);
  }
}
