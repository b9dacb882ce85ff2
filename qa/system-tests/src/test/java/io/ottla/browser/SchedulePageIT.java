package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests the pages of schedules. These are due only on 29 February, and so publish on request. */
class SchedulePageIT {
  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  /** JavaScript's numbers cannot represent this one. */
  private static final String LARGE_NUMBER = "9007199254740993";

  @Test
  void scheduleIsCreatedRunAndFollowedToTheOutcomeOfItsJob() throws Exception {
    console.createTopic("ledgers");
    console.post("/queue", "{'name':'auditors','topics':['ledgers']}", 201);
    console.open("");

    console.link("Schedules").click();
    console.click("Create a schedule");
    console.field("Name").fill("audit");
    console.field("Cron expression").fill("30 2 29 2 *");
    console.field("Time zone").fill("Europe/Berlin");
    console.field("Topic").fill("ledgers");
    console.field("Key").fill("sales");
    console.field("Value").fill("{\"account\":" + LARGE_NUMBER + "}");
    console.field("Headers").fill("source: console");
    console.click("Create");
    assertThat(console.status()).hasText("Active");
    // The browser is in Kolkata.
    assertThat(console.property("Next times"))
        .hasText(
            Pattern.compile(
                "^(\\d{4}-02-29 07:00:00 in \\S+ \\D+){3}In Asia/\\w+\\. The cron expression is in"
                    + " .+\\.$"));
    assertThat(console.property("Last event")).hasText("None");

    console.click("Run now");
    console.click("Run");
    assertThat(console.property("Last event").locator("a")).isVisible();
    console.checkAppearance("schedule");
    console.property("Last event").locator("a").click();
    assertThat(console.property("Header ottla-schedule")).hasText("audit");
    assertThat(console.property("Header source")).hasText("console");
    assertThat(console.dialog()).containsText("account: " + LARGE_NUMBER);
    console.link("auditors").click();
    assertThat(console.property("State")).isVisible();

    String lease =
        console.post("/queue/auditors/take", "{'wait_ms':20000}", 200).required("lease").asString();
    console.post("/queue/auditors/ack", "{'accept':'%s'}".formatted(lease), 200);
    assertThat(console.property("Outcome")).hasText("Succeeded");
    console.checkAppearance("job-outcome");
  }

  @Test
  void scheduleIsEditedPausedAndDeleted() throws Exception {
    console.allowFailedRequests();
    create("digest", "digests");
    console.open("schedules");
    console.link("digest").click();

    console.click("Edit");
    assertThat(console.dialog().getByLabel("Value")).hasValue(LARGE_NUMBER);
    console.field("Cron expression").fill("0 0 30 2 *");
    console.click("Save");
    assertThat(console.field("Cron expression")).hasAttribute("aria-invalid", "true");
    console.field("Cron expression").fill("0 12 29 2 *");
    console.field("Key").fill("");
    console.dialog().getByLabel("Value").fill("1,\"paused\":true");
    console.click("Save");
    assertThat(console.dialog()).containsText("This is not valid JSON");
    console.dialog().getByLabel("Value").fill("[1]");
    console.click("Save");
    assertThat(console.text("The settings were saved.")).isVisible();
    JsonNode saved = console.api().get("/schedule/digest").expect(200);
    assertThat(saved.required("cron").asString()).isEqualTo("0 12 29 2 *");
    assertThat(saved.required("key").isNull()).isTrue();
    assertThat(saved.required("value")).hasToString("[1]");

    console.click("Pause");
    assertThat(console.status()).hasText("Paused");
    assertThat(console.property("Next times")).hasText("None");
    console.click("Resume");
    assertThat(console.status()).hasText("Active");

    console.deleteResource("schedule", "digest");
    assertThat(console.button("Create a schedule")).isVisible();
    console.api().get("/schedule/digest").expect(404);
  }

  @Test
  void problemLeadsToTheScheduleThatCannotPublish() throws Exception {
    create("cleanup", "leftovers");
    console.api().delete("/topic/leftovers").expect(204);
    console.open("");

    console.problem("Schedule \"cleanup\"").click();

    assertThat(console.status()).hasText("Failing");
    assertThat(console.property("Error")).containsText("leftovers");
    assertThat(console.field("Problems")).isVisible();
    console.checkAppearance("schedule-failing");
    console.open("nowhere");
    console.api().delete("/schedule/cleanup").expect(204);
  }

  private static void create(String name, String topic) throws Exception {
    console.createTopic(topic);
    String definition =
        "{'name':'%s','cron':'0 0 29 2 *','topic':'%s','key':'k','value':%s}"
            .formatted(name, topic, LARGE_NUMBER);
    console.post("/schedule", definition, 201);
  }
}
