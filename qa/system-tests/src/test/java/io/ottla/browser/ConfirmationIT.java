package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests that a change shows the server's plan first, and does no more than that plan. */
class ConfirmationIT {
  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  private static void createWithEvents(String topic, int count) throws Exception {
    console.createTopic(topic);
    console.publish(topic, count, "{'key':'LAX','timestamp':1000,'value':{'region':'eu'}}");
  }

  private static JsonNode describe(String path) throws Exception {
    return console.api().get(path).expect(200);
  }

  @Test
  void enterInTheSettingsAsksBeforeRetentionDeletesUnreadEvents() throws Exception {
    console.createTopic("unread");
    console.publish("unread", 17, "{'value':1}");
    describe("/events?topic=unread&group=slowest&max_events=1");
    console.open("topic/c1/unread/settings");

    console.field("Retention in hours").fill("0.000001");
    console.field("Retention in hours").press("Enter");

    assertThat(console.plan()).containsText(Pattern.compile("In cluster c1.*17 events.*slowest"));
    assertThat(console.button("Save anyway")).isDisabled();
    console.checkAppearance("confirm-retention");
    console.page().keyboard().press("Escape");
    assertThat(console.field("Retention in hours")).isFocused();
    assertThat(describe("/topic/unread").required("retention_ms").asLong()).isEqualTo(604_800_000);
  }

  @Test
  void deletionCountsWhatArrivedAfterThePageWasLoaded() throws Exception {
    createWithEvents("grown", 1);
    console.open("topic/c1/grown/settings");
    assertThat(console.button("Delete this topic")).isVisible();
    console.publish("grown", 500, "{'value':1}");

    console.click("Delete this topic");

    assertThat(console.plan()).containsText("501 events");
    console.click("Close");
  }

  @Test
  void planOfAQueuesTopicsIsDiscardedWhenTheFormChanges() throws Exception {
    createWithEvents("work", 7);
    createWithEvents("old", 20);
    console.post("/queue", "{'name':'both','topics':['work','old']}", 201);
    console.open("queue/c1/both");
    console.click("Edit");
    console.field("Topics").fill("old");
    console.field("Topics").press("Enter");
    assertThat(console.plan()).containsText("7 unfinished jobs");
    assertThat(console.plan()).isFocused();
    console.checkAppearance("confirm-queue");

    console.field("Topics").fill("work");

    assertThat(console.plan().or(console.button("Save anyway"))).hasCount(0);
    console.click("Save");
    assertThat(console.plan()).containsText("20 unfinished jobs");
    assertThat(describe("/queue/both").required("topics")).hasSize(2);
    console.page().keyboard().press("Tab");
    console.page().keyboard().press("Enter");
    assertThat(console.stat("Backlog")).hasText("7");
  }

  @Test
  void confirmationOfSevenJobsDoesNotCancelTwenty() throws Exception {
    console.allowFailedRequests();
    createWithEvents("piling", 7);
    console.post("/queue", "{'name':'pile','topics':['piling']}", 201);
    console.open("queue/c1/pile/ready");
    console.click("Cancel all");
    assertThat(console.plan()).containsText("7 ");
    console.publish("piling", 13, "{'value':1}");

    console.click("Cancel permanently");

    assertThat(console.dialog()).containsText("Nothing was changed");
    assertThat(console.plan()).containsText("20 ");
    assertThat(describe("/queue/pile").required("cancelled").asInt()).isZero();
    console.checkAppearance("confirm-outdated");
    console.click("Cancel permanently");
    assertThat(console.text("Cancelled 20 jobs.")).isVisible();
  }

  @Test
  void addedTopicStartsWhereTheUserChoosesAndOtherSettingsStay() throws Exception {
    createWithEvents("first", 1);
    createWithEvents("second", 20);
    console.post("/queue", "{'name':'adding','topics':['first'],'max_deliveries':40}", 201);
    console.open("queue/c1/adding");

    console.click("Edit");
    console.field("Topics").fill("first, second");
    console.field("Start the added topics at").selectOption("latest");
    console.field("Order").selectOption("partition");
    console.click("Save");

    assertThat(console.property("Topics")).hasText("first, second");
    assertThat(console.stat("Backlog")).hasText("1");
    assertThat(describe("/queue/adding").required("max_deliveries").asInt()).isEqualTo(40);
  }

  @Test
  void erasureShowsItsMatchesFirst() throws Exception {
    createWithEvents("flights", 3);
    console.open("topic/c1/flights/erasures");
    console.click("Erase a key");

    console.field("Key to erase").fill("LAX ");
    console.click("Count the events");
    assertThat(console.plan()).containsText("No event of flights has");
    console.field("Key to erase").fill("LAX");
    console.click("Count the events");

    assertThat(console.plan()).containsText("3 events");
    console.click("Close");
  }
}
