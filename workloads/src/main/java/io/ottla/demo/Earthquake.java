package io.ottla.demo;

import io.ottla.driver.Api;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * One record of the example data set. Immutable.
 *
 * @param index zero-based line number in the file
 * @param key the seismic network that reported the earthquake
 */
record Earthquake(int index, String key, JsonNode value) {
  static List<Earthquake> read(Path file) throws IOException {
    List<Earthquake> earthquakes = new ArrayList<>();
    for (String line : Files.readAllLines(file)) {
      JsonNode value = Api.parse(line);
      earthquakes.add(new Earthquake(earthquakes.size(), value.required("net").asString(), value));
    }
    return List.copyOf(earthquakes);
  }
}
