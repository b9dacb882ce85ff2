package io.ottla.http.caller;

import io.ottla.access.caller.Principal;
import io.ottla.access.right.Grant;
import io.ottla.access.right.Rights;
import io.ottla.access.right.Role;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** {@code GET /caller}: who sends the request, and what this caller may do. */
public final class GetCaller implements RequestHandler {
  /**
   * The answer.
   *
   * @param rights a role, grants, or both, as the settings take them; empty if the caller may do
   *     nothing
   */
  private record Described(String name, String authentication, List<String> rights) {}

  @Override
  public Reply handle(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    Principal caller = request.principal();
    return Reply.json(
        200, new Described(caller.name(), caller.authentication().text(), texts(caller.rights())));
  }

  private static List<String> texts(Rights rights) {
    return Stream.concat(
            rights.role().stream().map(Role::text), rights.grants().stream().map(Grant::toString))
        .toList();
  }
}
