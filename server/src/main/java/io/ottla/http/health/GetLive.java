package io.ottla.http.health;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;

/** {@code GET /health/live}: shows that the process answers. */
public final class GetLive implements RequestHandler {
  @Override
  public Reply handle(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.json(200, new JsonBuffer(32).raw("{\"status\":\"live\"}"));
  }
}
