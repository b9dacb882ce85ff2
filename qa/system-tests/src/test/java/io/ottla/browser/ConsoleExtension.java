package io.ottla.browser;

import static org.assertj.core.api.Assertions.assertThat;

import com.deque.html.axecore.playwright.AxeBuilder;
import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.ConsoleMessage;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import io.ottla.driver.Api;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import tools.jackson.databind.JsonNode;

/**
 * A JUnit extension that opens the web console in a browser. Register it as a static field with
 * {@code @RegisterExtension}; all tests of the class use the same page. Not thread-safe.
 *
 * <p>A test fails on any browser error or warning, including script errors, Content Security Policy
 * violations and requests to other servers. Failed requests count as errors unless the test calls
 * {@link #allowFailedRequests}.
 */
final class ConsoleExtension
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {

  /**
   * The browser's time zone, chosen to differ from UTC and from that of a typical build machine.
   */
  private static final String TIME_ZONE = "Asia/Kolkata";

  /**
   * A script that returns the labels that are cut off. A placeholder or option does not overflow
   * its input, so it is measured. Table cells may abbreviate other data than times.
   */
  private static final String CLIPPED_LABELS_SCRIPT =
      """
      () => {
        const canvas = document.createElement('canvas').getContext('2d');
        const all = (selector) => [...document.querySelectorAll(selector)];
        const clippedIn = (input, texts, arrowPixels) => {
          const style = getComputedStyle(input);
          const padding = parseFloat(style.paddingLeft) + parseFloat(style.paddingRight) + arrowPixels;
          canvas.font = style.font;
          return texts.filter((text) => canvas.measureText(text).width > input.clientWidth - padding);
        };
        return [
          ...all('input[placeholder]').flatMap((input) => clippedIn(input, [input.placeholder], 0)),
          ...all('select').flatMap((select) => clippedIn(select, [...select].map(({ text }) => text), 20)),
          ...all('label:not(.visually-hidden), th, dt, td:has(time), .badge, nav a, button:not(td .link)')
            .filter((label) => label.scrollWidth > label.clientWidth + 1)
            .map((label) => label.textContent),
        ];
      }
      """;

  private static final Namespace NAMESPACE = Namespace.create(ConsoleExtension.class);

  private final Supplier<ConsoleServer> serverFactory;
  private final boolean isServerShared;
  private final List<String> browserErrors = new ArrayList<>();
  private final List<String> allowedServers = new ArrayList<>();
  private boolean failedRequestsAllowed;
  private ConsoleServer server;
  private Api api;
  private BrowserContext browserContext;
  private Page page;

  private ConsoleExtension(Supplier<ConsoleServer> serverFactory, boolean isServerShared) {
    this.serverFactory = serverFactory;
    this.isServerShared = isServerShared;
  }

  /**
   * Returns a console for the server that is shared between test classes, with cluster {@code c1}
   * and topic {@code quakes}. Each test must use its own topics and groups, and leave all brokers
   * running.
   */
  static ConsoleExtension ofSharedServer() {
    return new ConsoleExtension(ConsoleServer::startWithQuakes, true);
  }

  /**
   * Returns a console for a dedicated server, which is stopped after the last test of the class.
   */
  static ConsoleExtension of(Supplier<ConsoleServer> serverFactory) {
    return new ConsoleExtension(serverFactory, false);
  }

  @Override
  public void beforeAll(ExtensionContext testContext) {
    PlaywrightAssertions.setDefaultAssertionTimeout(HangTimeout.MILLIS);
    Store store = testContext.getRoot().getStore(NAMESPACE);
    Browser browser =
        store
            .computeIfAbsent(SharedBrowser.class, _ -> SharedBrowser.start(), SharedBrowser.class)
            .browser();
    server =
        isServerShared
            ? store.computeIfAbsent(
                ConsoleServer.class, _ -> serverFactory.get(), ConsoleServer.class)
            : serverFactory.get();
    allowServer(server.url().toString());
    api = new Api(server.url());
    browserContext =
        browser.newContext(
            new Browser.NewContextOptions()
                .setPermissions(List.of("clipboard-read", "clipboard-write"))
                .setTimezoneId(TIME_ZONE)
                .setViewportSize(1400, 900));
    browserContext.setDefaultTimeout(HangTimeout.MILLIS);
    browserContext.onConsoleMessage(this::onConsoleMessage);
    browserContext.onWebError(error -> browserErrors.add(error.error()));
    browserContext.onRequest(request -> {
      if (request.url().startsWith("http")
          && allowedServers.stream().noneMatch(request.url()::startsWith)) {
        browserErrors.add("request to another server: " + request.url());
      }
    });
    page = browserContext.newPage();
    page.navigate(server.url().toString());
  }

  private void onConsoleMessage(ConsoleMessage message) {
    String type = message.type();
    boolean isFailedRequest = message.text().startsWith("Failed to load resource:");
    if ((type.equals("error") || type.equals("warning"))
        && !(isFailedRequest && failedRequestsAllowed)) {
      browserErrors.add(message.text() + " at " + message.location());
    }
  }

  @Override
  public void beforeEach(ExtensionContext testContext) {
    browserErrors.clear();
    failedRequestsAllowed = false;
  }

  /**
   * Saves a screenshot if the test failed, and otherwise asserts that the browser reported no
   * errors.
   */
  @Override
  public void afterEach(ExtensionContext testContext) {
    if (testContext.getExecutionException().isPresent()) {
      String name =
          testContext.getRequiredTestClass().getSimpleName() + "." + testContext.getDisplayName();
      page.screenshot(
          new Page.ScreenshotOptions().setPath(Path.of("target", "failed", name + ".png")));
    } else {
      assertThat(browserErrors).isEmpty();
    }
  }

  @Override
  public void afterAll(ExtensionContext testContext) {
    if (browserContext == null) {
      return; // The server did not start.
    }
    browserContext.close();
    api.close();
    if (!isServerShared) {
      server.close();
    }
  }

  /** Ignores failed HTTP requests, which the browser logs as errors, for the current test. */
  void allowFailedRequests() {
    failedRequestsAllowed = true;
  }

  /** Lets the page send requests to URLs with this prefix. */
  void allowServer(String url) {
    allowedServers.add(url);
  }

  /** Returns an HTTP client that calls the server directly, bypassing the browser. */
  Api api() {
    return api;
  }

  /**
   * Posts JSON that is written with single quotes, bypassing the browser, and checks the status.
   */
  JsonNode post(String path, String json, int status) throws IOException, InterruptedException {
    return api.post(path, Api.parse(json.replace('\'', '"'))).expect(status);
  }

  /** Creates a topic with one partition in the cluster {@code c1}. */
  void createTopic(String name) throws IOException, InterruptedException {
    post("/topic", "{'cluster':'c1','name':'%s','partitions':1}".formatted(name), 201);
  }

  /** Publishes one event, which is written as in {@link #post}, several times. */
  void publish(String topic, int count, String event) throws IOException, InterruptedException {
    String events = String.join(",", Collections.nCopies(count, event));
    post("/events?cluster=c1&topic=" + topic, "[" + events + "]", 201);
  }

  /** Lets the server receive the page's next request to a URL pattern, and drops the response. */
  void loseNextResponse(String url) {
    allowFailedRequests();
    page.route(
        url,
        route -> {
          route.fetch();
          route.abort();
        },
        new Page.RouteOptions().setTimes(1));
  }

  /** Locates the server's plan in a confirmation. */
  Locator plan() {
    return field("Consequences");
  }

  /** Returns an axe-core check of the current page with all rules. */
  AxeBuilder axe() {
    // The default mode opens an extra page per check, which only pages with frames need.
    return new AxeBuilder(page).setLegacyMode(true);
  }

  /**
   * Checks that the current page is accessible, and fits the screen, in light and dark mode and on
   * a phone. Saves a screenshot of each to {@code target/screenshots}.
   */
  void checkAppearance(String name) {
    int width = page.viewportSize().width;
    checkAppearance(name + "-dark", ColorScheme.DARK, width);
    checkAppearance(name + "-400", ColorScheme.LIGHT, 400);
    checkAppearance(name + "-light", ColorScheme.LIGHT, width);
  }

  private void checkAppearance(String name, ColorScheme scheme, int width) {
    page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
    page.setViewportSize(width, page.viewportSize().height);
    page.screenshot(
        new Page.ScreenshotOptions().setPath(Path.of("target", "screenshots", name + ".png")));
    assertThat(axe().analyze().getViolations()).as(name).isEmpty();
    page.waitForFunction("() => document.documentElement.scrollWidth <= innerWidth");
  }

  /** Returns the labels, placeholders and options that are not shown in full. */
  List<?> clippedLabels() {
    return (List<?>) page.evaluate(CLIPPED_LABELS_SCRIPT);
  }

  /** Copies the command of a step on the overview, and returns the content of the clipboard. */
  String copyCommand(String step) {
    page.evaluate("navigator.clipboard.writeText('')");
    page.locator(".steps li:has-text('" + step + "') button").click();
    Supplier<String> clipboard = () -> (String) page.evaluate("navigator.clipboard.readText()");
    page.waitForCondition(() -> !clipboard.get().isEmpty());
    return clipboard.get();
  }

  /** Runs a script that must succeed, and returns its standard output. */
  String runInShell(String script) throws IOException, InterruptedException {
    var builder = new ProcessBuilder("sh", "-ec", script).redirectError(Redirect.DISCARD);
    builder.environment().put("no_proxy", "*");
    Process shell = builder.start();
    try (InputStream output = shell.getInputStream()) {
      String text = new String(output.readAllBytes(), StandardCharsets.UTF_8);
      assertThat(shell.waitFor()).as(script).isZero();
      return text;
    }
  }

  ConsoleServer server() {
    return server;
  }

  Page page() {
    return page;
  }

  /** Navigates to a view by its route, such as {@code topic/c1/orders}. */
  void open(String view) {
    page.navigate(server.url().resolve("/#/" + view).toString());
  }

  void click(String button) {
    button(button).click();
  }

  /** Submits the search box with the given label. */
  void search(String label, String text) {
    Locator box = page.getByRole(AriaRole.SEARCHBOX, new Page.GetByRoleOptions().setName(label));
    box.fill(text);
    box.press("Enter");
  }

  /** Deletes the resource of the current view. A poll may fail before the view closes. */
  void deleteResource(String noun, String name) {
    allowFailedRequests();
    click("Delete this " + noun);
    field("Type " + name + " to confirm").fill(name);
    click("Delete " + noun);
  }

  /** Locates the badge next to the heading of a view. */
  Locator status() {
    return page.locator("h1 + .badge");
  }

  Locator button(String name) {
    return page.getByRole(
        AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  Locator link(String name) {
    return page.getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  /**
   * Waits for a problem, and locates its link. Shows the whole list, in which the problems that
   * other tests have left may come first.
   */
  Locator problem(String startOfSummary) {
    Locator link =
        page.getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName(startOfSummary));
    Locator showMore = page.locator(".problems + button");
    link.or(showMore).first().waitFor();
    // One script, because the button disappears if the list becomes short.
    showMore.evaluateAll("buttons => buttons.forEach(button => button.click())");
    return link;
  }

  Locator field(String label) {
    return page.getByLabel(label, new Page.GetByLabelOptions().setExact(true));
  }

  Locator text(String text) {
    return page.getByText(text);
  }

  /** Locates the value of a summary statistic at the top of a view. */
  Locator stat(String name) {
    return page.locator(".stats dt:text-is('" + name + "') + dd");
  }

  /** Locates the value of an entry in a list of properties. */
  Locator property(String name) {
    return page.locator(".facts dt:text-is('" + name + "') + dd");
  }

  Locator dialog() {
    return page.getByRole(AriaRole.DIALOG);
  }

  /** Locates the body rows of a table. */
  Locator rows(String table) {
    return page.getByRole(AriaRole.TABLE, new Page.GetByRoleOptions().setName(table))
        .locator("tbody tr:not(.space)");
  }
}
