package io.ottla.http.topic;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.fetch.StartFrom;
import io.ottla.broker.fetch.Volume;
import io.ottla.broker.fetch.VolumeRequest;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** {@code GET /topic/{name}/volume}: the number of a topic's events by their time. */
public final class GetVolume implements RequestHandler {
  private static final Set<String> KNOWN =
      Set.of("cluster", "partition", "since", "until", "buckets");
  private static final int USUAL_BUCKETS = 60;
  private static final int MOST_BUCKETS = 1_000;

  private final Function<VolumeRequest, Answer<Volume>> describe;

  /** The answer. */
  private record Counted(String topic, long since, long until, long bucketMs, List<Long> counts) {}

  /** Creates a handler that calls {@code describe}. */
  public GetVolume(Function<VolumeRequest, Answer<Volume>> describe) {
    this.describe = describe;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    var wanted =
        new VolumeRequest(
            fields.text("cluster"),
            request.pathParameter(0),
            fields.partition(),
            fields.startFrom("since").orElse(new StartFrom.Earliest()),
            fields.startFrom("until").orElse(new StartFrom.Latest()),
            fields.integer("buckets", 1, MOST_BUCKETS).orElse(USUAL_BUCKETS));
    Volume volume = RequestHandler.valueOf(describe.apply(wanted));
    return Reply.json(
        200,
        new Counted(
            volume.topic(),
            volume.sinceMs(),
            volume.untilMs(),
            volume.bucketMs(),
            volume.counts()));
  }
}
