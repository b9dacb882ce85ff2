package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Keyboard;
import com.microsoft.playwright.Locator;
import io.ottla.testkit.Api;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The main tasks, done with nothing but the keys of a keyboard. */
class KeyboardIT {
  private static final String EVENTS = "Events, newest first";

  /** After so many steps, whoever looks for something has given up. */
  private static final int MOST_STEPS = 60;

  private static final String HAS_FOCUS = "element => element === document.activeElement";

  /** What has the focus: nothing, or the width of its outline. */
  private static final String OUTLINE =
      """
      () => {
        const element = document.activeElement;
        const { outlineStyle, outlineWidth } = getComputedStyle(element);
        return element === document.body ? 'nothing' : outlineStyle === 'none' ? '0px' : outlineWidth;
      }
      """;

  /** Whether the focus is in the dialog, or with the browser's own buttons. */
  private static final String IS_KEPT =
      "document.activeElement === document.body"
          + " || document.activeElement.closest('dialog') !== null";

  @RegisterExtension static final Console console = Console.ofSharedServer();

  private static Keyboard keys() {
    return console.page().keyboard();
  }

  /** Goes to something with the tabulator. The focus can be seen at each step. */
  private static void goTo(Locator wanted) {
    for (int i = 0; i < MOST_STEPS; i++) {
      keys().press("Tab");
      assertThat(console.page().evaluate(OUTLINE)).isIn("nothing", "2px");
      if (wanted.count() == 1 && Boolean.TRUE.equals(wanted.evaluate(HAS_FOCUS))) {
        return;
      }
    }
    throw new AssertionError("no key leads to " + wanted);
  }

  private static void press(Locator wanted) {
    goTo(wanted);
    keys().press("Enter");
  }

  @Test
  void aTopicIsCreatedAnEventPublishedAndFound() {
    console.open("");
    console.page().reload();
    press(console.link("Topics").first());
    assertThat(console.text("Topics").nth(1)).isVisible();
    assertThat(console.link("Topics").first()).isFocused();

    press(console.button("Create a topic"));
    assertThat(console.field("Name")).isFocused();
    keys().type("typed");
    keys().press("Enter");
    assertThat(console.page().locator("h1")).hasText("typed");
    assertThat(console.page().locator("h1")).isFocused();

    goTo(console.field("Key"));
    keys().type("k1");
    press(console.button("Publish"));
    assertThat(console.text("Committed: 1 event")).isVisible();
    press(console.link("Events"));
    goTo(console.field("Text in the value"));
    keys().type("hello");
    keys().press("Enter");
    assertThat(console.rows(EVENTS)).hasCount(1);

    Locator offset = console.page().getByLabel("Open event");
    press(offset);
    assertThat(console.dialog()).containsText("k1");
    keys().press("Escape");
    assertThat(console.dialog()).hasCount(0);
    assertThat(offset).isFocused();
  }

  @Test
  void aDialogKeepsTheFocusAndGivesItBack() throws IOException, InterruptedException {
    console.api().post("/topic", Api.object().put("name", "kept")).expect(201);
    console.api().get("/events?topic=kept&group=keepers").expect(200);
    long consumer =
        console
            .api()
            .get("/consumer?group=keepers")
            .expect(200)
            .required("consumers")
            .get(0)
            .required("consumer_id")
            .asLong();
    console.api().delete("/consumer/" + consumer).expect(204);
    console.open("group/c1/keepers");
    Locator reset = console.button("Reset offsets");
    assertThat(reset).isEnabled();
    press(reset);
    Locator field = console.field("Reset to");
    assertThat(field).isFocused();

    for (int i = 0; i < 10; i++) {
      keys().press("Tab");
      assertThat(console.page().evaluate(IS_KEPT)).isEqualTo(true);
    }

    press(console.button("Preview"));
    press(console.button("Apply reset"));
    assertThat(console.dialog()).hasCount(0);
    assertThat(reset).isFocused();
  }

  @Test
  void theFirstKeyLeadsPastTheLinksAtTheTop() {
    console.open("topics");
    console.page().reload();
    assertThat(console.link("quakes")).isVisible();

    keys().press("Tab");
    assertThat(console.link("Skip to the content")).isInViewport();
    keys().press("Enter");

    goTo(console.button("Create a topic"));
    assertThat(console.page()).hasURL(console.served().url() + "/#/topics");
  }
}
