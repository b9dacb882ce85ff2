package io.ottla.http.search;

import io.ottla.broker.answer.Answer;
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
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.function.Function;

/** {@code GET /search}: the events of a topic that meet some conditions, the newest first. */
public final class GetSearch implements RequestHandler {
  private static final int USUAL_BYTES = 16 * 1024;

  private final Function<SearchRequest, Answer<SearchResult>> search;

  /** Creates a handler that calls {@code search}. */
  public GetSearch(Function<SearchRequest, Answer<SearchResult>> search) {
    this.search = search;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    SearchRequest wanted = SearchQuery.read(request);
    return Reply.json(200, json(RequestHandler.valueOf(search.apply(wanted))));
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
