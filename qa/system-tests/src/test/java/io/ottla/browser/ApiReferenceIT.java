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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests {@code /docs}, and saves screenshots to {@code target/screenshots}. The extension fails a
 * test on a request to another host, and on a violation of the Content Security Policy.
 */
class ApiReferenceIT {
  @RegisterExtension
  static final ConsoleExtension console = ConsoleExtension.of(() -> ConsoleServer.start(List.of()));

  private final Page page = console.page();

  @BeforeEach
  void openReference() {
    page.setViewportSize(1400, 900);
    page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.LIGHT));
    page.navigate(console.server().url().resolve("/docs").toString());
    assertThat(page.locator("h1").first()).hasText("Ottla");
  }

  @Test
  void fiveRequestsComeFirstAndCanBeTried() throws IOException, InterruptedException {
    assertThat(page.locator("aside").first())
        .containsText(
            Pattern.compile(
                "five requests.*Create a cluster.*Create a topic.*Publish events.*Read events"
                    + ".*Commit offsets.*Clusters",
                Pattern.DOTALL));
    assertThat(page.locator("body")).containsText("/events?topic=liked");
    assertThat(page.locator("aside").first()).not().containsText("Generate MCP");

    tryExample("Create a cluster", "post /cluster", "201 Created");
    tryExample("Create a topic", "post /topic", "201 Created");
    tryExample("Publish events", "post /events", "201 Created");
    tryExample("Read events", "get /events", "200 OK");
    tryExample("Commit offsets", "post /offset", "200 OK");

    assertThat(
            console.api().get("/offset?consumer_id=1").expect(200).findValuesAsString("committed"))
        .contains("1");
  }

  private void tryExample(String title, String request, String expectedStatus) {
    page.locator("aside").getByText(title).first().click(); // only what is in view is rendered
    page.locator("button:has-text('Test Request'):has-text('" + request + "')").first().click();
    page.waitForResponse(
        response -> response.url().contains(request.substring(request.indexOf('/'))),
        () -> page.locator("button:has-text('Send Request')").first().click());
    assertThat(console.dialog()).containsText(expectedStatus);
    saveScreenshot("docs-" + request.replace(" /", "-"));
    page.keyboard().press("Escape");
    assertThat(console.dialog()).isHidden();
  }

  @Test
  void examplesAreShownForCurlNodeAndPython() {
    Locator body = page.locator("body");
    String url = console.server().url().resolve("/cluster").toString();
    assertThat(body).containsText("curl " + url);

    page.locator("[role=tab]:has-text('Node.js')").click();
    assertThat(body).containsText("('" + url + "'");

    page.locator("[role=tab]:has-text('Python')").click();
    assertThat(body).containsText("import ");
    saveScreenshot("docs-python");
  }

  @Test
  void sharesItsColorsAndTypefaceWithTheConsoleAndLinksToIt() {
    String style =
        "heading => `${getComputedStyle(heading).color} ${getComputedStyle(heading).fontFamily}`";
    Object inReference = page.locator("h1").first().evaluate(style);

    console.link("Console").click();

    assertThat(page.locator("h1")).hasText("Overview");
    assertThat(page.locator("h1").evaluate(style)).isEqualTo(inReference);
  }

  @Test
  void searchLeadsToAnOperation() {
    page.locator("button:has-text('Open Search'):visible").click();
    console.dialog().locator("input").fill("redrive");
    Locator results = console.field("Reference Search Results");
    assertThat(results).containsText("/queue/{name}/redrive");
    saveScreenshot("docs-search");

    results.getByText("/queue/{name}/redrive").first().click();

    assertThat(page).hasURL(Pattern.compile(".*#.*redrive"));
  }

  @Test
  void pageIsAccessibleFollowsTheColorSchemeAndFitsAPhone() {
    assertThat(page.locator("button:has-text('Test Request')").first()).isAttached();
    saveScreenshot("docs-light");
    assertThat(console.axe().analyze().getViolations()).isEmpty();

    page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));
    assertThat(page.locator("body")).containsClass("dark-mode");
    saveScreenshot("docs-dark");

    page.setViewportSize(400, 900);
    assertThat(console.button("Open Menu")).isVisible();
    saveScreenshot("docs-400");
    assertThat(console.axe().analyze().getViolations()).isEmpty();
    assertThat((Integer) page.evaluate("document.documentElement.scrollWidth - innerWidth"))
        .isLessThanOrEqualTo(0);
  }

  private void saveScreenshot(String name) {
    page.screenshot(
        new Page.ScreenshotOptions().setPath(Path.of("target", "screenshots", name + ".png")));
  }
}
