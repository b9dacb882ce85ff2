package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.deque.html.axecore.playwright.AxeBuilder;
import com.deque.html.axecore.results.Rule;
import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.ElementHandle;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.LocatorAssertions.IsInViewportOptions;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.LoadState;
import io.ottla.driver.Api;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the accessibility, responsive layout and page weight of the console. Saves screenshots of
 * every view to {@code target/screenshots}.
 */
class AppearanceIT {
  private static final Path SCREENSHOT_DIR = Path.of("target", "screenshots");

  /** Maps the route of each view to a text that appears once it has rendered. */
  private static final Map<String, String> VIEWS =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("", "rejects new events"),
              Map.entry("cluster", "in sync"),
              Map.entry("cluster/c1", "Events per second"),
              Map.entry("disks", "Journals"),
              Map.entry("topics", "quakes"),
              Map.entry("topic/c1/quakes", "Older events"),
              Map.entry("topic/c1/quakes?tail=true", "Waiting for new events."),
              Map.entry("topic/c1/quakes/produce", "Number of copies"),
              Map.entry("topic/c1/quakes/partitions", "Events per second"),
              Map.entry("topic/c1/quakes/settings", "Delete this topic"),
              Map.entry("topic/c1/quakes/readers", "alarms"),
              Map.entry("groups", "readers"),
              Map.entry("group/c1/readers", "Members"),
              Map.entry("queues", "mappers"),
              Map.entry("queue/c1/mappers/ready", "Page 1"),
              Map.entry("queue/c1/mappers/dead", "1 of 40"),
              Map.entry("queue/c1/mappers/finished", "Events of quakes"),
              Map.entry("queue/c1/mappers/settings", "Delete this queue"),
              Map.entry("queue/c1/by-network/blocked", "Clear key"),
              Map.entry("schedules", "nightly"),
              Map.entry("schedule/c1/nightly", "Next times"),
              Map.entry("webhooks", "Outgoing"),
              Map.entry("webhook/c1/alarms", "Test message"),
              Map.entry("webhook/c1/alarms/settings", "Delete this webhook"),
              Map.entry("webhooks/incoming", "Rejecting"),
              Map.entry("incoming/c1/sensors", "invalid_signature"),
              Map.entry("schemas", "quakes-value"),
              Map.entry("schema/c1/quakes-value", "Delete this subject"),
              Map.entry("topic/c1/quakes/schema", "No values were rejected"),
              Map.entry("access", "Authentication is off."),
              Map.entry("consumers", "readers"),
              Map.entry("producers", "web-1"),
              Map.entry("access/audit", "cluster.create"),
              Map.entry("nowhere", "This page does not exist.")));

  private static final String NO_PROBLEMS = "{\"problems\":[],\"total\":0}";

  /** A script that simulates a change of page visibility. */
  private static final String SET_HIDDEN_SCRIPT =
      "window.isAway = %b; document.dispatchEvent(new Event('visibilitychange'))";

  /** A script that records the texts drawn on any canvas, and those that cross its sides. */
  private static final String RECORD_CANVAS_TEXTS_SCRIPT =
      """
      window.drawn = [];
      window.clipped = [];
      CanvasRenderingContext2D.prototype.fillText = function (text, x) {
        const box = this.measureText(text);
        drawn.push(text);
        if (x < box.actualBoundingBoxLeft || x + box.actualBoundingBoxRight > this.canvas.width) {
          clipped.push(text);
        }
      };
      """;

  @RegisterExtension
  static final ConsoleExtension console = ConsoleExtension.of(ConsoleServer::startWithQuakes);

  @BeforeAll
  static void createTestData() throws IOException, InterruptedException {
    console.api().post("/topic", Api.object().put("name", "orders")).expect(201);
    console.api().get("/events?topic=quakes&group=readers&max_events=900").expect(200);
    console.api().post("/producer", Api.object().put("name", "web-1")).expect(201);
    QueuePageIT.createWithDeadLetters(console.api(), "mappers", "no such place");
    console.post("/queue", "{'name':'by-network','topics':['quakes'],'order':'key'}", 201);
    console.post("/queue/by-network/take", "{'wait_ms':20000}", 200);
    console.post(
        "/webhook",
        "{'name':'alarms','topics':['quakes'],'restricted':false,'url':'http://127.0.0.1:1'}",
        201);
    console.post("/webhook/alarms/test", "{}", 200);
    console.post(
        "/incoming-webhook",
        "{'name':'sensors','topic':'orders','verification':'github','secret':'0123456789abcdef'}",
        201);
    console.post("/ingest/sensors", "{}", 401);
    console.createTopic("reports");
    console.post(
        "/schedule", "{'name':'nightly','cron':'30 2 * * *','topic':'reports','value':{}}", 201);
    for (String schema : List.of("false", "true")) {
      console.post(
          "/registry/c1/subjects/quakes-value/versions",
          "{'schemaType':'JSON','schema':'" + schema + "'}",
          200);
    }
  }

  private static void openView(String view) {
    console.open(view);
    assertThat(console.text(VIEWS.get(view)).first()).isVisible();
    assertThat(console.page().locator(".loading")).hasCount(0);
    Locator charts = console.page().locator("figure");
    console.page().waitForCondition(() -> charts.count() == charts.locator("canvas").count());
  }

  @Test
  void everyViewIsAccessibleInLightAndDarkMode() {
    for (String view : VIEWS.keySet()) {
      for (ColorScheme scheme : List.of(ColorScheme.LIGHT, ColorScheme.DARK)) {
        console.page().emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
        openView(view);
        String schemeName = scheme.name().toLowerCase(Locale.ROOT);
        saveScreenshot(screenshotName(view) + "-" + schemeName);
        assertAccessible(view + ", " + schemeName, scheme);
      }
    }
    console.page().emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.LIGHT));
  }

  /**
   * Runs all axe rules in light mode. Dark mode differs only in colors, so only contrast is checked
   * there.
   */
  private static void assertAccessible(String description, ColorScheme scheme) {
    AxeBuilder axe = console.axe();
    if (scheme == ColorScheme.DARK) {
      axe.withRules(List.of("color-contrast"));
    }

    List<Rule> violations = axe.analyze().getViolations();

    assertThat(violations).as(description).isEmpty();
  }

  private static String screenshotName(String view) {
    return view.isEmpty() ? "overview" : view.replaceAll("[/?=]", "-");
  }

  private static void saveScreenshot(String name) {
    console
        .page()
        .screenshot(new Page.ScreenshotOptions().setPath(SCREENSHOT_DIR.resolve(name + ".png")));
  }

  @Test
  void everyViewFitsNarrowAndWideScreens() {
    for (int width : List.of(390, 1600)) {
      console.page().setViewportSize(width, 900);
      for (String view : VIEWS.keySet()) {
        openView(view);
        saveScreenshot(screenshotName(view) + "-" + width);

        Object overflowPixels =
            console.page().evaluate("document.documentElement.scrollWidth - innerWidth");

        assertThat((Integer) overflowPixels)
            .as("%s at %s pixels", view, width)
            .isLessThanOrEqualTo(0);
        assertThat(console.clippedLabels()).as("%s at %s pixels", view, width).isEmpty();
      }
    }
    console.page().setViewportSize(1400, 900);
  }

  @Test
  void filtersOfEventsFitOnPhone() {
    console.page().setViewportSize(390, 900);
    openView("topic/c1/quakes");

    console.click("More filters");

    assertThat(console.field("Partition")).isVisible();
    assertThat(console.clippedLabels()).isEmpty();
    console.page().setViewportSize(1400, 900);
  }

  /** The last label of the time axis is at its very end. */
  @Test
  void axisLabelsFitInTheirChart() {
    String history =
        """
        {"until":"2027-01-01T12:00:00Z","interval_ms":10000,"published_events":[1,1],"read_events":[1,1],
         "published_bytes":[0,10000000000],"read_bytes":[0,0]}
        """;
    try (Page page = console.page().context().newPage()) {
      page.addInitScript(RECORD_CANVAS_TEXTS_SCRIPT);
      page.route("**/history?*", jsonResponse(200, history));

      page.navigate(console.server().url().resolve("/#/topic/c1/quakes/partitions").toString());

      page.waitForFunction("() => drawn.some((text) => text.endsWith('MiB'))");
      assertThat((List<?>) page.evaluate("clipped")).isEmpty();
    }
  }

  @Test
  void groupWithLagIsNotSaidToHaveNoBacklog() {
    openView("group/c1/readers");

    assertThat(console.stat("Lag")).hasText("1,707 events");
    assertThat(console.stat("Trend")).not().hasText("No backlog");
  }

  @Test
  void lagIsVisibleOnPhoneWithoutHorizontalScrolling() {
    console.page().setViewportSize(360, 2000);
    for (String view :
        List.of("", "topics", "groups", "group/c1/readers", "topic/c1/quakes/readers")) {
      openView("nowhere");
      openView(view);

      assertThat(console.page().locator("th:has-text('lag')").last())
          .isInViewport(new IsInViewportOptions().setRatio(0.99));
    }
    console.page().setViewportSize(1400, 900);
  }

  @Test
  void navigationAndDeadLetterButtonsFitOnPhone() {
    console.page().setViewportSize(360, 2000);

    openView("queue/c1/mappers/dead");

    var completely = new IsInViewportOptions().setRatio(0.99);
    assertThat(console.button("Discard").first()).isInViewport(completely);
    assertThat(console.link("API")).isInViewport(completely);
    List<Locator> links = console.page().locator("header nav a").all();
    assertThat(links.stream().map(link -> link.boundingBox().y).distinct()).as("rows").hasSize(2);
    console.page().setViewportSize(1400, 900);
  }

  @Test
  void everyDialogIsAccessible() throws IOException, InterruptedException {
    long consumerId =
        console
            .api()
            .get("/events?topic=quakes&group=idle")
            .expect(200)
            .required("consumer_id")
            .asLong();
    console.api().delete("/consumer/" + consumerId).expect(204);

    openAndCheckDialog("", "Create a cluster");
    openAndCheckDialog("topics", "Create a topic");
    openAndCheckDialog("cluster/c1", "Stop broker 1");
    openAndCheckDialog("topic/c1/quakes/settings", "Delete this topic");
    openAndCheckDialog("group/c1/idle", "Reset offsets", "Preview");
    console.open("topic/c1/quakes");
    console.rows("Events, newest first").first().click();
    assertThat(console.button("Copy link")).isVisible();
    checkAndCloseDialog("event");
    openAndCheckDialog("topic/c1/quakes?event=0-0&group=idle", "Skip for a group…");
    openAndCheckDialog("queues", "Create a queue");
    openAndCheckDialog("queue/c1/mappers/dead", "Redrive all");
    openAndCheckDialog("schedules", "Create a schedule");
    openAndCheckDialog("webhooks", "Create a webhook");
    openAndCheckDialog("webhook/c1/alarms", "Test message");
    openAndCheckDialog("webhook/c1/alarms", "Resend a time range");
    openAndCheckDialog("webhooks/incoming", "Create an incoming webhook");
    console.open("queue/c1/mappers/dead");
    console.rows("Dead jobs").locator(".link").first().click();
    assertThat(console.field("History")).isVisible();
    checkAndCloseDialog("job");
  }

  /** Opens a dialog by clicking the given buttons in order, and checks its accessibility. */
  private static void openAndCheckDialog(String view, String... buttons) {
    console.open(view);
    for (String button : buttons) {
      console.click(button);
    }
    checkAndCloseDialog(buttons[0].toLowerCase(Locale.ROOT).replace(' ', '-').replace("…", ""));
  }

  private static void checkAndCloseDialog(String dialog) {
    assertThat(console.dialog()).isVisible();
    assertThat(console.button("Working…")).hasCount(0);
    console.dialog().locator(".advanced summary").all().forEach(Locator::click);
    saveScreenshot("dialog-" + dialog);
    assertAccessible(dialog, ColorScheme.LIGHT);
    for (int width : List.of(390, 1400)) {
      console.page().setViewportSize(width, 900);
      assertThat(console.clippedLabels()).as("%s at %s pixels", dialog, width).isEmpty();
    }
    console.click("Close");
    assertThat(console.dialog()).hasCount(0);
  }

  @Test
  void rendersLoadingEmptyAndErrorStates() {
    console.allowFailedRequests();
    Page page = console.page();
    checkStubbedView("**/topic?*", route -> {}, "loading", "topics", "Loading…");
    checkStubbedView(
        "**/topic?*", jsonResponse(200, "{\"topics\":[]}"), "no-topics", "topics", "No topics");
    page.route("**/problems", jsonResponse(200, NO_PROBLEMS));
    checkStubbedView(
        "**/topic?*",
        jsonResponse(200, "{\"topics\":[]}"),
        "empty-server",
        "",
        "The server is ready.");
    page.unroute("**/problems");
    checkStubbedView(
        "**/problems",
        jsonResponse(503, "{}"),
        "no-problems",
        "",
        "Problems could not be checked.");
    checkStubbedView(
        "**/group?*",
        jsonResponse(200, "{\"groups\":[]}"),
        "no-groups",
        "groups",
        "No consumer groups");
    checkStubbedView(
        "**/cluster?*",
        jsonResponse(200, "{\"clusters\":[]}"),
        "no-clusters",
        "",
        "No clusters yet");
    checkStubbedView(
        "**/search?*", route -> {}, "searching", "topic/c1/quakes", "0 events searched");
    String problem = "{\"code\":\"no_leader\",\"detail\":\"partition 0 of quakes has no leader\"}";
    checkStubbedView(
        "**/search?*", jsonResponse(503, problem), "no-leader", "topic/c1/quakes", "has no leader");
    checkStubbedView("**/*", Route::abort, "no-answer", "groups", "The server is not responding.");
    console.open("topic/c1/orders");
    assertThat(console.text("No events.")).isVisible();
    saveScreenshot("state-no-events");
    page.navigate("about:blank");
  }

  @Test
  void showsTheJobsThatAListingOrSearchHasSkipped() {
    String response =
        """
        {"next_cursor":null,"events":[%s],
         "unreadable":[{"topic":"quakes","partition":0,"first_offset":0,"last_offset":29,"count":30}]}
        """;
    String job = "{\"topic\":\"quakes\",\"partition\":0,\"offset\":30,\"state\":\"ready\"}";
    String warning = "30 jobs at offsets 0 to 29 of quakes-0";

    checkStubbedView(
        "**/jobs?*",
        jsonResponse(200, response.formatted("")),
        "unreadable-jobs",
        "queue/c1/mappers",
        warning);
    checkStubbedView(
        "**/jobs?*",
        jsonResponse(200, response.formatted(job)),
        "unreadable-job",
        "queue/c1/mappers?id=a",
        warning);
  }

  @Test
  void openChartIsRedrawnWhenTheColorSchemeChanges() {
    openView("cluster/c1");
    ElementHandle lightCanvas = console.page().locator("figure canvas").first().elementHandle();

    console.page().emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));

    console.page().waitForFunction("canvas => !canvas.isConnected", lightCanvas);
    assertThat(console.page().locator("figure canvas").first()).isVisible();
    console.page().emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.LIGHT));
  }

  private static Consumer<Route> jsonResponse(int status, String body) {
    return route ->
        route.fulfill(
            new Route.FulfillOptions()
                .setStatus(status)
                .setContentType("application/json")
                .setBody(body));
  }

  /** Opens a view with matching requests stubbed, and checks its text and accessibility. */
  private static void checkStubbedView(
      String urlPattern, Consumer<Route> handler, String state, String view, String expectedText) {
    console.open("nowhere");
    console.page().route(urlPattern, handler);
    console.open(view);
    assertThat(console.text(expectedText).first()).isVisible();
    saveScreenshot("state-" + state);
    assertAccessible(state, ColorScheme.LIGHT);
    console.page().unroute(urlPattern);
  }

  @Test
  void pageMeetsSizeBudget() {
    Browser browser = console.page().context().browser();
    try (BrowserContext freshContext = browser.newContext()) {
      Page page = freshContext.newPage();
      page.navigate(console.server().url().toString());
      assertThat(page.getByText("Ottla rejects new events when").first()).isVisible();

      Object scriptBytes =
          page.evaluate(
              "performance.getEntriesByType('resource').filter(each => each.name.endsWith('.js'))"
                  + ".reduce((sum, each) => sum + each.encodedBodySize, 0)");

      assertThat((Integer) scriptBytes).isPositive().isLessThan(150_000);
      Object paintMs =
          page.evaluate("performance.getEntriesByName('first-contentful-paint')[0].startTime");
      System.out.println("first paint after " + paintMs + " ms");
    }
  }

  @Test
  void hiddenPageSendsNoRequests() {
    AtomicInteger requests = new AtomicInteger();
    try (Page page = console.page().context().newPage()) {
      page.clock().install();
      page.navigate(console.server().url().resolve("/#/cluster/c1").toString());
      assertThat(page.getByText(VIEWS.get("cluster/c1"))).isVisible();
      page.evaluate(
          "Object.defineProperty(document, 'hidden', {get: () => window.isAway}); "
              + SET_HIDDEN_SCRIPT.formatted(true));
      page.waitForLoadState(LoadState.NETWORKIDLE);
      page.onRequest(_ -> requests.incrementAndGet());

      page.clock().runFor(Duration.ofMinutes(5).toMillis());

      assertThat(requests).hasValue(0);
      page.waitForRequest(
          "**/cluster/c1*", () -> page.evaluate(SET_HIDDEN_SCRIPT.formatted(false)));
    }
  }
}
