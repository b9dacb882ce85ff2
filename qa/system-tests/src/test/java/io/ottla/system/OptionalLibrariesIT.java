package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a server pays for the libraries of schemas and buckets only when it uses them. */
@Tag("soak")
class OptionalLibrariesIT {
  private static final List<String> PACKAGES =
      List.of(
          "org.apache.avro",
          "com.fasterxml.jackson.databind",
          "com.networknt",
          "com.squareup.wire",
          "kotlin",
          "com.google.protobuf",
          "software.amazon");

  @Test
  void librariesAreLoadedOnFirstUse(@TempDir Path directory) throws Exception {
    Path log = directory.resolve("classes.log");
    List<String> options = List.of("-Xlog:class+load:file=classes.log:none");
    try (ServerProcess server = new TestServer(directory).start(List.of(), options);
        Api api = new Api(server.url())) {
      api.post("/cluster", Api.object().put("name", "c1").put("kafka_port", 0)).expect(201);
      api.post("/topic", Api.object().put("name", "t").put("partitions", 1)).expect(201);
      api.post("/events?topic=t", Api.object().put("value", 1)).expect(201);
      // This value looks like one with a schema id.
      api.post("/events?topic=t", Api.object().put("value_base64", "AAAAAAEC")).expect(201);
      for (String path :
          List.of(
              "/events?topic=t&partition=0",
              "/search?topic=t",
              "/cluster",
              "/registry/c1/schemas")) {
        api.get(path).expect(200);
      }
      assertThat(loadedPackages(log)).isEmpty();

      api.post("/registry/c1/subjects/t-value/versions", Api.object().put("schema", "\"int\""))
          .expect(200);
      assertThat(loadedPackages(log)).contains("org.apache.avro").doesNotContain("software.amazon");
    }
  }

  private static List<String> loadedPackages(Path log) throws IOException {
    String classes = Files.readString(log);
    return PACKAGES.stream().filter(name -> classes.contains("\n" + name + ".")).toList();
  }
}
