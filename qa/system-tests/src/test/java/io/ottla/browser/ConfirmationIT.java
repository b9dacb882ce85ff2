package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.microsoft.playwright.APIResponse;
import com.microsoft.playwright.Route;
import io.ottla.driver.Api;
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

  /** Creates a queue whose jobs will outgrow a plan, so that the server rejects a confirmation. */
  private static void createGrowingQueue(String queue, String topic, int jobs) throws Exception {
    console.allowFailedRequests();
    createWithEvents(topic, jobs);
    console.post("/queue", "{'name':'%s','topics':['%s']}".formatted(queue, topic), 201);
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
    createGrowingQueue("pile", "piling", 7);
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

  /** Presses Tab some times, and then the button that has the focus, which must have this label. */
  private static void pressAfterTabs(int tabs, String button) {
    for (int i = 0; i < tabs; i++) {
      console.page().keyboard().press("Tab");
    }
    assertThat(console.button(button)).isFocused();
    console.page().keyboard().press("Enter");
  }

  private static void assertOutgrown(String count) {
    assertThat(console.plan()).containsText(count);
    assertThat(console.dialog()).containsText("Nothing was changed");
    assertThat(console.plan()).isFocused();
  }

  @Test
  void jobsOfAQueueThatKeepsGrowingCanBeCancelledWithTheKeyboard() throws Exception {
    createGrowingQueue("flooded", "flood", 7);
    console.open("queue/c1/flooded/ready");
    console.button("Cancel all").press("Enter");
    assertThat(console.plan()).containsText("7 jobs");
    console.publish("flood", 3, "{'value':1}");
    pressAfterTabs(2, "Cancel permanently");
    assertOutgrown("10 jobs");
    console.publish("flood", 3, "{'value':1}");
    pressAfterTabs(1, "Cancel permanently");
    assertOutgrown("13 jobs");
    assertThat(describe("/queue/flooded").required("cancelled").asInt()).isZero();
    console.publish("flood", 1000, "{'value':1}");

    pressAfterTabs(2, "Cancel permanently, even if they grow");

    assertThat(console.text("Cancelled 1,013 jobs.")).isVisible();
  }

  @Test
  void confirmedCancellationLeavesTheJobsThatArriveBetweenItsPages() throws Exception {
    createWithEvents("paged", 1000);
    console.publish("paged", 200, "{'value':1}");
    console.post("/queue", "{'name':'pages','topics':['paged']}", 201);
    console.open("queue/c1/pages/ready");
    console.click("Cancel all");
    assertThat(console.plan()).containsText("1200 jobs");
    console
        .page()
        .route(
            "**/queue/pages/cancel",
            route -> {
              APIResponse response = route.fetch();
              assertDoesNotThrow(() -> console.publish("paged", 500, "{'value':1}"));
              route.fulfill(new Route.FulfillOptions().setResponse(response));
            });

    console.click("Cancel permanently");

    assertThat(console.text("Cancelled 1,200 jobs.")).isVisible();
  }

  @Test
  void filterOfAGrowingQueueCanBeSavedWithoutABound() throws Exception {
    createGrowingQueue("regional", "regions", 8);
    console.open("queue/c1/regional");
    console.click("Edit");
    console.field("Filter").fill("value.region == 'EU'");
    pressAfterTabs(3, "Save");
    assertThat(console.plan()).containsText("8 unfinished jobs");
    console.publish("regions", 1, "{'value':{'region':'us'}}");
    pressAfterTabs(1, "Save anyway");
    assertOutgrown("9 unfinished jobs");
    console.checkAppearance("confirm-outgrown-filter");
    console.publish("regions", 1, "{'value':{'region':'us'}}");

    pressAfterTabs(2, "Save anyway, even if they grow");

    assertThat(console.text("The settings were saved.")).isVisible();
    assertThat(console.stat("Backlog")).hasText("0");
  }

  @Test
  void keyWhoseJobsKeepGrowingCanBeErased() throws Exception {
    createGrowingQueue("busy-key", "busy-key", 3);
    console.open("topic/c1/busy-key/erasures");
    console.click("Erase a key");
    console.field("Key to erase").fill("LAX");
    console.field("Key to erase").press("Enter");

    confirmWhileGrowing("busy-key", "Erase events");

    assertThat(console.rows("Erasures")).containsText("Completed");
    assertThat(describe("/queue/busy-key").required("cancelled").asInt()).isEqualTo(5);
  }

  @Test
  void eventsWhoseJobsKeepGrowingCanBeDeleted() throws Exception {
    createGrowingQueue("busy-topic", "busy-topic", 3);
    console.open("topic/c1/busy-topic/settings");
    console.click("Delete events");

    confirmWhileGrowing("busy-topic", "Delete these events");

    assertThat(console.text("The events of busy-topic were deleted.")).isVisible();
    assertThat(describe("/topic/busy-topic").findValue("start_offset").asInt()).isEqualTo(5);
  }

  /** Types the name as it is pasted, with spaces, and adds a job before each of two attempts. */
  private static void confirmWhileGrowing(String topic, String button) throws Exception {
    assertThat(console.plan()).containsText("3 unfinished jobs");
    console.field("Type " + topic + " to confirm").fill(" " + topic + " ");
    console.publish(topic, 1, "{'key':'LAX','value':1}");
    pressAfterTabs(1, button);
    assertOutgrown("4 unfinished jobs");
    console.checkAppearance("confirm-outgrown-" + topic);
    console.publish(topic, 1, "{'key':'LAX','value':1}");
    pressAfterTabs(3, button + ", even if they grow");
  }

  @Test
  void redriveDoesNotCountWhatTheFilterRemoves() throws Exception {
    createWithEvents("mixed", 3);
    console.publish("mixed", 4, "{'value':{'region':'us'}}");
    console.post("/queue", "{'name':'mixed','topics':['mixed']}", 201);
    JsonNode lease =
        console.post("/queue/mixed/take", "{'max_events':7,'wait_ms':20000}", 200).get("lease");
    console.post("/queue/mixed/ack", "{'reject':%s}".formatted(lease), 200);
    console
        .api()
        .patch("/queue/mixed", Api.object().put("filter", "value.region == 'us'"))
        .expect(200);
    console.open("queue/c1/mixed/dead");

    console.click("Redrive all");
    assertThat(console.plan()).containsText("3 dead letters would be removed");
    console.click("Redrive now");

    assertThat(console.text("Redrove 4 dead letters. The filter removed 3 dead letters"))
        .isVisible();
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
