package io.ottla.content.filter;

import static io.ottla.fuzz.FuzzInputs.SEPARATOR;
import static io.ottla.fuzz.FuzzInputs.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.fuzz.FuzzInputs;
import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.platform.result.ServiceResult;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Fuzzes the compilation of filters, and their evaluation on events. */
public final class FilterFuzzTargets {
  private static final String EVENT =
      SEPARATOR
          + "u1"
          + SEPARATOR
          + "paid"
          + SEPARATOR
          + "{'a':1,'b':{'c':'x\\u00e9','d':[1,2.5e3,null,true]},'n':-9223372036854775808,'s':'text','e':{}}";
  private static final Map<String, Object> CLAIMS =
      Map.of("sub", "u1", "teams", List.of("x", 1L), "org", Map.of("id", 2.5));
  private static final List<String> FILTERS =
      List.of(
          "key == 'u1' && headers.type == 'paid' || topic != 'orders'",
          "value.a >= 1.0 && value['b'].c in ['x', 'y', 1, null] && timestamp > 0",
          "has(value.b.d) && !has(headers.other) && 'c' in value.b",
          "value.s.startsWith('t') || value.s.endsWith('\\u00e9') || value.s.contains('x')",
          "size(value.b.d) > 2 && int(value.a) < 5 || double(headers.type) > 1.0 || key.size() =="
              + " 0",
          "value.n < -1 || (value.a == 1 && value.e != null) || value == true",
          "key == auth.sub && value.a in auth.teams || auth.org.id <= 2.5e0");

  /** With Jazzer's instrumentation, an ordinary filter allocates 3 MB. */
  private static final Bound BOUND = new Bound(8 * 1024, 32 * 1024);

  private FilterFuzzTargets() {}

  public static List<FuzzTarget> all() {
    List<byte[]> seeds =
        FuzzInputs.texts(FILTERS.stream().map(filter -> filter + EVENT).toArray(String[]::new));
    return List.of(
        new FuzzTarget("filter", BOUND, () -> seeds, FilterFuzzTargets::compileAndEvaluate));
  }

  /** The input has four parts: a filter, and an event's key, header and value. */
  private static boolean compileAndEvaluate(byte[] input) {
    List<byte[]> parts = FuzzInputs.split(input, 4);
    Optional<Filter> compiled =
        ServiceResult.of(() -> Filter.compileForGrant(new String(parts.get(0), UTF_8)))
            .toOptional();
    if (compiled.isEmpty()) {
      return false;
    }
    Filter filter = compiled.get().withClaims(CLAIMS);
    var record =
        new StoredRecord(
            0,
            1,
            nullIfEmpty(parts.get(1)),
            nullIfEmpty(parts.get(3)),
            List.of(new Header("type", parts.get(2)), new Header("null", null)));
    Filter.Verdict verdict = filter.evaluate(new EventContent("orders", record));
    var _ = filter.evaluateWithoutUndecodable(new EventContent("orders", record));

    var index = new FilterIndex<String>();
    index.put("subscriber", filter);
    var shared = new EventContent("orders", record);
    boolean isCandidate = !index.candidates(shared).isEmpty();
    Filter.Verdict usual = filter.withStrictness(false).evaluate(shared);
    require(isCandidate || usual == Filter.Verdict.NO_MATCH, "the index changes no verdict");
    require(verdict != Filter.Verdict.MATCH || usual == verdict, "a strict filter selects no more");
    require(
        filter.evaluate(shared) == verdict,
        "the verdict does not depend on who else reads the event");
    return true;
  }

  private static @Nullable ByteBuffer nullIfEmpty(byte[] bytes) {
    return bytes.length == 0 ? null : ByteBuffer.wrap(bytes);
  }
}
