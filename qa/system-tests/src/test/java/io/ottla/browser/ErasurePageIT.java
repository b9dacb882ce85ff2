package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests reading and erasing the events of one key, and deleting old events, in the console. */
class ErasurePageIT {
  private static final String EVENTS_TABLE = "Events, newest first";

  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  private static void publish(String topic, String keyField)
      throws IOException, InterruptedException {
    console.post("/events", "{'topic':'%s',%s,'value':1}".formatted(topic, keyField), 201);
  }

  @Test
  void eventLeadsToAllEventsOfItsKeyAndToTheirErasure() throws IOException, InterruptedException {
    console.createTopic("people");
    for (String key : List.of("'key_base64':'AP8='", "'key':'bob'", "'key_base64':'AP8='")) {
      publish("people", key);
    }
    console.open("topic/c1/people?event=0-0");

    console.link("All events of this key").click();

    assertThat(console.rows(EVENTS_TABLE)).hasCount(2);
    assertThat(console.page().url()).matches(".*people\\?key_of=0-0\\.[-0-9a-f]+");
    checkAppearance("key-events");

    console.click("Erase this key");
    assertThat(console.button("Erase events")).isDisabled();
    console.field("Type people to confirm").fill("people");
    console.click("Erase events");

    assertThat(console.rows("Erasures")).containsText("Completed");
    checkAppearance("erasures");
    console.open("topic/c1/people");
    assertThat(console.rows(EVENTS_TABLE).locator("td.key")).hasText(new String[] {"bob"});
  }

  @Test
  void oldestEventsAreDeletedOnceDespiteASecondAttempt() throws IOException, InterruptedException {
    console.allowFailedRequests();
    console.post("/topic", "{'name':'visits','partitions':2}", 201);
    for (int event = 0; event < 4; event++) {
      publish("visits", "'partition':0");
    }
    console.post("/queue", "{'name':'visit-counts','topics':['visits'],'from':'latest'}", 201);
    for (int event = 0; event < 4; event++) {
      publish("visits", "'partition':1");
    }
    console.open("topic/c1/visits/settings");
    console.click("Delete events");
    console.field("Which events").selectOption("The oldest half");
    console.field("Type visits to confirm").fill("visits");
    assertThat(console.plan()).containsText(Pattern.compile("Partition 1: [^.]*2 unfinished jobs"));
    checkAppearance("dialog-delete-oldest");

    console.loseNextResponse("**/events?*partition=1*confirm=*");
    console.click("Delete these events");
    assertThat(console.dialog()).containsText("Stopped at partition 1, after deleting 2 events");
    console.click("Check again");
    console.click("Delete these events");

    assertThat(console.text("Deleted 4 events of visits.")).isVisible();
    assertThat(console.api().get("/topic/visits").body().path("partition_details").values())
        .extracting(partition -> partition.path("start_offset").asLong())
        .containsExactly(2L, 2L);
    console.api().delete("/queue/visit-counts?force=true").expect(204);
  }

  @Test
  void erasureNamesTheUnfinishedJobsThatItCancels() throws IOException, InterruptedException {
    console.allowFailedRequests();
    console.createTopic("signups");
    console.post("/queue", "{'name':'signup-mails','topics':['signups']}", 201);
    publish("signups", "'key':'ada'");
    console.open("topic/c1/signups/erasures");
    console.click("Erase a key");
    console.field("Key to erase").fill("ada");

    console.click("Count the events");

    assertThat(console.plan()).containsText("1 unfinished job");
    checkAppearance("dialog-erase");
    console.field("Type signups to confirm").fill("signups");
    console.click("Erase events");
    assertThat(console.rows("Erasures")).containsText("Completed");
    Locator cancelledJobs = console.rows("Erasures").locator("td").nth(4);
    assertThat(cancelledJobs).hasText("1");
    console.api().delete("/queue/signup-mails").expect(204);
  }

  /**
   * Checks a view in dark mode on a phone and in light mode on a desktop, and saves screenshots.
   */
  private static void checkAppearance(String name) {
    Page page = console.page();
    for (ColorScheme scheme : List.of(ColorScheme.DARK, ColorScheme.LIGHT)) {
      int width = scheme == ColorScheme.DARK ? 400 : 1400;
      page.setViewportSize(width, 900);
      page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
      page.screenshot(
          new Page.ScreenshotOptions()
              .setPath(Path.of("target", "screenshots", name + "-" + width + ".png")));
      assertThat(console.axe().analyze().getViolations()).as(name).isEmpty();
      assertThat((Integer) page.evaluate("document.documentElement.scrollWidth - innerWidth"))
          .as(name)
          .isLessThanOrEqualTo(0);
    }
  }
}
