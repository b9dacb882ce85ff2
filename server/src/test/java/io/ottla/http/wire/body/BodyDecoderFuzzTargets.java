package io.ottla.http.wire.body;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.Zstd;
import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.ServiceException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Fuzzes the decoders of {@code Content-Encoding}. They stream, so their allocation does not depend
 * on the ratio of compression.
 */
public final class BodyDecoderFuzzTargets {
  private static final byte[] BODY =
      "{\"key\":\"a\",\"value\":[1,2,3]}\n".repeat(20).getBytes(UTF_8);

  /** So small that headers and trailers span several reads. */
  private static final int CHUNK_BYTES = 7;

  private BodyDecoderFuzzTargets() {}

  public static List<FuzzTarget> all() {
    return List.of(
        target("gzip", () -> List.of(gzipMembers(1), gzipMembers(2)), GzipDecoder::new),
        target("deflate", () -> List.of(deflate()), DeflateDecoder::new),
        target(
            "zstd",
            () -> List.of(Zstd.compress(BODY)),
            source -> new ZstdDecoder(source, new MemoryPool(16 << 20))));
  }

  private static FuzzTarget target(
      String name, Callable<List<byte[]>> seeds, Function<ByteSource, BodyDecoder> decoders) {
    return new FuzzTarget(name, new Bound(512, 256), seeds, input -> decode(input, decoders))
        .rejectingWith(ServiceException.class);
  }

  private static boolean decode(byte[] input, Function<ByteSource, BodyDecoder> decoders) {
    var in = new ByteArrayInputStream(input);
    byte[] buffer = new byte[16 * 1024];
    try (BodyDecoder decoder =
        decoders.apply(
            (target, from, length) -> in.read(target, from, Math.min(length, CHUNK_BYTES)))) {
      long decodedBytes = 0;
      for (int count = 0; count >= 0; count = decoder.read(buffer, 0, buffer.length)) {
        decodedBytes += count;
      }
      return decodedBytes > 0;
    }
  }

  private static byte[] gzipMembers(int count) throws IOException {
    var bytes = new ByteArrayOutputStream();
    for (int i = 0; i < count; i++) {
      try (var out = new GZIPOutputStream(bytes)) {
        out.write(BODY);
      }
    }
    return bytes.toByteArray();
  }

  private static byte[] deflate() throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var out = new DeflaterOutputStream(bytes)) {
      out.write(BODY);
    }
    return bytes.toByteArray();
  }
}
