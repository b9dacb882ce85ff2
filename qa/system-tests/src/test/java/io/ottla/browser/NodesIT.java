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

/** The console of a deployment of three nodes. */
class NodesIT {
  @TempDir private static Path directory;
  private static LocalNodes nodes;

  @RegisterExtension static final Console console = Console.of(NodesIT::startNodes);

  private static Served startNodes() {
    try {
      PackagedServer packaged = PackagedServer.find(Path.of("../.."));
      List<ServerProcess.Command> alone = new ArrayList<>();
      for (int id = 1; id <= 3; id++) {
        Path own = Files.createDirectory(directory.resolve("node-" + id));
        alone.add(
            new ServerProcess.Command(
                packaged.classPath(),
                packaged.jvmOptions(),
                List.of("--port", "0", "--data-dir", own.resolve("data").toString()),
                own,
                own.resolve("server.log")));
      }
      nodes = LocalNodes.start(alone, Duration.ofMinutes(2));
      return new Served(nodes.node(2).url(), directory, nodes::close);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void aLostNodeIsSeenAtTheOthers() throws IOException, InterruptedException {
    console.expectRefusals(); // not everything is served for a moment
    console.api().post("/cluster", Api.object().put("name", "c1")).expect(201);
    Locator listed = console.page().locator("ul.plain li");
    assertThat(listed).hasCount(3);
    assertThat(listed.first())
        .containsText("1 broker", new ContainsTextOptions().setTimeout(30_000));

    nodes.node(3).kill();

    assertThat(listed.nth(2))
        .containsText("is unreachable", new ContainsTextOptions().setTimeout(30_000));
    assertThat(console.text("1 of 3 not running"))
        .isVisible(new IsVisibleOptions().setTimeout(30_000));
  }
}
