package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.microsoft.playwright.Download;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import io.ottla.driver.Api;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests browsing, searching and publishing events in the console. */
class EventsIT {
  private static final String EVENTS_TABLE = "Events, newest first";

  /** Matches a URL with a time range filter. */
  private static final Pattern TIME_RANGE_URL = Pattern.compile(".*since=([^&]*)&until=([^&]*).*");

  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  private static void createTopic(String topic) throws IOException, InterruptedException {
    console.api().post("/topic", Api.object().put("name", topic)).expect(201);
  }

  private static void publish(String topic, String jsonFields)
      throws IOException, InterruptedException {
    byte[] body = ("{\"topic\":\"" + topic + "\"," + jsonFields + "}").getBytes(UTF_8);
    console.api().post("/events", "application/json", body).expect(201);
  }

  @Test
  void showsNewestEventsAndLoadsOlderOnDemand() {
    console.open("topic/c1/quakes");
    assertThat(console.rows(EVENTS_TABLE)).hasCount(50);
    List<String> times = console.page().locator("td.time").allTextContents();
    assertThat(times).isSortedAccordingTo((a, b) -> b.compareTo(a));

    console.click("Older events");

    assertThat(console.rows(EVENTS_TABLE)).hasCount(250);
  }

  @Test
  void filtersReturnMatchingEvents() throws IOException, InterruptedException {
    createTopic("filters");
    publish("filters", "\"key\":\"a\",\"value\":{\"n\":1},\"headers\":{\"from\":\"web\"}");
    publish("filters", "\"key\":\"b\",\"value\":{\"n\":2,\"word\":\"apple\"}");
    publish("filters", "\"key\":\"c\",\"value\":{\"n\":{\"deep\":[3]}}");

    assertThat(searchKeys("key=a")).isEqualTo(List.of("a"));
    assertThat(searchKeys("text=apple")).isEqualTo(List.of("b"));
    assertThat(searchKeys("header=from")).isEqualTo(List.of("a"));
    assertThat(searchKeys("header=from:app")).isEmpty();
    assertThat(searchKeys("filter=value.n.deep%5B0%5D%3D%3D3")).isEqualTo(List.of("c"));
    assertThat(searchKeys("filter=value.n%3D%3D2")).isEqualTo(List.of("b"));
    assertThat(searchKeys("filter=has(value.word)")).isEqualTo(List.of("b"));
    assertThat(searchKeys("until=2001-01-01T00:00:00Z")).isEmpty();
  }

  /** Opens the topic with the given filter query and returns the keys of the displayed events. */
  private static List<String> searchKeys(String filters) {
    console.open("topic/c1/filters?" + filters);
    assertThat(console.page().locator("p.progress")).hasCount(0);
    console.page().locator("tbody tr, p.empty").first().waitFor();
    return console.page().locator("tbody tr td.key").allTextContents();
  }

  @Test
  void displaysMaliciousAndUnusualValuesVerbatim() throws IOException, InterruptedException {
    createTopic("hostile");
    String script = "<script>document.title='hacked'</script><img src=x onerror=alert(1)>";
    publish("hostile", "\"key\":\"script\",\"value\":\"" + script + "\"");
    publish("hostile", "\"key\":\"large\",\"value\":9223372036854775808");
    publish("hostile", "\"key\":\"\\u05e9\\u05dc\\u05d5\\u05dd\",\"value\":\"\\u202ertl\"");
    byte[] bytes = {0, 1, (byte) 0xff, 'a'};
    publish(
        "hostile",
        "\"key\":\"bytes\",\"value_base64\":\"" + Base64.getEncoder().encodeToString(bytes) + "\"");
    publish("hostile", "\"key\":\"long\",\"value\":\"" + "x".repeat(1_000_000) + "\"");

    console.open("topic/c1/hostile");

    assertThat(console.rows(EVENTS_TABLE)).hasCount(5);
    assertThat(row("script")).containsText(script);
    assertThat(row("large")).containsText("9223372036854775808");
    assertThat(row("שלום")).isVisible();
    openEvent("bytes", "hex");
    assertThat(console.dialog().locator("pre")).containsText("00000000  00 01 ff 61");
    closeDialog();
    openEvent("long", "text");
    console.page().getByText("Show all").click();
    assertThat(console.dialog().locator("pre").textContent()).hasSize(1_000_002);
    closeDialog();
    assertThat(console.page().title()).isEqualTo("hostile · Ottla");
  }

  private static Locator row(String key) {
    return console.rows(EVENTS_TABLE).filter(new Locator.FilterOptions().setHasText(key)).first();
  }

  private static void openEvent(String key, String format) {
    row(key).getByRole(AriaRole.BUTTON).click();
    console.dialog().getByText(format, new Locator.GetByTextOptions().setExact(true)).click();
  }

  private static void closeDialog() {
    console.click("Close");
    assertThat(console.dialog()).hasCount(0);
  }

  /** A page that is served over HTTP by another machine has no {@code navigator.clipboard}. */
  @Test
  void copiesWithoutTheClipboardApi() throws IOException, InterruptedException {
    console.createTopic("insecure");
    publish("insecure", "\"value\":\"copied anyway\"");
    try (Page page = console.page().context().newPage()) {
      page.addInitScript(
          "window.clipboard = navigator.clipboard; delete Navigator.prototype.clipboard");
      page.navigate(console.server().url() + "/#/topic/c1/insecure?event=0-0");

      page.getByText("Copy as curl").click();

      assertThat((String) page.evaluate("clipboard.readText()")).contains("copied anyway");
    }
  }

  @Test
  void copyAsCurlProducesWorkingCommand() throws IOException, InterruptedException {
    createTopic("copied");
    publish("copied", "\"key\":\"it's\",\"value\":{\"a\":\"'$x`\"},\"headers\":{\"h\":\"v\"}");
    console.open("topic/c1/copied");
    row("it's").getByRole(AriaRole.BUTTON).click();
    console.click("Copy as curl");
    String command = (String) console.page().evaluate("navigator.clipboard.readText()");

    console.runInShell(command + " -f");

    JsonNode events = console.api().get("/search?topic=copied").expect(200).required("events");
    assertThat(events).hasSize(2);
    assertThat(events.get(0).required("value")).isEqualTo(events.get(1).required("value"));
    assertThat(events.get(0).required("headers")).isEqualTo(events.get(1).required("headers"));
  }

  @Test
  void editsAndResendsEvent() throws IOException, InterruptedException {
    createTopic("again");
    publish("again", "\"key\":\"k\",\"value\":{\"a\":1}");
    console.open("topic/c1/again");
    row("k").getByRole(AriaRole.BUTTON).click();
    console.click("Edit and republish");
    assertThat(console.field("Key")).hasValue("k");
    console.field("Value").fill("{\"a\":");
    assertThat(console.button("Publish")).isDisabled();
    assertThat(console.page().getByRole(AriaRole.ALERT)).containsText("not valid JSON");
    console.field("Value").fill("{\"a\":2}");
    console.field("Number of copies").fill("3");
    console.field("Partition").fill("2");

    console.click("Publish");

    assertThat(console.text("Committed: 3 events, partition 2")).isVisible();
    console.open("topic/c1/again");
    assertThat(console.rows(EVENTS_TABLE)).hasCount(4);
  }

  @Test
  void resendingUneditedEventPreservesValueAndHeaders() throws IOException, InterruptedException {
    createTopic("same");
    publish(
        "same",
        """
        "value_text":"2026-12-23 ERROR disk",
        "header_list":[{"name":"trace","value":"line1\\nline2: z"},{"name":"urn:x","value":" c "},
        {"name":"\\"q","value":":"},{"name":"plain","value":"a: b"},{"name":"n","value":null}]\
        """);
    console.open("topic/c1/same");
    assertThat(row("2026-12-23 ERROR disk")).hasCount(1);
    row("2026-12-23 ERROR disk").getByRole(AriaRole.BUTTON).click();
    console.click("Edit and republish");
    assertThat(console.field("Value")).hasValue("2026-12-23 ERROR disk");

    console.click("Publish");

    assertThat(console.text("Committed: 1 event")).isVisible();
    JsonNode events = console.api().get("/search?topic=same").expect(200).required("events");
    assertThat(events).hasSize(2);
    List<JsonNode> headers = List.copyOf(events.get(0).required("header_list").values());
    assertThat(headers.subList(0, headers.size() - 1))
        .containsExactlyElementsOf(events.get(1).required("header_list"));
    assertThat(headers.getLast().required("name").asString()).isEqualTo("ottla-id");
    assertThat(events.get(0).required("value_base64"))
        .isEqualTo(events.get(1).required("value_base64"));
  }

  @Test
  void pausedTailResumesWithoutLoss() throws IOException, InterruptedException {
    createTopic("tail");
    console.open("topic/c1/tail?tail=true");
    assertThat(console.text("Live.")).isVisible();
    publish("tail", "\"value\":0");
    assertThat(console.text("1 event received, none missing")).isVisible();
    console.click("Pause");
    for (int i = 1; i <= 20; i++) {
      publish("tail", "\"value\":" + i);
    }
    assertThat(console.text("1 event received, none missing")).isVisible();

    console.click("Resume");

    assertThat(console.text("21 events received, none missing")).isVisible();
  }

  @Test
  void pausedSinglePartitionTailResumesWithoutLoss() throws IOException, InterruptedException {
    createTopic("part");
    publish("part", "\"value\":0,\"partition\":1");
    console.open("topic/c1/part?tail=true&partition=1");
    assertThat(console.text("Live.")).isVisible();
    console.click("Pause");
    publish("part", "\"value\":1,\"partition\":0");
    publish("part", "\"value\":2,\"partition\":1");

    console.click("Resume");

    assertThat(console.rows("New events").locator("td.value")).hasText(new String[] {"2"});
  }

  /** A browser opens at most six connections per server, across all its tabs. */
  @Test
  void tailWorksInMoreTabsThanBrowserConnectionLimit() throws IOException, InterruptedException {
    createTopic("tabs");
    List<Page> tabs = new ArrayList<>();
    try {
      while (tabs.size() < 7) {
        tabs.add(console.page().context().newPage());
        tabs.getLast().navigate(console.server().url() + "/#/topic/c1/tabs?tail=true");
        assertThat(tabs.getLast().getByText("Live.")).isVisible();
      }

      publish("tabs", "\"value\":1");

      tabs.forEach(tab -> assertThat(tab.getByText("1 event received, none")).isVisible());
    } finally {
      tabs.forEach(Page::close);
    }
  }

  @Test
  void displaysPlainTextInListAndTail() throws IOException, InterruptedException {
    createTopic("words");
    console.open("topic/c1/words?tail=true");
    assertThat(console.text("Live.")).isVisible();

    publish("words", "\"value_text\":\"hello\"");

    assertThat(console.rows("New events").locator("td.value")).hasText("hello");
    console.open("topic/c1/words");
    assertThat(console.rows(EVENTS_TABLE).locator("td.value")).hasText("hello");
  }

  @Test
  void distinguishesTombstoneFromLiteralNull() throws IOException, InterruptedException {
    createTopic("gone");
    publish("gone", "\"key\":\"deleted\"");
    publish("gone", "\"key\":\"stored\",\"value_text\":\"null\"");

    console.open("topic/c1/gone");

    assertThat(row("stored").locator("td.value")).hasText("null");
    assertThat(row("deleted").locator("td.value")).hasText("none (a tombstone)");
    row("deleted").getByRole(AriaRole.BUTTON).click();
    assertThat(console.dialog()).containsText("none (a tombstone)");
    assertThat(console.dialog()).not().containsText("null");
    closeDialog();
  }

  @Test
  void allRequestsUseProxyPathPrefix() throws IOException, InterruptedException {
    createTopic("below");
    publish("below", "\"key\":\"k\",\"value\":1");
    createTopic("liked"); // the topic in the API reference's examples
    publish("liked", "\"value\":1");
    String serverUrl = console.server().url().toString();
    String proxyUrl = serverUrl + "/ottla/";
    try (Page page = console.page().context().newPage()) {
      page.route(
          "**/*",
          route -> {
            String url = route.request().url();
            if (url.startsWith(proxyUrl)) {
              route.resume(
                  new Route.ResumeOptions().setUrl(url.replace(proxyUrl, serverUrl + "/")));
            } else {
              route.fulfill(new Route.FulfillOptions().setStatus(404));
            }
          });

      page.navigate(proxyUrl + "#/topic/c1/below");

      assertThat(page.locator("tbody tr td.value")).hasText("1");
      page.locator("tbody tr button").click();
      page.getByText("Copy as curl").click();
      assertThat((String) page.evaluate("navigator.clipboard.readText()"))
          .contains("'" + proxyUrl + "events'");
      page.keyboard().press("Escape");
      page.navigate(proxyUrl + "docs");
      page.locator("aside").getByText("Read events").first().click();
      page.locator("button:has-text('Test Request'):has-text('get /events')").first().click();
      page.locator("button:has-text('Send Request')").first().click();
      assertThat(page.getByText("200 OK")).isVisible();
    }
  }

  @Test
  void exportsSearchResultsAsNdjson() throws IOException {
    console.open("topic/c1/quakes?key=us");
    assertThat(console.rows(EVENTS_TABLE)).hasCount(50);

    Download download = console.page().waitForDownload(() -> console.click("Save as NDJSON"));

    List<String> lines = Files.readAllLines(download.path());
    assertThat(lines).hasSizeGreaterThan(50);
    assertThat(lines).allMatch(line -> Api.parse(line).required("key").asString().equals("us"));
  }

  @Test
  void exportsMultilineValueAsSingleLine() throws IOException, InterruptedException {
    createTopic("indented");
    publish("indented", "\"value\":{\n  \"a\": \"b\\nc\"\n}");
    console.open("topic/c1/indented");

    Download download = console.page().waitForDownload(() -> console.click("Save as NDJSON"));

    assertThat(Files.readAllLines(download.path()))
        .singleElement()
        .satisfies(line ->
            assertThat(Api.parse(line).required("value").required("a").asString())
                .isEqualTo("b\nc"));
  }

  @Test
  void filterExpressionAppliesToSearchAndTail() throws IOException, InterruptedException {
    String events = "[{'value':{'total':5}},{'value':{'total':500}},{'value':{'total':'high'}}]";
    console.createTopic("totals");
    console.post("/events?topic=totals", events, 201);
    console.open("topic/c1/totals");
    console.click("More filters");
    console.field("Filter expression").fill("value.total > 100");

    console.click("Search");

    assertThat(console.text("The filter failed on 1 event")).isVisible();
    console.field("Expand values").check();
    assertThat(console.rows(EVENTS_TABLE)).containsText("\"total\": 500");
    console.field("Follow new events").check();
    assertThat(console.text("Live.")).isVisible();
    console.post("/events?topic=totals", events, 201);
    assertThat(console.rows("New events")).containsText("500");
  }

  @Test
  void timeFilterAcceptsDisplayedTimestampFormat() throws IOException, InterruptedException {
    createTopic("times");
    publish("times", "\"value\":1,\"timestamp\":1767225600000");
    publish("times", "\"value\":2,\"timestamp\":1767225601000");
    console.open("topic/c1/times?utc=true");
    console.text("More filters").click();
    console.field("Since").fill("2026-01-01 00:00:00.500");

    console.click("Search");

    assertThat(console.rows(EVENTS_TABLE)).hasCount(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"2026-01-01 05:30:00.000", "2026-01-01T05:30"})
  void timeFilterDefaultsToDisplayTimeZone(String since) throws IOException, InterruptedException {
    String topic = "zone" + since.length();
    createTopic(topic);
    publish(topic, "\"value\":1,\"timestamp\":1767225599999");
    publish(topic, "\"value\":2,\"timestamp\":1767225600000");
    console.open("topic/c1/" + topic);
    assertThat(console.rows(EVENTS_TABLE)).hasCount(2);
    console.text("More filters").click();
    console.field("Since").fill(since);

    console.click("Search");

    assertThat(console.page().locator("td.time")).hasText(new String[] {"2026-01-01 05:30:00.000"});
  }

  @Test
  void timeRangePresetShowsOnlyRecentEvents() throws IOException, InterruptedException {
    createTopic("lately");
    publish("lately", "\"value\":1,\"timestamp\":" + (System.currentTimeMillis() - 1_200_000));
    publish("lately", "\"value\":2");
    console.open("topic/c1/lately");
    assertThat(console.rows(EVENTS_TABLE)).hasCount(2);

    console.field("Time range").selectOption("15");

    assertThat(console.page().locator("td.value")).hasText(new String[] {"2"});
  }

  @Test
  void eventLinkOpensOnlyEventAtExactOffset() throws IOException, InterruptedException {
    createTopic("linked");
    publish("linked", "\"key\":\"o-77\",\"partition\":1,\"value\":1");
    console.open("topic/c1/linked?key=o-77");
    row("o-77").click();
    console.click("Copy link");
    String link = (String) console.page().evaluate("navigator.clipboard.readText()");

    try (Page otherPage = console.page().context().newPage()) {
      otherPage.navigate(link);

      assertThat(link).contains("/topic/c1/linked?event=1-0.");
      assertThat(otherPage.locator("dialog")).containsText("o-77");
      otherPage.navigate(link.replace("=1-0", "=1-1"));
      assertThat(otherPage.locator("dialog")).containsText("There is no event at this offset.");
    }
  }

  @Test
  void offsetLinkListsEventsFromThatOffset() {
    console.open("topic/c1/quakes?partition=0&offset=600");

    assertThat(console.rows("Events in offset order")).hasCount(50);
    assertThat(console.rows("Events in offset order").first()).containsText("600");
    console.click("Newer events");
    assertThat(console.rows("Events in offset order")).hasCount(93);
  }

  @Test
  void draggingOnChartFiltersByTimeRange() {
    var box = openVolumeChart().boundingBox();
    Page page = console.page();

    page.mouse().move(box.x + box.width / 4, box.y + 20);
    page.mouse().down();
    page.mouse().move(box.x + box.width / 2, box.y + 20);
    page.mouse().up();

    assertFilteredToRange(box.width, 0.25);
  }

  @Test
  void clickingChartBarFiltersByTimeRange() {
    var box = openVolumeChart().boundingBox();

    openVolumeChart().click(new Locator.ClickOptions().setPosition(box.width / 3, 20));

    assertFilteredToRange(box.width, 0.01);
    console.click("Clear");
    assertThat(console.page()).not().hasURL(TIME_RANGE_URL);
  }

  @Test
  void chartIncludesItsLastBar() {
    console.open("topic/c1/quakes?since=2018-02-01T00:00:00Z&until=2018-02-06T00:00:00Z");
    Locator chart = console.page().locator(".u-over").first();

    chart.click(new Locator.ClickOptions().setPosition(chart.boundingBox().width - 2, 20));

    // The last of a hundred bars covers 72 minutes.
    assertThat(console.page()).hasURL(Pattern.compile(".*since=2018-02-05T22(:|%3A)48.*"));
  }

  /** Opens the {@code quakes} topic and returns its chart of event volume over time. */
  private static Locator openVolumeChart() {
    console.open("topic/c1/quakes?utc=true");
    assertThat(console.rows(EVENTS_TABLE)).hasCount(50);
    return console.page().locator(".u-over").first();
  }

  /**
   * Asserts that the URL's time range covers the given fraction of the week of sample data, and
   * contains all displayed events.
   */
  private static void assertFilteredToRange(double widthPixels, double fraction) {
    assertThat(console.page()).hasURL(TIME_RANGE_URL);
    Matcher range = TIME_RANGE_URL.matcher(URLDecoder.decode(console.page().url(), UTF_8));
    assertThat(range.matches()).isTrue();
    Instant since = Instant.parse(range.group(1));
    Instant until = Instant.parse(range.group(2));
    assertThat(Duration.between(since, until).toMinutes() / (7 * 24 * 60.0))
        .isCloseTo(fraction, within(0.01 + 4 / widthPixels));
    assertThat(console.rows(EVENTS_TABLE).first()).isVisible();
    assertThat(console.page().locator("td.time").allTextContents())
        .isNotEmpty()
        .allSatisfy(time ->
            assertThat(Instant.parse(time.replace(' ', 'T') + "Z")).isBetween(since, until));
  }

  @Test
  void togglesBetweenLocalTimeAndUtc() throws IOException, InterruptedException {
    createTopic("timed");
    publish("timed", "\"value\":1,\"timestamp\":1700000000000");
    console.open("topic/c1/timed");
    Locator time = console.page().locator("td.time");
    assertThat(time).hasText("2023-11-15 03:43:20.000"); // browser time is UTC+05:30

    console.field("UTC").check();

    assertThat(time).hasText("2023-11-14 22:13:20.000");
    console.link("Topics").click();
    assertThat(console.field("UTC")).isChecked();
    console.field("UTC").uncheck();
  }

  @Test
  void urlReproducesSearchResults() {
    console.open("topic/c1/quakes");
    console.field("Key").fill("us");
    console.field("Text in the value").fill("Alaska");
    console.click("Search");
    assertThat(console.page()).hasURL(Pattern.compile(".*key=us.*"));
    List<String> values = displayedValues(console.page());

    try (Page otherPage = console.page().context().newPage()) {
      otherPage.navigate(console.page().url());

      assertThat(otherPage.getByLabel("Text in the value")).hasValue("Alaska");
      assertThat(displayedValues(otherPage)).isNotEmpty().isEqualTo(values);
    }
  }

  /** Waits for the search to finish and returns the displayed values. */
  private static List<String> displayedValues(Page page) {
    page.locator("tbody tr").first().waitFor();
    assertThat(page.locator("progress")).hasCount(0);
    return page.locator("tbody tr td.value").allTextContents();
  }
}
