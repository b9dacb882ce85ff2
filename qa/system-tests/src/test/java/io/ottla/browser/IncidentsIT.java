package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.testkit.FakeServer;
import io.ottla.testkit.Incidents;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Cures each of the {@link Incidents} by clicks alone, starting from the overview. The tests share
 * a server, and leave it without problems. Saves screenshots to {@code target/screenshots}.
 */
class IncidentsIT {
  @RegisterExtension
  static final ConsoleExtension console =
      ConsoleExtension.of(() -> ConsoleServer.startOnSmallDisk(Incidents.SMALL_DISK_BYTES));

  @Test
  void poisonMessageIsCuredBySkippingIt() throws IOException, InterruptedException {
    String problem =
        "Consumer group \"payments\" is blocked at offset 2 of partition 1 of topic checkouts.";
    Set<String> remaining = Incidents.publishPoisonMessage(console.api());
    for (int start = 0; start < 3; start++) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> consumeOrders(console.api().url(), remaining));
    }
    for (int amount = 100; amount < 105; amount++) {
      console.post("/events", "{'topic':'checkouts','partition':2,'value':" + amount + "}", 201);
      remaining.add(Integer.toString(amount));
    }
    console.open("group/main/payments");
    console.link("Open the next event of checkouts/2").click();
    console.click("Skip for a group…");
    assertThat(console.dialog()).containsText("has failed on offset 2 of checkouts, partition 1");
    assertThat(console.button("Skip this event")).isDisabled();

    console.open("groups");
    assertThat(console.rows("Groups").first()).containsText("paymentsBlocked");
    console.open("");
    assertThat(console.rows("Slowest groups").first()).containsText("paymentsBlocked");
    console.problem(problem).click();
    assertThat(console.stat("Status")).hasText("Blocked");
    assertThat(console.text("the amount is not a number: \"twelve\"")).isVisible();
    assertThat(console.rows("Partitions").getByText("Failed")).hasCount(1);
    assertThat(console.stat("Trend")).hasText(Pattern.compile("Not catching up|Falling behind"));
    inspect("poison-message-group");
    console.click("Skip this event: offset 2 of checkouts, partition 1");
    inspect("poison-message-dialog");
    console.click("Skip 1 event");
    assertThat(console.text("Skipped offset 2 of checkouts, partition 1.")).isVisible();
    assertThat(console.link(problem)).hasCount(0);

    consumeOrders(console.api().url(), remaining);
    assertThat(console.stat("Lag")).hasText("0 events");
    assertThat(console.stat("Trend")).hasText("No backlog");
  }

  @Test
  void retriesOfAQueueAndAWebhookAreRunAfterAnOutage() throws IOException, InterruptedException {
    try (FakeServer endpoint = FakeServer.start()) {
      Incidents.leaveRetries(console.api(), endpoint);
      console.open("");
      assertThat(console.problem("Webhook \"partner\" has 12 retrying jobs")).isVisible();
      inspect("retries-overview");

      console.problem("Webhook \"partner\" has 12 retrying jobs").click();
      assertThat(console.rows("Retrying jobs")).hasCount(Incidents.RETRIES);
      inspect("retries-webhook");
      runAllRetries();
      assertThat(console.stat("Delivered")).hasText(Integer.toString(Incidents.RETRIES));
      console.link("Overview").click();
      console.problem("Queue \"shipping\" has 12 retrying jobs").click();
      runAllRetries();

      assertThat(Incidents.work(console.api(), "shipping", Incidents.RETRIES))
          .doesNotHaveDuplicates();
      assertNoProblems();
    }
  }

  private static void runAllRetries() {
    console.click("Run all");
    assertThat(console.dialog()).containsText(Incidents.RETRIES + " jobs of ");
    inspect("retries-dialog");
    console.click("Run them now");
    assertThat(console.text("Rescheduled " + Incidents.RETRIES + " jobs.")).isVisible();
  }

  @Test
  void deadLettersOfOneCauseAreRedrivenAndTheOthersDiscarded()
      throws IOException, InterruptedException {
    Incidents.leaveDeadLetters(console.api());
    console.open("");

    console.problem("Queue \"mails\" has 5 dead letters, most with ").click();
    assertThat(console.rows("Errors")).hasCount(2);
    inspect("dead-letters");
    console
        .rows("Errors")
        .filter(new Locator.FilterOptions().setHasText(Incidents.TEMPORARY_ERROR))
        .getByRole(AriaRole.BUTTON)
        .click();
    assertThat(console.rows("Dead jobs")).hasCount(3);
    console.click("Select");
    assertThat(console.field("Last error contains")).hasValue(Incidents.TEMPORARY_ERROR);
    inspect("dead-letters-selector");
    console.click("Apply");
    console.click("Redrive selected");
    assertThat(console.dialog()).containsText("would redrive 3 dead letters");
    inspect("dead-letters-dialog");
    console.click("Redrive now");
    assertThat(Incidents.work(console.api(), "mails", 3))
        .containsExactlyInAnyOrder("user 0", "user 2", "user 4");

    console.click("Show all");
    assertThat(console.rows("Dead jobs")).hasCount(2);
    console.click("Discard all");
    assertThat(console.dialog()).containsText("2 dead letters of ");
    console.click("Discard permanently");
    assertThat(console.text("Discarded 2 dead letters.")).isVisible();
    assertNoProblems();
  }

  @Test
  void disksPageListsAQueueThatHoldsEvents() throws IOException, InterruptedException {
    console.post("/topic", "{'name':'held','partitions':1,'retention_ms':1}", 201);
    console.post("/queue", "{'name':'forgotten','topics':['held']}", 201);
    console.post("/events", "{'topic':'held','value':1}", 201);

    console.open("disks");

    assertThat(console.page().locator(".problems")).containsText("Queue \"forgotten\" keeps");
    assertThat(console.page().locator(".problems")).not().containsText("has no workers");
    console.api().delete("/queue/forgotten?force=true").expect(204);
  }

  @Test
  void fullDiskIsCuredByDeletingEvents() throws IOException, InterruptedException {
    String problem = "Cluster main rejects new events, because a disk is full.";
    Incidents.fillDisk(console.api());
    console.open("");
    assertThat(console.link(problem)).isVisible();
    inspect("full-disk-overview");
    console.link("Cluster").click();
    assertThat(console.text("Brokers").first()).isVisible();
    assertThat(console.link(problem)).isVisible();
    assertThat(console.text("All topics are available.")).hasCount(0);

    console.link(problem).click();
    assertThat(console.stat("Journals")).hasText(Pattern.compile("[1-9].* MiB"));
    inspect("full-disk-disks");
    console.link(Incidents.LARGE_TOPIC).click();
    assertThat(console.page().locator("h1")).hasText(Incidents.LARGE_TOPIC);
    assertThat(console.link(problem)).isVisible();
    console.field("No size limit").uncheck();
    console.field("Retention in bytes per partition").fill("1000000");
    console.click("Save");
    console.field("Type " + Incidents.LARGE_TOPIC + " to confirm").fill(Incidents.LARGE_TOPIC);
    console.click("Save anyway");
    assertThat(console.text("The limit deletes only whole segments")).isVisible();
    inspect("full-disk-size-limit");
    console.page().goBack();
    console.click("Delete events of " + Incidents.LARGE_TOPIC);
    console.field("Type " + Incidents.LARGE_TOPIC + " to confirm").fill(Incidents.LARGE_TOPIC);
    inspect("full-disk-dialog");
    console.click("Delete these events");
    assertThat(console.text("were deleted.")).isVisible();

    assertNoProblems();
    Incidents.publish(console.api(), Incidents.LARGE_TOPIC, "after").expect(201);
  }

  private static void assertNoProblems() {
    console.link("Overview").click();
    assertThat(console.page().locator("h1")).hasText("Overview");
    assertThat(console.text("All topics are available.")).isVisible();
    assertThat(console.field("Problems")).hasCount(0);
  }

  /** Checks the accessibility of the page in both color schemes, and its width on a phone. */
  private static void inspect(String name) {
    Page page = console.page();
    for (ColorScheme scheme : List.of(ColorScheme.DARK, ColorScheme.LIGHT)) {
      page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
      saveScreenshot(name + "-" + scheme.name().toLowerCase(Locale.ROOT));
      assertThat(console.axe().analyze().getViolations()).as("%s, %s", name, scheme).isEmpty();
    }
    var size = page.viewportSize();
    page.setViewportSize(390, 844);
    saveScreenshot(name + "-phone");
    page.waitForFunction("() => document.documentElement.scrollWidth <= innerWidth");
    page.setViewportSize(size.width, size.height);
  }

  private static void saveScreenshot(String name) {
    Path path = Path.of("target", "screenshots", name + ".png");
    console.page().screenshot(new Page.ScreenshotOptions().setPath(path).setFullPage(true));
  }

  /** Runs a consumer of the group {@code payments} until it fails or no order remains. */
  private static void consumeOrders(URI url, Set<String> remaining) {
    var config = ConsumerConfig.builder(url.toString()).group("payments").build();
    try (var consumer = new OttlaConsumer(config)) {
      consumer.subscribe(Incidents.ORDERS_TOPIC);
      consumer.run(record -> {
        Incidents.processOrder(record.valueText());
        remaining.remove(record.valueText());
        if (remaining.isEmpty()) {
          consumer.wakeup();
        }
      });
    }
  }
}
