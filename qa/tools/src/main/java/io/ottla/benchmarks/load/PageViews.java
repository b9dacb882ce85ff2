package io.ottla.benchmarks.load;

import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

/**
 * Page views of a shop, each about 100 bytes of JSON. They are different, but alike as they are in
 * real life. They come in an endless round. One owner at a time.
 */
public final class PageViews {
  /** The number of different page views. */
  static final int COUNT = 8_192;

  private static final long FIRST_MS = 1_790_000_000_000L;
  private static final String[] PAGES = {
    "/", "/basket", "/search?q=tea", "/product/4711", "/login"
  };

  private final View[] views = new View[COUNT];
  private int next;

  /** A page view: its user and its whole JSON. */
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
              .formatted(user, session, page, FIRST_MS + 17L * i, random.nextInt(2_000));
      views[i] = new View(ascii(user), ascii(json));
    }
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  public View next() {
    View view = views[next];
    next = (next + 1) % COUNT;
    return view;
  }
}
