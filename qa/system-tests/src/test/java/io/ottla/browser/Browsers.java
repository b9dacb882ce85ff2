package io.ottla.browser;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserType.LaunchOptions;
import com.microsoft.playwright.Playwright;
import io.ottla.testkit.Chromium;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The browser of all tests, with the driver that steers it. One owner at a time. */
record Browsers(Playwright playwright, Browser browser) implements AutoCloseable {
  /** Starts the browser that is on the machine; none is downloaded. */
  static Browsers start() {
    Playwright playwright =
        Playwright.create(
            new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
    Path chromium =
        Chromium.find()
            .orElseThrow(() -> new IllegalStateException("no Chromium or Chrome on the PATH"));
    Browser browser =
        playwright
            .chromium()
            .launch(
                new LaunchOptions()
                    .setExecutablePath(chromium)
                    .setArgs(List.of("--no-sandbox", "--disable-gpu")));
    return new Browsers(playwright, browser);
  }

  @Override
  public void close() {
    browser.close();
    playwright.close();
  }
}
