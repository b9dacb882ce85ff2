package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.assertions.LocatorAssertions.ContainsTextOptions;
import com.microsoft.playwright.assertions.LocatorAssertions.IsVisibleOptions;
import io.ottla.testkit.Api;
import io.ottla.testkit.LocalNodes;
import io.ottla.testkit.PackagedServer;
import io.ottla.testkit.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console of a three-node deployment. */
class NodesIT {
  @TempDir private static Path directory;
  private static LocalNodes nodes;

  @RegisterExtension
  static final ConsoleExtension console = ConsoleExtension.of(NodesIT::startNodes);

  private static ConsoleServer startNodes() {
    try {
      PackagedServer packaged = PackagedServer.find(Path.of("../.."));
      List<ServerProcess.Command> commands = new ArrayList<>();
      for (int id = 1; id <= 3; id++) {
        Path nodeDir = Files.createDirectory(directory.resolve("node-" + id));
        commands.add(
            new ServerProcess.Command(
                packaged.classPath(),
                packaged.jvmOptions(),
                List.of("--port", "0", "--data-dir", nodeDir.resolve("data").toString()),
                nodeDir,
                nodeDir.resolve("server.log")));
      }
      nodes = LocalNodes.start(commands, Duration.ofMinutes(2));
      return new ConsoleServer(nodes.node(2).url(), directory, nodes::close);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void survivingNodeShowsKilledNodeAsUnreachable() throws IOException, InterruptedException {
    console.allowFailedRequests(); // requests may fail during failover
    console.api().post("/cluster", Api.object().put("name", "c1")).expect(201);
    Locator nodeItems = console.page().locator("ul.plain li");
    assertThat(nodeItems).hasCount(3);
    assertThat(nodeItems.first())
        .containsText("1 broker", new ContainsTextOptions().setTimeout(30_000));

    nodes.node(3).kill();

    assertThat(nodeItems.nth(2))
        .containsText("is unreachable", new ContainsTextOptions().setTimeout(30_000));
    assertThat(console.text("1 of 3 not running"))
        .isVisible(new IsVisibleOptions().setTimeout(30_000));
  }
}
