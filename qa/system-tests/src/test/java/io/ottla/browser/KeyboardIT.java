package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Keyboard;
import com.microsoft.playwright.Locator;
import io.ottla.driver.Api;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that the main console workflows can be completed with the keyboard only. */
class KeyboardIT {
  private static final String EVENTS_TABLE = "Events, newest first";

  /** An element that needs more Tab presses than this counts as unreachable. */
  private static final int MAX_TAB_PRESSES = 60;

  private static final String HAS_FOCUS = "element => element === document.activeElement";

  /**
   * A script that returns the outline width of the focused element, or "nothing" if no element has
   * focus.
   */
  private static final String FOCUS_OUTLINE_WIDTH =
      """
      () => {
        const element = document.activeElement;
        const { outlineStyle, outlineWidth } = getComputedStyle(element);
        return element === document.body ? 'nothing' : outlineStyle === 'none' ? '0px' : outlineWidth;
      }
      """;

  /** A script that checks that the focus is inside the dialog or on the browser's own controls. */
  private static final String IS_FOCUS_TRAPPED =
      "document.activeElement === document.body"
          + " || document.activeElement.closest('dialog') !== null";

  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  private static Keyboard keyboard() {
    return console.page().keyboard();
  }

  /**
   * Presses Tab until the target has focus, asserting at each step that the focus indicator is
   * visible.
   */
  private static void tabTo(Locator target) {
    for (int i = 0; i < MAX_TAB_PRESSES; i++) {
      keyboard().press("Tab");
      assertThat(console.page().evaluate(FOCUS_OUTLINE_WIDTH)).isIn("nothing", "2px");
      if (target.count() == 1 && Boolean.TRUE.equals(target.evaluate(HAS_FOCUS))) {
        return;
      }
    }
    throw new AssertionError("not reachable with the Tab key: " + target);
  }

  private static void activate(Locator target) {
    tabTo(target);
    keyboard().press("Enter");
  }

  @Test
  void createsTopicThenPublishesAndFindsEvent() {
    console.open("");
    console.page().reload();
    activate(console.link("Topics").first());
    assertThat(console.text("Topics").nth(1)).isVisible();
    assertThat(console.link("Topics").first()).isFocused();

    activate(console.button("Create a topic"));
    assertThat(console.field("Name")).isFocused();
    keyboard().type("typed");
    keyboard().press("Enter");
    assertThat(console.page().locator("h1")).hasText("typed");
    assertThat(console.page().locator("h1")).isFocused();

    tabTo(console.field("Key"));
    keyboard().type("k1");
    activate(console.button("Publish"));
    assertThat(console.text("Committed: 1 event")).isVisible();
    activate(console.link("Events"));
    tabTo(console.field("Text in the value"));
    keyboard().type("hello");
    keyboard().press("Enter");
    assertThat(console.rows(EVENTS_TABLE)).hasCount(1);

    Locator openButton = console.page().getByLabel("Open event");
    activate(openButton);
    assertThat(console.dialog()).containsText("k1");
    keyboard().press("Escape");
    assertThat(console.dialog()).hasCount(0);
    assertThat(openButton).isFocused();
  }

  @Test
  void dialogTrapsAndRestoresFocus() throws IOException, InterruptedException {
    console.api().post("/topic", Api.object().put("name", "kept")).expect(201);
    console.api().get("/events?topic=kept&group=keepers").expect(200);
    long consumerId =
        console
            .api()
            .get("/consumer?group=keepers")
            .expect(200)
            .required("consumers")
            .get(0)
            .required("consumer_id")
            .asLong();
    console.api().delete("/consumer/" + consumerId).expect(204);
    console.open("group/c1/keepers");
    Locator resetButton = console.button("Reset offsets");
    assertThat(resetButton).isEnabled();
    activate(resetButton);
    Locator field = console.field("Reset to");
    assertThat(field).isFocused();

    for (int i = 0; i < 10; i++) {
      keyboard().press("Tab");
      assertThat(console.page().evaluate(IS_FOCUS_TRAPPED)).isEqualTo(true);
    }

    activate(console.button("Preview"));
    activate(console.button("Apply reset"));
    assertThat(console.dialog()).hasCount(0);
    assertThat(resetButton).isFocused();
  }

  @Test
  void firstTabStopIsSkipLink() {
    console.open("topics");
    console.page().reload();
    assertThat(console.link("quakes")).isVisible();

    keyboard().press("Tab");
    assertThat(console.link("Skip to the content")).isInViewport();
    keyboard().press("Enter");

    tabTo(console.button("Create a topic"));
    assertThat(console.page()).hasURL(console.server().url() + "/#/topics");
  }

  @Test
  void backClosesAnEventAndStaysInItsTopic() {
    console.open("topics");
    console.link("quakes").click();
    console.rows("Events, newest first").first().click();
    assertThat(console.dialog()).isVisible();

    console.page().goBack();

    assertThat(console.dialog()).hasCount(0);
    assertThat(console.page().locator("h1")).hasText("quakes");
  }

  @Test
  void focusStaysNearARowThatItsActionRemoves() throws IOException, InterruptedException {
    QueuePageIT.createWithDeadLetters(console.api(), "focused", "broken");
    console.open("queue/c1/focused/dead");

    console.button("Redrive").first().press("Enter");

    assertThat(console.rows("Dead jobs")).hasCount(3);
    assertThat(console.page().locator("table[aria-label='Dead jobs'] :focus")).hasCount(1);
  }

  @Test
  void focusStaysOnTheChoiceOfASubjectsVersion() throws IOException, InterruptedException {
    for (String type : List.of("int", "long")) {
      console.post(
          "/registry/c1/subjects/widened/versions", "{'schema':'\\'" + type + "\\''}", 200);
    }
    console.open("schema/c1/widened");

    console.field("Version").press("ArrowUp");

    assertThat(console.page().locator("pre.diff")).hasText("\"int\"");
    assertThat(console.field("Version")).isFocused();
  }
}
