package io.ottla.torture.hostile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;

/** Bytes that are no request, or a request that two readers could take for different ones. */
final class BadGrammar {
  private static final String EVENT = "{\"topic\":\"nobody\",\"value\":1}";

  /** The requests, in which {@code HOST} stands for the server's address. */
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

  private BadGrammar() {}

  static List<Abuse> all() {
    return List.of(
        new Abuse("requests against the grammar", BadGrammar::request),
        new Abuse("heads without an end", BadGrammar::longHead),
        new Abuse("names of the server's own files", BadGrammar::names));
  }

  private static void request(Victim victim, String title, SplittableRandom random)
      throws IOException {
    String host = victim.address().getHostString() + ":" + victim.address().getPort();
    String request = REQUESTS.get(random.nextInt(REQUESTS.size())).replace("HOST", host);
    victim.ask(title, request.getBytes(StandardCharsets.ISO_8859_1), new byte[0]);
  }

  private static void longHead(Victim victim, String title, SplittableRandom random)
      throws IOException {
    String cookie = "Cookie: " + "c".repeat(random.nextInt(200_000));
    victim.ask(title, victim.head("GET", "/health/live", cookie), new byte[0]);
  }

  private static void names(Victim victim, String title, SplittableRandom random)
      throws IOException {
    List<String> names =
        List.of("deployment.json", "deployment.json.tmp", ".lock", "..", "a/../../b", "cluster\\n");
    String name = names.get(random.nextInt(names.size()));
    String body = "{\"name\":\"" + name + "\",\"num_brokers\":1}";
    victim.post(title, "/cluster", body.getBytes(StandardCharsets.UTF_8));
  }
}
