package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.page.PageRoutes;
import io.ottla.http.request.Route;
import io.ottla.http.request.Route.Handling;
import io.ottla.testkit.openapi.ApiDescription;
import io.ottla.testkit.openapi.Operation;
import io.ottla.testkit.openapi.Parameter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * {@code /openapi.yaml} has every route with its fields, and every code of a problem. It has
 * nothing else.
 */
class OpenApiReferenceTest {
  private static final Pattern CODE = Pattern.compile("`([a-z_]+)`");

  @TempDir static Path directory;

  private static ApiDescription api;

  @BeforeAll
  static void read() throws IOException {
    try (InputStream in = PageRoutes.class.getResourceAsStream("openapi.yaml")) {
      api = ApiDescription.parse(new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  @Test
  void hasTheRoutesOfTheServer() throws IOException {
    try (EmptyDeployment server = new EmptyDeployment(directory.resolve("routes"))) {
      assertThat(api.operations().stream().map(Operation::toString))
          .containsExactlyInAnyOrderElementsOf(
              server.routes().stream().map(OpenApiReferenceTest::nameOf).toList());
    }
  }

  @Test
  void hasEveryFieldOfEveryRoute() throws IOException {
    List<String> missing = new ArrayList<>();
    try (EmptyDeployment server = new EmptyDeployment(directory.resolve("fields"))) {
      for (Route route : server.routes()) {
        Set<String> described = fieldsOf(nameOf(route));
        for (Handling handling : route.handlings().values()) {
          for (String field : ReferenceTest.fieldsOf(handling)) {
            if (!described.contains(field)) {
              missing.add(nameOf(route) + ": " + field);
            }
          }
        }
      }
    }

    assertThat(missing).isEmpty();
  }

  @Test
  void hasTheCodesOfTheReference() throws IOException {
    Set<String> codes = new TreeSet<>();
    for (JsonNode some : api.root().findValues("x-codes")) {
      some.forEach(one -> codes.add(one.asString()));
    }

    assertThat(codes).isEqualTo(codesOf(ReferenceTest.reference()));
  }

  private static String nameOf(Route route) {
    return route.method() + " /" + String.join("/", route.segments());
  }

  /** Returns the names of the parameters of an operation, and of the members of its bodies. */
  private static Set<String> fieldsOf(String name) {
    Operation operation =
        api.operations().stream()
            .filter(one -> one.toString().equals(name))
            .findFirst()
            .orElseThrow();
    Set<String> fields = new TreeSet<>();
    operation.parameters().stream().map(Parameter::name).forEach(fields::add);
    for (JsonNode content : operation.bodies().values()) {
      fields.addAll(api.resolve(content.required("schema")).path("properties").propertyNames());
    }
    JsonNode item = api.root().path("paths").path(operation.path());
    JsonNode described = item.path(operation.method().toLowerCase(Locale.ROOT));
    fields.addAll(described.path("x-json-body").path("properties").propertyNames());
    return fields;
  }

  /** Returns the codes in the first column of the table of errors. */
  private static Set<String> codesOf(String reference) {
    Set<String> codes = new TreeSet<>();
    reference
        .lines()
        .dropWhile(line -> !line.startsWith("| `code` |"))
        .skip(2)
        .takeWhile(line -> line.startsWith("|"))
        .forEach(
            line -> {
              Matcher code = CODE.matcher(line.substring(0, line.indexOf('|', 1)));
              while (code.find()) {
                codes.add(code.group(1));
              }
            });
    return codes;
  }
}
