package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests managing schemas and validation from the console. */
class SchemaPageIT {
  @RegisterExtension static final ConsoleExtension console = ConsoleExtension.ofSharedServer();

  private static final String SCHEMA =
      "{'type':'record','name':'Refund','fields':[{'name':'cents','type':'%s'}]}"
          .replace('\'', '"');

  @Test
  void subjectShowsItsChangesAndTopicShowsItsRejections() throws Exception {
    console.createTopic("priced-refunds");
    console.open("schemas");
    console.click("Register a schema");
    console.field("Subject").fill("priced-refunds-value");
    console.field("Definition").fill(SCHEMA.formatted("int"));
    console.click("Register");
    console.click("Add a version");
    console.field("Definition").fill(SCHEMA.formatted("long"));
    console.click("Register");
    assertThat(console.page().locator(".diff del")).containsText("\"int\"");
    assertThat(console.page().locator(".diff ins")).containsText("\"long\"");

    console.open("topic/c1/priced-refunds/schema");
    console.click("Change validation");
    console.field("Mode").selectOption("framed");
    console.click("Save");
    assertThat(console.text("The setting was saved.")).isVisible();
    console.post("/events?topic=priced-refunds", "{'value':{'cents':true}}", 422);
    assertThat(console.rows("Recent rejections")).containsText("/cents");

    console.post("/events?topic=priced-refunds", "{'value':{'cents':1250}}", 201);
    console.open("topic/c1/priced-refunds");
    console.page().locator(".events .value").getByText("1250").click();
    assertThat(console.text("Decoded with schema")).isVisible();
  }
}
