package io.ottla.http.token;

import io.ottla.access.token.Tokens;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** {@code GET /token}: lists the tokens, without their secret texts. */
public final class GetTokens implements RequestHandler {
  private final Tokens tokens;

  /** The answer. */
  private record Listed(List<TokenJson> tokens) {}

  public GetTokens(Tokens tokens) {
    this.tokens = tokens;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    try {
      return Reply.json(
          200,
          new Listed(
              tokens.list().stream().map(token -> TokenJson.of(token, Optional.empty())).toList()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
