package io.ottla.security.token;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditEntry.AuditOutcome;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Grant;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import io.ottla.security.token.Tokens.CreatedToken;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokensTest {

  @TempDir Path directory;

  private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final InstantSource clock = () -> now;
  private final AuditLog auditLog = new AuditLog();
  private TokenFile file;
  private Tokens tokens;

  @BeforeEach
  void setUp() {
    file = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    tokens = new Tokens(file, clock);
  }

  private CreatedToken create(String name) throws Exception {
    return tokens.create(name, Permissions.of(Role.OPERATOR), Optional.empty());
  }

  @Test
  void fileIsCheckedOftenEnoughToRevokeATokenWithinOneSecond() {
    assertThat(TokenRegistry.POLL_INTERVAL.multipliedBy(2)).isLessThan(Duration.ofSeconds(1));
  }

  @Test
  void fileMayBeginWithAByteOrderMark() throws Exception {
    create("first");
    Files.writeString(file.path(), "\uFEFF" + Files.readString(file.path()));

    create("second");

    assertThat(Files.readString(file.path())).contains("first", "second");
  }

  @Test
  void fileOmitsSecretAndIsReadableOnlyByOwner() throws Exception {
    Permissions permissions = Permissions.of(List.of(Grant.parse("produce:orders-*")));
    CreatedToken created = tokens.create("web", permissions, Optional.of(Duration.ofDays(30)));

    assertThat(new Tokens(file, clock).list()).containsExactly(created.token());
    String text = Files.readString(file.path());
    assertThat(text).contains("produce:orders-*", "2026-01-31T00:00:00Z");
    String secretPart = created.secret().reveal().substring(Secret.PREFIX.length() + 9);
    assertThat(text).doesNotContain(secretPart);
    assertThat(created.secret().toString()).doesNotContain(secretPart);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file.path())))
        .isEqualTo("rw-------");
  }

  @Test
  void registryPicksUpFileChanges() throws Exception {
    CreatedToken first = create("first");
    try (TokenRegistry registry = TestTokenRegistries.start(file, clock, auditLog)) {
      Principal principal = registry.authenticate(first.secret().reveal()).orElseThrow();
      assertThat(principal.name()).isEqualTo("first");

      CreatedToken second = create("second");
      assertThat(registry.authenticate(second.secret().reveal())).isPresent();
      tokens.revoke("first");

      Awaitility.await().until(() -> !registry.isValid(principal));
      assertThat(registry.authenticate(first.secret().reveal())).isEmpty();
      assertThat(registry.authenticate(second.secret().reveal())).isPresent();
    }
  }

  @Test
  void rejectsWrongSecretForValidId() throws Exception {
    String validSecret = create("web").secret().reveal();
    String invalidSecret =
        validSecret.substring(0, validSecret.length() - 1)
            + (validSecret.endsWith("x") ? "y" : "x");
    try (TokenRegistry registry = TestTokenRegistries.start(file, clock, auditLog)) {
      assertThat(registry.authenticate(invalidSecret)).isEmpty();
      assertThat(registry.authenticate("")).isEmpty();
      assertThat(registry.authenticate(validSecret + "\n")).isEmpty();
      assertThat(registry.authenticate(validSecret)).isPresent();
    }
  }

  @Test
  void rejectsFileWithMalformedHash() throws Exception {
    String hash = create("web").token().hash();
    Files.writeString(file.path(), Files.readString(file.path()).replace(hash, "typed by hand"));

    assertThatThrownBy(() -> tokens.list())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("hash");
  }

  @Test
  void expiredTokenIsRejectedAndItsNameCanBeReused() throws Exception {
    CreatedToken created = tokens.create("web", Permissions.ALL, Optional.of(Duration.ofHours(1)));
    try (TokenRegistry registry = TestTokenRegistries.start(file, clock, auditLog)) {
      Principal principal = registry.authenticate(created.secret().reveal()).orElseThrow();

      now = now.plus(Duration.ofHours(1));

      assertThat(registry.isValid(principal)).isFalse();
      assertThat(registry.authenticate(created.secret().reveal())).isEmpty();
    }
    assertThat(create("web").token().id()).isNotEqualTo(created.token().id());
    assertThat(tokens.list()).hasSize(1);
  }

  /** Returns the tokens as {@code ottla token --token-file} sees them, in another process. */
  private Tokens commandLine(Path path) {
    return new Tokens(new TokenFile(new SystemDisk(), path), clock);
  }

  private List<String> auditedReloads() {
    return auditLog
        .newest(EnumSet.allOf(AuditOutcome.class), PageRequest.first(100))
        .items()
        .stream()
        .map(entry -> entry.outcome().text() + " " + entry.fields())
        .toList()
        .reversed();
  }

  @Test
  void oldCopyOfTheFileChangesNothingAlsoAfterARestart() throws Exception {
    String revoked = create("first").secret().reveal();
    byte[] oldCopy = Files.readAllBytes(file.path());
    String current;
    try (TokenRegistry registry = TestTokenRegistries.start(file, clock, auditLog)) {
      current = create("second").secret().reveal();
      tokens.revoke("first");

      Files.write(file.path(), oldCopy);
      registry.pollNow();

      assertThat(registry.authenticate(revoked)).isEmpty();
      assertThat(registry.authenticate(current)).isPresent();
      assertThat(auditedReloads()).containsExactly("failed {added=[first], removed=[second]}");
      assertThat(registry.warning()).isPresent();
    }

    Tokens restarted = commandLine(file.path());
    try (TokenRegistry registry = TestTokenRegistries.start(restarted.file(), clock, auditLog)) {
      assertThat(registry.authenticate(revoked)).isEmpty();
      assertThat(registry.authenticate(current)).isPresent();
      assertThat(restarted.list()).extracting(Token::name).containsExactly("second");

      restarted.revoke("second");
      registry.pollNow();

      assertThat(registry.authenticate(current)).isEmpty();
      assertThat(directory.resolve("tokens.json.replaced")).hasBinaryContent(oldCopy);
    }
  }

  @Test
  void oldCopyStaysStaleHoweverOftenItIsChanged() throws Exception {
    String revoked = create("first").secret().reveal();
    Path copy = Files.copy(file.path(), directory.resolve("copy.json"));
    try (TokenRegistry registry = TestTokenRegistries.start(file, clock, auditLog)) {
      tokens.revoke("first");
      for (int i = 0; i < 3; i++) {
        commandLine(copy).create("other-" + i, Permissions.ALL, Optional.empty());
      }

      Files.copy(copy, file.path(), StandardCopyOption.REPLACE_EXISTING);
      registry.pollNow();

      assertThat(registry.authenticate(revoked)).isEmpty();
    }
  }

  @Test
  void fileThatIsMaintainedElsewhereCanBeInstalledAfterEachChange() throws Exception {
    String first = create("first").secret().reveal();
    Path copy = Files.copy(file.path(), directory.resolve("copy.json"));
    try (TokenRegistry registry = TestTokenRegistries.start(file, clock, auditLog)) {
      commandLine(copy).create("second", Permissions.ALL, Optional.empty());
      Files.move(
          Files.copy(copy, directory.resolve("next")), file.path(), StandardCopyOption.ATOMIC_MOVE);
      registry.pollNow();
      commandLine(copy).create("third", Permissions.ALL, Optional.empty());
      commandLine(copy).revoke("first");
      Files.move(copy, file.path(), StandardCopyOption.ATOMIC_MOVE);
      registry.pollNow();

      assertThat(registry.authenticate(first)).isEmpty();
      assertThat(auditedReloads())
          .containsExactly(
              "changed {added=[second], removed=[]}", "changed {added=[third], removed=[first]}");
    }
  }

  @Test
  void editByHandChangesNothingAndIsAudited() throws Exception {
    String secret = create("web").secret().reveal();
    String original = Files.readString(file.path());
    try (TokenRegistry registry = TestTokenRegistries.start(file, clock, auditLog)) {
      Files.writeString(file.path(), original.replaceFirst("(?s)(\"tokens\" : ).*", "$1[]}"));
      registry.pollNow();

      assertThat(registry.authenticate(secret)).isPresent();
      assertThat(auditedReloads()).hasSize(1).noneMatch(entry -> entry.startsWith("changed"));
    }
  }

  @Test
  void oldCopyDoesNotUndoARevocationThatWasMadeWhileTheServerWasStopped() throws Exception {
    String secret = create("leaked").secret().reveal();
    String original = Files.readString(file.path());
    TestTokenRegistries.start(file, clock, auditLog).close();

    commandLine(file.path()).revoke("leaked");
    Files.writeString(file.path(), original);

    var restarted = new TokenFile(new SystemDisk(), file.path());
    try (TokenRegistry registry = TestTokenRegistries.start(restarted, clock, auditLog)) {
      assertThat(registry.authenticate(secret)).isEmpty();
    }
  }

  @Test
  void missingOrCorruptFileLocksNobodyOutAndPreventsNoRevocation() throws Exception {
    CreatedToken created = create("web");
    try (TokenRegistry registry = TestTokenRegistries.start(file, clock, auditLog)) {
      Files.delete(file.path());
      registry.pollNow();
      assertThat(registry.authenticate(created.secret().reveal())).isPresent();
      assertThatThrownBy(() -> commandLine(file.path()).revoke("web"))
          .hasMessageContainingAll("is missing", "tokens.json.accepted");

      Files.writeString(file.path(), "{\"version\":3,");
      registry.pollNow();
      assertThat(registry.authenticate(created.secret().reveal())).isPresent();
      assertThatThrownBy(() -> commandLine(file.path()).revoke("web"))
          .hasMessageContaining("is not a valid token file: line 1");
      assertThat(registry.warning()).isPresent();
      assertThat(tokens.list()).hasSize(1);

      tokens.revoke("web");
      registry.pollNow();

      assertThat(registry.authenticate(created.secret().reveal())).isEmpty();
      assertThat(registry.warning()).isEmpty();
      assertThat(directory.resolve("tokens.json.replaced")).hasContent("{\"version\":3,");
    }
  }

  @Test
  void invalidFileProducesDescriptiveError() throws Exception {
    assertThatThrownBy(() -> TestTokenRegistries.start(file, clock, auditLog))
        .isInstanceOf(IOException.class);

    Files.writeString(file.path(), "{\"version\":9,\"tokens\":[]}");
    assertThatThrownBy(file::read).hasMessageContaining("version 9");

    Files.writeString(
        file.path(), "{\"version\":3,\"revisions\":[],\"tokens\":[{\"name\":\"a\"}]}");
    assertThatThrownBy(file::read).hasMessageContaining("is not a valid token file");

    Files.writeString(file.path(), "{\"version\":3,\"revisions\":[],\"tokens\":[],\"more\":1}");
    assertThatThrownBy(file::read).hasMessageContaining("more");
  }

  @Test
  void namesMustBeUniqueAndWellFormed() throws Exception {
    create("web");

    assertThatThrownBy(() -> create("web")).isInstanceOf(ServiceException.class);
    assertThatThrownBy(() -> create("a b")).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> tokens.revoke("other")).isInstanceOf(ServiceException.class);
    assertThat(tokens.list()).hasSize(1);
  }

  @Test
  void concurrentUpdatesAreNotLost() throws Exception {
    int count = TestScale.of(12, 40);
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < count; i++) {
        String name = "token-" + i;
        var _ =
            executor.submit(
                () -> new Tokens(file, clock).create(name, Permissions.ALL, Optional.empty()));
      }
    }

    assertThat(tokens.list()).hasSize(count);
  }

  @Test
  void changeDoesNotParseTheOtherTokensAgain() throws Exception {
    create("first");
    Token first = file.reload().current().tokens().getFirst();

    create("second");

    assertThat(file.reload().found().tokens().getFirst()).isSameAs(first);
    assertThat(file.parse(Files.readString(file.path())).tokens().getFirst()).isSameAs(first);
  }
}
