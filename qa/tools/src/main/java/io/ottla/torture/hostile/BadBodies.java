package io.ottla.torture.hostile;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;

/** Bodies that are made to cost a server more than they cost their sender. */
final class BadBodies {
  private static final int MOST_BYTES = 2 << 20;

  /** The number of bodies that are made of each kind. */
  private static final int MADE = 10;

  private static final int BOMB_BYTES = 256 << 20;
  private static final List<String> ROUTES =
      List.of(
          "/events", "/topic", "/cluster", "/consumer", "/offset", "/producer", "/consumer/1/seek");

  private BadBodies() {}

  static List<Abuse> all() {
    byte[] bomb = bomb();
    return List.of(
        new Abuse("long names before long lists", posted(BadBodies::longName)),
        new Abuse("deep bodies", posted(random -> "[".repeat(size(random)))),
        new Abuse("many unknown fields", posted(BadBodies::manyFields)),
        new Abuse("endless numbers", posted(random -> "{\"name\":" + "9".repeat(size(random)))),
        new Abuse("random bytes", randomBytes()),
        new Abuse("gzip bombs", (victim, title, random) -> gzip(victim, title, random, bomb)));
  }

  /** Makes a body's text. */
  @FunctionalInterface
  private interface Text {
    String make(SplittableRandom random);
  }

  /**
   * Returns a step that sends one of some bodies that are made in advance. An attacker on this
   * machine should not take the processors that the server needs.
   */
  private static Abuse.AbuseStep posted(Text text) {
    SplittableRandom maker = new SplittableRandom(MADE);
    List<byte[]> bodies =
        Stream.generate(() -> text.make(maker).getBytes(StandardCharsets.UTF_8))
            .limit(MADE)
            .toList();
    return (victim, title, random) ->
        victim.post(title, route(random), bodies.get(random.nextInt(MADE)));
  }

  private static String route(SplittableRandom random) {
    return ROUTES.get(random.nextInt(ROUTES.size()));
  }

  private static int size(SplittableRandom random) {
    return 1 + random.nextInt(MOST_BYTES);
  }

  private static String longName(SplittableRandom random) {
    int nameLength = size(random) / 2;
    return "{\"" + "n".repeat(nameLength) + "\":[" + "1,".repeat(size(random) / 4) + "1]}";
  }

  private static String manyFields(SplittableRandom random) {
    StringBuilder body = new StringBuilder("{");
    int wanted = size(random);
    while (body.length() < wanted) {
      body.append('"').append(random.nextLong()).append("\":{},");
    }
    return body.append("\"last\":1}").toString();
  }

  private static Abuse.AbuseStep randomBytes() {
    byte[] bytes = new byte[MOST_BYTES];
    new SplittableRandom(MADE).nextBytes(bytes);
    return (victim, title, random) ->
        victim.post(title, route(random), Arrays.copyOf(bytes, size(random)));
  }

  private static void gzip(Victim victim, String title, SplittableRandom random, byte[] bomb)
      throws IOException {
    boolean cut = random.nextBoolean();
    byte[] body = cut ? Arrays.copyOf(bomb, 1 + random.nextInt(bomb.length)) : bomb;
    String length = "Content-Length: " + body.length;
    victim.ask(title, victim.head("POST", route(random), "Content-Encoding: gzip", length), body);
  }

  /** Returns a compressed body that is about a thousandth as large as its content. */
  private static byte[] bomb() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
      byte[] blanks = new byte[1 << 20];
      Arrays.fill(blanks, (byte) ' ');
      for (int written = 0; written < BOMB_BYTES; written += blanks.length) {
        gzip.write(blanks);
      }
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
    return bytes.toByteArray();
  }
}
