package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import io.ottla.driver.Api;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the first steps of a new user who uses only the console. */
class FirstStepsIT {
  private static final String EVENTS_TABLE = "Events, newest first";
  private static final int EVENT_COUNT = 1_000_000;

  private static final Pattern RECEIVED = Pattern.compile("([0-9,]+) events received");

  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  @BeforeEach
  void createClusterAndTopic() {
    console.open("");
    console.click("Create a cluster");
    console.field("Name").fill("mine");
    console.click("Create");
    assertThat(console.text("Cluster mine").first()).isVisible();
    console.link("Topics").last().click();
    console.click("Create a topic");
    console.field("Name").fill("first");
    console.click("Create");
    assertThat(console.button("Publish")).isVisible();
  }

  @AfterEach
  void deleteCluster() {
    console.allowFailedRequests(); // alert polling may race with the deletion
    console.open("cluster/mine");
    console.click("Delete this cluster");
    assertThat(console.dialog()).containsText("all its topics and groups");
    console.field("Type mine to confirm").fill("mine");
    console.click("Delete cluster");
    assertThat(console.text("Overview").nth(1)).isVisible();
    assertThat(console.link("mine")).hasCount(0);
  }

  @Test
  void newUserPublishesAndViewsEvent() {
    console.field("Key").fill("u42");
    console.field("Value").fill("{\"post\":99}");
    console.field("Headers").fill("source: web");
    console.click("Publish");
    assertThat(console.text("Committed: 1 event")).isVisible();

    console.link("Events").click();

    assertThat(console.rows(EVENTS_TABLE)).hasCount(1);
    console.rows(EVENTS_TABLE).click();
    assertThat(console.dialog()).containsText("post");
    assertThat(console.dialog()).containsText("Header source");
    console.click("Close");
  }

  @Test
  void findsOneEventInMillionByKeyAndByText() throws IOException, InterruptedException {
    populateTopic();
    console.open("topic/mine/first");
    assertThat(console.rows(EVENTS_TABLE).first()).isVisible();

    assertFound("Key", "key-777", "number 777 ");
    assertFound("Text in the value", "needle", "number 0 needle");
    console.field("Text in the value").fill("not in any event");
    console.click("Search");
    console.click("Stop");

    assertThat(console.text("Nothing found so far.")).isVisible();
  }

  /**
   * Publishes events of about 100 bytes. Only the oldest, which a search reaches last, contains
   * "needle".
   */
  private static void populateTopic() throws IOException, InterruptedException {
    int batchSize = 50_000;
    for (int first = 0; first < EVENT_COUNT; first += batchSize) {
      StringBuilder lines = new StringBuilder();
      for (int i = first; i < first + batchSize; i++) {
        lines
            .append("{\"key\":\"key-")
            .append(i)
            .append("\",\"value\":{\"text\":\"number ")
            .append(i)
            .append(i == 0 ? " needle" : " straw")
            .append("\",\"more\":\"one of a million events in this topic of the test\"}}\n");
      }
      console
          .api()
          .post(
              "/events?topic=first",
              "application/x-ndjson",
              lines.toString().getBytes(StandardCharsets.UTF_8))
          .expect(201);
    }
  }

  /** Asserts that a search finds exactly the expected event, and then clears the filter. */
  private static void assertFound(String field, String text, String expected) {
    console.field(field).fill(text);
    long startedNanos = System.nanoTime();
    console.click("Search");
    assertThat(console.rows(EVENTS_TABLE)).hasCount(1);
    long elapsedMs = Duration.ofNanos(System.nanoTime() - startedNanos).toMillis();
    assertThat(console.rows(EVENTS_TABLE)).containsText(expected);
    console.click("Clear");
    assertThat(console.rows(EVENTS_TABLE)).hasCount(50);
    System.out.printf("%s: found among %d events after %d ms%n", field, EVENT_COUNT, elapsedMs);
  }

  @Test
  void tailMissesNoEventsWhileBrokersStopAndCrash() throws Exception {
    console.allowFailedRequests(); // requests may fail during leader changes
    console.open("topic/mine/first?tail=true");
    assertThat(console.text("Live.")).isVisible();
    assertThat(console.text("Waiting for new events.")).isVisible();
    AtomicBoolean stopped = new AtomicBoolean();
    try (ExecutorService executor = Executors.newSingleThreadExecutor();
        Page adminPage = console.page().context().newPage()) {
      Future<Integer> publishing = executor.submit(() -> publishUntil(stopped));
      adminPage.navigate(console.server().url() + "/#/cluster/mine");
      for (int broker = 1; broker <= 3; broker++) {
        click(adminPage, "Stop broker " + broker);
        adminPage.getByLabel("How").selectOption(broker == 2 ? "clean" : "crash");
        click(adminPage, "Stop");
        assertThat(button(adminPage, "Start broker " + broker)).isVisible();
        int receivedBefore = receivedCount();
        console.page().waitForCondition(() -> receivedCount() > receivedBefore + 20);
        click(adminPage, "Start broker " + broker);
        assertThat(button(adminPage, "Stop broker " + broker)).isVisible();
      }
      stopped.set(true);
      int published = publishing.get();

      assertThat(console.page().locator("p.progress"))
          .containsText("%,d events received, none missing".formatted(published));
    }
  }

  private static Locator button(Page page, String name) {
    return page.getByRole(
        AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  private static void click(Page page, String button) {
    button(page, button).click();
  }

  /** Returns the count of received events that the console displays. */
  private static int receivedCount() {
    Matcher matcher = RECEIVED.matcher(console.page().locator("p.progress").textContent());
    return matcher.find() ? Integer.parseInt(matcher.group(1).replace(",", "")) : 0;
  }

  /**
   * Publishes events sequentially as an idempotent producer until stopped, and returns the number
   * acknowledged.
   */
  private static int publishUntil(AtomicBoolean stopped) throws IOException, InterruptedException {
    var registration = Api.object().put("name", "test").put("cluster", "mine");
    long producerId =
        console.api().post("/producer", registration).expect(201).required("producer_id").asLong();
    int count = 0;
    while (!stopped.get()) {
      var event =
          Api.object()
              .put("topic", "first")
              .put("value", count)
              .put("producer_id", producerId)
              .put("sequence", count);
      if (console.api().post("/events", event).status() == 201) {
        count++;
      }
    }
    return count;
  }
}
