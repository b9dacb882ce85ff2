package io.ottla.browser;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserType.LaunchOptions;
import com.microsoft.playwright.Playwright;
import io.ottla.testkit.Chromium;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The browser shared by all tests, and its Playwright driver. Not thread-safe. */
record SharedBrowser(Playwright playwright, Browser browser) implements AutoCloseable {
  /** Starts the locally installed Chromium or Chrome. Never downloads a browser. */
  static SharedBrowser start() {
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
    return new SharedBrowser(playwright, browser);
  }

  @Override
  public void close() {
    browser.close();
    playwright.close();
  }
}
