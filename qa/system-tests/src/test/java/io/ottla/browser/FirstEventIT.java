package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the commands on the overview of a new server. {@code AccessIT} tests them with a token. */
class FirstEventIT {
  @RegisterExtension
  static final ConsoleExtension console = ConsoleExtension.of(() -> ConsoleServer.start(List.of()));

  @Test
  void copiedCommandsPublishAndReadAnEvent() throws IOException, InterruptedException {
    assertThat(console.text("Publish your first event")).isVisible();
    assertThat(console.text("Done")).hasCount(0);
    console.checkAppearance("first-screen");

    console.runInShell(console.copyCommand("Create a topic"));
    assertThat(console.text("Done")).hasCount(1);
    console.runInShell(console.copyCommand("Publish an event"));
    assertThat(console.text("Done")).hasCount(2);
    String response = console.runInShell(console.copyCommand("Read it"));

    assertThat(Api.parse(response).at("/events/0/value/text").asString()).isEqualTo("Hello");
    console.checkAppearance("first-event");
    console.link("Show it in the console").click();
    assertThat(console.rows("Events, newest first")).containsText("Hello");

    console.post("/topic", "{'name':'orders'}", 201);
    console.link("Overview").click();
    assertThat(console.link("orders")).isVisible();
    assertThat(console.text("Publish your first event")).hasCount(0);
  }
}
