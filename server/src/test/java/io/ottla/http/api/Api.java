package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.function.Function;
import java.util.function.IntSupplier;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ArrayNode;

/** A minimal HTTP client for API tests, built on the JDK client and Jackson's tree model. */
final class Api {
  private static final ObjectMapper MAPPER = new ObjectMapper();
  private static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final IntSupplier port;

  /** An HTTP response, with assertion helpers. */
  record Response(int status, String contentType, String text) {
    JsonNode json() {
      return MAPPER.readTree(text);
    }

    /** Asserts the status and returns the JSON body. */
    JsonNode ok(int expectedStatus) {
      assertThat(status).as(text).isEqualTo(expectedStatus);
      return json();
    }

    /**
     * Asserts that the body is a well-formed problem document with the given status and code, and
     * returns it.
     */
    JsonNode problem(int expectedStatus, String code) {
      assertThat(status).as(text).isEqualTo(expectedStatus);
      assertThat(contentType).isEqualTo("application/problem+json; charset=utf-8");
      JsonNode problem = json();
      assertThat(problem.get("code").asString()).as(text).isEqualTo(code);
      assertThat(problem.get("status").asInt()).isEqualTo(expectedStatus);
      assertThat(problem.get("retriable").isBoolean()).isTrue();
      assertThat(problem.get("detail").asString()).isNotEmpty().doesNotContain("Exception");
      assertThat(problem.get("title").asString()).isNotEmpty();
      assertThat(problem.get("type").asString()).isNotEmpty();
      return problem;
    }

    /**
     * Asserts a 400 {@code invalid_request} error for the given field and returns the problem
     * document.
     */
    JsonNode invalid(String field) {
      JsonNode problem = problem(400, "invalid_request");
      assertThat(problem.path("field").asString("")).as(text).isEqualTo(field);
      return problem;
    }
  }

  Api(IntSupplier port) {
    this.port = port;
  }

  Response get(String path) {
    return send("GET", path, null);
  }

  /** Returns the events of all pages of a search. */
  static JsonNode searchAll(Function<String, JsonNode> get, String path) {
    JsonNode page = get.apply(path);
    ArrayNode events = (ArrayNode) page.get("events");
    while (page.hasNonNull("next_cursor")) {
      page = get.apply(path + "&cursor=" + page.get("next_cursor").asString());
      page.get("events").forEach(events::add);
    }
    return events;
  }

  /** Sends a GET request with the given {@code Accept} header. */
  Response getAs(String accept, String path) {
    return exchange(request("GET", path, null).header("Accept", accept));
  }

  Response getWithToken(String token, String path) {
    return exchange(request("GET", path, null).header("Authorization", "Bearer " + token));
  }

  Response post(String path, String body) {
    return send("POST", path, body);
  }

  /** See {@link io.ottla.driver.Api#restore(String, JsonNode)}. The body may use single quotes. */
  Response restore(String query, String body) {
    return awaitRestore(post("/restore?" + query, body.replace('\'', '"')));
  }

  Response restore(String body) {
    return restore("", body);
  }

  /** Waits for the restore that a request has started, if it has. */
  Response awaitRestore(Response started) {
    return started.status() == 202
        ? awaitRestore(started.json().required("id").asString())
        : started;
  }

  /** Waits for the restore with this id. */
  Response awaitRestore(String id) {
    var started = io.ottla.driver.Api.object().put("id", id).put("state", "running");
    try (var api = new io.ottla.driver.Api(URI.create("http://127.0.0.1:" + port.getAsInt()))) {
      var outcome = api.awaitRestore(new io.ottla.driver.Api.Reply(202, started));
      String type = outcome.status() == 201 ? "application/json" : "application/problem+json";
      return new Response(outcome.status(), type + "; charset=utf-8", outcome.body().toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Sends a POST request with headers, given as alternating names and values. */
  Response post(String path, byte[] body, String... headers) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port.getAsInt() + path))
            .timeout(HangTimeout.DURATION)
            .POST(BodyPublishers.ofByteArray(body));
    return exchange(headers.length == 0 ? request : request.headers(headers));
  }

  Response delete(String path) {
    return send("DELETE", path, null);
  }

  Response send(String method, String path, String body) {
    return exchange(request(method, path, body));
  }

  private HttpRequest.Builder request(String method, String path, String body) {
    BodyPublisher publisher =
        body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(body);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port.getAsInt() + path))
            .timeout(HangTimeout.DURATION)
            .method(method, publisher);
    if (body != null) {
      request.header("Content-Type", "application/x-www-form-urlencoded");
    }
    return request;
  }

  private static Response exchange(HttpRequest.Builder request) {
    try {
      HttpResponse<String> response = CLIENT.send(request.build(), BodyHandlers.ofString());
      return new Response(
          response.statusCode(),
          response.headers().firstValue("Content-Type").orElse(""),
          response.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
