package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.LocatorAssertions.ContainsTextOptions;
import com.microsoft.playwright.options.AriaRole;
import io.ottla.testkit.Api;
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

/** Somebody who has nothing but the console begins. */
class FirstStepsIT {
  private static final String EVENTS = "Events, newest first";
  private static final int MANY = 1_000_000;
  private static final long MOST_MS = 3_000;

  /** So many attempts show what the console can do, as the machine may be busy with others. */
  private static final int ATTEMPTS = 5;

  private static final Pattern RECEIVED = Pattern.compile("([0-9,]+) events received");

  @RegisterExtension static final Console console = Console.ofSharedServer();

  @BeforeEach
  void createAClusterAndATopic() {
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
  void deleteTheCluster() {
    console.expectRefusals(); // the alerts may ask while it goes
    console.open("cluster/mine");
    console.click("Delete this cluster");
    assertThat(console.dialog()).containsText("All topics of the cluster, their events");
    console.field("Type mine to confirm").fill("mine");
    console.click("Delete cluster");
    assertThat(console.text("Overview").nth(1)).isVisible();
    assertThat(console.link("mine")).hasCount(0);
  }

  @Test
  void aNewUserPublishesAndSeesTheEvent() {
    console.field("Key").fill("u42");
    console.field("Value").fill("{\"post\":99}");
    console.field("Headers").fill("source: web");
    console.click("Publish");
    assertThat(console.text("Committed: 1 event")).isVisible();

    console.link("Events").click();

    assertThat(console.rows(EVENTS)).hasCount(1);
    console.rows(EVENTS).click();
    assertThat(console.dialog()).containsText("post");
    assertThat(console.dialog()).containsText("Header source");
    console.click("Close");
  }

  @Test
  void oneEventAmongAMillionIsFoundByItsKeyAndByAWord() throws IOException, InterruptedException {
    fill();
    console.open("topic/mine/first");
    assertThat(console.rows(EVENTS).first()).isVisible();

    search("Key", "key-777", "number 777 ");
    search("Text in the value", "needle", "number 0 needle");
    console.field("Text in the value").fill("not in any event");
    console.click("Search");
    console.click("Stop");

    assertThat(console.text("Nothing found so far.")).isVisible();
  }

  /** Events of about 100 bytes; only the first one, which is found last, has the word. */
  private static void fill() throws IOException, InterruptedException {
    int piece = 50_000;
    for (int first = 0; first < MANY; first += piece) {
      StringBuilder lines = new StringBuilder();
      for (int i = first; i < first + piece; i++) {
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

  /** Searches until the one event is shown, quickly enough, and goes back to all events. */
  private static void search(String field, String text, String found) {
    long leastMs = Long.MAX_VALUE;
    for (int i = 0; i < ATTEMPTS && leastMs > MOST_MS; i++) {
      console.field(field).fill(text);
      long startedNanos = System.nanoTime();
      console.click("Search");
      assertThat(console.rows(EVENTS)).hasCount(1);
      leastMs = Math.min(leastMs, Duration.ofNanos(System.nanoTime() - startedNanos).toMillis());
      assertThat(console.rows(EVENTS)).containsText(found);
      console.click("Clear");
      assertThat(console.rows(EVENTS)).hasCount(50);
    }
    System.out.println(field + ": found among " + MANY + " events after " + leastMs + " ms");
    assertThat(leastMs).isLessThanOrEqualTo(MOST_MS);
  }

  @Test
  void noEventIsMissingWhileBrokersStopAndCrash() throws Exception {
    console.expectRefusals(); // not everything is ready while the leaders change
    console.open("topic/mine/first?tail=true");
    assertThat(console.text("Live.")).isVisible();
    assertThat(console.text("Waiting for new events.")).isVisible();
    AtomicBoolean ended = new AtomicBoolean();
    try (ExecutorService threads = Executors.newSingleThreadExecutor();
        Page second = console.page().context().newPage()) {
      Future<Integer> publishing = threads.submit(() -> publishUntil(ended));
      second.navigate(console.served().url() + "/#/cluster/mine");
      for (int broker = 1; broker <= 3; broker++) {
        click(second, "Stop broker " + broker);
        click(second, broker == 2 ? "Stop" : "Crash");
        assertThat(button(second, "Start broker " + broker)).isVisible();
        int before = received();
        console.page().waitForCondition(() -> received() > before + 20);
        click(second, "Start broker " + broker);
        assertThat(button(second, "Stop broker " + broker)).isVisible();
      }
      ended.set(true);
      int published = publishing.get();

      assertThat(console.page().locator("p.progress"))
          .containsText(
              "%,d events received, none missing".formatted(published),
              new ContainsTextOptions().setTimeout(30_000));
    }
  }

  private static Locator button(Page page, String name) {
    return page.getByRole(
        AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  private static void click(Page page, String button) {
    button(page, button).click();
  }

  /** Returns the number of events that the console says it has received. */
  private static int received() {
    Matcher text = RECEIVED.matcher(console.page().locator("p.progress").textContent());
    return text.find() ? Integer.parseInt(text.group(1).replace(",", "")) : 0;
  }

  /** Publishes one event after the other, each with a sequence, and returns their number. */
  private static int publishUntil(AtomicBoolean ended) throws IOException, InterruptedException {
    var registration = Api.object().put("name", "test").put("cluster", "mine");
    long producer =
        console.api().post("/producer", registration).expect(201).required("producer_id").asLong();
    int count = 0;
    while (!ended.get()) {
      var event =
          Api.object()
              .put("topic", "first")
              .put("value", count)
              .put("producer_id", producer)
              .put("sequence", count);
      if (console.api().post("/events", event).status() == 201) {
        count++;
      }
    }
    return count;
  }
}
