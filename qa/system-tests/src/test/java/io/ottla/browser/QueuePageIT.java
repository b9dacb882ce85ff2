package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import io.ottla.testkit.Api;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests managing a queue from the console. */
class QueuePageIT {
  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  static void createWithDeadLetters(Api api, String name, String reason)
      throws IOException, InterruptedException {
    api.post("/queue", Api.object().put("name", name).set("topics", Api.parse("[\"quakes\"]")))
        .expect(201);
    var takeResponse =
        api.post("/queue/" + name + "/take", Api.object().put("max_events", 4)).expect(200);
    api.post(
            "/queue/" + name + "/ack",
            Api.object().put("reason", reason).set("reject", takeResponse.get("lease")))
        .expect(200);
  }

  @Test
  void pausesQueueAndRedeliversOrDiscardsDeadLetters() throws IOException, InterruptedException {
    createWithDeadLetters(console.api(), "steered", "<b>no markup</b>");
    console.open("queues");

    console.click("Pause steered");
    assertThat(console.rows("Queues")).containsText("Paused");
    console.link("steered").click();
    assertThat(console.text("<b>no markup</b>")).hasCount(5);
    assertThat(console.rows("Recent failures")).hasCount(1);

    console.button("Redrive").first().click();
    assertThat(console.rows("Dead letters")).hasCount(3);
    console.button("Discard").first().click();
    console.click("Discard permanently");
    assertThat(console.stat("Dead")).hasText("2");
    console.click("Redrive all");
    assertThat(console.text("No dead letters.")).isVisible();
  }
}
