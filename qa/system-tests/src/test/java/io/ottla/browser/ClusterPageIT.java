package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the pages that lead a new user to a cluster's brokers and to a queue's problems. */
class ClusterPageIT {
  @RegisterExtension
  static final ConsoleExtension console = ConsoleExtension.of(ConsoleServer::startWithQuakes);

  @AfterEach
  void restoreTheNetwork() {
    console.page().unrouteAll();
    console.page().context().setOffline(false);
  }

  @Test
  void menuLeadsToTheLeadersAndFollowersOfTheOnlyCluster() {
    console.open("topics");

    console.link("Cluster").click();

    assertThat(console.page().locator("h1")).hasText("Cluster c1");
    Locator replicas = console.page().locator("article li:has-text('quakes')");
    assertThat(replicas).hasCount(3);
    assertThat(replicas.locator(".leader .partition:text-is('0')")).hasCount(1);
    assertThat(replicas.locator(".in_sync .partition:text-is('0')")).hasCount(2);
    assertThat(console.page().locator("h2:text-is('Limits')")).hasCount(0);
  }

  @Test
  void headlineWarnsOfAStoppedBroker() throws IOException, InterruptedException {
    console.allowFailedRequests();
    console.post("/cluster/c1/brokers/3/stop", "{}", 200);
    Locator warning =
        console
            .page()
            .locator(".problems .warning:has-text('Broker 3 of cluster c1 is not running.')");

    console.open("cluster/c1");
    assertThat(warning).isVisible();
    console.post("/cluster/c1/brokers/3/start", "{}", 200);

    assertThat(warning).hasCount(0);
  }

  @Test
  void topicNameStaysOnOneLineBesideManyPartitions() throws IOException, InterruptedException {
    console.post("/topic", "{'cluster':'c1','name':'pageviews','partitions':12}", 201);

    console.open("cluster/c1");

    Locator name = console.link("pageviews").first();
    String countLines =
        "link => { const text = new Range(); text.selectNodeContents(link); return"
            + " text.getClientRects().length; }";
    assertThat(name.evaluate(countLines)).isEqualTo(1);
  }

  @Test
  void overviewLinksToTheDeadLettersOfAQueue() throws IOException, InterruptedException {
    console.createTopic("doomed");
    console.post("/queue", "{'name':'rejecting','topics':['doomed'],'filter':'value == 1'}", 201);
    console.post("/events", "{'topic':'doomed','value':1}", 201);
    String lease =
        console
            .post("/queue/rejecting/take", "{'wait_ms':20000}", 200)
            .required("lease")
            .asString();
    console.post("/queue/rejecting/ack", "{'reject':'" + lease + "'}", 200);
    console.open("");

    console.problem("Queue \"rejecting\" has 1 dead letter").click();

    assertThat(console.rows("Dead jobs")).hasCount(1);
    assertThat(console.text("Unscanned")).hasCount(0);
  }

  private static Locator replicasOn(int broker, String topic) {
    return console.field("Broker " + broker).locator("li:has-text('" + topic + "') .replicas");
  }

  @Test
  void stoppedBrokersReplicasAreOfflineUntilTheyHaveCaughtUp() throws Exception {
    console.allowFailedRequests();
    console.post("/topic", "{'name':'watched','partitions':3}", 201);
    console.open("cluster/c1");

    console.button("Stop broker 3").press("Enter");
    assertThat(console.plan()).containsText("In cluster c1");
    console.button("Stop").press("Enter");
    assertThat(replicasOn(3, "watched")).hasText(new String[] {"offline 0 1 2"});
    console.publish("watched", 300, "{'value':1}");
    console.checkAppearance("cluster-offline");
    console.button("Start broker 3").press("Enter");

    assertThat(replicasOn(3, "watched").locator(".state"))
        .hasText(new String[] {"leader", "in sync"});
    assertThat(console.button("Stop broker 3")).isFocused();
  }

  /** A local broker catches up between two polls, so this test edits the answer. */
  @Test
  void replicaThatIsBehindSaysByHowMuch() {
    console
        .page()
        .route(
            "**/cluster/c1",
            route -> {
              String behind =
                  route
                      .fetch()
                      .text()
                      .replaceAll(
                          "(\"broker\":3,\"state\":)\"\\w+\",\"lag\":\\d+",
                          "$1\"behind\",\"lag\":400");
              route.fulfill(new Route.FulfillOptions().setBody(behind));
            });

    console.open("cluster/c1");

    assertThat(replicasOn(3, "quakes")).hasText(new String[] {"behind by 1,200 events 0 1 2"});
    console.checkAppearance("cluster-behind");
  }

  @Test
  void stoppingTheMajorityWarnsFirstAndLeavesNoLeader() throws Exception {
    console.allowFailedRequests();
    console.post("/cluster/c1/brokers/2/stop", "{}", 200);
    console.open("cluster/c1");

    console.click("Stop broker 3");
    assertThat(console.plan()).containsText("majority");
    console.checkAppearance("confirm-stop");
    console.click("Stop");

    assertThat(replicasOn(1, "quakes")).hasText(new String[] {"no leader 0 1 2"});
    console.page().reload();
    console.click("Start broker 2");
    console.click("Start broker 3");
    await().until(() -> console.api().get("/health/ready").status() == 200);
    assertThat(console.page().locator(".no_leader, .offline")).hasCount(0);
  }

  @Test
  void brokersAreUnknownWhileTheServerDoesNotRespond() {
    console.allowFailedRequests();
    console.open("cluster/c1");
    Locator states = console.page().locator("article h3 .badge");
    assertThat(states).hasText(new String[] {"running", "running", "running"});

    console.page().context().setOffline(true);
    assertThat(console.text("Stale: what follows is from").first()).isVisible();
    assertThat(states).hasText(new String[] {"unknown", "unknown", "unknown"});
    assertThat(console.text("Problems could not be checked.")).isVisible();
    assertThat(console.page().getByRole(AriaRole.ALERT)).hasCount(1);
    console.checkAppearance("cluster-stale");
    console.page().context().setOffline(false);

    assertThat(states).hasText(new String[] {"running", "running", "running"});
  }
}
