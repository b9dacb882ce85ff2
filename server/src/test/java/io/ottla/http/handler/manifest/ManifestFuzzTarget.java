package io.ottla.http.handler.manifest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.fuzz.FuzzInputs;
import io.ottla.fuzz.FuzzTarget;
import io.ottla.fuzz.FuzzTarget.Bound;
import io.ottla.platform.result.ServiceException;

/**
 * Fuzzes manifests, and with them the fields of the routes that create topics, queues, webhooks and
 * schemas.
 */
public final class ManifestFuzzTarget {
  private static final String MANIFEST =
      """
      # All kinds of entries.
      schemas:
        - subject: orders-value
          type: AVRO
          compatibility: FULL
          id: 1
          version: 1
          schema: |
            {'type': 'string'}
          references:
            - {name: a, subject: b, version: 1}
      topics:
        - {name: orders, partitions: 6, retention_hours: 720, cleanup_policy: compact, configs: {segment.bytes: 1024, a: null}}
      queues:
        - name: labels
          topics: [orders]
          filter: key == 'a'
          from: earliest
          order: partition
          max_deliveries: 5
          lease_ms: 30000
      webhooks:
        - {name: tracking, topics: [orders], url: 'http://127.0.0.1:9000/a', headers: {X-A: b}, forward_headers: [c], paused: false}
      schedules:
        - {name: nightly, cron: 30 2 * * MON-FRI, topic: orders, value: '[1, true]', headers: {h: v}}
      incoming_webhooks:
        - {name: payments, topic: orders, verification: stripe, secret: 0123456789abcdef, id_from: /id, key_from: /a/0, keep_headers: [x]}
      """;

  private ManifestFuzzTarget() {}

  public static FuzzTarget create() {
    return new FuzzTarget(
            "manifest",
            new Bound(1024, 4096),
            () -> FuzzInputs.texts(MANIFEST, "topics:\n- name: a"),
            ManifestFuzzTarget::parse)
        .rejectingWith(ServiceException.class);
  }

  private static boolean parse(byte[] input) {
    var _ = ManifestParser.parse(new String(input, UTF_8));
    return true;
  }
}
