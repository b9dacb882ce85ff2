package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import io.ottla.security.token.TestTokenRegistries;
import io.ottla.security.token.Token;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenRegistry;
import io.ottla.security.token.TokenReplicator.NotCommittedException;
import io.ottla.security.token.TokenSet;
import io.ottla.security.token.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenSynchronizerTest {
  private static final Permissions ADMIN = new Permissions(Optional.of(Role.ADMIN), List.of());

  @TempDir private Path directory;
  private List<Node> nodes = new ArrayList<>();
  private String committed = "";

  /** A simulated node whose view of the committed token file may be stale. */
  private final class Node
      implements TokenSynchronizer.ReplicatedStore, TokenRegistry.CommittedTokens {
    private final FaultInjectingDisk disk = new FaultInjectingDisk();
    private final Tokens tokens;
    private final TokenSynchronizer sharedTokens;
    private String localView = "";
    private boolean isPartitioned;

    private Node(int id, Path initialFile) throws IOException {
      Path path = Files.createDirectory(directory.resolve("node-" + id)).resolve("tokens.json");
      Files.copy(initialFile, path);
      TokenFile file = new TokenFile(disk, path);
      tokens = new Tokens(file, InstantSource.system());
      sharedTokens = new TokenSynchronizer(file, this, () -> {});
    }

    private List<String> tokenNames() throws IOException {
      return tokens.list().stream().map(Token::name).toList();
    }

    private void failWritesTo(String name) {
      disk.setFault((operation, path) -> {
        if (operation == FaultInjectingDisk.Operation.WRITE && path.endsWith(name)) {
          throw new IOException("No space left on device");
        }
      });
    }

    @Override
    public String text() {
      return localView;
    }

    @Override
    public boolean isIsolated() {
      return isPartitioned;
    }

    @Override
    public boolean isExpired() {
      return isPartitioned;
    }

    @Override
    public Duration timeSinceConfirmation() {
      return Duration.ofMinutes(1);
    }

    @Override
    public Optional<String> committedTokens() {
      return Optional.of(localView);
    }

    @Override
    public void commit(String expected, String updated) throws IOException {
      if (isPartitioned) {
        throw new IOException("no controller");
      }
      if (!expected.equals(committed)) {
        throw new IOException("concurrent modification");
      }
      committed = updated;
      localView = updated;
    }

    @Override
    public List<Integer> awaitPropagation() {
      return List.of();
    }

    private void syncOnce() throws InterruptedException {
      try {
        sharedTokens.sync();
      } catch (IOException e) {
        localView = committed; // Catch up; the next sync retries.
      }
    }
  }

  private void createThreeNodes() throws Exception {
    Path initialFile = directory.resolve("first.json");
    new Tokens(new TokenFile(new SystemDisk(), initialFile), InstantSource.system())
        .create("me", ADMIN, Optional.empty());
    for (int id = 1; id <= 3; id++) {
      nodes.add(new Node(id, initialFile));
    }
    syncAll();
  }

  private void syncAll() throws InterruptedException {
    for (int pass = 0; pass < 3; pass++) {
      for (Node node : nodes) {
        node.localView = committed;
        node.syncOnce();
      }
    }
  }

  @Test
  void tokenCreatedOnOneNodeReplicatesToAll() throws Exception {
    createThreeNodes();

    nodes.get(1).tokens.create("shop", ADMIN, Optional.empty());
    syncAll();

    for (Node node : nodes) {
      assertThat(node.tokenNames()).containsExactly("me", "shop");
    }
  }

  @Test
  void tokenRevokedWhileNodeWasDownStaysRevoked() throws Exception {
    createThreeNodes();
    Node offlineNode = nodes.remove(2);

    nodes.getFirst().tokens.revoke("me");
    syncAll();
    nodes.add(offlineNode);
    syncAll();

    for (Node node : nodes) {
      assertThat(node.tokenNames()).isEmpty();
    }
  }

  @Test
  void tokenChangesTakeEffectOnNodeThatCannotWriteItsFile() throws Exception {
    createThreeNodes();
    Tokens elsewhere = nodes.getFirst().tokens;
    String revoked = elsewhere.create("old", ADMIN, Optional.empty()).secret().reveal();
    syncAll();
    Node full = nodes.getLast();
    full.failWritesTo("tokens.json");
    try (TokenRegistry registry =
        TestTokenRegistries.start(full.tokens.file(), InstantSource.system(), new AuditLog())) {
      registry.follow(full);
      Principal connected = registry.authenticate(revoked).orElseThrow();

      elsewhere.revoke("old");
      String created = elsewhere.create("new", ADMIN, Optional.empty()).secret().reveal();
      syncAll();

      assertThat(full.tokens.file().path()).content().contains("\"old\"").doesNotContain("\"new\"");
      assertThat(registry.authenticate(revoked)).isEmpty();
      assertThat(registry.isValid(connected)).isFalse();
      assertThat(registry.authenticate(created)).isPresent();
    }
  }

  @Test
  void isolatedNodeTrustsOnlyTokensThatWereCreatedLocallyDuringTheIsolation() throws Exception {
    createThreeNodes();
    Node node = nodes.getFirst();
    String replicated = node.tokens.create("replicated", ADMIN, Optional.empty()).secret().reveal();
    syncAll();
    Instant now = Instant.now();
    Tokens earlier = new Tokens(node.tokens.file(), InstantSource.fixed(now.minusSeconds(61)));
    String inDoubt = earlier.create("in-doubt", ADMIN, Optional.empty()).secret().reveal();
    node.isPartitioned = true;
    String local = node.tokens.create("local", ADMIN, Optional.empty()).secret().reveal();

    try (TokenRegistry registry =
        TestTokenRegistries.start(node.tokens.file(), InstantSource.fixed(now), new AuditLog())) {
      List<Principal> principals =
          Stream.of(replicated, inDoubt, local)
              .map(secret -> registry.authenticate(secret).orElseThrow())
              .toList();
      registry.follow(node);

      assertThat(principals)
          .filteredOn(registry::mayBeRevoked)
          .extracting(Principal::name)
          .containsExactly("replicated", "in-doubt");
    }
  }

  @Test
  void oldCopyOnOneNodeChangesNothing() throws Exception {
    createThreeNodes();
    nodes.getFirst().tokens.create("new-admin", ADMIN, Optional.empty());
    nodes.getFirst().tokens.revoke("me");
    syncAll();
    Path oldCopy = directory.resolve("first.json");

    Files.write(nodes.getLast().tokens.file().path(), Files.readAllBytes(oldCopy));
    syncAll();

    for (Node node : nodes) {
      assertThat(node.tokenNames()).containsExactly("new-admin");
      assertThat(node.tokens.file().path()).hasContent(committed);
    }
  }

  /** A recovery of the controller quorum can start from a state that lacks the latest changes. */
  @Test
  void revocationThatTheQuorumHasLostIsCommittedAgain() throws Exception {
    createThreeNodes();
    String beforeRevocation = committed;
    nodes.getFirst().tokens.revoke("me");
    nodes.getFirst().syncOnce();

    committed = beforeRevocation;
    syncAll();

    assertThat(committed).doesNotContain("\"me\"");
  }

  @Test
  void firstConcurrentChangeWinsAndSecondIsBackedUp() throws Exception {
    createThreeNodes();

    nodes.get(0).tokens.create("a", ADMIN, Optional.empty());
    nodes.get(1).tokens.create("b", ADMIN, Optional.empty());
    syncAll();

    for (Node node : nodes) {
      assertThat(node.tokenNames()).containsExactly("me", "a");
    }
    assertThat(directory.resolve("node-2").resolve("tokens.json.replaced"))
        .content()
        .contains("\"b\"");
  }

  @Test
  void singleNodeMigrationPreservesTokens() throws Exception {
    createThreeNodes();
    Node server = nodes.getFirst();
    server.tokens.create("shop", ADMIN, Optional.empty());
    committed = server.tokens.file().read().text();
    server.tokens.revoke("me"); // The other nodes are still copying its brokers.

    nodes = new ArrayList<>(nodes.reversed());
    syncAll();

    for (Node node : nodes) {
      assertThat(node.tokenNames()).containsExactly("shop");
    }
  }

  @Test
  @Tag("soak")
  void filesConvergeUnderRandomInterleaving() throws Exception {
    createThreeNodes();
    SplittableRandom random = new SplittableRandom(7);
    for (int i = 0; i < 200; i++) {
      Node node = nodes.get(random.nextInt(3));
      switch (random.nextInt(4)) {
        case 0 -> node.tokens.create("t" + i, ADMIN, Optional.empty());
        case 1 -> node.localView = committed;
        default -> node.syncOnce();
      }
    }

    syncAll();

    String expectedContent = nodes.getFirst().tokens.file().read().text();
    assertThat(nodes)
        .allSatisfy(
            node -> assertThat(node.tokens.file().read().text()).isEqualTo(expectedContent));
  }

  @Test
  void httpChangeAppliesToAllNodesOrNone() throws Exception {
    createThreeNodes();
    Node receivingNode = nodes.getFirst();
    receivingNode.tokens.setReplicator(receivingNode.sharedTokens);

    receivingNode.isPartitioned = true;
    assertThatThrownBy(() -> receivingNode.tokens.create("lost", ADMIN, Optional.empty()))
        .isInstanceOf(NotCommittedException.class)
        .hasMessage("no controller");
    assertThat(receivingNode.tokenNames()).containsExactly("me");

    receivingNode.isPartitioned = false;
    receivingNode.tokens.create("made", ADMIN, Optional.empty());
    assertThat(committed).contains("\"made\"");
    syncAll();
    for (Node node : nodes) {
      assertThat(node.tokenNames()).containsExactly("me", "made");
    }
  }

  @Test
  void httpChangeAppliesOnTopOfChangesFromOtherNodes() throws Exception {
    createThreeNodes();
    nodes.get(1).tokens.create("other", ADMIN, Optional.empty());
    nodes.get(1).syncOnce();
    Node receivingNode = nodes.getFirst();
    receivingNode.tokens.setReplicator(receivingNode.sharedTokens);
    receivingNode.localView = committed;

    receivingNode.tokens.create("made", ADMIN, Optional.empty());

    assertThat(receivingNode.tokenNames()).containsExactly("me", "other", "made");
    assertThat(committed).isEqualTo(receivingNode.tokens.file().read().text());
  }

  @Test
  void outdatedFileDoesNotProveThatATokenIsRevoked() throws Exception {
    createThreeNodes();
    Node node = nodes.getLast();
    node.tokens.setReplicator(node.sharedTokens);
    node.failWritesTo("tokens.json");
    nodes.getFirst().tokens.create("leaked", ADMIN, Optional.empty());
    syncAll();

    assertThatThrownBy(() -> node.tokens.revoke("leaked"))
        .isInstanceOf(NotCommittedException.class);

    node.failWritesTo("none");
    node.tokens.revoke("leaked");
    assertThat(committed).doesNotContain("leaked");
    assertThatThrownBy(() -> node.tokens.revoke("leaked")).isInstanceOf(ServiceException.class);
  }

  /** After a restart, a node sees old versions of the file until it has caught up. */
  @Test
  void nodeWithStaleViewDoesNotRestoreRevokedToken() throws Exception {
    createThreeNodes();
    String staleContent = committed;
    nodes.getFirst().tokens.revoke("me");
    syncAll();

    nodes.getFirst().localView = staleContent;
    nodes.getFirst().syncOnce();
    syncAll();

    for (Node node : nodes) {
      assertThat(node.tokenNames()).isEmpty();
    }
  }

  @Test
  void rejectsTokenFileTooLargeToReplicateBeforeWriting() throws Exception {
    createThreeNodes();
    Node receivingNode = nodes.getFirst();
    TokenSet original = receivingNode.tokens.file().read();
    String tooLong = original.text() + " ".repeat(TokenSynchronizer.MAX_CHARS);

    assertThatThrownBy(() ->
            receivingNode.sharedTokens.replace(
                original, receivingNode.tokens.file().parse(tooLong)))
        .isInstanceOf(ServiceException.class)
        .hasMessageContaining("revoke some tokens first");
    assertThat(receivingNode.tokens.file().read().text())
        .isEqualTo(original.text())
        .isEqualTo(committed);
  }
}
