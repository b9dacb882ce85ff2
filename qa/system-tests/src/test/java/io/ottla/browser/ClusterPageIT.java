package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the pages that lead a new user to a cluster's brokers and to a queue's problems. */
class ClusterPageIT {
  @RegisterExtension
  static final ConsoleExtension console = ConsoleExtension.of(ConsoleServer::startWithQuakes);

  @Test
  void menuLeadsToTheLeadersAndFollowersOfTheOnlyCluster() {
    console.open("topics");

    console.link("Cluster").click();

    assertThat(console.page().locator("h1")).hasText("Cluster c1");
    Locator replicas = console.page().locator("article li:has-text('quakes')");
    assertThat(replicas).hasCount(3);
    assertThat(replicas.locator("[title='leads partition 0']")).hasCount(1);
    assertThat(replicas.locator("[title='follows partition 0']")).hasCount(2);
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
}
