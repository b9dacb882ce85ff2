package io.ottla.http.routing;

import io.ottla.http.routing.Route.BodyHandler;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.memory.Claimant;

/** Runs handlers as their caller's {@link Claimant}, whose permits they then use. Stateless. */
final class ChargedHandlers {
  private ChargedHandlers() {}

  static BodyHandler of(BodyHandler handler, Permission required) {
    return switch (handler) {
      case BodyHandler.Buffered(RequestHandler buffered, int maxBodyBytes) ->
          new BodyHandler.Buffered(request -> handle(buffered, request, required), maxBodyBytes);
      case BodyHandler.Streaming(StreamingRequestHandler streaming) ->
          new BodyHandler.Streaming(
              (request, body) -> handle(_ -> streaming.handle(request, body), request, required));
    };
  }

  private static Reply handle(RequestHandler handler, Request request, Permission required)
      throws InterruptedException {
    Claimant claimant =
        required.allowsAnonymous() ? Claimant.UNAUTHENTICATED : request.permissions().claimant();
    return claimant.call(() -> handler.handle(request));
  }
}
