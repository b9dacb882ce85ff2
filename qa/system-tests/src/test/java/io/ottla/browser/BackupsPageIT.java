package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.util.Comparator.naturalOrder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.ColorScheme;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests the Backups page. Saves screenshots to {@code target/screenshots}. */
class BackupsPageIT {
  @RegisterExtension
  static final ConsoleExtension console =
      ConsoleExtension.of(() -> ConsoleServer.start(List.of(), "--bucket", "bucket"));

  @BeforeAll
  static void createCluster() throws IOException, InterruptedException {
    console.page().navigate("about:blank"); // The overview's polls fail while a cluster starts.
    console.post("/backup/init", "{}", 200);
    console.post("/cluster", "{'name':'c1','num_brokers':1}", 201);
  }

  @AfterEach
  void leavePage() {
    console.open("nowhere");
    console.page().unrouteAll();
  }

  @Test
  void oneButtonUndoesTheDeletionOfATopic() throws IOException, InterruptedException {
    console.createTopic("orders");
    console.post("/queue", "{'name':'billing','topics':['orders']}", 201);
    console.post("/events", "{'topic':'orders','value':1}", 201);
    console.open("backups");
    console.click("Back up now");
    assertThat(console.text("Cluster c1 is backed up as of")).isVisible();
    console.open("nowhere");
    console.api().delete("/topic/orders?force=true").expect(204);
    console.post("/cluster/c1/backup", "{}", 200);
    console.open("backups");

    console.click("Restore orders");

    assertThat(console.text("have their progress back: billing.")).isVisible();
    assertThat(console.text("No events or jobs are missing.")).isVisible();
    assertThat(console.button("Restore orders")).hasCount(0);
    assertThat(console.api().get("/queue/billing").expect(200).required("ready").asInt()).isOne();
  }

  @Test
  void undoAsksForANewNameIfTheTopicWasRecreated() throws IOException, InterruptedException {
    console.createTopic("carts");
    console.post("/events", "{'topic':'carts','value':1}", 201);
    console.post("/cluster/c1/backup", "{}", 200);
    console.api().delete("/topic/carts").expect(204);
    console.createTopic("carts");
    console.open("backups");

    console.click("Restore carts");
    console.field("New name").fill("carts-old");
    console.click("Restore");

    assertThat(console.text("Restored carts-old as of")).isVisible();
    assertThat(console.text("No events or jobs are missing.")).isVisible();
  }

  @Test
  void topicWhoseNameWasReusedIsRestoredWithItsOffsets() throws IOException, InterruptedException {
    console.createTopic("clicks");
    console.publish("clicks", 3, "{'value':1}");
    console.post(
        "/offset",
        "{'group':'stats','topic':'clicks','offsets':[{'partition':0,'offset':2}]}",
        200);
    console.post("/cluster/c1/backup", "{}", 200);
    console.api().delete("/topic/clicks").expect(204);
    console.createTopic("clicks");
    console.open("backups");

    console.button("Restore clicks").press("Enter");
    assertThat(console.field("New name")).isFocused();
    console.page().keyboard().type("clicks-old");
    for (String key : List.of("Tab", "ArrowDown", "Tab")) {
      console.page().keyboard().press(key);
    }
    console.checkAppearance("dialog-restore-with-offsets");
    console.page().keyboard().press("Enter");

    assertThat(console.text("Restored clicks-old as of"))
        .containsText("with the offsets of 1 group.");
    JsonNode offsets = console.api().get("/offset?group=stats&topic=clicks-old").expect(200);
    assertThat(offsets.findValuesAsString("committed")).containsExactly("2");
  }

  @Test
  void dialogRestoresATopicUnderANewNameAndShowsErrorsAtTheirFields()
      throws IOException, InterruptedException {
    console.allowFailedRequests();
    console.createTopic("likes");
    console.post("/cluster/c1/backup", "{}", 200);
    console.open("backups");
    console.click("Restore a topic");
    console.field("Topic").fill("likes");
    console.field("New name").fill("likes-copy");
    console.field("Time").fill("2999-01-01T05:30");

    console.click("Restore");

    assertThat(console.dialog()).containsText("The time 2999-01-01T00:00:00Z is in the future");
    assertThat(console.field("Time")).hasAttribute("aria-invalid", "true");
    assertAccessible("dialog-restore-a-topic");

    console.field("Time").fill("");
    console.click("Restore");

    assertThat(console.text("Restored likes-copy as of")).isVisible();
    console.api().get("/topic/likes-copy").expect(200);
  }

  @Test
  void showsTheEventsOfAMissingObject() throws IOException, InterruptedException {
    Path segment = offloadSegment();
    Path moved = Files.move(segment, console.server().directory().resolve("moved"));
    console.post("/cluster/c1/backup", "{}", 422);

    console.open("backups");

    assertThat(console.text("The newest restore point is damaged.")).isVisible();
    assertThat(console.rows("Damaged objects of c1"))
        .containsText("old, partition 0, offsets 0 to");
    assertThat(console.stat("Last complete check")).hasText("none yet");
    assertThat(console.rows("Leases of c1")).containsText("(this deployment)");

    Files.move(moved, segment);
    console.click("Back up now");

    assertThat(console.text("Restore points are being written.")).isVisible();
    assertThat(console.rows("Damaged objects of c1")).hasCount(0);
  }

  /** Creates a topic, and returns the object that is the only copy of its first segment. */
  private static Path offloadSegment() throws IOException, InterruptedException {
    String topic =
        """
        {'name':'old','partitions':1,'segment_bytes':1500,'compression':'none',
         'configs':{'remote.storage.enable':true,'local.retention.ms':0}}
        """;
    console.post("/topic", topic, 201);
    for (int i = 0; i < 2; i++) {
      console.post("/events", "{'topic':'old','value':'%s'}".formatted("x".repeat(1000)), 201);
    }
    await().until(() -> describeTopic().findValue("remote_bytes").asLong() > 0);
    // Until its file is deleted, the server would upload the segment again.
    Path local =
        console
            .server()
            .directory()
            .resolve("data/c1/broker-1/topics/old-0/%020d.log".formatted(0));
    await().until(() -> Files.notExists(local));
    String name = "%s/0/%020d.log".formatted(describeTopic().required("topic_id").asString(), 0);
    try (Stream<Path> files = Files.walk(console.server().directory().resolve("bucket"))) {
      return files.filter(file -> file.toString().contains(name)).max(naturalOrder()).orElseThrow();
    }
  }

  private static JsonNode describeTopic() throws IOException, InterruptedException {
    return console.api().get("/topic/old").expect(200);
  }

  @Test
  void statesAreAccessibleInBothColorSchemesAndFitOnAPhone() {
    stub("**/backup", 200, listing());
    stub("**/backup/*/leases", 200, "{'leases':[]}");
    stub(
        "**/backup/main-1/leases",
        200,
        """
        {'leases':[{'holder':'%s','state':'expired','local':false,'expires_at':'%s'}]}
        """
            .formatted(new UUID(1, 2), hoursAgo(5)));
    stub(
        "**/restore",
        200,
        """
        {'restores':[{'state':'running','progress':{'phase':'copying events','done_bytes':3000000,'total_bytes':9000000}}]}
        """);
    Page page = console.page();
    console.open("backups");
    assertThat(console.text("A restore is running: copying events, 2.9 MiB of 8.6 MiB."))
        .isVisible();
    assertThat(console.text("Restore points are being written.")).isVisible();
    assertThat(console.text("Access was denied.")).isVisible();
    assertThat(console.text("ottla restore archive-3")).isVisible();
    assertThat(console.rows("Damaged objects of staging"))
        .containsText(new String[] {"clicks, partition 2, offsets 12,000 to 47,999", "Missing"});
    assertThat(console.stat("Last complete check")).hasText(new String[] {"none yet", "40 h ago"});
    assertThat(console.button("Back up now")).hasCount(2);
    assertThat(console.rows("Leases of main")).containsText("Expired");
    assertThat(console.text("ottla backup retire main-1 HOLDER")).isVisible();

    for (ColorScheme scheme : List.of(ColorScheme.DARK, ColorScheme.LIGHT)) {
      page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
      assertAccessible("backups-" + scheme.name().toLowerCase(Locale.ROOT));
    }
    page.setViewportSize(360, 900);
    assertAccessible("backups-360");
    assertThat((Integer) page.evaluate("document.documentElement.scrollWidth - innerWidth"))
        .isLessThanOrEqualTo(0);
    page.setViewportSize(1400, 900);
  }

  @Test
  void serverWithoutABucketExplainsHowToGetOne() {
    console.allowFailedRequests();
    stub("**/backup", 409, "{'code':'no_bucket'}");

    console.open("backups");

    assertThat(console.text("Start it with --bucket")).isVisible();
  }

  private static String listing() {
    return """
    {'bucket':'s3://example-backups/ottla','error':null,'clusters':[
      {'name':'archive','id':'3','state':'deleted','lag_ms':null,'error':null,
       'oldest_restore_point':'%1$s','newest_restore_point':'%2$s'},
      {'name':'main','id':'1','state':'active','lag_ms':2000,'error':null,
       'erasure_warning':'deleted events stay. Run: ottla backup retire main-1 HOLDER',
       'oldest_restore_point':'%1$s','newest_restore_point':'%4$s'},
      {'name':'staging','id':'2','state':'failing','lag_ms':18000000,'error':'access was denied',
           'checked_at':'%2$s','damage':[
             {'object':'segments/0000000042-7c1e5b0a','topic':'clicks','partition':2,
              'first_offset':12000,'last_offset':47999,'reason':'corrupt'},
             {'object':'wal/0000000977-19d2f4e6','topic':null,'partition':null,
              'first_offset':null,'last_offset':null,'reason':'missing'}],
       'oldest_restore_point':'%1$s','newest_restore_point':'%3$s'}],
     'deleted_topics':[{'cluster':'main','name':'orders','topic_id':'1','recreated':false,'deleted_at':'%3$s'},
      {'cluster':'main','name':'page-views','topic_id':'2','recreated':true,'deleted_at':'%2$s'}]}
    """
        .formatted(hoursAgo(72), hoursAgo(40), hoursAgo(5), Instant.now());
  }

  private static Instant hoursAgo(int hours) {
    return Instant.now().minus(Duration.ofHours(hours));
  }

  /** Answers matching requests with JSON that is written with single quotes. */
  private static void stub(String urlPattern, int status, String json) {
    var response =
        new Route.FulfillOptions()
            .setStatus(status)
            .setContentType("application/json")
            .setBody(json.replace('\'', '"'));
    console.page().route(urlPattern, route -> route.fulfill(response));
  }

  private static void assertAccessible(String screenshot) {
    Path file = Path.of("target", "screenshots", screenshot + ".png");
    console.page().screenshot(new Page.ScreenshotOptions().setFullPage(true).setPath(file));
    assertThat(console.axe().analyze().getViolations()).as(screenshot).isEmpty();
  }
}
