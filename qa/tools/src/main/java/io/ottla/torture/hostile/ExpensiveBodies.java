package io.ottla.torture.hostile;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;

/** Request bodies designed to cost the server more to process than the client to send. */
final class ExpensiveBodies {
  private static final int MAX_BYTES = 2 << 20;

  /** The number of bodies generated in advance for each kind. */
  private static final int BODIES_PER_KIND = 10;

  private static final int BOMB_BYTES = 256 << 20;
  private static final List<String> ROUTES =
      List.of(
          "/events", "/topic", "/cluster", "/consumer", "/offset", "/producer", "/consumer/1/seek");

  private ExpensiveBodies() {}

  static List<Abuse> all() {
    byte[] bomb = createGzipBomb();
    return List.of(
        new Abuse("long field names with long arrays", postOneOf(ExpensiveBodies::longName)),
        new Abuse("deeply nested bodies", postOneOf(random -> "[".repeat(randomSize(random)))),
        new Abuse("many unknown fields", postOneOf(ExpensiveBodies::manyFields)),
        new Abuse(
            "very long numbers",
            postOneOf(random -> "{\"name\":" + "9".repeat(randomSize(random)))),
        new Abuse("random bytes", randomBytes()),
        new Abuse(
            "gzip bombs", (server, title, random) -> sendGzipBomb(server, title, random, bomb)));
  }

  /** Generates a request body. */
  @FunctionalInterface
  private interface BodyGenerator {
    String generate(SplittableRandom random);
  }

  /**
   * Returns an action that posts one of several pregenerated bodies. Generating them in advance
   * avoids competing with the server for CPU.
   */
  private static Abuse.Action postOneOf(BodyGenerator generator) {
    SplittableRandom bodyRandom = new SplittableRandom(BODIES_PER_KIND);
    List<byte[]> bodies =
        Stream.generate(() -> generator.generate(bodyRandom).getBytes(StandardCharsets.UTF_8))
            .limit(BODIES_PER_KIND)
            .toList();
    return (server, title, random) ->
        server.post(title, randomRoute(random), bodies.get(random.nextInt(BODIES_PER_KIND)));
  }

  private static String randomRoute(SplittableRandom random) {
    return ROUTES.get(random.nextInt(ROUTES.size()));
  }

  private static int randomSize(SplittableRandom random) {
    return 1 + random.nextInt(MAX_BYTES);
  }

  private static String longName(SplittableRandom random) {
    int nameLength = randomSize(random) / 2;
    return "{\"" + "n".repeat(nameLength) + "\":[" + "1,".repeat(randomSize(random) / 4) + "1]}";
  }

  private static String manyFields(SplittableRandom random) {
    StringBuilder body = new StringBuilder("{");
    int targetSize = randomSize(random);
    while (body.length() < targetSize) {
      body.append('"').append(random.nextLong()).append("\":{},");
    }
    return body.append("\"last\":1}").toString();
  }

  private static Abuse.Action randomBytes() {
    byte[] bytes = new byte[MAX_BYTES];
    new SplittableRandom(BODIES_PER_KIND).nextBytes(bytes);
    return (server, title, random) ->
        server.post(title, randomRoute(random), Arrays.copyOf(bytes, randomSize(random)));
  }

  private static void sendGzipBomb(
      TargetServer server, String title, SplittableRandom random, byte[] bomb) throws IOException {
    boolean truncate = random.nextBoolean();
    byte[] body = truncate ? Arrays.copyOf(bomb, 1 + random.nextInt(bomb.length)) : bomb;
    String length = "Content-Length: " + body.length;
    server.send(
        title,
        server.encodeHeaders("POST", randomRoute(random), "Content-Encoding: gzip", length),
        body);
  }

  /** Returns a gzip body with a compression ratio of about 1000:1. */
  private static byte[] createGzipBomb() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
      byte[] spaces = new byte[1 << 20];
      Arrays.fill(spaces, (byte) ' ');
      for (int written = 0; written < BOMB_BYTES; written += spaces.length) {
        gzip.write(spaces);
      }
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
    return bytes.toByteArray();
  }
}
