package io.ottla.http.body;

import io.helidon.http.HeaderNames;
import io.helidon.http.Headers;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.log.batch.Compression;
import java.util.List;
import java.util.Locale;

/** The encodings that bodies may have. Answers are never encoded. */
public final class Encodings {
  private Encodings() {}

  /** An encoding of a body. */
  enum Coding {
    IDENTITY,
    GZIP,
    DEFLATE,
    ZSTD
  }

  /** Returns the encoding of the body. Refuses an encoding that cannot be decoded. */
  public static Coding codingOf(Headers headers) throws ProblemException {
    if (!headers.contains(HeaderNames.CONTENT_ENCODING)) {
      return Coding.IDENTITY;
    }
    Coding coding = Coding.IDENTITY;
    List<String> values = headers.get(HeaderNames.CONTENT_ENCODING).allValues();
    for (String name : String.join(",", values).split(",", -1)) {
      Coding next = named(name.trim().toLowerCase(Locale.ROOT));
      if (next != Coding.IDENTITY && coding != Coding.IDENTITY) {
        throw unsupported("A body may be encoded once, not in one coding upon another.");
      }
      coding = next == Coding.IDENTITY ? coding : next;
    }
    if (coding == Coding.ZSTD && !Compression.ZSTD.isAvailable()) {
      throw unsupported("This server cannot load the library for zstd; its log says why.");
    }
    return coding;
  }

  private static Coding named(String name) throws ProblemException {
    return switch (name) {
      case "identity", "" -> Coding.IDENTITY;
      case "gzip", "x-gzip" -> Coding.GZIP;
      case "deflate" -> Coding.DEFLATE;
      case "zstd" -> Coding.ZSTD;
      default ->
          throw unsupported(
              "The Content-Encoding of a body must be gzip, deflate, zstd or identity.");
    };
  }

  private static ProblemException unsupported(String detail) {
    return new ProblemException(Problem.of(415, "unsupported_encoding", detail));
  }
}
