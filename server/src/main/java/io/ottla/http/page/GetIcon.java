package io.ottla.http.page;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;

/** {@code GET /favicon.ico}: the icon that browsers ask for with every page. */
public final class GetIcon implements RequestHandler {
  private final byte[] png = PageFiles.read("icon.png");

  @Override
  public Reply handle(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.image(png);
  }
}
