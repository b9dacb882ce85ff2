package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.server.HttpServer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TestTokenRegistries;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenRegistry;
import io.ottla.security.token.Tokens;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests the registry's REST API on a server with tokens. Each test has its own subjects.
 *
 * <p>A line of a script is {@code TOKEN METHOD PATH [BODY] => CODE [TEXT]}. The code is 200 or
 * Confluent's error code, and the response must contain the text. Single quotes stand for double
 * quotes, and backticks for escaped ones.
 */
class SchemaRegistryTest {
  private static final Map<String, String> PERMISSIONS =
      Map.of(
          "root",
          "admin",
          "producer",
          "produce:orders",
          "consumer",
          "consume:other",
          "ci",
          "register:*/shared/*",
          "tenant",
          "register:*/tenant/*",
          "reader",
          "read:*",
          "stranger",
          "produce:elsewhere/*");
  private static final Map<String, String> SECRETS = new HashMap<>();
  private static final JsonMapper JSON = new JsonMapper();

  @TempDir private static Path directory;
  @AutoClose private static HttpClient client;
  @AutoClose private static TokenRegistry tokenRegistry;
  @AutoClose private static EmbeddedDeployment server;

  @BeforeAll
  static void firstChangeCreatesTheDefaultCluster() throws Exception {
    var file = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    var tokens = new Tokens(file, InstantSource.system());
    for (var token : PERMISSIONS.entrySet()) {
      SECRETS.put(
          token.getKey(),
          tokens
              .create(token.getKey(), Permissions.parse(token.getValue()), Optional.empty())
              .secret()
              .reveal());
    }
    client = HttpClient.newHttpClient();
    tokenRegistry = TestTokenRegistries.start(file, InstantSource.system(), new AuditLog());
    var security =
        new HttpServer.Security(
            AuthenticatorChain.of(List.of(tokenRegistry), Optional.empty()),
            Optional.of(tokens),
            Optional.empty(),
            AllowedOrigins.of("127.0.0.1"),
            new AuditLog());
    server = EmbeddedDeployment.open(directory.resolve("data"), security);

    run(
        """
        root GET subjects => 200 []
        consumer POST subjects/first/versions {'schema':'`null`'} => 403
        root GET /cluster => 200 []
        root POST subjects/first/versions {'schema':'`null`'} => 200 'version':1
        root GET /cluster => 200 'main'
        """);

    // With one broker, no election can interrupt the tests.
    assertThat(send("root", "DELETE", "/cluster/main", "").statusCode()).isEqualTo(204);
    call("POST", "/cluster", "{\"name\":\"main\",\"num_brokers\":1}");
  }

  @Test
  void versionsAreRegisteredFoundAndDeleted() throws Exception {
    run(
        """
        root POST compatibility/subjects/v/versions/latest {'schema':'`int`'} => 200 true
        root POST subjects/v/versions?normalize=False&hint=1 {'schema':'`int`'} => 200 'version':1
        root POST subjects/v/versions {'schema':' {`type`: `int`}'} => 200 'version':1
        root POST subjects/v/versions {'schema':'`string`'} => 409 cannot read data of version 1
        root POST compatibility/subjects/v/versions {'schema':'`string`'} => 200 'is_compatible':false
        root POST subjects/v/versions {'schema':'`long`'} => 200 'version':2
        root POST subjects/v {'schema':'{`type`:`int`}'} => 200 'version':1
        root POST subjects/v {'schema':'`bytes`'} => 40403
        root GET subjects/v/versions/-1/schema => 200 'long'
        root GET subjects/v/versions?offset=1&limit=-1 => 200 [2]
        root GET schemas?subjectPrefix=v&latestOnly=true => 200 [{'subject':'v','version':2,
        root GET subjects/v/versions/ => 200 [1,2]
        root DELETE subjects/v/versions/ => 405
        root GET subjects/v/versions/3 => 40402
        root GET subjects/v/versions/0 => 42202
        root DELETE subjects/v/versions/2?permanent=true => 40407
        root DELETE subjects/v/versions/latest => 200 2
        root DELETE subjects/v/versions/2 => 40406
        root GET subjects/v/versions/2?deleted=True => 200 'deleted':true
        root POST subjects/v/versions {'schema':'`long`'} => 200 'version':3
        root DELETE subjects/v?permanent=true => 40405
        root DELETE subjects/v => 200 [1,3]
        root DELETE subjects/v => 40404
        root GET subjects/v/versions => 40401
        root GET subjects?subjectPrefix=v&deletedOnly=true => 200 ['v']
        root DELETE subjects/v?permanent=true => 200 [1,2,3]
        root GET subjects?subjectPrefix=v&deleted=true => 200 []
        """);
  }

  @Test
  void avroSchemaWithCommentsIsReturnedAsJson() throws Exception {
    run(
        """
        root POST subjects/cmt/versions {'schema':'/* c */ {`type`: `bytes`, `doc`: `//`} // d'} => 200
        root GET subjects/cmt/versions/latest => 200 'schema':'{`doc`:`//`,`type`:`bytes`}'
        root GET subjects/cmt/versions/1/schema => 200 {'doc':'//','type':'bytes'}
        root GET schemas?subjectPrefix=cmt => 200 'schema':'{`doc`
        root POST subjects/cmt {'schema':'{`doc`:`//`,`type`:`bytes`}'} => 200 'schema':'{`doc`
        root POST subjects/cmt2/versions {'schema':'/**/`int`','metadata':{'properties':{'a':'b'}}} => 200 'schema':'`int`'
        """);
  }

  @Test
  void importKeepsIdsAndNeverOverwrites() throws Exception {
    run(
        """
        root POST subjects/i/versions {'schema':'`float`','id':7} => 42205
        root PUT mode/i {'mode':'IMPORT'} => 200
        root POST subjects/i/versions {'schema':'`float`'} => 42205
        root POST subjects/i/versions {'schema':'`float`','id':0} => 42205 id 0
        root POST subjects/i/versions {'schema':'`float`','id':7,'version':5} => 200 {'id':7,'version':5}
        root POST subjects/i/versions {'schema':'`float`','id':7,'version':5} => 200 {'id':7,'version':5}
        root POST subjects/i/versions {'schema':'{`type`:`float`}','id':6,'version':4} => 200 'id':6
        root POST subjects/i/versions {'schema':'`boolean`','id':7,'version':2} => 42205 id 7
        root POST subjects/i/versions {'schema':'`boolean`','id':8,'version':5} => 42205 version 5
        root POST subjects/i/versions {'schema':'`boolean`','id':8,'version':2} => 200
        root DELETE subjects/i/versions/2 => 200
        root GET schemas/ids/8 => 200 {'schema':'`boolean`'}
        root GET schemas/ids/7/versions => 200 [{'subject':'i','version':5}]
        root PUT mode/i {'mode':'READONLY'} => 200
        root POST subjects/i/versions {'schema':'`float`'} => 200 'id':7
        root POST subjects/i/versions {'schema':'`double`'} => 42205
        root DELETE subjects/i => 42205
        root DELETE mode/i => 200 READONLY
        root GET mode/i => 40409
        root PUT mode/i {'mode':'IMPORT'} => 42205 force
        root POST subjects/i/versions {'schema':'`double`'} => 200 'version':6
        """);
  }

  @Test
  void referencedVersionsOutliveTheirReferrers() throws Exception {
    String order =
        "{'schemaType':'PROTOBUF','schema':'import `m.proto`; message O { optional M m = 1; }',"
            + "'references':[{'name':'m.proto','subject':'m.proto','version':1}]}";
    run(
        """
        root POST subjects/r/versions $order => 42201 does not exist
        root POST subjects/m.proto/versions {'schemaType':'PROTOBUF','schema':'message M {}'} => 200
        root POST subjects/r/versions $order => 200
        root GET subjects/r/versions/1?format=serialized => 200 'version':1}],'schema':'C
        root DELETE subjects/m.proto => 42206
        root DELETE subjects/r => 200
        root GET subjects/m.proto/versions/1/referencedby => 200 []
        root DELETE subjects/m.proto => 200
        root POST subjects/r/versions $order => 42201 is deleted
        root DELETE subjects/m.proto?permanent=true => 42206
        root DELETE subjects/r?permanent=true => 200
        root DELETE subjects/m.proto?permanent=true => 200
        """
            .replace("$order", order));
  }

  @Test
  void sharedIdReturnsNothingThatOnlyOneOwnerWrote() throws Exception {
    String fixed = "{`name`:`F`,`size`:1,`type`:`fixed`}";
    register("tenant", "tenant%2FF", "AVRO", "/* mine */" + fixed, "");
    int avro = register("tenant", "tenant%2Favro", "AVRO", "/* mine */ [`F`]", "F");
    register("tenant", "tenant%2Fp.json", "JSON", "{`type`:`mine`,`type`:`null`}", "");
    int json =
        register("tenant", "tenant%2Fjson", "JSON", "{`$ref`:`mine`,`$ref`:`p.json`}", "p.json");
    String fields = "message P { optional int32 b = 2; optional int32 a = 1; }";
    int protobuf = register("tenant", "tenant%2Fproto", "PROTOBUF", "/* mine */" + fields, "");
    String sorted = "message P { optional int32 a = 1; optional int32 b = 2; }";

    assertThat(register("root", "own-avro", "AVRO", "[" + fixed + "]", "")).isEqualTo(avro);
    register("root", "p.json", "JSON", "{ `type`: `null` }", "");
    assertThat(register("root", "own-json", "JSON", "{`$ref`: `p.json`}", "p.json"))
        .isEqualTo(json);
    assertThat(register("root", "own-proto", "PROTOBUF", sorted, "")).isEqualTo(protobuf);
    run(
        """
        consumer GET schemas/ids/$avro => 200 {'schema':'[$fixed]'}
        consumer GET schemas/ids/$json => 200 'subject':'tenant/p.json','version':1}],'schema':'{`$ref`:`p.json`}'
        consumer GET subjects/tenant%2Fp.json/versions/1 => 200 'schema':'{`type`:`null`}'
        consumer GET subjects/tenant%2Fjson/versions/1 => 200 mine
        consumer POST subjects/own-avro {'schema':'[$fixed]'} => 200 'id':$avro
        """
            .replace("$avro", Integer.toString(avro))
            .replace("$json", Integer.toString(json))
            .replace("$fixed", fixed));
    String path = "/registry/main/schemas/ids/" + protobuf;
    assertThat(call("GET", path, "").required("schema").asString())
        .isEqualToIgnoringWhitespace("syntax = \"proto2\";" + sorted);
    String own = "/registry/main/subjects/own-proto/versions/1?format=serialized";
    assertThat(call("GET", path + "?format=serialized", "").required("schema"))
        .isEqualTo(call("GET", own, "").required("schema"));
  }

  /** Returns the id. A reference names a subject of the same token. */
  private static int register(
      String token, String subject, String type, String text, String reference) throws Exception {
    String target = token.equals("tenant") ? "tenant/" + reference : reference;
    List<Map<String, Object>> references =
        reference.isEmpty()
            ? List.of()
            : List.of(Map.of("name", reference, "subject", target, "version", 1));
    String body =
        JSON.writeValueAsString(
            Map.of("schemaType", type, "schema", text.replace('`', '"'), "references", references));
    var response = send(token, "POST", "/registry/main/subjects/" + subject + "/versions", body);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return JSON.readTree(response.body()).required("id").asInt();
  }

  @Test
  void metadataIsStoredAndUnsupportedInputIsRejected() throws Exception {
    run(
        """
        root POST subjects/d/versions {'schema':'`int`','metadata':{'tags':{'b':['é'],'a':[]}},'ruleSet':{}} => 200
        root POST subjects/d {'schema':'`int`'} => 200 'metadata':{'tags':{'a':[],'b':['é']}}
        root POST subjects/d/versions {'schema':'`int`','metadata':{'properties':{'a':'b'}}} => 200 'version':2
        root POST subjects/d/versions {'schema':'`int`','metadata':'x'} => 400 JSON object
        root POST subjects/d/versions {'schema':'`int`','metadata':{'tags':5}} => 400 may have only
        root POST subjects/d/versions {'schema':'`int`','ruleSet':{'domainRules':[{}]}} => 42201 rules
        root POST subjects/d/versions {'schema':'`int`','schemaType':'XML'} => 42201
        root POST subjects/d/versions {'schema':'{'} => 42201 Invalid schema
        root POST subjects/d/versions {} => 42201
        root POST subjects/:.context:d/versions {'schema':'`int`'} => 400 contexts
        root POST subjects//versions {'schema':'`int`'} => 400
        root PUT config/d {'compatibility':'SIDEWAYS'} => 42203
        root PUT config/d {'compatibility':'FULL','alias':'x'} => 400 alias
        root PUT config/d {'compatibility':'full','normalize':true} => 200
        root GET config/d => 200 {'compatibilityLevel':'FULL','normalize':true}
        root GET schemas/ids/9999999999 => 40403
        root GET exporters => 404
        """);
  }

  @Test
  void grantsAllowOnlyTheirSubjectsAndChangesAreAudited() throws Exception {
    run(
        """
        nobody GET subjects => 401
        reader GET subjects => 403
        stranger GET subjects => 403
        consumer POST subjects/orders-value/versions {'schema':'`int`'} => 403 register
        producer POST subjects/orders-value/versions {'schema':'`int`'} => 200
        consumer POST subjects/orders-value/versions {'schema':'`int`'} => 200
        producer POST subjects/orders/versions {'schema':'`int`'} => 403
        producer GET config/orders-value => 40408
        producer PUT config/orders-value {'compatibility':'BACKWARD'} => 200
        producer PUT config/orders-value {'compatibility':'NONE'} => 403
        producer DELETE subjects/orders-value => 403
        ci POST subjects/shared%2Fa/versions {'schema':'`int`'} => 200
        ci POST subjects/orders-value/versions {'schema':'`long`'} => 403
        ci GET subjects/orders-value/versions => 200 [1]
        ci GET /topic/orders => 403
        root PUT mode/shared%2Fb {'mode':'IMPORT'} => 200
        ci POST subjects/shared%2Fb/versions {'schema':'`int`','id':99} => 403
        """);

    assertThat(call("GET", "/audit", "").findParents("caller"))
        .filteredOn(entry -> entry.required("outcome").asString().equals("changed"))
        .map(entry -> entry.required("caller").asString())
        .filteredOn(caller -> !caller.equals("root") && !caller.equals("tenant"))
        .containsExactlyInAnyOrder("producer", "ci");
  }

  @Test
  void manifestIsValidatedFirstAndItsExportKeepsIds() throws Exception {
    call("POST", "/cluster", "{\"name\":\"source\",\"num_brokers\":1}");
    call("POST", "/cluster", "{\"name\":\"copy\",\"num_brokers\":1}");
    String manifest =
        """
        topics: [{name: a, partitions: 1, configs: {schema.validation: framed}}]
        schemas:
          - {subject: z, id: 3, version: 4, schema: '{"type":"fixed","name":"Z","size":1}'}
          - subject: a-value
            compatibility: FULL
            references: [{name: Z, subject: z, version: 4}]
            metadata: '{"properties":{"team":"x"}}'
            schema: |
              ["Z"]
        """;

    assertThat(apply("source", manifest + "  - {subject: z, schema: '\"int\"'}").toString())
        .contains("incompatible_schema", "\"line\":10");
    assertThat(call("GET", "/registry/source/subjects", "")).isEmpty();
    assertThat(apply("source", manifest).findValuesAsString("kind"))
        .containsExactly("schema", "schema", "topic");
    assertThat(apply("source", manifest).required("changes")).isEmpty();
    run(
        """
        root PUT /registry/source/mode/z?force=true {'mode':'IMPORT'} => 200
        root POST /registry/source/subjects/z/versions {'schema':'`int`','id':2,'version':1} => 200
        """);

    String export = call("GET", "/manifest?cluster=source", "").required("yaml").asString();
    assertThat(apply("source", export).required("changes")).isEmpty();
    assertThat(apply("copy", export).required("changes")).hasSize(4);
    for (String path : List.of("/schemas", "/config/a-value")) {
      assertThat(call("GET", "/registry/copy" + path, ""))
          .isEqualTo(call("GET", "/registry/source" + path, ""));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          AVRO     | "int"              | "long"
          JSON     | {"type":"integer"} | {}
          PROTOBUF | message A {}       | message B {}
          """)
  void manifestCanGoBackToAnEarlierSchema(String type, String first, String second)
      throws Exception {
    String subject = "reverted-" + type;
    String entry = "schemas: [{subject: " + subject + ", type: " + type + ", schema: '%s', %s}]";
    apply("main", entry.formatted(first, "compatibility: NONE"));
    apply("main", entry.formatted(second, "compatibility: NONE"));

    assertThat(apply("main", entry.formatted(first, "version: 1")).toString())
        .contains("schema_change_not_allowed", "later versions [2]");
    assertThat(apply("main", entry.formatted(first, "compatibility: BACKWARD")).toString())
        .contains("incompatible_schema", "ottla schema compatibility " + subject + " --set")
        .contains("change its field compatibility");
    assertThat(apply("main", entry.formatted(first, "compatibility: NONE")).required("changes"))
        .hasSize(1);
    assertThat(apply("main", entry.formatted(first, "compatibility: NONE")).required("changes"))
        .isEmpty();

    JsonNode latest = call("GET", "/registry/main/subjects/" + subject + "/versions/latest", "");
    assertThat(latest.required("version").asInt()).isEqualTo(3);
    assertThat(latest.required("id"))
        .isEqualTo(
            call("GET", "/registry/main/subjects/" + subject + "/versions/1", "").required("id"));
  }

  @Test
  void documentedManifestRegistersItsSchema() throws Exception {
    String page = Files.readString(Path.of("../docs/applications/manifests.md"));
    int start = page.indexOf("schemas:", page.indexOf("```yaml"));

    apply("main", page.substring(start, page.indexOf("```", start)));

    run("root GET subjects/shipments-value/versions/1 => 200 PROTOBUF");
  }

  private static JsonNode apply(String cluster, String yaml) throws Exception {
    return call(
        "POST", "/manifest", JSON.writeValueAsString(Map.of("cluster", cluster, "yaml", yaml)));
  }

  private static JsonNode call(String method, String path, String body) throws Exception {
    return JSON.readTree(send("root", method, path, body).body());
  }

  private static void run(String script) throws Exception {
    List<String> failures = new ArrayList<>();
    for (String line : script.replace('\'', '"').replace("`", "\\\"").lines().toList()) {
      String[] sides = line.split(" => ", 2);
      String[] request = (sides[0] + " ").split(" ", 4);
      String[] expected = (sides[1] + " ").split(" ", 2);
      HttpResponse<String> response = send(request[0], request[1], request[2], request[3]);
      boolean hasErrorCode = response.statusCode() != 200 && !request[2].startsWith("/");
      if (!expected[0].startsWith(Integer.toString(response.statusCode()))
          || (hasErrorCode && !response.body().contains("\"error_code\":" + expected[0] + ","))
          || !response.body().contains(expected[1].strip())) {
        failures.add(line + ", but got " + response.body());
      }
    }
    assertThat(failures).isEmpty();
  }

  /** A relative path is resolved against the registry of the default cluster. */
  private static HttpResponse<String> send(String token, String method, String path, String body)
      throws Exception {
    URI registry =
        URI.create(
            "http://127.0.0.1:"
                + server.port()
                + (path.startsWith("/") ? "" : "/registry/main/")
                + path);
    HttpRequest request =
        HttpRequest.newBuilder(registry)
            .header("Authorization", "Bearer " + SECRETS.getOrDefault(token, "unknown"))
            .header("Content-Type", "application/vnd.schemaregistry.v1+json")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    return client.send(request, HttpResponse.BodyHandlers.ofString());
  }
}
