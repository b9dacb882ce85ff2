package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import io.ottla.driver.Api;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests managing clusters, topics and consumer groups from the console. */
class OperatingIT {
  private static final Pattern RATE_LABEL = Pattern.compile(".*published: highest [1-9.].*");
  private static final Pattern LAG_LABEL = Pattern.compile(".*lag: highest [1-9].*");

  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  private static void createTopic(String topic) throws IOException, InterruptedException {
    console.api().post("/topic", Api.object().put("name", topic)).expect(201);
  }

  private static void publish(String topic, int count) throws IOException, InterruptedException {
    for (int i = 0; i < count; i++) {
      var event = Api.object().put("topic", topic).put("partition", i % 3).put("value", i);
      console.api().post("/events", event).expect(201);
    }
  }

  /** Makes the overview load its data again, which it does only if another view was rendered. */
  private static void reopenOverview() {
    console.open("topics");
    assertThat(console.page().locator("h1")).hasText("Topics");
    console.open("");
  }

  private static Locator.FilterOptions withText(String text) {
    return new Locator.FilterOptions().setHasText(text);
  }

  /** Locates a topic's entry in the panel of a broker. */
  private static Locator topicOnBroker(int broker, String topic) {
    return console.page().getByLabel("Broker " + broker).locator("li").filter(withText(topic));
  }

  @Test
  void showsLeaderFailoverAfterBrokerCrash() throws IOException, InterruptedException {
    console.allowFailedRequests(); // requests may fail during leader changes
    createTopic("reelected");
    console.open("cluster/c1");
    assertThat(topicOnBroker(1, "reelected").locator(".leader .partition")).hasCount(1);
    assertThat(topicOnBroker(1, "reelected").locator(".in_sync .partition")).hasCount(2);

    console.click("Stop broker 1");
    console.field("How").selectOption("crash");
    console.click("Stop");

    assertThat(console.button("Start broker 1")).isVisible();
    assertThat(topicOnBroker(1, "reelected").locator(".leader .partition")).hasCount(0);
    assertThat(
            topicOnBroker(2, "reelected")
                .locator(".leader .partition")
                .or(topicOnBroker(3, "reelected").locator(".leader .partition")))
        .hasCount(3);
    publish("reelected", 3);
    console.open("topic/c1/reelected/partitions");
    assertThat(console.page().getByText("1: offline")).hasCount(3);
    console.open("cluster/c1");
    console.click("Start broker 1");
    assertThat(topicOnBroker(1, "reelected").locator(".leader .partition")).hasCount(1);
  }

  @Test
  void showsFreeSpaceAndQuarantinedDirectories() throws IOException {
    Path quarantined =
        console
            .server()
            .directory()
            .resolve("data/c1/broker-2.quarantined-0001-20260102T030405Z-replaced");
    Files.createDirectories(quarantined);
    Files.write(quarantined.resolve("old"), new byte[3000]);

    reopenOverview();

    assertThat(console.page().locator("section").filter(withText("Disks")))
        .containsText(Pattern.compile("data.* GiB free. Ottla rejects new events"));
    Locator section = console.page().locator("section").filter(withText("Quarantined directories"));
    assertThat(section).containsText(quarantined.toRealPath().toString());
    assertThat(section).containsText("2.9 KiB since 2026-01-02 08:34:05");
    assertThat(section).containsText("from before its broker was recreated");
    console.open("cluster/c1");
    assertThat(section).containsText(quarantined.getFileName().toString());
    Files.delete(quarantined.resolve("old"));
    Files.delete(quarantined);
  }

  @Test
  void chartsRecentThroughputAndLag() throws IOException, InterruptedException {
    createTopic("busy");
    publish("busy", 30);
    console.api().get("/events?topic=busy&group=late&max_events=1").expect(200);
    console.open("cluster/c1");
    assertThat(chart("Events per second")).hasAttribute("aria-label", RATE_LABEL);

    console.open("group/c1/late");

    assertThat(chart("Lag")).hasAttribute("aria-label", LAG_LABEL);
    console.open("topic/c1/busy/partitions");
    assertThat(chart("Bytes per second")).isVisible();
  }

  private static Locator chart(String name) {
    return console.page().locator("figure [aria-label^='" + name + "']");
  }

  @Test
  void resetsOffsetsToEachKindOfTarget() throws IOException, InterruptedException {
    createTopic("targets");
    publish("targets", 30);
    long consumerId =
        console
            .api()
            .get("/events?topic=targets&group=moved&max_events=30")
            .expect(200)
            .required("consumer_id")
            .asLong();
    console.api().post("/offset", Api.object().put("consumer_id", consumerId)).expect(200);
    console.api().delete("/consumer/" + consumerId).expect(204);
    console.open("group/c1/moved");

    resetOffsets("earliest", "");
    assertThat(console.stat("Lag")).hasText("30 events");
    resetOffsets("offset", "4");
    assertThat(console.stat("Lag")).hasText("18 events");
    resetOffsets("time", "2100-01-01T00:00:00Z");
    assertThat(console.stat("Lag")).hasText("0 events");
    resetOffsets("time", "2001-01-01T00:00:00Z");
    assertThat(console.stat("Lag")).hasText("30 events");
    resetOffsets("latest", "");
    assertThat(console.stat("Lag")).hasText("0 events");
  }

  private static void resetOffsets(String target, String value) {
    console.click("Reset offsets");
    console.field("Reset to").selectOption(target);
    console.field("Partition").selectOption("all");
    if (!value.isEmpty()) {
      console.page().locator("dialog input").fill(value);
    }
    console.click("Preview");
    assertThat(console.plan()).isVisible();
    console.click("Apply reset");
    assertThat(console.page().locator("dialog")).hasCount(0);
  }

  @Test
  void listsProducersAndAuditLogEntries() throws IOException, InterruptedException {
    console.api().post("/producer", Api.object().put("name", "web-1")).expect(201);
    createTopic("audited");

    console.open("topics");
    console.link("All producers").click();
    assertThat(console.rows("Producers").first()).containsText("web-1");
    console.link("Access").click();
    console.link("Audit log").click();

    assertThat(console.rows("Audit log").first()).containsText("topic.create");
  }

  @Test
  void listsMostRecentlyActiveConsumerFirst() throws IOException, InterruptedException {
    createTopic("watched");
    console.api().get("/events?topic=watched&group=early").expect(200);
    console.api().get("/events?topic=watched&group=late-riser").expect(200);

    console.open("groups");
    console.link("All consumers").click();

    Locator firstRow = console.rows("Consumers").first();
    assertThat(firstRow).containsText(Pattern.compile("late-riser.*active.*HTTP.*3.*watched"));
    console.page().getByLabel("Search in Consumers").fill("early");
    assertThat(console.rows("Consumers")).hasCount(1);
    console.link("early").click();
    assertThat(console.text("Group early")).isVisible();
  }

  @Test
  void showsAlertWhenQuorumIsLost() throws IOException, InterruptedException {
    console.allowFailedRequests();
    for (int broker : new int[] {2, 3}) {
      controlBroker(broker, "stop");
    }
    awaitReadiness(503);
    reopenOverview();

    assertThat(console.page().getByRole(AriaRole.ALERT).first())
        .containsText("has no reachable leader");

    for (int broker : new int[] {2, 3}) {
      controlBroker(broker, "start");
    }
    awaitReadiness(200);
    reopenOverview();
    assertThat(console.page().locator(".health.good, .problems").first()).isVisible();
    assertThat(console.text("has no reachable leader")).hasCount(0);
  }

  /**
   * Waits for the given readiness status. Tests call this before opening a view, because the
   * console polls for problems infrequently.
   */
  private static void awaitReadiness(int status) {
    Awaitility.await().until(() -> console.api().get("/health/ready").status() == status);
  }

  private static void controlBroker(int broker, String action)
      throws IOException, InterruptedException {
    console
        .api()
        .post(
            "/cluster/c1/brokers/" + broker + "/" + action,
            action.equals("stop") ? Api.object().put("force", true) : Api.object())
        .expect(200);
  }

  @Test
  void createsAltersAndDeletesTopic() throws IOException, InterruptedException {
    console.open("topics");
    console.click("Create a topic");
    console.field("Name").fill("life");
    console.field("Partitions").fill("2");
    console.click("Create");
    assertThat(console.button("Publish")).isVisible();
    console.open("topic/c1/life/settings");
    console.field("Partitions").fill("4");
    console.field("Retention in hours").fill("1.5");
    console.field("Kafka settings").fill("segment.ms=60000");
    console.click("Save");
    console.field("Type life to confirm").fill("life");
    console.click("Save anyway");
    assertThat(console.text("90 minutes")).isVisible();
    JsonNode topic = console.api().get("/topic/life").expect(200);
    assertThat(topic.required("partitions").asInt()).isEqualTo(4);
    assertThat(topic.required("configs").required("segment.ms").asString()).isEqualTo("60000");
    console.field("No time limit").check();
    console.click("Save");
    assertThat(console.text("unlimited")).isVisible();

    console.click("Delete this topic");
    assertThat(console.button("Delete topic")).isDisabled();
    console.field("Type life to confirm").fill("life");
    console.click("Delete topic");

    assertThat(console.text("Topics of c1").first()).isVisible();
    assertThat(console.api().get("/topic/life").status()).isEqualTo(404);
  }

  @Test
  void showsErrorOfRejectedRequest() throws IOException, InterruptedException {
    console.allowFailedRequests();
    createTopic("taken");
    console.open("topics");
    console.click("Create a topic");
    console.field("Name").fill("taken");

    console.click("Create");

    assertThat(console.page().getByRole(AriaRole.ALERT)).containsText("topic_exists");
  }

  @Test
  void groupListSortsByLagAndKeepsFilterAndOrderInUrl() throws IOException, InterruptedException {
    createTopic("pace");
    publish("pace", 9);
    console.api().get("/events?topic=pace&group=pace-1").expect(200);
    JsonNode fastConsumer = console.api().get("/events?topic=pace&group=pace-2").expect(200);
    var commit = Api.object().put("consumer_id", fastConsumer.required("consumer_id").asLong());
    console.api().post("/offset", commit).expect(200);
    console.open("groups");
    console.page().getByLabel("Search in Groups").fill("pace");
    assertThat(console.rows("Groups")).containsText(new String[] {"pace-1", "pace-2"});
    console.click("lag");
    console.click("lag ▾");

    try (Page otherPage = console.page().context().newPage()) {
      otherPage.navigate(console.page().url());

      assertThat(otherPage.locator("tbody tr")).containsText(new String[] {"pace-2", "pace-1"});
    }
  }

  @Test
  void resetsOffsetsOfInactiveGroupAfterPreview() throws IOException, InterruptedException {
    createTopic("read");
    publish("read", 30);
    JsonNode consumer =
        console.api().get("/events?topic=read&group=readers&max_events=30").expect(200);
    var commit = Api.object().put("consumer_id", consumer.required("consumer_id").asLong());
    console.api().post("/offset", commit).expect(200);
    publish("read", 6);
    console.open("groups");
    Locator row = console.rows("Groups").filter(withText("readers"));
    assertThat(row.locator("td").nth(2)).hasText("6");
    console.link("readers").click();
    String id = consumer.required("consumer_id").asString();
    assertThat(console.rows("Partitions")).hasCount(3);
    assertThat(console.rows("Partitions").first().locator("td"))
        .hasText(new String[] {"read", "0", "consumer " + id, "10", "10", "12", "2", "Open"});
    assertThat(console.rows("Members")).containsText("read 0, 1, 2");
    console.click("Reset offsets");
    assertThat(console.text("Stop 1 active member first")).isVisible();
    assertThat(console.button("Preview")).isDisabled();
    console.click("Close");

    console.api().delete("/consumer/" + consumer.required("consumer_id").asLong()).expect(204);
    assertThat(console.text("This group has no active member.")).isVisible();
    console.click("Reset offsets");
    console.field("Reset to").selectOption("shift");
    console.field("Partition").selectOption("all");
    console.field("Number of events").fill("-2");
    console.click("Preview");
    assertThat(console.plan()).containsText("6 events");
    console.click("Apply reset");

    assertThat(console.stat("Lag")).hasText("12 events");
    console.click("Delete this group");
    console.field("Type readers to confirm").fill("readers");
    console.click("Delete group");
    assertThat(console.page()).hasURL(Pattern.compile(".*#/groups.*"));
    assertThat(console.api().get("/group/readers").status()).isEqualTo(404);
  }

  @Test
  void readOnlyModeHidesMutatingActions() throws IOException, InterruptedException {
    createTopic("safe");
    console.open("topic/c1/safe/settings");
    assertThat(console.button("Delete this topic")).isVisible();

    console.field("Read-only").check();

    assertThat(console.button("Delete this topic")).hasCount(0);
    assertThat(console.link("Publish")).hasCount(0);
    console.open("");
    assertThat(console.link("c1")).isVisible();
    assertThat(console.button("Create a cluster")).hasCount(0);
    console.field("Read-only").uncheck();
    assertThat(console.button("Create a cluster")).isVisible();
  }
}
