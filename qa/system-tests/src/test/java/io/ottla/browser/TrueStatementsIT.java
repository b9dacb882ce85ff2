package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests that pages state only what is so. */
class TrueStatementsIT {
  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  @Test
  void resumedTailShowsTheNewestEventsOfAllPartitionsAndSaysSo() throws Exception {
    console.post("/topic", "{'name':'paused-tail','partitions':3}", 201);
    console.open("topic/c1/paused-tail?tail=true");
    assertThat(console.text("Live.")).isVisible();
    console.click("Pause");
    List<String> events =
        IntStream.range(0, 999)
            .mapToObj(
                i -> "{'partition':%d,'timestamp':%d,'value':%d}".formatted(2 - i % 3, 1000 + i, i))
            .toList();
    console.post("/events?topic=paused-tail", events.toString(), 201);

    console.click("Resume");

    assertThat(console.text("999 events received")).containsText("Only the newest 300 are shown.");
    Locator values = console.rows("New events").locator(".value");
    assertThat(values.first()).hasText("998");
    assertThat(values.last()).hasText("699");
  }

  @Test
  void tailOfADeletedTopicStops() throws Exception {
    console.allowFailedRequests();
    console.createTopic("short-lived");
    console.open("topic/c1/short-lived?tail=true");
    assertThat(console.text("Live.")).isVisible();

    console.api().delete("/topic/short-lived").expect(204);

    assertThat(console.text("Stopped.")).isVisible();
  }

  @Test
  void repeatedSearchFindsWhatWasPublishedMeanwhile() throws Exception {
    console.createTopic("searched-twice");
    console.open("topic/c1/searched-twice?text=late");
    assertThat(console.text("No events.")).isVisible();
    console.publish("searched-twice", 1, "{'value':'late'}");

    console.click("Search");

    assertThat(console.rows("Events, newest first")).hasCount(1);
  }

  @Test
  void linkDoesNotOpenAnotherEventAfterItsTopicWasRecreated() throws Exception {
    console.allowFailedRequests();
    console.createTopic("reborn");
    console.publish("reborn", 1, "{'value':'original'}");
    console.open("topic/c1/reborn");
    console.click("Open event 0 / 0");
    assertThat(console.dialog()).containsText("original");
    console.api().delete("/topic/reborn").expect(204);
    console.createTopic("reborn");
    console.publish("reborn", 1, "{'value':'impostor'}");

    console.page().reload();

    assertThat(console.dialog()).containsText("an event that no longer exists");
    console.click("Close");
  }

  @Test
  void exitCodeDoesNotClaimTheLongerOneAndAPausedQueueSaysThatJobsWait() throws Exception {
    console.createTopic("scripts");
    console.post("/queue", "{'name':'script','topics':['scripts']}", 201);
    for (String reason : List.of("exit code 1", "exit code 13")) {
      console.publish("scripts", 1, "{'value':1}");
      JsonNode lease = console.post("/queue/script/take", "{'wait_ms':20000}", 200).get("lease");
      console.post(
          "/queue/script/ack", "{'reject':%s,'reason':'%s'}".formatted(lease, reason), 200);
    }
    console.open("queue/c1/script/dead");
    assertThat(console.button("Select these")).hasCount(2);

    console.button("Discard").last().click();
    console.click("Discard permanently");
    console.click("Pause script");
    assertThat(console.status()).hasText("Paused");
    console.click("Redrive");

    assertThat(console.text("Nothing is delivered until script is resumed.")).isVisible();
    console.open("queue/c1/script/dead?job=scripts/0/1");
    assertThat(console.field("History").locator("strong").last()).hasText("Discarded");
    console.click("Close");
  }

  @Test
  void newGroupWithABacklogIsNotSaidToKeepUp() throws Exception {
    console.createTopic("backlog");
    console.publish("backlog", 500, "{'value':1}");
    console.api().get("/events?topic=backlog&group=newcomer&max_events=1").expect(200);

    console.open("group/c1/newcomer");

    assertThat(console.stat("Trend")).isVisible();
    assertThat(console.stat("Status")).hasText("Reading");
    assertThat(console.text("Keeping up")).hasCount(0);
  }

  @Test
  void unknownTabSaysSoAndAnUnknownClusterCannotBeDeleted() {
    console.allowFailedRequests();

    console.open("topic/c1/quakes/nothing");
    assertThat(console.text("This tab does not exist")).isVisible();
    console.open("cluster/nowhere");

    assertThat(console.text("cluster_not_found").first()).isVisible();
    assertThat(console.button("Delete this cluster")).hasCount(0);
  }
}
