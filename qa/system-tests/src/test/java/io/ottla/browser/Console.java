package io.ottla.browser;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import io.ottla.testkit.Api;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;

/**
 * A console that is open in a browser. As a static field with {@code @RegisterExtension}, the tests
 * of a class share it. A test fails if the browser complains about anything: an error of a script,
 * a breach of the page's security policy, a request to another server, or a refused request that
 * the test does not {@link #expectRefusals expect}. One owner at a time.
 */
final class Console
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  /** The time in which a view shows what it should, also on a busy machine. */
  private static final double PATIENCE_MS = 20_000;

  /** The zone of the browser, which is neither UTC nor that of a usual machine. */
  private static final String ZONE = "Asia/Kolkata";

  private static final Namespace SHARED = Namespace.create(Console.class);

  private final Supplier<Served> start;
  private final boolean isServerShared;
  private final List<String> complaints = new ArrayList<>();
  private boolean expectsRefusals;
  private Served served;
  private Api api;
  private BrowserContext context;
  private Page page;

  private Console(Supplier<Served> start, boolean isServerShared) {
    this.start = start;
    this.isServerShared = isServerShared;
  }

  /**
   * The console of a server that several classes share. It has the cluster {@code c1} and the topic
   * {@code quakes}. Each test has topics and groups of its own, and leaves the brokers running.
   */
  static Console ofSharedServer() {
    return new Console(Served::withQuakes, true);
  }

  /** The console of a server of its own, which ends after the last test of the class. */
  static Console of(Supplier<Served> start) {
    return new Console(start, false);
  }

  @Override
  public void beforeAll(ExtensionContext test) {
    PlaywrightAssertions.setDefaultAssertionTimeout(PATIENCE_MS);
    Store store = test.getRoot().getStore(SHARED);
    Browser browser =
        store.computeIfAbsent(Browsers.class, _ -> Browsers.start(), Browsers.class).browser();
    served =
        isServerShared
            ? store.computeIfAbsent(Served.class, _ -> start.get(), Served.class)
            : start.get();
    api = new Api(served.url());
    context =
        browser.newContext(
            new Browser.NewContextOptions()
                .setPermissions(List.of("clipboard-read", "clipboard-write"))
                .setTimezoneId(ZONE)
                .setViewportSize(1400, 900));
    context.onConsoleMessage(message -> note(message.type(), message.text()));
    context.onWebError(error -> complaints.add(error.error()));
    context.onRequest(
        request -> {
          if (request.url().startsWith("http") && !request.url().startsWith(served.url() + "")) {
            complaints.add("asked another server: " + request.url());
          }
        });
    page = context.newPage();
    page.navigate(served.url().toString());
  }

  private void note(String type, String text) {
    boolean isRefusal = text.startsWith("Failed to load resource:");
    if ((type.equals("error") || type.equals("warning")) && !(isRefusal && expectsRefusals)) {
      complaints.add(text);
    }
  }

  @Override
  public void beforeEach(ExtensionContext test) {
    complaints.clear();
    expectsRefusals = false;
  }

  /** Checks that the browser has not complained. A picture of the last view shows a failure. */
  @Override
  public void afterEach(ExtensionContext test) {
    if (test.getExecutionException().isPresent()) {
      String name = test.getRequiredTestClass().getSimpleName() + "." + test.getDisplayName();
      page.screenshot(
          new Page.ScreenshotOptions().setPath(Path.of("target", "failed", name + ".png")));
    } else {
      assertThat(complaints).isEmpty();
    }
  }

  @Override
  public void afterAll(ExtensionContext test) {
    context.close();
    api.close();
    if (!isServerShared) {
      served.close();
    }
  }

  /** Lets the server refuse requests of this test, which the browser would report as errors. */
  void expectRefusals() {
    expectsRefusals = true;
  }

  /** The server, asked without the browser. */
  Api api() {
    return api;
  }

  Served served() {
    return served;
  }

  Page page() {
    return page;
  }

  /** Shows a view by its address, such as {@code topic/c1/orders}. */
  void open(String view) {
    page.navigate(served.url().resolve("/#/" + view).toString());
  }

  void click(String button) {
    button(button).click();
  }

  Locator button(String name) {
    return page.getByRole(
        AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  Locator link(String name) {
    return page.getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  Locator field(String label) {
    return page.getByLabel(label, new Page.GetByLabelOptions().setExact(true));
  }

  Locator text(String text) {
    return page.getByText(text);
  }

  /** The value of one of the main numbers at the top of a view. */
  Locator stat(String name) {
    return page.locator(".stats dt:text-is('" + name + "') + dd");
  }

  Locator dialog() {
    return page.getByRole(AriaRole.DIALOG);
  }

  /** The rows of a table, without its heading. */
  Locator rows(String table) {
    return page.getByRole(AriaRole.TABLE, new Page.GetByRoleOptions().setName(table))
        .locator("tbody tr:not(.space)");
  }
}
