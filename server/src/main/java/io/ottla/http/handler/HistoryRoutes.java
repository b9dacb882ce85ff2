package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.DESCRIBE;

import io.ottla.http.codec.Fields;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.Services;
import io.ottla.service.monitoring.DescribeHistory;
import io.ottla.service.monitoring.DescribeHistory.GroupHistory;
import io.ottla.service.monitoring.DescribeHistory.History;
import io.ottla.service.monitoring.history.ActivityHistory;
import io.ottla.service.monitoring.history.TrafficSample;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The route that reports traffic and lag over the last hour. Thread-safe. */
public final class HistoryRoutes {

  private final Services services;

  public HistoryRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(Route.listing("/history", this::describe).requires(DESCRIBE));
  }

  /** The response for a cluster or topic. Intervals without a sample are written as null. */
  record TrafficJson(
      long intervalMs,
      Instant until,
      List<Optional<Long>> publishedEvents,
      List<Optional<Long>> publishedBytes,
      List<Optional<Long>> readEvents,
      List<Optional<Long>> readBytes) {
    static TrafficJson of(History<TrafficSample> history) {
      return new TrafficJson(
          ActivityHistory.INTERVAL.toMillis(),
          Instant.ofEpochMilli(history.untilMs()),
          series(history, TrafficSample::publishedEvents),
          series(history, TrafficSample::publishedBytes),
          series(history, TrafficSample::readEvents),
          series(history, TrafficSample::readBytes));
    }

    private static List<Optional<Long>> series(
        History<TrafficSample> history, Function<TrafficSample, Long> metric) {
      return history.intervals().stream().map(sample -> sample.map(metric)).toList();
    }
  }

  /** The response for a consumer group. */
  record LagJson(
      long intervalMs,
      Instant until,
      List<Optional<Long>> lag,
      List<Optional<Long>> publishedEvents,
      List<Optional<Long>> consumedEvents) {}

  /**
   * {@code GET /history}: returns the traffic of a cluster or topic, or the progress of a consumer
   * group, over the last hour.
   */
  private Reply describe(Request request) {
    DescribeHistory historyService = services.describeHistory(request.permissions());
    Fields fields = request.fields(Set.of("cluster", "topic", "group"));
    Optional<String> cluster = fields.text("cluster");
    Optional<String> topic = fields.text("topic");
    Optional<String> group = fields.text("group");
    if (topic.isPresent() && group.isPresent()) {
      throw ServiceException.invalid("group", "\"group\" cannot be combined with \"topic\".");
    }
    if (group.isPresent()) {
      GroupHistory progress = historyService.groupProgress(cluster, group.get());
      return Reply.json(
          200,
          new LagJson(
              ActivityHistory.INTERVAL.toMillis(),
              Instant.ofEpochMilli(progress.untilMs()),
              progress.lag(),
              progress.published(),
              progress.consumed()));
    }
    History<TrafficSample> traffic =
        topic.isPresent()
            ? historyService.topicTraffic(cluster, topic.get())
            : historyService.clusterTraffic(cluster);
    return Reply.json(200, TrafficJson.of(traffic));
  }
}
