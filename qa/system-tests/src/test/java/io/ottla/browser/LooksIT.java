package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.deque.html.axecore.playwright.AxeBuilder;
import com.deque.html.axecore.results.Rule;
import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.LocatorAssertions.IsInViewportOptions;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.LoadState;
import io.ottla.testkit.Api;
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
 * Every view: for everybody, on every screen, and light. Its pictures are in {@code target/looks}.
 */
class LooksIT {
  private static final Path PICTURES = Path.of("target", "looks");
  private static final long MOST_PAINT_MS = 1_000;

  /** So many first visits show how quick the page is, as the machine may be busy with others. */
  private static final int VISITS = 5;

  /** The views, and a text that is there once they are drawn. */
  private static final Map<String, String> VIEWS =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("", "rejects new events"),
              Map.entry("cluster/c1", "Events per second"),
              Map.entry("topics", "quakes"),
              Map.entry("topic/c1/quakes", "Older events"),
              Map.entry("topic/c1/quakes?tail=true", "Waiting for new events."),
              Map.entry("topic/c1/quakes/produce", "Number of copies"),
              Map.entry("topic/c1/quakes/partitions", "Events per second"),
              Map.entry("topic/c1/quakes/settings", "Delete this topic"),
              Map.entry("topic/c1/quakes/groups", "readers"),
              Map.entry("api", "/health/live"),
              Map.entry("api/createTopic", "Try it"),
              Map.entry("groups", "readers"),
              Map.entry("group/c1/readers", "Members"),
              Map.entry("queues", "mappers"),
              Map.entry("queue/c1/mappers", "no such place"),
              Map.entry("access", "Authentication is off."),
              Map.entry("access/consumers", "readers"),
              Map.entry("access/producers", "web-1"),
              Map.entry("access/audit", "POST /cluster"),
              Map.entry("nowhere", "This page does not exist.")));

  /** Hides the page, or shows it again, as far as its scripts can tell. */
  private static final String HIDDEN =
      "window.isAway = %b; document.dispatchEvent(new Event('visibilitychange'))";

  @RegisterExtension static final Console console = Console.of(Served::withQuakes);

  @BeforeAll
  static void readAndRegister() throws IOException, InterruptedException {
    console.api().post("/topic", Api.object().put("name", "orders")).expect(201);
    console.api().get("/events?topic=quakes&group=readers&max_events=900").expect(200);
    console.api().post("/producer", Api.object().put("name", "web-1")).expect(201);
    QueuePageIT.createWithDeadLetters(console.api(), "mappers", "no such place");
  }

  private static void show(String view) {
    console.open(view);
    assertThat(console.text(VIEWS.get(view)).first()).isVisible();
    Locator charts = console.page().locator("figure");
    console.page().waitForCondition(() -> charts.count() == charts.locator("canvas").count());
  }

  @Test
  void everyViewIsAccessibleInLightAndDark() {
    for (String view : VIEWS.keySet()) {
      for (ColorScheme scheme : List.of(ColorScheme.LIGHT, ColorScheme.DARK)) {
        console.page().emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
        show(view);
        String form = scheme.name().toLowerCase(Locale.ROOT);
        picture(nameOf(view) + "-" + form);
        assertIsAccessible(view + ", " + form, scheme);
      }
    }
    console.page().emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.LIGHT));
  }

  /** Checks everything in the light, and in the dark only what is different there: the colours. */
  private static void assertIsAccessible(String what, ColorScheme scheme) {
    // Its other way would open a page for each check, which only pages with frames need.
    AxeBuilder axe = new AxeBuilder(console.page()).setLegacyMode(true);
    if (scheme == ColorScheme.DARK) {
      axe.withRules(List.of("color-contrast"));
    }

    List<Rule> violations = axe.analyze().getViolations();

    assertThat(violations).as(what).isEmpty();
  }

  private static String nameOf(String view) {
    return view.isEmpty() ? "overview" : view.replaceAll("[/?=]", "-");
  }

  private static void picture(String name) {
    console
        .page()
        .screenshot(new Page.ScreenshotOptions().setPath(PICTURES.resolve(name + ".png")));
  }

  @Test
  void everyViewFitsANarrowAndAWideScreen() {
    for (int width : List.of(400, 1600)) {
      console.page().setViewportSize(width, 900);
      for (String view : VIEWS.keySet()) {
        show(view);
        picture(nameOf(view) + "-" + width);

        Object beyond =
            console.page().evaluate("document.documentElement.scrollWidth - innerWidth");

        assertThat((Integer) beyond).as("%s at %s pixels", view, width).isLessThanOrEqualTo(0);
      }
    }
    console.page().setViewportSize(1400, 900);
  }

  @Test
  void aPhoneShowsTheLagWithoutScrollingSideways() {
    console.page().setViewportSize(360, 2000);
    for (String view :
        List.of("", "topics", "groups", "group/c1/readers", "topic/c1/quakes/groups")) {
      show("nowhere");
      show(view);

      assertThat(console.page().locator("th:has-text('lag')").last())
          .isInViewport(new IsInViewportOptions().setRatio(0.99));
    }
    console.page().setViewportSize(1400, 900);
  }

  @Test
  void everyDialogIsAccessible() throws IOException, InterruptedException {
    long consumer =
        console
            .api()
            .get("/events?topic=quakes&group=idle")
            .expect(200)
            .required("consumer_id")
            .asLong();
    console.api().delete("/consumer/" + consumer).expect(204);

    dialog("", "Create a cluster");
    dialog("topics", "Create a topic");
    dialog("cluster/c1", "Stop broker 1");
    dialog("topic/c1/quakes/settings", "Delete this topic");
    dialog("group/c1/idle", "Reset offsets", "Preview");
    console.open("topic/c1/quakes");
    console.rows("Events, newest first").first().click();
    assertThat(console.button("Copy link")).isVisible();
    inspect("event");
    dialog("topic/c1/quakes?event=0-0&group=idle", "Skip for a group…");
  }

  /** Opens a dialog by buttons. */
  private static void dialog(String view, String... buttons) {
    console.open(view);
    for (String button : buttons) {
      console.click(button);
    }
    inspect(buttons[0].toLowerCase(Locale.ROOT).replace(' ', '-').replace("…", ""));
  }

  private static void inspect(String dialog) {
    assertThat(console.dialog()).isVisible();
    assertThat(console.button("Working…")).hasCount(0);
    picture("dialog-" + dialog);
    assertIsAccessible(dialog, ColorScheme.LIGHT);
    console.click("Close");
    assertThat(console.dialog()).hasCount(0);
  }

  @Test
  void thereIsSomethingToSeeWhileThereIsNothing() {
    console.expectRefusals();
    Page page = console.page();
    answer("**/topic?*", route -> {}, "loading", "topics", "Loading…");
    answer("**/topic?*", json(200, "{\"topics\":[]}"), "no-topics", "topics", "No topics");
    answer("**/group?*", json(200, "{\"groups\":[]}"), "no-groups", "groups", "No consumer groups");
    answer("**/cluster", json(200, "{\"clusters\":[]}"), "no-clusters", "", "No clusters yet");
    answer("**/search?*", route -> {}, "searching", "topic/c1/quakes", "0 events searched");
    String problem = "{\"code\":\"no_leader\",\"detail\":\"partition 0 of quakes has no leader\"}";
    answer("**/search?*", json(503, problem), "no-leader", "topic/c1/quakes", "has no leader");
    answer("**/*", Route::abort, "no-answer", "groups", "The server is not responding.");
    console.open("topic/c1/orders");
    assertThat(console.text("No events.")).isVisible();
    picture("state-no-events");
    page.navigate("about:blank");
  }

  private static Consumer<Route> json(int status, String body) {
    return route ->
        route.fulfill(
            new Route.FulfillOptions()
                .setStatus(status)
                .setContentType("application/json")
                .setBody(body));
  }

  /** Shows a view while some requests are answered differently. */
  private static void answer(
      String requests, Consumer<Route> answer, String state, String view, String text) {
    console.open("nowhere");
    console.page().route(requests, answer);
    console.open(view);
    assertThat(console.text(text).first()).isVisible();
    picture("state-" + state);
    assertIsAccessible(state, ColorScheme.LIGHT);
    console.page().unroute(requests);
  }

  @Test
  void thePageIsLight() {
    double leastMs = Double.MAX_VALUE;
    for (int i = 0; i < VISITS && leastMs > MOST_PAINT_MS; i++) {
      leastMs = Math.min(leastMs, visit());
    }

    System.out.println("first paint after " + leastMs + " ms");
    assertThat(leastMs).isLessThanOrEqualTo(MOST_PAINT_MS);
  }

  /**
   * Opens the page with an empty cache, and returns the time of its first paint in milliseconds.
   */
  private static double visit() {
    Browser browser = console.page().context().browser();
    try (BrowserContext another = browser.newContext()) {
      Page page = another.newPage();
      page.navigate(console.served().url().toString());
      assertThat(page.getByText("All topics are available.")).isVisible();

      Object bytes =
          page.evaluate(
              "performance.getEntriesByType('resource').filter(each => each.name.endsWith('.js'))"
                  + ".reduce((sum, each) => sum + each.encodedBodySize, 0)");

      assertThat((Integer) bytes).isPositive().isLessThan(150_000);
      return ((Number)
              page.evaluate("performance.getEntriesByName('first-contentful-paint')[0].startTime"))
          .doubleValue();
    }
  }

  @Test
  void aHiddenPageAsksNothing() {
    AtomicInteger requests = new AtomicInteger();
    try (Page page = console.page().context().newPage()) {
      page.clock().install();
      page.navigate(console.served().url().resolve("/#/cluster/c1").toString());
      assertThat(page.getByText(VIEWS.get("cluster/c1"))).isVisible();
      page.evaluate(
          "Object.defineProperty(document, 'hidden', {get: () => window.isAway}); "
              + HIDDEN.formatted(true));
      page.waitForLoadState(LoadState.NETWORKIDLE);
      page.onRequest(_ -> requests.incrementAndGet());

      page.clock().runFor(Duration.ofMinutes(5).toMillis());

      assertThat(requests).hasValue(0);
      page.waitForRequest("**/cluster/c1*", () -> page.evaluate(HIDDEN.formatted(false)));
    }
  }
}
