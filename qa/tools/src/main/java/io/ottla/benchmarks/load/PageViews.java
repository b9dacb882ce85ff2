package io.ottla.benchmarks.load;

import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

/**
 * Cycles endlessly through synthetic page views of a web shop, each about 100 bytes of JSON. Like
 * real data, they are distinct but similar. Not thread-safe.
 */
public final class PageViews {
  /** The number of distinct page views. */
  static final int COUNT = 8_192;

  private static final long BASE_TIMESTAMP_MS = 1_790_000_000_000L;
  private static final String[] PAGES = {
    "/", "/basket", "/search?q=tea", "/product/4711", "/login"
  };

  private final View[] views = new View[COUNT];
  private int nextIndex;

  /** A page view: the user id and the complete JSON document. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record View(byte[] user, byte[] json) {}

  public PageViews() {
    SplittableRandom random = new SplittableRandom(4711);
    for (int i = 0; i < COUNT; i++) {
      String user = "u" + random.nextInt(10_000);
      String session = Long.toHexString(random.nextLong());
      String page = PAGES[random.nextInt(PAGES.length)];
      String json =
          "{\"user\":\"%s\",\"session\":\"%s\",\"page\":\"%s\",\"at\":%d,\"ms\":%d}"
              .formatted(user, session, page, BASE_TIMESTAMP_MS + 17L * i, random.nextInt(2_000));
      views[i] = new View(ascii(user), ascii(json));
    }
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  public View next() {
    View view = views[nextIndex];
    nextIndex = (nextIndex + 1) % COUNT;
    return view;
  }
}
