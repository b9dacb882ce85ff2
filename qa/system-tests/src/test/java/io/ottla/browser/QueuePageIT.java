package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.io.IOException;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests managing a queue from the console. */
class QueuePageIT {
  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  static void createWithDeadLetters(Api api, String name, String reason)
      throws IOException, InterruptedException {
    api.post("/queue", Api.object().put("name", name).set("topics", Api.parse("[\"quakes\"]")))
        .expect(201);
    var takeResponse =
        api.post("/queue/" + name + "/take", Api.object().put("max_events", 4)).expect(200);
    api.post(
            "/queue/" + name + "/ack",
            Api.object().put("reason", reason).set("reject", takeResponse.get("lease")))
        .expect(200);
  }

  @Test
  void pausesQueueAndRedeliversOrDiscardsDeadLetters() throws IOException, InterruptedException {
    createWithDeadLetters(console.api(), "steered", "<b>no markup</b>");
    console.open("queues");

    console.click("Pause steered");
    assertThat(console.button("Resume steered")).isVisible();
    console.link("steered").click();
    assertThat(console.status()).hasText("Paused");
    console.link("Dead 4").click();
    // Four jobs, their error, and the problem that names it.
    assertThat(console.text("<b>no markup</b>")).hasCount(6);
    assertThat(console.rows("Errors")).hasCount(1);

    console.button("Redrive").first().click();
    assertThat(console.rows("Dead jobs")).hasCount(3);
    console.button("Discard").first().click();
    console.click("Discard permanently");
    assertThat(console.stat("Dead letters")).hasText("2");
    console.click("Redrive all");
    console.click("Redrive now");
    assertThat(console.text("Redrove 2 dead letters.")).isVisible();
    assertThat(console.text("No dead letters.")).isVisible();
  }

  @Test
  void retriesRunTogetherAndDeadLettersOfOneCauseAreRedriven() throws Exception {
    console.createTopic("charges");
    console.post(
        "/queue", "{'name':'charge','topics':['charges'],'retry_backoff_ms':3600000}", 201);
    for (String reason : List.of("gateway down", "gateway down", "card declined")) {
      console.post("/events?topic=charges", "{'value':1}", 201);
      settleNext("charge", "release", reason);
    }
    console.open("queue/c1/charge");

    assertThat(console.rows("Retrying jobs")).hasCount(3);
    console.click("Run all");
    assertThat(console.plan()).containsText("3 ");
    console.click("Run them now");
    assertThat(console.text("Rescheduled 3 jobs.")).isVisible();
    for (String reason : List.of("gateway down", "gateway down", "card declined")) {
      settleNext("charge", "reject", reason);
    }
    console.link("Dead 3").click();
    assertThat(console.rows("Errors")).hasCount(2);
    console.button("Select these").first().click();
    assertThat(console.rows("Dead jobs")).hasCount(2);
    assertThat(console.axe().analyze().getViolations()).isEmpty();
    console.click("Redrive selected");
    assertThat(console.plan()).containsText("2 dead letters");
    console.click("Redrive now");
    console.click("Show all");

    assertThat(console.rows("Dead jobs")).containsText("card declined");
    assertThat(console.stat("Dead letters")).hasText("1");
  }

  @Test
  void outcomeOfAJobIsFoundByItsId() throws Exception {
    console.createTopic("parcels");
    console.post("/queue", "{'name':'courier','topics':['parcels']}", 201);
    console.post("/events?topic=parcels", "{'id':'delivered','value':1}", 201);
    String lease =
        console.post("/queue/courier/take", "{'wait_ms':20000}", 200).required("lease").asString();
    console.post("/queue/courier/ack", "{'accept':'%s'}".formatted(lease), 200);
    console.post("/events?topic=parcels", "{'id':'recalled','value':2,'delay_ms':3600000}", 201);
    console.post("/queue/courier/cancel", "{'id':'recalled'}", 200);
    console.open("queue/c1/courier/finished");

    console.search("Job id", "delivered");
    assertThat(console.property("Outcome")).hasText("Succeeded");
    console.click("Close");
    console.search("Job id", "recalled");
    assertThat(console.property("Outcome")).hasText("Cancelled");
    console.click("Run again");
    console.click("Resend the event");
    assertThat(console.text("is in the queue again.")).isVisible();
  }

  @Test
  void finishedJobIsFoundThroughItsEvent() throws Exception {
    console.createTopic("letters");
    console.post("/queue", "{'name':'postman','topics':['letters']}", 201);
    console.post("/events?topic=letters", "{'value':1}", 201);
    for (String acknowledgement :
        List.of("{'release':'%s','delay_ms':0,'reason':'nobody home'}", "{'accept':'%s'}")) {
      String lease =
          console
              .post("/queue/postman/take", "{'wait_ms':20000}", 200)
              .required("lease")
              .asString();
      console.post("/queue/postman/ack", acknowledgement.formatted(lease), 200);
    }
    console.open("queue/c1/postman");

    console.link("Finished").click();
    console.link("Events of letters").click();
    console.rows("Events, newest first").click();
    console.link("postman").click();

    assertThat(console.field("History")).containsText("nobody home");
    assertThat(console.field("History")).containsText("Attempt 2 succeeded");
    console.click("Close");
  }

  @Test
  void selectingAnErrorDisclosesTheLongerErrorsThatContainIt() throws Exception {
    console.createTopic("refunds");
    console.post("/queue", "{'name':'refund','topics':['refunds']}", 201);
    for (String reason : List.of("timeout", "timeout", "timeout after the payment")) {
      console.post("/events?topic=refunds", "{'value':1}", 201);
      settleNext("refund", "reject", reason);
    }
    console.open("queue/c1/refund/dead?key=other");

    console.button("Select these").first().click();
    assertThat(console.text("includes 1 dead letter with a longer error")).isVisible();

    assertThat(console.rows("Dead jobs")).hasCount(3);
    console.click("Discard selected");
    assertThat(console.plan()).containsText("3 dead letters");
    console.click("Discard permanently");
    assertThat(console.text("Discarded 3 dead letters.")).isVisible();
  }

  private void settleNext(String queue, String type, String reason) throws Exception {
    String path = "/queue/" + queue;
    String lease =
        console.post(path + "/take", "{'wait_ms':20000}", 200).required("lease").asString();
    console.post(path + "/ack", "{'%s':'%s','reason':'%s'}".formatted(type, lease, reason), 200);
  }

  @Test
  void filterThatRemovesJobsIsSavedOnlyAfterAWarning() throws Exception {
    console.allowFailedRequests();
    console.createTopic("sales");
    console.post("/queue", "{'name':'large','topics':['sales'],'filter':'value.total > 5'}", 201);
    console.post("/events?topic=sales", "[{'value':{'total':9}},{'value':{'total':'9'}}]", 201);
    console.post("/queue/large/take", "{'max_events':1,'wait_ms':20000}", 200);
    console.open("queue/c1/large");

    assertThat(console.stat("Filter errors")).hasText("1");
    console.link("Settings").click();
    assertThat(console.axe().analyze().getViolations()).isEmpty();
    console.click("Edit");
    console.field("Filter").fill("value.total > 50");
    console.click("Save");
    assertThat(console.plan()).containsText("1 unfinished job");
    console.click("Save anyway");

    assertThat(console.text("The settings were saved.")).isVisible();
  }

  @Test
  void eventsThatAMisspelledFilterSkippedAreResent() throws Exception {
    console.createTopic("purchases");
    console.post("/queue", "{'name':'big','topics':['purchases'],'filter':'value.totl > 5'}", 201);
    console.post("/events?topic=purchases", "{'value':{'total':9}}", 201);
    // Once a later event is delivered, the old filter has certainly skipped the first.
    console.post("/events?topic=purchases", "{'value':{'total':9,'totl':9}}", 201);
    JsonNode lease = console.post("/queue/big/take", "{'wait_ms':50000}", 200).get("lease");
    console.post("/queue/big/ack", "{'accept':" + lease + "}", 200);
    console.open("queue/c1/big/settings");
    console.click("Edit");
    console.field("Filter").fill("value.total > 5");
    console.click("Save");
    assertThat(console.text("The settings were saved.")).isVisible();

    console.click("Resend a time range");
    console.field("Since").fill("2020-01-01T00:00");
    console.field("Skipped by").fill("value.totl > 5");
    console.click("Count the events");
    console.click("Resend events");

    assertThat(console.text("1 event will be sent again.")).isVisible();
    assertThat(console.stat("Backlog")).hasText("1");
  }

  @Test
  void limitsAreEditedAndExplainWhyJobsWait() throws Exception {
    console.createTopic("imports");
    console.post("/queue", "{'name':'importer','topics':['imports']}", 201);
    console.open("queue/c1/importer");
    console.click("Edit");
    console.text("Advanced settings").click();
    console.field("Rate limit").fill("1/3600");
    console.field("Priorities").fill("imports=2");
    console.field("Fair turns").selectOption("true");
    console.field("Maximum per key").fill("3");
    console.click("Save");
    assertThat(console.text("By key, up to 3 in flight")).isVisible();

    String events = "{'key':'acme','value':1},".repeat(20) + "{'key':'ada','value':2}";
    console.post("/events?topic=imports", "[" + events + "]", 201);
    console.post("/queue/importer/take", "{'wait_ms':50000}", 200);

    assertThat(console.text("Due jobs wait for the rate limit of 1 job in 1 hour.")).isVisible();
    assertThat(console.text("Keys with the most blocked events")).isVisible();
    console.post("/queue/importer/ack", "{'hold_ms':3600000}", 200);
    assertThat(console.text("A worker holds the queue until")).isVisible();
    console.checkAppearance("queue-limited");
    console.click("End the hold");
    assertThat(console.text("Due jobs wait for the rate limit")).isVisible();
  }

  @Test
  void createsEditsAndDeletesAQueue() throws Exception {
    console.allowFailedRequests();
    console.open("queues");
    console.click("Create a queue");
    console.field("Name").fill("strong");
    console.field("Topics").fill("quakes");
    console.field("Order").selectOption("key");
    console.field("Filter").fill("value.mag >");
    console.click("Create");
    assertThat(console.field("Filter")).hasAttribute("aria-invalid", "true");
    assertThat(console.dialog()).containsText("column");
    console.field("Filter").fill("value.mag > 5");
    console.click("Create");

    console.click("Edit");
    assertThat(console.field("Filter")).hasValue("value.mag > 5");
    console.field("Filter").clear();
    console.text("Advanced settings").click();
    console.field("Time limit in seconds").fill("90");
    console.click("Save");

    assertThat(console.text("The settings were saved.")).isVisible();
    JsonNode queue = console.api().get("/queue/strong").expect(200);
    assertThat(queue.required("order").asString()).isEqualTo("key");
    assertThat(queue.required("filter").isNull()).isTrue();
    assertThat(queue.required("time_limit_ms").asInt()).isEqualTo(90_000);
    console.link("Settings").click();
    console.click("Delete this queue");
    assertThat(console.plan()).containsText("unfinished jobs of strong");
    console.api().get("/queue/strong").expect(200);
    console.field("Type strong to confirm").fill("strong");
    console.click("Delete queue");
    assertThat(console.button("Create a queue")).isVisible();
    console.api().get("/queue/strong").expect(404);
  }

  @Test
  void scheduledJobIsRescheduledRunAndCancelled() throws Exception {
    console.createTopic("reminders");
    console.post("/queue", "{'name':'remind','topics':['reminders']}", 201);
    console.post("/events?topic=reminders", "{'id':'trial-7','value':1,'delay_ms':259200000}", 201);
    console.open("topic/c1/reminders/settings");
    console.click("Delete this topic");
    assertThat(console.plan()).containsText("1 unfinished job of remind");
    console.open("queue/c1/remind/scheduled?utc=true");
    assertThat(console.rows("Scheduled jobs")).containsText("in 3 days");
    LocalDate day = LocalDate.now(ZoneOffset.UTC).plusDays(2);

    console.click("Reschedule");
    console.field("Due time").fill(day + "T08:30");
    console.click("Save");
    assertThat(console.text("trial-7 is due at " + day + " 08:30:00.")).isVisible();
    console.click("Run now");
    console.click("Run");
    assertThat(console.text("Nothing is scheduled")).isVisible();
    assertThat(console.link("Ready 1")).isVisible();
    console.search("Job id", "trial-7");
    console.click("Cancel job");
    console.click("Cancel permanently");

    assertThat(console.field("History").locator("strong"))
        .hasText(new String[] {"Published", "Rescheduled", "Rescheduled", "Cancelled"});
  }

  @Test
  void retryingQueueIsFoundFromTheOverviewAndItsBlockedKeyIsCleared() throws Exception {
    console.createTopic("syncs");
    console.post(
        "/queue",
        "{'name':'sync','topics':['syncs'],'order':'key','retry_backoff_ms':3600000}",
        201);
    console.post("/events?topic=syncs", "[{'key':'acme','value':1},{'key':'acme','value':2}]", 201);
    String lease =
        console.post("/queue/sync/take", "{'wait_ms':20000}", 200).required("lease").asString();
    console.post("/queue/sync/ack", "{'release':'%s','reason':'revoked'}".formatted(lease), 200);
    console.open("topics?find=syncs");
    assertThat(console.rows("Topics").locator("[data-label=lag]")).hasText("2");
    console.open("topic/c1/syncs/readers");
    assertThat(console.rows("Queues")).containsText("Retrying");
    console.open("");

    console.problem("Queue \"sync\" has 1 retrying job").click();
    console.link("Blocked 1").click();
    console.rows("Blocked keys").getByText("syncs 0 / 0").click();
    assertThat(console.field("History")).containsText("revoked");
    console.click("Close");
    console.click("Clear key");
    console.click("Move to dead letters");

    assertThat(console.stat("Dead letters")).hasText("2");
  }
}
