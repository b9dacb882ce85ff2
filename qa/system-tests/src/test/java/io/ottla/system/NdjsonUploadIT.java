package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.DisconnectingProxy;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests file uploads with curl. */
@Tag("merge")
class NdjsonUploadIT {
  private static final Path FILE = Path.of("../../examples/earthquakes.ndjson");
  private static final String NDJSON_HEADER = "Content-Type: application/x-ndjson";
  private static final int PARTITIONS = 3;

  @TempDir private static Path directory;

  @RegisterExtension private static final SharedServer SERVER = new SharedServer();

  @AutoClose private static Api api;
  private static int testCounter;

  private final String topic = "quakes-" + testCounter++;

  @BeforeAll
  static void connect() {
    api = new Api(SERVER.url());
  }

  @BeforeEach
  void createTopic() throws IOException, InterruptedException {
    api.post("/topic", Api.object().put("name", topic)).expect(201);
  }

  @Test
  void storesEachLineAsEvent() throws IOException, InterruptedException {
    JsonNode response = curl(uploadPath(), "-H", NDJSON_HEADER, "-T", FILE.toString());

    assertThat(response.required("count").asLong()).isEqualTo(fileLines().size());
    Map<String, List<String>> eventsByKey = readByKey();
    assertThat(eventsByKey).isEqualTo(linesByKey());
    JsonNode partitions = response.required("partitions");
    for (Map.Entry<String, JsonNode> partition : partitions.properties()) {
      JsonNode range = partition.getValue();
      assertThat(
              range.required("last_offset").asLong() - range.required("first_offset").asLong() + 1)
          .isEqualTo(range.required("count").asLong());
    }
  }

  @Test
  void acceptsGzipEncodedUpload() throws IOException, InterruptedException {
    Path gzipFile = directory.resolve("quakes.gz");
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(gzipFile))) {
      Files.copy(FILE, out);
    }

    JsonNode response =
        curl(
            uploadPath(),
            "-H",
            NDJSON_HEADER,
            "-H",
            "Content-Encoding: gzip",
            "-T",
            gzipFile.toString());

    assertThat(response.required("count").asLong()).isEqualTo(fileLines().size());
    assertThat(readByKey()).isEqualTo(linesByKey());
  }

  @Test
  void binaryUploadRoundTrips() throws IOException, InterruptedException {
    byte[] bytes = new byte[300_000];
    new Random(1).nextBytes(bytes);
    Path file = Files.write(directory.resolve("bytes"), bytes);

    JsonNode response =
        curl(
            "/events?key=k&topic=" + topic,
            "-H",
            "Content-Type: application/octet-stream",
            "-H",
            "Ottla-Header-Name: bytes",
            "--data-binary",
            "@" + file);
    String path =
        "/events?topic=" + topic + "&partition=" + response.required("partition") + "&offset=0";
    JsonNode event = api.get(path).expect(200).required("events").required(0);

    assertThat(Base64.getDecoder().decode(event.required("value_base64").asString()))
        .isEqualTo(bytes);
    assertThat(event.required("headers").toString()).isEqualToIgnoringCase("{\"name\":\"bytes\"}");
  }

  @Test
  void repeatedlyInterruptedUploadIsStoredExactlyOnce() throws IOException, InterruptedException {
    long producerId =
        api.post("/producer", Api.object().put("name", "curl"))
            .expect(201)
            .required("producer_id")
            .asLong();
    String path = uploadPath() + "&sequence=0&producer_id=" + producerId;
    AtomicLong limitBytes = new AtomicLong(1_000);
    List<String> responses = new ArrayList<>();
    try (DisconnectingProxy proxy =
        DisconnectingProxy.open(SERVER.url(), disconnectAfter(limitBytes))) {
      for (long size = 1_000; size < Files.size(FILE); size = size * 7 / 4) {
        limitBytes.set(size);
        responses.add(
            runCurl(proxy.url().toString(), path, "-H", NDJSON_HEADER, "-T", FILE.toString()));
      }
      assertThat(proxy.requestDisconnects()).isGreaterThan(5);
    }

    JsonNode completed = curl(path, "-H", NDJSON_HEADER, "-T", FILE.toString());
    JsonNode repeated = curl(path, "-H", NDJSON_HEADER, "-T", FILE.toString());

    assertThat(responses).noneMatch(response -> response.contains("\"committed\":true"));
    assertThat(completed.required("count").asLong()).isEqualTo(fileLines().size());
    assertThat(repeated).isEqualTo(completed);
    assertThat(readByKey()).isEqualTo(linesByKey());
  }

  @Test
  void streamedLinesAreStoredBeforeUploadEnds() throws IOException, InterruptedException {
    Process curl =
        startCurl(
            SERVER.url() + "/events?lines=value&topic=" + topic, "-H", NDJSON_HEADER, "-T", "-");
    try (OutputStream input = curl.getOutputStream()) {
      for (int i = 1; i <= 3; i++) {
        input.write(("{\"n\":" + i + "}\n").getBytes(StandardCharsets.UTF_8));
        input.flush();
        int expected = i;
        await().until(() -> storedCount() == expected);
      }
    }

    String response = new String(curl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(Api.parse(response).required("count").asInt()).isEqualTo(3);
    assertThat(curl.waitFor()).isZero();
  }

  private String uploadPath() {
    return "/events?lines=value&key=/net&topic=" + topic;
  }

  private static DisconnectingProxy.DisconnectPolicy disconnectAfter(AtomicLong requestBytes) {
    return new DisconnectingProxy.DisconnectPolicy() {
      @Override
      public long requestBytes() {
        return requestBytes.get();
      }

      @Override
      public long responseBytes() {
        return NEVER;
      }

      @Override
      public boolean shouldReset() {
        return requestBytes.get() % 2 == 0;
      }
    };
  }

  private long storedCount() throws IOException, InterruptedException {
    long count = 0;
    for (JsonNode partition :
        api.get("/topic/" + topic).expect(200).required("partition_details")) {
      count += partition.required("end_offset").asLong();
    }
    return count;
  }

  private static List<String> fileLines() throws IOException {
    return Files.readAllLines(FILE);
  }

  private static Map<String, List<String>> linesByKey() throws IOException {
    Map<String, List<String>> lines = new TreeMap<>();
    for (String line : fileLines()) {
      JsonNode value = Api.parse(line);
      lines
          .computeIfAbsent(value.required("net").asString(), _ -> new ArrayList<>())
          .add(value.toString());
    }
    return lines;
  }

  /** Returns the stored values grouped by key, each list in offset order. */
  private Map<String, List<String>> readByKey() throws IOException, InterruptedException {
    Map<String, List<String>> eventsByKey = new TreeMap<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      String path = "/events?topic=" + topic + "&max_events=100000&max_bytes=16777216&partition=";
      JsonNode response = api.get(path + partition).expect(200);
      for (JsonNode event : response.required("events")) {
        eventsByKey
            .computeIfAbsent(event.required("key").asString(), _ -> new ArrayList<>())
            .add(event.required("value").toString());
      }
      assertThat(response.required("next_offset")).isEqualTo(response.required("end_offset"));
    }
    return eventsByKey;
  }

  private JsonNode curl(String path, String... options) throws IOException, InterruptedException {
    String response = runCurl(SERVER.url().toString(), path, options);
    JsonNode json = Api.parse(response);
    assertThat(json.has("code")).as(response).isFalse();
    return json;
  }

  /** Runs curl and returns the response body, or an empty string if there was no response. */
  private static String runCurl(String url, String path, String... options)
      throws IOException, InterruptedException {
    Process curl = startCurl(url + path, options);
    String response = new String(curl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    curl.waitFor();
    return response;
  }

  private static Process startCurl(String url, String... options) throws IOException {
    List<String> command = new ArrayList<>(List.of("curl", "-sS", "-X", "POST", url));
    command.addAll(List.of(options));
    return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
  }
}
