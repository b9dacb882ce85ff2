package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Locator;
import io.ottla.driver.Api;
import io.ottla.driver.LocalNodes;
import io.ottla.driver.PackagedServer;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console of a multi-node deployment. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class NodesIT {
  @TempDir private static Path directory;
  private static LocalNodes nodes;

  @RegisterExtension
  static final ConsoleExtension console = ConsoleExtension.of(NodesIT::startNodes);

  private static ConsoleServer startNodes() {
    try {
      nodes = LocalNodes.start(List.of(command(1), command(2), command(3)), HangTimeout.DURATION);
      return new ConsoleServer(nodes.node(2).url(), directory, nodes::close);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static ServerProcess.Command command(int id) throws IOException {
    PackagedServer packaged = PackagedServer.find(Path.of("../.."));
    Path nodeDir = Files.createDirectory(directory.resolve("node-" + id));
    return new ServerProcess.Command(
        packaged.classPath(),
        packaged.jvmOptions(),
        List.of("--port", "0", "--data-dir", nodeDir.resolve("data").toString()),
        nodeDir,
        nodeDir.resolve("server.log"));
  }

  @Test
  @Order(1)
  void survivingNodeShowsKilledNodeAsUnreachable() throws IOException, InterruptedException {
    console.allowFailedRequests(); // requests may fail during failover
    console.api().post("/cluster", Api.object().put("name", "c1")).expect(201);
    Locator nodeItems = console.page().locator("ul.plain li");
    assertThat(nodeItems).hasCount(3);
    assertThat(nodeItems.first()).containsText("1 broker");

    nodes.node(3).kill();

    assertThat(nodeItems.nth(2)).containsText("is unreachable");
    assertThat(console.text("1 of 3 not running")).isVisible();
  }

  @Test
  @Order(2)
  void replicasOfAKilledNodeAreOfflineUntilItHasCaughtUp() throws Exception {
    console.allowFailedRequests();
    await()
        .until(
            () -> console.api().post("/topic", Api.object().put("name", "spread")).status() == 201);
    console.open("cluster/c1");
    Locator states = console.page().locator("article li:has-text('spread') .state");
    assertThat(states.filter(new Locator.FilterOptions().setHasText("offline"))).hasCount(1);
    console.publish("spread", 300, "{'value':1}");
    console.checkAppearance("cluster-nodes");

    nodes.restart(3);

    assertThat(
            console
                .page()
                .locator("article li:has-text('spread') :is(.leader, .in_sync) .partition"))
        .hasCount(9);
    console.open("topic/c1/spread/partitions");
    assertThat(console.rows("Partitions").locator(".badge:has-text('in sync')")).hasCount(6);
    console.checkAppearance("partitions-nodes");
    console.open("");
  }

  @Test
  @Order(3)
  void operatorRecoversLostQuorum() throws IOException, InterruptedException {
    console.allowFailedRequests();
    if (!nodes.isRunning(3)) {
      nodes.restart(3); // A node joins only while all others respond.
    }
    nodes.add(command(4));
    nodes.node(1).kill();
    nodes.node(3).kill();
    console.page().reload();
    assertThat(console.text("is unreachable")).hasCount(2);
    try (Api other = new Api(nodes.node(4).url())) {
      await("the other survivor has noticed the loss too")
          .until(() -> other.post("/quorum/recover", Api.object()).status() == 200);
    }

    console.button("Plan a recovery").press("Enter");
    assertThat(console.dialog()).containsText("1, 3");
    assertThat(console.button("Recover the quorum")).isDisabled();
    assertThat(console.field("Type recover to confirm")).isFocused();
    console.checkAppearance("confirm-quorum");
    console.page().keyboard().type("recover\n");

    assertThat(console.dialog()).containsText("The quorum was recovered");
    console.click("Close");
    assertThat(console.text("is the controller")).isVisible();
    assertThat(console.button("Plan a recovery")).isHidden();
  }
}
