package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests {@code POST /import}. In bodies and expected values, an apostrophe stands for a quote. */
@Tag("merge")
class ImportTest {
  private static final String JSON = "application/json";
  private static final String NDJSON = "application/x-ndjson";
  private static final String CSV = "text/csv";

  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final Api api = deployment.api();
  private static final AtomicInteger topicCount = new AtomicInteger();

  private final String topic = "import-" + topicCount.incrementAndGet();

  @BeforeAll
  static void createCluster() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic() {
    api.post("/topic", quote("{'name':'" + topic + "','partitions':1,'retention_ms':-1}")).ok(201);
  }

  private static String quote(String text) {
    return text.replace('\'', '"');
  }

  private Api.Response upload(String type, String query, String body) {
    return upload(type, query, quote(body).getBytes(UTF_8));
  }

  private Api.Response upload(String type, String query, byte[] body) {
    return api.post("/import?topic=" + topic + "&" + query, body, "Content-Type", type);
  }

  /** Returns the values as the server has written them. */
  private List<String> values() {
    return api.get("/export?topic=" + topic)
        .text()
        .lines()
        .map(line ->
            line.replaceAll(".*?\"value\":(.*?),(\"schema_id\":\\d+,)?\"headers\".*", "$1")
                .replace('"', '\''))
        .toList();
  }

  static Stream<Arguments> layouts() {
    return Stream.of(
        arguments(JSON, "", "[{'a':'é','b':1.50},{'a':'x, y','b':2}]"),
        arguments(
            JSON,
            "",
            "\ufeff[|  {|\t'a' : 'é',| 'b': 1.50|  },||  {'a':'x, y','b':2}|]|"
                .replace("|", "\r\n")),
        arguments(JSON, "", "{\n 'a':'\\u00e9',\n 'b':1.50\n}\n\n{'a':'x, y','b':2}"),
        arguments(JSON, "", "{'a':'é','b':1.50}{'a':'x, y','b':2}"),
        arguments(NDJSON, "", "\ufeff{'a':'é','b':1.50}\r\n \r\n{'a':'x, y','b':2}\r\n\r\n"),
        arguments(CSV, "types=b:number", "a,b\né,1.50\n'x, y',2"),
        arguments(CSV, "types=b:number", "\ufeffa,b\r\né,1.50\r\n\ufeff'a','b'\r\n'x, y',2"),
        arguments(JSON, "", "\ufeff{'a':'é','b':1.50}\n\ufeff{'a':'x, y','b':2}"),
        arguments(NDJSON, "", "\ufeff{'a':'é','b':1.50}\n\ufeff{'a':'x, y','b':2}"),
        arguments(
            CSV, "types=b:number", "\ufeff\r\n'a','b'\r\n\r\n'é',1.50\r\n,\r\n  \r\n'x, y', 2\r\n"),
        arguments(CSV, "types=b:number", "a, b,,\ré,1.50,,\r'x, y',2,,\r"),
        arguments(CSV, "types=b:number&separator=%3B", "a;b\né;1.50\nx, y;2\n"),
        arguments(CSV, "types=b:number&separator=,%20", "a, b\né, 1.50\na, b\n'x, y', 2\n"),
        arguments(CSV, "types=b:number&separator=tab", "a\tb\né\t1.50\nx, y\t2\n"));
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void everyLayoutHasTheSameEvents(String type, String query, String body) {
    assertThat(upload(type, query, body).ok(201).get("count").asInt()).isEqualTo(2);

    assertThat(values()).containsExactly("{'a':'é','b':1.50}", "{'a':'x, y','b':2}");
  }

  @Test
  void aByteOrderMarkWithinACellIsKept() {
    upload(CSV, "", "a\n'1\n\ufeff2'\n").ok(201);

    assertThat(values()).containsExactly("{'a':'1\\n\ufeff2'}");
  }

  @Test
  void aSingleColumnWithAGivenTypeMayContainItsName() {
    upload(CSV, "types=word:text", "word\nword\n").ok(201);

    assertThat(values()).containsExactly("{'word':'word'}");
  }

  @Test
  void aReusedIdIsNamedByItsLineAndTheEarlierRecordsAreStored() {
    upload(CSV, "id=/id", "id,n\n1,a\n").ok(201);

    JsonNode ofStored =
        upload(CSV, "id=/id", "id,n\n2,b\n\n1,x\n3,c\n3,x\n").problem(422, "id_reused");
    JsonNode ofFile =
        upload(JSON, "id=/id", "[{'id':4},\n{'id':4},\n{'id':4,\n'n':1}]")
            .problem(422, "id_reused");
    JsonNode ofArray =
        api.post("/events?topic=" + topic, quote("[{'id':'5','value':5},{'id':'5','value':6}]"))
            .problem(422, "id_reused");

    assertThat(ofStored.get("line").asInt()).isEqualTo(4);
    assertThat(ofStored.get("count").asInt()).isEqualTo(1);
    assertThat(ofFile.get("line").asInt()).isEqualTo(3);
    assertThat(ofFile.get("count").asInt()).isEqualTo(2);
    assertThat(ofArray.get("index").asInt()).isEqualTo(1);
    assertThat(values())
        .containsExactly("{'id':'1','n':'a'}", "{'id':'2','n':'b'}", "{'id':4}", "5");
  }

  @Test
  void aGivenSeparatorIsTrustedIfItSplitsTheHeader() {
    upload(CSV, "separator=%3B", "last, first, title;age\nx;1\n").ok(201);
    upload(CSV, "separator=,", "a|b|c,d\nx,1\n").ok(201);

    assertThat(values())
        .containsExactly("{'last, first, title':'x','age':'1'}", "{'a|b|c':'x','d':'1'}");
  }

  @Test
  void jsonKeepsNumbersAndCharacters() {
    upload(JSON, "", "[1e400, -0, 12345678901234567890.10, '🙂 \\n', [ ], true, null]").ok(201);

    assertThat(values())
        .containsExactly(
            "1e400", "-0", "12345678901234567890.10", "'🙂 \\n'", "[]", "true", "null");
  }

  @Test
  void cellsStayTextUnlessTheyHaveAType() {
    String body =
        "zip,n,ok,tags,note\n007,12345678901234567890,TRUE,'[1,\n2]','a ''b''\nc'\n1e3,,,,\n";

    upload(CSV, "types=n:number,ok:boolean,tags:json", body).ok(201);

    assertThat(values())
        .containsExactly(
            "{'zip':'007','n':12345678901234567890,'ok':true,'tags':[1, 2],'note':'a \\'b\\'\\nc'}",
            "{'zip':'1e3','note':''}");
  }

  static Stream<Arguments> schemas() {
    return Stream.of(
        arguments(
            "AVRO",
            "{'type':'record','name':'R','fields':[{'name':'zip','type':['null','string']},{'name':'n','type':'int'},"
                + "{'name':'ok','type':['null','boolean'],'default':null}]}"),
        arguments(
            "JSON",
            "{'properties':{'zip':{'type':['integer','string']},'n':{'$ref':'#/$defs/n'},"
                + "'ok':{'type':['boolean','null']}},'$defs':{'n':{'type':'integer'}}}"),
        arguments(
            "PROTOBUF",
            "syntax = 'proto3'; message R { string zip = 1; int32 n = 2; bool ok = 3; }"));
  }

  @ParameterizedTest
  @MethodSource("schemas")
  void theTopicsSchemaGivesColumnsTheirTypes(String format, String schema) {
    String version =
        quote("{'schemaType':'%s','schema':'%s'}".formatted(format, schema.replace("'", "\\'")));
    api.post("/registry/c1/subjects/" + topic + "-value/versions", version).ok(200);
    assertThat(api.get("/import/types?topic=" + topic).ok(200).get("types")).isEmpty();
    api.send("PATCH", "/topic/" + topic, quote("{'schema_validation':'framed'}")).ok(200);

    upload(CSV, "", "zip,n,ok\n007,5,true\n").ok(201);

    assertThat(values()).containsExactly("{'zip':'007','n':5,'ok':true}");
    assertThat(api.get("/import/types?topic=" + topic).text())
        .isEqualTo(quote("{'types':{'n':'number','ok':'boolean','zip':'text'}}\n"));
    JsonNode problem =
        upload(CSV, "types=n:text", "zip,n,ok\n\n\n1,x,true\n").problem(422, "schema_violation");
    assertThat(problem.get("line").asInt()).isEqualTo(4);
  }

  @Test
  void fieldsSupplyKeyIdAndTimestampSoARepetitionStoresNothing() {
    String query = "key=/k&id=/id&timestamp=/t";

    upload(CSV, query, "id,k,t\n1,a,2026-01-31T12:00+01:00\n2,b,1769860800000\n").ok(201);
    JsonNode again =
        upload(JSON, query, "[{'id':'1', 'k':'a', 't':'2026-01-31T12:00+01:00'}]").ok(201);

    assertThat(again.get("repeated_count").asInt()).isEqualTo(1);
    assertThat(api.get("/export?format=csv&columns=key,timestamp&topic=" + topic).text())
        .isEqualTo(quote("'key','timestamp'\n'a','1769857200000'\n'b','1769860800000'\n"));
  }

  @Test
  void aRetryWithTheSameSequenceContinuesAfterTheStoredRecords() {
    String query = "producer_uuid=6f1c9be2-7a04-4863-8c41-f07e27d3b9a5&sequence=0";

    upload(JSON, query, "[1,2,").problem(400, "invalid_request");
    upload(JSON, query, "[1,2,3]").ok(201);

    assertThat(values()).containsExactly("1", "2", "3");
  }

  static Stream<Arguments> invalidFiles() {
    return Stream.of(
        arguments(JSON, "", "[\n{'a':1},\n{'a':\nNaN}\n]", 4, 1, "Non-standard token 'NaN'."),
        arguments(JSON, "", "[1,\n2,\n{'a':'Cu", 3, 2, "end-of-input"),
        arguments(JSON, "", "[1,2]\n[3,4]", 2, 2, "import it as NDJSON"),
        arguments(JSON, "", "[]\n[3,4]", 2, 0, "import it as NDJSON"),
        arguments(JSON, "key=/id", "[{'id':1},\n\n{\n'no':1}]", 3, 1, "No key found at /id"),
        arguments(JSON, "id=/id", "{'id':1} {'id':''}", 1, 1, "The id at /id"),
        arguments(JSON, "timestamp=/t", "{'t':1769860800}", 1, 0, "milliseconds"),
        arguments(JSON, "timestamp=/t", "{'t':'2026-01-31 12:00'}", 1, 0, "with a zone"),
        arguments(NDJSON, "", "{'a':1}\n{'a':1}{'a':2}\n", 2, 1, "unexpected content"),
        arguments(CSV, "timestamp=/t", "t\n20260131120000\n", 2, 0, "milliseconds"),
        arguments(CSV, "timestamp=/t", "t\n946684800000\n202601311200\n", 3, 1, "milliseconds"),
        arguments(CSV, "", "a;b\n1;2\n", 1, 0, "Set \"separator\" to ';'"),
        arguments(CSV, "", "name;price,EUR\nBob;1,50\n", 1, 0, "Set \"separator\" to ';'"),
        arguments(CSV, "", "name;price, EUR\nBob;1,50\n", 1, 0, "Set \"separator\" to ';'"),
        arguments(CSV, "separator=tab", "a,b\n1,2\n", 1, 0, "Set \"separator\" to ','"),
        arguments(CSV, "separator=%3B", "sep=;\na;b\n", 1, 0, "Remove the line"),
        arguments(CSV, "", "a\tb, c\td\n", 1, 0, "Set \"separator\" to 'tab'"),
        arguments(CSV, "", "'a';'b'\n", 1, 0, "\"separator\""),
        arguments(CSV, "", "a, b\n1, 2\n", 1, 0, "Set \"separator\" to ', '"),
        arguments(CSV, "", "a\n1\n\ufeffa\n2\n", 3, 1, "repeats the header"),
        arguments(CSV, "", "a,a\n1,2\n", 1, 0, "distinct names"),
        arguments(CSV, "", "Sales,,\na,b,c\n", 2, 0, "no name in the header"),
        arguments(CSV, "", "a,b\n'1\n1',2\n3\n", 4, 1, "has 1 cells, but the header has 2"),
        arguments(CSV, "", "a,b\n1,2\n\n3,'4\n5,6\n", 4, 1, "Unclosed quoted field"),
        arguments(CSV, "types=c:number", "a,b\n", 1, 0, "lacks the column \"c\""),
        arguments(CSV, "types=a:number", "a\n1\n007\n", 3, 1, "its cell is \"007\""),
        arguments(CSV, "types=a:number", "a,b\n'1,5',x\n", 2, 0, "its cell is \"1,5\""),
        arguments(CSV, "types=a:json", "a,b\n'1,''b'':2',x\n", 2, 0, "has the type json"));
  }

  @ParameterizedTest
  @MethodSource("invalidFiles")
  void anErrorHasItsLineItsCauseAndTheCountStored(
      String type, String query, String body, int line, int count, String cause) {
    JsonNode problem = upload(type, query, body).problem(400, "invalid_request");

    assertThat(problem.get("detail").asString()).contains(cause);
    assertThat(problem.get("line").asInt()).isEqualTo(line);
    assertThat(problem.get("count").asInt()).isEqualTo(count);
    assertThat(values()).hasSize(count);
  }

  @ParameterizedTest
  @ValueSource(strings = {JSON, NDJSON, CSV})
  void anotherEncodingIsRejectedAtItsLine(String type) {
    String body = "\"a\"\n\"b\"\n\"Zoë\"\n";

    JsonNode latin = upload(type, "", body.getBytes(ISO_8859_1)).problem(400, "invalid_request");
    JsonNode wide = upload(type, "", body.getBytes(UTF_16)).problem(400, "invalid_request");

    assertThat(latin.get("line").asInt()).isEqualTo(3);
    assertThat(List.of(latin, wide))
        .allMatch(problem -> problem.get("detail").asString().contains("UTF-8"));
  }

  @Test
  void invalidRowsCanBeSkipped() {
    JsonNode result = upload(CSV, "on_error=skip&types=a:number", "a\n1\n\nx\n2,3\n4\n").ok(201);

    assertThat(result.get("skipped_count").asInt()).isEqualTo(2);
    assertThat(result.at("/first_skipped/line").asInt()).isEqualTo(4);
    assertThat(values()).containsExactly("{'a':1}", "{'a':4}");
  }

  @Test
  void aCompressedArrayMayExceedTheLimitOfABufferedBody() throws IOException {
    var body = new ByteArrayOutputStream();
    try (var out = new GZIPOutputStream(body)) {
      out.write(("[" + ("1" + " ".repeat(1 << 20) + ",").repeat(17) + "1]").getBytes(UTF_8));
    }

    Api.Response response =
        api.post("/import?topic=" + topic, body.toByteArray(), "Content-Encoding", "gzip");

    assertThat(response.ok(201).get("count").asInt()).isEqualTo(18);
  }

  @ParameterizedTest
  @ValueSource(strings = {JSON, CSV})
  void anEndlessRecordIsRejected(String type) {
    JsonNode problem =
        upload(type, "", "'a'\n'b'\n'" + "x".repeat(9 << 20)).problem(413, "record_too_large");

    assertThat(problem.get("line").asInt()).isEqualTo(3);
  }
}
