package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.options.FilePayload;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests that an action can be repeated after its response was lost. */
class LostResponseIT {
  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  private static void clickTwice(String button, String url) {
    console.loseNextResponse(url);
    console.click(button);
    assertThat(console.text("The server is not responding.")).isVisible();
    console.click(button);
  }

  private static JsonNode eventsOf(String topic) throws Exception {
    return console.api().get("/events?partition=all&topic=" + topic).expect(200).required("events");
  }

  @Test
  void repeatedPublishStoresItsEventsOnceAndTheNextOneStoresMore() throws Exception {
    console.post("/topic", "{'name':'once','partitions':3}", 201);
    console.open("topic/c1/once/produce");
    console.field("Number of copies").fill("5");

    clickTwice("Publish", "**/events");

    assertThat(console.text("Committed: 5 events")).isVisible();
    assertThat(eventsOf("once")).hasSize(5);
    console.click("Publish");
    await().until(() -> eventsOf("once").size() == 10);
  }

  @Test
  void repeatedImportStoresItsEventsOnce() throws Exception {
    console.createTopic("imported-once");
    console.open("topic/c1/imported-once/files");
    console
        .field("File")
        .setInputFiles(new FilePayload("a.ndjson", "text/plain", "1\n2\n".getBytes(UTF_8)));
    // Playwright cannot resend the body of a file, so the page's own fetch drops the response.
    console
        .page()
        .evaluate(
            """
            () => {
              const original = fetch;
              window.fetch = async (url, request) => {
                const response = await original(url, request);
                if (request.method === 'POST') {
                  window.fetch = original;
                  throw new TypeError('lost');
                }
                return response;
              };
            }\
            """);

    console.click("Import");
    assertThat(console.text("The server is not responding.")).isVisible();
    console.click("Import");

    assertThat(console.text("Imported 2 events")).isVisible();
    assertThat(eventsOf("imported-once")).hasSize(2);
  }

  @Test
  void repeatedRunOfASchedulePublishesOnce() throws Exception {
    console.createTopic("run-once");
    console.post(
        "/schedule", "{'name':'rare','cron':'0 0 29 2 *','topic':'run-once','value':1}", 201);
    console.open("schedule/c1/rare");
    console.click("Run now");

    clickTwice("Run", "**/run");

    assertThat(console.text("Published an event")).isVisible();
    assertThat(eventsOf("run-once")).hasSize(1);
    console.api().delete("/schedule/rare").expect(204);
  }

  @Test
  void repeatedRotationKeepsTheSecretThatTheEndpointUses() throws Exception {
    console.createTopic("signed");
    console.post(
        "/webhook",
        "{'name':'rotating','topics':['signed'],'restricted':false,'url':'http://127.0.0.1:1'}",
        201);
    console.open("webhook/c1/rotating");
    console.click("Rotate");

    clickTwice("Rotate the secret", "**/webhook/rotating");

    assertThat(console.text("The secret has already been rotated.")).isVisible();
    console.api().delete("/webhook/rotating").expect(204);
  }
}
