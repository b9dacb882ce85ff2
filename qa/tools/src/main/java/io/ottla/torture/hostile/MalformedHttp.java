package io.ottla.torture.hostile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;

/** Requests that are not valid HTTP, or that different parsers could interpret differently. */
final class MalformedHttp {
  private static final String EVENT = "{\"topic\":\"nobody\",\"value\":1}";

  /** Request templates. {@code HOST} is replaced with the server's address. */
  private static final List<String> REQUESTS =
      List.of(
          "GET /health/live HTTP/1.0\r\n\r\n",
          "HEAD /health/live HTTP/1.1\r\nHost: HOST\r\n\r\n",
          "\r\n\r\nGET /health/live HTTP/1.1\r\nHost: HOST\r\n\r\n",
          "GET http://HOST/health/live HTTP/1.1\r\nHost: HOST\r\n\r\n",
          "get /health/live HTTP/1.1\r\nHost: HOST\r\n\r\n",
          "GET /health/live HTTP/1.1\nHost: HOST\n\n",
          "GET /health/live HTTP/1.1\r\n\r\n",
          "GET /health/live HTTP/1.1\r\nHost: HOST\r\nHost: HOST\r\n\r\n",
          "GET /health/live HTTP/1.1\r\nHost: HOST\r\nno colon\r\n\r\n",
          "GET /health/live HTTP/1.1\r\nHost: HOST\r\nX: a\u0000b\r\n\r\n",
          "GET /%zz HTTP/1.1\r\nHost: HOST\r\n\r\n",
          "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
          "\u0016\u0003\u0001\u0002\u0000\u0001\u0000\u0001\u00fc\u0003\u0003",
          "POST /events HTTP/1.1\r\nHost: HOST\r\nContent-Length: 29\r\n"
              + "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n"
              + EVENT,
          "POST /events HTTP/1.1\r\nHost: HOST\r\nContent-Length: 29\r\nContent-Length: 2\r\n\r\n"
              + EVENT,
          "POST /events HTTP/1.1\r\nHost: HOST\r\nContent-Length: -1\r\n\r\n" + EVENT,
          "POST /events HTTP/1.1\r\nHost: HOST\r\nContent-Length: 99999999999999999999\r\n\r\n",
          "POST /events HTTP/1.1\r\nHost: HOST\r\nTransfer-Encoding: chunked\r\n\r\nfffffffff\r\n",
          "POST /events HTTP/1.1\r\nHost: HOST\r\nTransfer-Encoding: chunked\r\n\r\n"
              + "1d;name=value\r\n"
              + EVENT
              + "\r\n0\r\nTrailer: x\r\n\r\n");

  private MalformedHttp() {}

  static List<Abuse> all() {
    return List.of(
        new Abuse("malformed HTTP requests", MalformedHttp::sendMalformed),
        new Abuse("oversized headers", MalformedHttp::sendOversizedHeader),
        new Abuse("reserved file names as cluster names", MalformedHttp::sendReservedName));
  }

  private static void sendMalformed(TargetServer server, String title, SplittableRandom random)
      throws IOException {
    String host = server.address().getHostString() + ":" + server.address().getPort();
    String request = REQUESTS.get(random.nextInt(REQUESTS.size())).replace("HOST", host);
    server.send(title, request.getBytes(StandardCharsets.ISO_8859_1), new byte[0]);
  }

  private static void sendOversizedHeader(
      TargetServer server, String title, SplittableRandom random) throws IOException {
    String cookie = "Cookie: " + "c".repeat(random.nextInt(200_000));
    server.send(title, server.encodeHeaders("GET", "/health/live", cookie), new byte[0]);
  }

  private static void sendReservedName(TargetServer server, String title, SplittableRandom random)
      throws IOException {
    List<String> names =
        List.of("deployment.json", "deployment.json.tmp", ".lock", "..", "a/../../b", "cluster\\n");
    String name = names.get(random.nextInt(names.size()));
    String body = "{\"name\":\"" + name + "\",\"num_brokers\":1}";
    server.post(title, "/cluster", body.getBytes(StandardCharsets.UTF_8));
  }
}
