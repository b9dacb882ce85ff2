package io.ottla.http.route;

import static io.ottla.access.right.Action.CONSUME;
import static io.ottla.http.request.RequestHandler.orProblem;

import io.ottla.broker.UseCases;
import io.ottla.broker.search.DamagedOffsets;
import io.ottla.broker.search.FoundEvent;
import io.ottla.broker.search.SearchRequest;
import io.ottla.broker.search.SearchResult;
import io.ottla.http.form.EventJson;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.Route;
import java.util.List;

/** The route of searches. Thread-safe. */
public final class SearchRoutes {
  private static final int USUAL_BYTES = 16 * 1024;

  private final UseCases use;

  public SearchRoutes(UseCases use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(Route.listing("/search", this::search).needs(CONSUME));
  }

  /** {@code GET /search}: the events of a topic that meet some conditions, the newest first. */
  private Reply search(Request request) throws InvalidJsonException, ProblemException {
    SearchRequest wanted = SearchQuery.read(request);
    return Reply.json(200, json(orProblem(use.searchEvents(request.rights()).search(wanted))));
  }

  private static JsonBuffer json(SearchResult result) {
    JsonBuffer out = new JsonBuffer(USUAL_BYTES);
    out.raw("{\"topic\":").string(result.topic()).raw(",\"events\":[");
    boolean comma = false;
    for (FoundEvent found : result.events()) {
      out.raw(comma ? "," : "");
      EventJson.writeEvent(out, result.topic(), found.partition(), found.event());
      comma = true;
    }
    out.raw("],\"scanned_events\":").number(result.searchedOffsets());
    out.raw(",\"remaining_events\":").number(result.remainingOffsets());
    if (result.cursor().isPresent()) {
      out.raw(",\"cursor\":").string(result.cursor().get());
    }
    if (!result.damaged().isEmpty()) {
      writeDamaged(out, result.damaged());
    }
    return out.raw(result.fromLeaders() ? "}" : ",\"leader\":false}");
  }

  private static void writeDamaged(JsonBuffer out, List<DamagedOffsets> damaged) {
    out.raw(",\"damaged\":[");
    boolean comma = false;
    for (DamagedOffsets range : damaged) {
      out.raw(comma ? ",{" : "{").raw("\"partition\":").number(range.partition());
      out.raw(",\"from\":").number(range.fromOffset());
      out.raw(",\"to\":").number(range.nextOffset()).raw('}');
      comma = true;
    }
    out.raw(']');
  }
}
