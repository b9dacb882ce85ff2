package io.ottla.platform.gzip;

import com.fulcrumgenomics.jlibdeflate.LibdeflateCompressor;
import com.fulcrumgenomics.jlibdeflate.LibdeflateDecompressor;
import com.fulcrumgenomics.jlibdeflate.LibdeflateException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;
import org.slf4j.LoggerFactory;

/**
 * Converts between arrays and single gzip members (RFC 1952), at the fastest level. Thread-safe.
 *
 * <p>libdeflate compresses twice as fast as the JDK's zlib, and decompresses three times as fast.
 * It cannot be loaded if every temporary directory is full or {@code noexec}. Stored batches must
 * then remain readable, so zlib takes over.
 */
public final class GzipMembers {
  private static final boolean HAS_LIBDEFLATE = loadLibdeflate();
  private static final int CHUNK_BYTES = 16 * 1024;

  /** The size of a header and a trailer, whose last field is the uncompressed size. */
  private static final int FRAME_BYTES = 18;

  /** Two bits of deflate yield at most 258 bytes. */
  private static final long MAX_EXPANSION = 1032;

  private GzipMembers() {}

  private static boolean loadLibdeflate() {
    try {
      new LibdeflateDecompressor().close();
      return true;
    } catch (LinkageError e) {
      LoggerFactory.getLogger(GzipMembers.class)
          .warn("cannot load libdeflate, so gzip is slower: reason={}", e.getMessage());
      return false;
    }
  }

  /**
   * Writes {@code source[start, start + length)} as a member, whose bytes may differ between
   * processes. Needs a temporary array of about {@code length} bytes.
   *
   * @param target an in-memory stream
   */
  public static void compress(byte[] source, int start, int length, OutputStream target) {
    if (!HAS_LIBDEFLATE) {
      compressWithZlib(source, start, length, target);
      return;
    }
    try (var compressor = new LibdeflateCompressor(Deflater.BEST_SPEED)) {
      byte[] member = new byte[compressor.gzipCompressBound(length)];
      int memberBytes = compressor.gzipCompress(source, start, length, member, 0, member.length);
      target.write(member, 0, memberBytes);
    } catch (IOException e) {
      throw new UncheckedIOException("in-memory gzip compression failed", e);
    }
  }

  /** Like {@link #compress}, but writes the same bytes in every process and release. */
  public static void compressWithZlib(byte[] source, int start, int length, OutputStream target) {
    try (var gzip = new BestSpeedGzipStream(target)) {
      gzip.write(source, start, length);
    } catch (IOException e) {
      throw new UncheckedIOException("in-memory gzip compression failed", e);
    }
  }

  /**
   * Decompresses a member that has been validated before. libdeflate accepts some streams that zlib
   * rejects, so it must not judge a client's input.
   *
   * @param member has an array, and its position is 0
   * @return empty if zlib must decide: the member is invalid, exceeds the limit or is followed by
   *     other bytes, or libdeflate is missing
   */
  public static Optional<byte[]> tryDecompress(ByteBuffer member, int limitBytes) {
    int memberBytes = member.limit();
    if (!HAS_LIBDEFLATE || memberBytes < FRAME_BYTES) {
      return Optional.empty();
    }
    int sizeBytes = Integer.reverseBytes(member.getInt(memberBytes - Integer.BYTES));
    if (sizeBytes < 0 || sizeBytes > Math.min(limitBytes, MAX_EXPANSION * memberBytes)) {
      return Optional.empty();
    }
    byte[] content = new byte[sizeBytes];
    try (var decompressor = new LibdeflateDecompressor()) {
      var result =
          decompressor.gzipDecompressEx(
              member.array(), member.arrayOffset(), memberBytes, content, 0, sizeBytes);
      return result.inputBytesConsumed() == memberBytes ? Optional.of(content) : Optional.empty();
    } catch (LibdeflateException e) {
      return Optional.empty();
    }
  }

  private static final class BestSpeedGzipStream extends GZIPOutputStream {
    BestSpeedGzipStream(OutputStream target) throws IOException {
      super(target, CHUNK_BYTES);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }
}
