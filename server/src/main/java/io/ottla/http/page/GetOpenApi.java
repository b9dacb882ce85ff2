package io.ottla.http.page;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.reply.ContentTypes;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;

/** {@code GET /openapi.yaml}: the description of every route, in OpenAPI 3.1. */
public final class GetOpenApi implements RequestHandler {
  @Override
  public Reply handle(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.bytes(ContentTypes.YAML, PageFiles.read("openapi.yaml"));
  }
}
