package io.ottla.http.history;

import io.ottla.broker.history.Flow;
import io.ottla.broker.history.LastHour;
import io.ottla.broker.observe.DescribeHistory;
import io.ottla.broker.observe.DescribeHistory.History;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * {@code GET /history}: the last hour of a cluster or a topic, or the lag of a consumer group in
 * that hour.
 */
public final class GetHistory implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("cluster", "topic", "group");

  private final DescribeHistory histories;

  /** The answer for a cluster or a topic. A number is null where nothing was measured. */
  private record Traffic(
      long intervalMs,
      long until,
      List<Optional<Long>> publishedEvents,
      List<Optional<Long>> publishedBytes,
      List<Optional<Long>> readEvents,
      List<Optional<Long>> readBytes) {
    static Traffic of(History<Flow> history) {
      return new Traffic(
          LastHour.INTERVAL.toMillis(),
          history.untilMs(),
          numbers(history, Flow::publishedEvents),
          numbers(history, Flow::publishedBytes),
          numbers(history, Flow::readEvents),
          numbers(history, Flow::readBytes));
    }

    private static List<Optional<Long>> numbers(
        History<Flow> history, Function<Flow, Long> number) {
      return history.intervals().stream().map(flow -> flow.map(number)).toList();
    }
  }

  /** The answer for a group. */
  private record Lag(long intervalMs, long until, List<Optional<Long>> lag) {}

  /** Creates a handler that answers by this use case. */
  public GetHistory(DescribeHistory histories) {
    this.histories = histories;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    Optional<String> cluster = fields.text("cluster");
    Optional<String> topic = fields.text("topic");
    Optional<String> group = fields.text("group");
    if (topic.isPresent() && group.isPresent()) {
      throw InvalidJsonException.field("group", "\"group\" cannot stand beside \"topic\".");
    }
    if (group.isPresent()) {
      History<Long> lags = RequestHandler.valueOf(histories.ofGroup(cluster, group.get()));
      return Reply.json(
          200, new Lag(LastHour.INTERVAL.toMillis(), lags.untilMs(), lags.intervals()));
    }
    History<Flow> traffic =
        RequestHandler.valueOf(
            topic.isPresent()
                ? histories.ofTopic(cluster, topic.get())
                : histories.ofCluster(cluster));
    return Reply.json(200, Traffic.of(traffic));
  }
}
