package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests common console workflows on a server that starts without a cluster. */
class EverydayTasksIT {
  @RegisterExtension
  static final ConsoleExtension console = ConsoleExtension.of(() -> ConsoleServer.start(List.of()));

  /** Creates a topic and imports five events with old timestamps into each partition. */
  @BeforeAll
  static void createFirstTopic() throws IOException, InterruptedException {
    assertThat(console.text("No clusters yet.")).isVisible();
    console.click("Create a topic");
    console.field("Name").fill("orders");
    console.field("Partitions").fill("3");
    console.click("Create");
    assertThat(console.button("Publish")).isVisible();
    for (int i = 0; i < 15; i++) {
      var event = Api.object().put("topic", "orders").put("partition", i % 3).put("value", i);
      console
          .api()
          .post("/events", event.put("timestamp", System.currentTimeMillis() - 3_600_000))
          .expect(201);
    }
  }

  private static void commitOffsets(String group, int offset)
      throws IOException, InterruptedException {
    var request = Api.object().put("group", group).put("topic", "orders");
    for (int partition = 0; partition < 3; partition++) {
      request
          .withArrayProperty("offsets")
          .addObject()
          .put("partition", partition)
          .put("offset", offset);
    }
    console.api().post("/offset", request).expect(200);
  }

  private static List<String> committedOffsets(String group)
      throws IOException, InterruptedException {
    return console.api().get("/offset?group=" + group).expect(200).findValuesAsString("committed");
  }

  @Test
  void overviewShowsClusterDurability() {
    console.open("");

    assertThat(console.text("survives a process crash, but not the loss of the disk"))
        .isInViewport();
    assertThat(console.rows("Busiest topics")).containsText("orders");
  }

  @Test
  void navigatesFromOverviewToLaggingMember() throws IOException, InterruptedException {
    commitOffsets("abandoned", 0);
    commitOffsets("warehouse", 3);
    String pollPath = "/events?topic=orders&group=warehouse&client_id=";
    console.api().get(pollPath + "gone&session_timeout_ms=1000").expect(200);
    console.api().get(pollPath + "packer&session_timeout_ms=600000").expect(200);
    console.open("");

    assertThat(console.stat("Lag of active groups")).hasText("6 events");
    assertThat(console.link("Consumer group \"warehouse\" is lagging by ")).hasCount(0);
    console.link("orders").click();
    console.page().locator(".tabs").getByText("Readers").click();
    assertThat(console.rows("Groups")).containsText(new String[] {"warehouse", "abandoned"});
    console.link("warehouse").click();
    assertThat(console.rows("Members")).hasCount(1);
    assertThat(console.rows("Members").locator("td"))
        .containsText(new String[] {"packer", "127.0.0.1", "Active", "orders 0, 1, 2", "6", "ago"});
    console.field("Show 1 inactive member").check();
    assertThat(console.rows("Members")).containsText(new String[] {"packer", "gone"});
  }

  @Test
  void skippingEventAdvancesOnePartitionByOne() throws IOException, InterruptedException {
    commitOffsets("webhook", 2);
    console.open("group/main/webhook");
    console.link("Open the next event of orders/1").click();
    console.button("Skip for a group…").press("Enter");
    assertThat(console.plan()).containsText("Group webhook would skip 1 event.");
    console.checkAppearance("confirm-skip");

    for (String key : List.of("Tab", "Tab", "Tab", "Enter")) {
      console.page().keyboard().press(key);
    }

    assertThat(console.text("Skipped 1 event.")).isVisible();
    assertThat(committedOffsets("webhook")).containsExactly("2", "3", "2");
  }

  @ParameterizedTest
  @CsvSource({"4, would also skip up to 2 earlier events", "1, is already past this event"})
  void onlyNextEventOfGroupCanBeSkipped(int offset, String reason)
      throws IOException, InterruptedException {
    commitOffsets("careful", 2);
    console.open("topic/main/orders?event=0-" + offset);
    assertThat(console.dialog().locator("h2").first()).containsText("offset " + offset);
    console.click("Skip for a group…");

    console.field("Group").selectOption("careful");

    assertThat(console.dialog()).containsText(reason);
    assertThat(console.button("Skip this event")).isDisabled();
  }

  @Test
  void offsetShiftRequiresPartitionAndLeavesOthersUnchanged()
      throws IOException, InterruptedException {
    commitOffsets("shifted", 2);
    console.open("group/main/shifted");
    console.click("Reset offsets");
    console.field("Reset to").selectOption("shift");
    console.field("Number of events").fill("1");
    assertThat(console.button("Preview")).isDisabled();
    console.field("Partition").selectOption("2");
    console.click("Preview");
    assertThat(console.dialog()).containsText("would skip 1 event");
    console.field("New offset of partition 2").fill("4");
    assertThat(console.dialog()).containsText("would skip 2 events");

    console.click("Apply reset");

    assertThat(console.dialog()).hasCount(0);
    assertThat(committedOffsets("shifted")).containsExactly("2", "2", "4");
  }

  @Test
  void rejectsResetWhenOffsetsChangedSincePreview() throws IOException, InterruptedException {
    commitOffsets("raced", 4);
    console.open("group/main/raced");
    console.click("Reset offsets");
    console.field("Reset to").selectOption("latest");
    console.click("Preview");
    assertThat(console.dialog()).containsText("would skip 3 events");
    commitOffsets("raced", 1);

    console.click("Apply reset");

    assertThat(console.dialog()).containsText("Nothing was changed.");
    assertThat(committedOffsets("raced")).containsOnly("1");
  }
}
