package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import io.ottla.security.token.Token;
import io.ottla.security.token.TokenChangeRejectedException;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenReplicator.NotCommittedException;
import io.ottla.security.token.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SharedTokensTest {
  private static final Permissions ADMIN = new Permissions(Optional.of(Role.ADMIN), List.of());

  @TempDir private Path directory;
  private List<Node> nodes = new ArrayList<>();
  private String agreed = "";

  /** A node, which may know only an earlier agreement. */
  private final class Node implements SharedTokens.TokenExchange {
    private final Tokens tokens;
    private final SharedTokens sharing;
    private String known = "";
    private boolean isCutOff;

    private Node(int id, Path copied) throws IOException {
      Path path = Files.createDirectory(directory.resolve("node-" + id)).resolve("tokens.json");
      Files.copy(copied, path);
      TokenFile file = new TokenFile(new SystemDisk(), path);
      tokens = new Tokens(file, InstantSource.system());
      sharing = new SharedTokens(file, new SystemDisk(), this);
    }

    private List<String> names() throws IOException {
      return tokens.list().stream().map(Token::name).toList();
    }

    @Override
    public Optional<String> shared() {
      return Optional.of(known);
    }

    @Override
    public void share(String before, String after) throws IOException {
      if (isCutOff) {
        throw new IOException("no node leads");
      }
      if (!before.equals(agreed)) {
        throw new IOException("changed meanwhile");
      }
      agreed = after;
      known = after;
    }

    private void step() throws InterruptedException {
      try {
        sharing.step();
      } catch (IOException e) {
        known = agreed; // it is tried again
      }
    }
  }

  private void threeNodes() throws Exception {
    Path first = directory.resolve("first.json");
    new Tokens(new TokenFile(new SystemDisk(), first), InstantSource.system())
        .create("me", ADMIN, Optional.empty());
    for (int id = 1; id <= 3; id++) {
      nodes.add(new Node(id, first));
    }
    settle();
  }

  private void settle() throws InterruptedException {
    for (int turn = 0; turn < 3; turn++) {
      for (Node node : nodes) {
        node.known = agreed;
        node.step();
      }
    }
  }

  @Test
  void aTokenThatIsMadeOnOneNodeCountsOnAll() throws Exception {
    threeNodes();

    nodes.get(1).tokens.create("shop", ADMIN, Optional.empty());
    settle();

    for (Node node : nodes) {
      assertThat(node.names()).containsExactly("me", "shop");
    }
  }

  @Test
  void aTokenThatWasRevokedWhileANodeWasDownDoesNotComeBack() throws Exception {
    threeNodes();
    Node down = nodes.remove(2);

    nodes.getFirst().tokens.revoke("me");
    settle();
    nodes.add(down);
    settle();

    for (Node node : nodes) {
      assertThat(node.names()).isEmpty();
    }
  }

  @Test
  void ofTwoChangesAtOnceOneCountsAndTheOtherIsKept() throws Exception {
    threeNodes();

    nodes.get(0).tokens.create("a", ADMIN, Optional.empty());
    nodes.get(1).tokens.create("b", ADMIN, Optional.empty());
    settle();

    for (Node node : nodes) {
      assertThat(node.names()).containsExactly("me", "a");
    }
    assertThat(directory.resolve("node-2").resolve("tokens.json.replaced"))
        .content()
        .contains("\"b\"");
  }

  @Test
  void aServerThatBecomesOneOfSeveralNodesBringsItsTokens() throws Exception {
    threeNodes();
    for (int id = 1; id <= 3; id++) {
      Files.delete(directory.resolve("node-" + id).resolve("tokens.json.shared"));
    }
    Node server = nodes.getFirst();
    server.tokens.create("shop", ADMIN, Optional.empty());
    agreed = SharedTokens.first(server.tokens.file(), new SystemDisk());
    server.tokens.revoke("me"); // while the others still copy its brokers

    nodes = new ArrayList<>(nodes.reversed());
    settle();

    for (Node node : nodes) {
      assertThat(node.names()).containsExactly("shop");
    }
  }

  @Test
  void whateverTheOrderAllFilesEndEqual() throws Exception {
    threeNodes();
    SplittableRandom random = new SplittableRandom(7);
    for (int i = 0; i < 200; i++) {
      Node node = nodes.get(random.nextInt(3));
      switch (random.nextInt(4)) {
        case 0 -> node.tokens.create("t" + i, ADMIN, Optional.empty());
        case 1 -> node.known = agreed;
        default -> node.step();
      }
    }

    settle();

    String first = nodes.getFirst().tokens.file().readText();
    assertThat(nodes)
        .allSatisfy(node -> assertThat(node.tokens.file().readText()).isEqualTo(first));
  }

  @Test
  void aChangeOverHttpIsMadeOnAllNodesOrOnNone() throws Exception {
    threeNodes();
    Node asked = nodes.getFirst();
    asked.tokens.setReplicator(asked.sharing);

    asked.isCutOff = true;
    assertThatThrownBy(() -> asked.tokens.create("lost", ADMIN, Optional.empty()))
        .isInstanceOf(NotCommittedException.class)
        .hasMessage("no node leads");
    assertThat(asked.names()).containsExactly("me");

    asked.isCutOff = false;
    asked.tokens.create("made", ADMIN, Optional.empty());
    assertThat(agreed).contains("\"made\"");
    settle();
    for (Node node : nodes) {
      assertThat(node.names()).containsExactly("me", "made");
    }
  }

  @Test
  void aChangeOverHttpIsMadeAfterWhatOthersHaveChanged() throws Exception {
    threeNodes();
    nodes.get(1).tokens.create("other", ADMIN, Optional.empty());
    nodes.get(1).step();
    Node asked = nodes.getFirst();
    asked.tokens.setReplicator(asked.sharing);
    asked.known = agreed;

    asked.tokens.create("made", ADMIN, Optional.empty());

    assertThat(asked.names()).containsExactly("me", "other", "made");
    assertThat(agreed).isEqualTo(asked.tokens.file().readText());
  }

  /** After its start, a node learns only by and by what was agreed on before. */
  @Test
  void aTokenThatWasRevokedDoesNotComeBackByANodeThatKnowsAnEarlierAgreement() throws Exception {
    threeNodes();
    String earlier = agreed;
    nodes.getFirst().tokens.revoke("me");
    settle();

    nodes.getFirst().known = earlier;
    nodes.getFirst().step();
    settle();

    for (Node node : nodes) {
      assertThat(node.names()).isEmpty();
    }
  }

  @Test
  void moreTokensThanNodesCanShareAreRefusedBeforeAnythingIsWritten() throws Exception {
    threeNodes();
    Node asked = nodes.getFirst();
    String before = asked.tokens.file().readText();

    assertThatThrownBy(
            () -> asked.sharing.replace(before, before + " ".repeat(SharedTokens.MOST_CHARS)))
        .isInstanceOf(TokenChangeRejectedException.class)
        .hasMessageContaining("revoke some first");
    assertThat(asked.tokens.file().readText()).isEqualTo(before).isEqualTo(agreed);
  }
}
