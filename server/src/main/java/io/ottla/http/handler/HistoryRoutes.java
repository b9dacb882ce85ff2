package io.ottla.http.handler;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.DESCRIBE;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.monitoring.DescribeHistory;
import io.ottla.service.monitoring.DescribeHistory.History;
import io.ottla.service.monitoring.history.ActivityHistory;
import io.ottla.service.monitoring.history.TrafficSample;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The route of the last hour. Thread-safe. */
public final class HistoryRoutes {

  private final Services use;

  public HistoryRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(Route.listing("/history", this::describe).needs(DESCRIBE));
  }

  /** The answer for a cluster or a topic. A number is null where nothing was measured. */
  record TrafficJson(
      long intervalMs,
      long until,
      List<Optional<Long>> publishedEvents,
      List<Optional<Long>> publishedBytes,
      List<Optional<Long>> readEvents,
      List<Optional<Long>> readBytes) {
    static TrafficJson of(History<TrafficSample> history) {
      return new TrafficJson(
          ActivityHistory.INTERVAL.toMillis(),
          history.untilMs(),
          numbers(history, TrafficSample::publishedEvents),
          numbers(history, TrafficSample::publishedBytes),
          numbers(history, TrafficSample::readEvents),
          numbers(history, TrafficSample::readBytes));
    }

    private static List<Optional<Long>> numbers(
        History<TrafficSample> history, Function<TrafficSample, Long> number) {
      return history.intervals().stream().map(flow -> flow.map(number)).toList();
    }
  }

  /** The answer for a group. */
  record LagJson(long intervalMs, long until, List<Optional<Long>> lag) {}

  /**
   * {@code GET /history}: the last hour of a cluster or a topic, or the lag of a consumer group in
   * that hour.
   */
  private Reply describe(Request request) throws InvalidJsonException, ProblemException {
    DescribeHistory histories = use.describeHistory(request.rights());
    Fields fields = request.fields(Set.of("cluster", "topic", "group"));
    Optional<String> cluster = fields.text("cluster");
    Optional<String> topic = fields.text("topic");
    Optional<String> group = fields.text("group");
    if (topic.isPresent() && group.isPresent()) {
      throw InvalidJsonException.field("group", "\"group\" cannot stand beside \"topic\".");
    }
    if (group.isPresent()) {
      History<Long> lags = orProblem(histories.groupLag(cluster, group.get()));
      return Reply.json(
          200, new LagJson(ActivityHistory.INTERVAL.toMillis(), lags.untilMs(), lags.intervals()));
    }
    History<TrafficSample> traffic =
        orProblem(
            topic.isPresent()
                ? histories.topicTraffic(cluster, topic.get())
                : histories.clusterTraffic(cluster));
    return Reply.json(200, TrafficJson.of(traffic));
  }
}
