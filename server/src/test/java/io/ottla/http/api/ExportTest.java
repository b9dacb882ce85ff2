package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests {@code GET /export}. */
@Tag("merge")
class ExportTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final Api api = deployment.api();

  @BeforeAll
  static void createCluster() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  /** Creates a topic with events, in which an apostrophe stands for a quote. */
  private static void create(String topic, int partitions, Stream<String> events) {
    api.post(
            "/topic",
            "{\"name\":\"%s\",\"partitions\":%d,\"retention_ms\":-1}".formatted(topic, partitions))
        .ok(201);
    api.post(
            "/events?topic=" + topic,
            events.collect(Collectors.joining(",", "[", "]")).replace('\'', '"'))
        .ok(201);
  }

  private static List<String> export(String query) {
    Api.Response response = api.get("/export?" + query);
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return response.text().lines().toList();
  }

  @Test
  void oneResponseHasAWholeRangeOfAllPartitions() {
    create(
        "day",
        3,
        IntStream.range(0, 20_000)
            .mapToObj(n -> "{'value':1,'timestamp':" + (n * 7919 % 20_000) + "}"));

    assertThat(export("topic=day")).hasSize(20_000);
    assertThat(export("topic=day&from=5000")).hasSize(15_000);
    assertThat(export("topic=day&from=5000&until=17000&format=csv")).hasSize(1 + 12_000);
    assertThat(export("topic=day&from=30000")).isEmpty();
    String range = "/events?topic=day&partition=all&from=5000&until=17000";
    assertThat(api.getAs("application/x-ndjson", range).text().lines())
        .filteredOn(line -> !line.isEmpty())
        .hasSize(12_000);
    assertThat(export("topic=day&from=30000&format=csv&columns=key")).containsExactly("\"key\"");
  }

  @Test
  void validJsonIsAValueWhateverItsLayout() {
    create(
        "layouts",
        1,
        Stream.of(
            "{'value':{\n'a':1}}",
            "{'value_text':' {\\r\\n\\'a\\':1}\\n'}",
            "{'value_text':'null'}",
            "{'value_text':'{'}"));

    List<String> lines = export("topic=layouts");

    assertThat(lines.get(0)).contains("\"value\":{ \"a\":1},\"headers\"");
    assertThat(lines.get(1)).contains("\"key\":null,\"value\":{  \"a\":1},\"headers\"");
    assertThat(lines.subList(2, 4)).allMatch(line -> line.contains("\"value_base64\""));
  }

  @Test
  void noCellIsAFormula() {
    List<String> formulas =
        List.of("=1+1", "+A1", "-2+3", "@SUM(A1)", " =1", "\\t1", "\\uff1d1", "-1\\n+1");
    create(
        "formulas",
        1,
        Stream.concat(formulas.stream(), Stream.of("-5", "+1.5e3", "a=b"))
            .map(text -> "{'key':'%s','value':-1}".formatted(text)));

    String csv = api.get("/export?topic=formulas&format=csv&columns=key,value,/=x").text();

    assertThat(csv.split("(?<=\")\n"))
        .satisfies(rows -> {
          assertThat(rows[0]).isEqualTo("\"key\",\"value\",\"'=x\"");
          assertThat(List.of(rows).subList(1, 9)).allMatch(row -> row.startsWith("\"'"));
          assertThat(List.of(rows).subList(9, 12))
              .containsExactly(
                  "\"-5\",\"-1\",\"\"", "\"+1.5e3\",\"-1\",\"\"", "\"a=b\",\"-1\",\"\"");
        });
  }

  @Test
  void noCellHasAFormulaAfterAnotherSeparator() {
    create(
        "split",
        1,
        Stream.of(
            "{'value':'a;=1+1;b'}",
            "{'value':'a\\n @A1\\t+A1'}",
            "{'value':'a;\\'=1+1'}",
            "{'value':{'a':'x;-2+3','b':[\t-1]}}",
            "{'value':'1;-2;+3.5; b'}"));

    assertThat(api.get("/export?topic=split&format=csv&columns=value").text())
        .isEqualTo(
            """
            "value"
            "a;'=1+1;b"
            "a
            ' @A1\t'+A1"
            "a;'""=1+1"
            "{""a"":""x;'-2+3"",""b"":[ -1]}"
            "1;-2;+3.5; b"
            """);
  }

  @Test
  void pointersSelectTheFirstMemberOfTheirNameAtAnyDepth() {
    create(
        "pointers",
        1,
        Stream.of(
            "{'value':{ '\\u0061' : {'x':1} , 'a':{'y':2},'0':'é\\\\'}}",
            "{'value':[7]}",
            "{'value':5}"));

    assertThat(export("topic=pointers&format=csv&columns=/a/x,/a/y,/0"))
        .map(row -> row.replace('"', '\''))
        .containsExactly("'a/x','a/y','0'", "'1','','é\\'", "'','','7'", "'','',''");
  }

  @Test
  void invisibleCharactersDoNotHideAFormula() {
    create(
        "hidden",
        1,
        Stream.of("0000", "feff", "200b").map(code -> "{'value':'\\u" + code + "=1'}"));

    assertThat(export("topic=hidden&format=csv&columns=value"))
        .containsExactly("\"value\"", "\"'\0=1\"", "\"'\ufeff=1\"", "\"'\u200b=1\"");
  }

  @Test
  void csvHasEveryKindOfKeyAndValue() {
    create(
        "kinds",
        1,
        Stream.of(
            "{'key_base64':'/w==','value_text':'a, b','header_list':[{'name':'h','value':null}]}",
            "{'value':{'n':[1.50]}}"));

    assertThat(
            export("topic=kinds&format=csv&columns=key,value,headers,/n/0").stream()
                .map(row -> row.replace('"', '\'')))
        .containsExactly(
            "'key','value','headers','n/0'",
            "'base64:/w==','a, b','[{''name'':''h'',''value'':null}]',''",
            "'','{''n'':[1.50]}','{}','1.50'");
  }

  @Test
  void anExportCanBeImported() {
    create("original", 1, Stream.of("{'key':'k','timestamp':5,'value':[1],'headers':{'a':'b'}}"));
    api.post("/topic", "{\"name\":\"copy\",\"partitions\":1,\"retention_ms\":-1}").ok(201);
    String columns = "&format=csv&columns=timestamp,key,value,headers";

    api.post(
            "/import?topic=copy&records=dump",
            api.get("/export?topic=original").text().getBytes(UTF_8))
        .ok(201);

    assertThat(export("topic=copy" + columns))
        .hasSize(2)
        .isEqualTo(export("topic=original" + columns));
  }

  @Test
  void invalidColumnsAreRejected() {
    api.get("/export?topic=any&columns=key").invalid("columns");
    api.get("/export?topic=any&format=csv&columns=total").invalid("columns");
    api.get("/export?topic=any&format=csv&columns=/a,/a/b").invalid("columns");
    api.get("/export?topic=any&format=xlsx").invalid("format");
  }
}
