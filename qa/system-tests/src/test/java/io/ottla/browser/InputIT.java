package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that input is read as the user means it, and that errors speak of the form. */
class InputIT {
  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  private static String validationOf(String field) {
    return (String) console.field(field).evaluate("input => input.validationMessage");
  }

  @Test
  void dateAndTimeAreBothInTheZoneThatTheFieldNames() {
    console.open("topic/c1/quakes");
    console.click("More filters");
    assertThat(console.field("Since"))
        .hasAccessibleDescription(Pattern.compile("In Asia/(Kolkata|Calcutta)"));

    console.field("Since").fill("2001-03-01");
    console.field("Until").fill("2001-03-01 8:00");
    console.click("Search");

    assertThat(console.page())
        .hasURL(Pattern.compile("since=2001-02-28T18%3A30.*until=2001-03-01T02%3A30"));
    console.checkAppearance("search-times");
  }

  @Test
  void timeThatDoesNotExistIsRefused() {
    console.open("topic/c1/quakes/files");

    console.field("From").fill("2001-02-30 10:00");
    console.field("Until").fill("20010214");

    assertThat(validationOf("From")).startsWith("2001-02-30 10:00 does not exist");
    assertThat(validationOf("Until")).startsWith("Write a date such as");
  }

  @Test
  void jobCannotBeRescheduledIntoThePast() throws Exception {
    console.createTopic("later");
    console.post("/queue", "{'name':'later','topics':['later']}", 201);
    console.publish("later", 1, "{'value':1,'delay_ms':3600000}");
    console.open("queue/c1/later/scheduled");
    console.click("Reschedule");

    console.field("Due time").fill("2001-01-01T10:00");

    assertThat(validationOf("Due time")).isEqualTo("This time has passed.");
    console.click("Close");
  }

  @Test
  void searchFindsTextAndHeadersAsThePageShowsThem() throws Exception {
    console.createTopic("airports");
    console.publish(
        "airports", 1, "{'value':{'origin':'SFO','city':'Amboy'},'headers':{'net':'se'}}");
    console.publish("airports", 1, "{'value':{'origin':'LAX'}}");
    console.open("topic/c1/airports");
    Locator rows = console.rows("Events, newest first");

    for (String text : List.of("amboy", "\"origin\": \"SFO\"")) {
      assertThat(rows).hasCount(2);
      console.field("Text in the value").fill(text);
      console.click("Search");
      assertThat(rows).hasCount(1);
      console.click("Clear");
    }
    console.click("More filters");
    console.field("Header").fill("net: se");
    console.click("Search");

    assertThat(rows).hasCount(1);
  }

  @Test
  void republishedValueKeepsItsBytesAndAPartitionMayHaveLeadingZeros() throws Exception {
    console.createTopic("verbatim");
    console.publish("verbatim", 1, "{'id':'original','value':{'a':1,'b':[2]}}");
    console.open("topic/c1/verbatim?event=0-0");

    console.click("Edit and republish");
    assertThat(console.field("Value")).hasValue("{\"a\":1,\"b\":[2]}");
    console.field("Partition").fill("00");
    console.click("Publish");

    assertThat(console.text("partition 0, offset 1")).isVisible();
  }

  @Test
  void errorsSpeakOfTheFormAndOfNoOtherInterface() throws Exception {
    console.allowFailedRequests();
    console.open("queue/c1/absent");
    assertThat(console.text("does not exist")).not().containsText("POST");
    console.open("queues");
    console.click("Create a queue");
    console.field("Name").fill("hasty");
    console.field("Topics").fill("quakes");
    console.text("Advanced settings").click();
    console.field("Lease in seconds").fill("0.001");
    console.click("Create");
    assertThat(console.dialog().locator(".error"))
        .containsText(Pattern.compile("^“Lease in seconds” must be \\D+ 0?\\.?1 "));
    console.click("Close");

    console.post("/registry/c1/subjects/strict/versions", "{'schema':'\\'string\\''}", 200);
    console.open("schema/c1/strict");
    console.click("Add a version");
    Locator error = console.dialog().locator(".error");
    console.field("Definition").fill("\"int\"");
    console.click("Register");
    assertThat(error).containsText("incompatible");
    assertThat(error).not().containsText("--set");
    console.field("Definition").fill("{\"type\":");
    console.click("Register");
    assertThat(error).containsText("JSON");
    console.field("Definition").fill("{\"type\":\"string\"");
    console.click("Register");
    assertThat(error).containsText("close marker");
    assertThat(error).not().containsText("REDACTED");
    console.click("Close");
  }

  @Test
  void nameOfDotsIsRequestedInsteadOfTheParentPath() {
    console.allowFailedRequests();

    console.open("queue/c1/..");

    assertThat(console.text("queue_not_found")).isVisible();
  }
}
