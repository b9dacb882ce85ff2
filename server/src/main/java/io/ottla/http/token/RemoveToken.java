package io.ottla.http.token;

import io.ottla.access.token.Agreement.NotAgreedException;
import io.ottla.access.token.RefusedException;
import io.ottla.access.token.Tokens;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;

/** {@code DELETE /token/{name}}: revokes a token; its connections end within a second. */
public final class RemoveToken implements RequestHandler {
  private final Tokens tokens;

  public RemoveToken(Tokens tokens) {
    this.tokens = tokens;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    try {
      tokens.revoke(request.pathParameter(0));
      return Reply.noContent();
    } catch (RefusedException e) {
      throw new ProblemException(Problem.of(404, "token_not_found", e.getMessage()));
    } catch (NotAgreedException e) {
      throw PostToken.notAgreed(e, "if it does not show the token, it is revoked");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
