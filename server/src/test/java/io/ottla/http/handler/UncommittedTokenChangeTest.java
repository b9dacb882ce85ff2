package io.ottla.http.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ottla.http.problem.Problem;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.TestRequests;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import io.ottla.security.token.Token;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenReplicator.NotCommittedException;
import io.ottla.security.token.Tokens;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the response to token changes that the controller quorum does not commit. */
class UncommittedTokenChangeTest {
  @TempDir private Path directory;
  private Tokens tokens;

  @BeforeEach
  void simulateQuorumLoss() throws Exception {
    tokens =
        new Tokens(
            new TokenFile(new SystemDisk(), directory.resolve("tokens.json")),
            InstantSource.system());
    tokens.create("me", new Permissions(Optional.of(Role.ADMIN), List.of()), Optional.empty());
    tokens.setReplicator((_, _) -> {
      throw new NotCommittedException("no controller");
    });
  }

  private static void assertNotCommitted(RequestHandler handler, Map<String, String> fields) {
    Request request =
        TestRequests.anonymous(List.of("me"), fields, TestHeaders.of(Map.of()), new byte[0], 0);

    ServiceException exception =
        catchThrowableOfType(ServiceException.class, () -> handler.handle(request));

    assertThat(Problem.of(exception.error()).status()).isEqualTo(503);
    assertThat(Problem.of(exception.error()).code()).isEqualTo("not_committed");
    assertThat(Problem.of(exception.error()).detail()).contains("no controller", "GET /token");
  }

  @Test
  void respondsWithNotCommittedAndLeavesTokensUnchanged() throws Exception {
    assertNotCommitted(
        new TokenRoutes(tokens, _ -> {})::create, Map.of("name", "shop", "role", "admin"));
    assertNotCommitted(new TokenRoutes(tokens, _ -> {})::revoke, Map.of());

    assertThat(tokens.list().stream().map(Token::name)).containsExactly("me");
  }

  /** A 404 would tell the caller that the token is no longer accepted. */
  @Test
  void revocationThatCannotBeReplicatedDoesNotCallTheTokenMissing() {
    var tooLarge = new ServiceException(ErrorCode.TOO_MANY_TOKENS, "too large");
    tokens.setReplicator((_, _) -> {
      throw tooLarge;
    });
    Request request =
        TestRequests.anonymous(List.of("me"), Map.of(), TestHeaders.of(Map.of()), new byte[0], 0);

    assertThatThrownBy(() -> new TokenRoutes(tokens, _ -> {}).revoke(request)).isSameAs(tooLarge);
  }
}
