package io.ottla.http.server;

import io.ottla.http.wire.head.MediaType;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Requests to every route, each with the weakest principal that may send it. */
final class RouteSamples {
  /** Stands for the id of a consumer of the principal's. */
  static final String CONSUMER = "@consumer";

  /** The password of the incoming webhook, without which no request would reach its parser. */
  static final String PASSWORD = "the-password-of-the-provider";

  /** Stands for the id of a registered schema. */
  static final String SCHEMA = "@schema";

  /**
   * A line in brackets names the permissions for the following requests. A request is a method, a
   * target, optionally {@code as:} and a {@link MediaType}, and optionally a body. Each array and
   * each nested object in a body has one element, which attacks repeat. Requests that would destroy
   * what later attacks need name a resource that does not exist.
   */
  private static final String TABLE =
      """
      [none]
      GET /health/live
      GET /health/ready
      GET /openapi.yaml
      GET /favicon.ico
      GET /docs
      GET /docs/openapi.json
      GET /console
      GET /console/bundle.js
      OPTIONS /ingest/mine-in as:ANY {}
      POST /ingest/mine-in as:ANY {"a":["b"]}
      POST /ingest/mine-in as:ANY [{"specversion":"1.0","source":"s","type":"t","id":"1"}]
      [read:mine]
      GET /caller
      GET /events?topic=mine&partition=0&offset=0
      GET /events?topic=mine&partition=all&from=earliest&filter=size(value)>0
      GET /events?topic=mine&partition=0&offset=0&follow=true
      GET /search?topic=mine&text=vvvvx
      [describe:mine@mine-*]
      GET /
      GET /cluster
      GET /cluster/main
      GET /topic
      GET /topic/mine
      GET /topic/mine/volume
      GET /topic/mine/rejections
      GET /producer
      GET /consumer
      GET /consumer/@consumer
      GET /offset?group=mine-group
      GET /group
      GET /group/mine-group
      GET /transaction
      GET /queue
      GET /queue/mine-queue
      GET /queue/mine-queue/history
      GET /webhook
      GET /webhook/mine-hook
      GET /incoming-webhook
      GET /incoming-webhook/mine-in
      GET /history
      GET /problems
      GET /feature
      GET /node
      GET /registry/main
      GET /registry/main/contexts
      GET /registry/main/associations/resources/-/mine
      GET /registry/main/schemas
      GET /registry/main/schemas/types
      GET /registry/main/schemas/ids/@schema
      GET /registry/main/schemas/ids/@schema/schema
      GET /registry/main/schemas/ids/@schema/subjects
      GET /registry/main/schemas/ids/@schema/versions
      GET /registry/main/subjects
      GET /registry/main/subjects/mine-value/versions
      GET /registry/main/subjects/mine-value/versions/1
      GET /registry/main/subjects/mine-value/versions/1/schema
      GET /registry/main/subjects/mine-value/versions/1/referencedby
      GET /registry/main/config
      GET /registry/main/config/mine-value
      GET /registry/main/mode
      GET /registry/main/mode/mine-value
      POST /registry/main/subjects/mine-value @registration
      POST /registry/main/compatibility/subjects/mine-value/versions @registration
      POST /registry/main/compatibility/subjects/mine-value/versions/1 @registration
      [describe:*]
      GET /metrics
      GET /disks
      [register:mine-*]
      POST /registry/main/subjects/mine-key/versions @registration
      PUT /registry/main/config/mine-key {"compatibility":"BACKWARD"}
      [produce:mine@mine-*]
      POST /producer {"name":"p"}
      POST /events {"topic":"mine","partition":1,"key":"k","value":[1],"headers":{"a":"b"}}
      POST /events {"topic":"mine","events":[{"partition":1,"value":1,"header_list":[{"name":"a"}]}]}
      POST /events?topic=mine&partition=1 [1]
      POST /events?topic=mine&partition=1 as:NDJSON {"a":["b"]}
      POST /events?topic=mine&partition=1 as:BYTES "a"
      POST /events?topic=mine as:CLOUD_EVENTS {"specversion":"1.0","source":"s","type":"t","id":"1"}
      POST /transaction {"events":[{"topic":"mine","partition":1,"value":"v"}]}
      [consume:mine@mine-*]
      GET /events?topic=mine&group=mine-readers&from=earliest
      POST /consumer {"topics":["mine"],"group":"mine-others"}
      POST /consumer/@consumer/heartbeat
      POST /consumer/@consumer/seek {"offsets":[{"topic":"mine","partition":0,"offset":0}]}
      POST /consumer/@consumer/failure {"topic":"mine","partition":0,"offset":0,"error":"e"}
      POST /group/mine-none/skip {"topic":"mine","partition":0,"offset":0}
      DELETE /consumer/999999
      POST /offset {"consumer_id":@consumer,"offsets":[{"topic":"mine","partition":0,"offset":0,"metadata":"m"}]}
      DELETE /offset?group=mine-none&topic=mine
      POST /queue {"name":"mine-own","topics":["mine"],"from":"latest"}
      PATCH /queue/mine-own {"topics":["mine"]}
      DELETE /queue/mine-none
      POST /queue/mine-queue/take {"max_events":15}
      POST /queue/mine-queue/take {"max_events":1,"accept":["x"]}
      POST /queue/mine-queue/ack {"accept":["x"],"release":["x"]}
      GET /queue/mine-queue/jobs?state=ready
      GET /queue/mine-queue/jobs?topic=mine&partition=0&offset=0
      POST /queue/mine-queue/cancel {"id":"none"}
      POST /queue/mine-queue/reschedule {"id":"none","delay_ms":0}
      POST /queue/mine-queue/discard {"events":[{"topic":"mine","partition":0,"offset":0}]}
      POST /queue/mine-queue/redrive {"events":[{"topic":"mine","partition":0,"offset":0}]}
      POST /queue/mine-queue/backfill
      POST /queue/mine-queue/clear-key {"key":"k"}
      GET /webhook/mine-hook/attempts
      [consume:mine@mine-* produce:mine]
      POST /transaction {"consumer_id":@consumer,"offsets":[{"topic":"mine","partition":0,"offset":0}]}
      [webhook:mine@mine-*]
      POST /webhook {"name":"mine-new","topics":["mine"],"url":"https://192.0.2.1/","headers":{"a":"b"},"forward_headers":["a"]}
      PATCH /webhook/mine-none {"topics":["mine"],"headers":{"a":"b"},"forward_headers":["a"]}
      DELETE /webhook/mine-none
      POST /webhook/mine-none/test
      POST /webhook/mine-none/resend {"since":"2001-01-01"}
      [operator]
      POST /cluster {"name":"main"}
      PATCH /cluster/none {"kafka_port":0}
      DELETE /cluster/none
      DELETE /cluster?log_directory=none
      GET /cluster/main/check
      POST /cluster/none/brokers/1/stop {"mode":"clean"}
      POST /cluster/none/brokers/1/start
      POST /cluster/none/backup
      GET /backup
      POST /backup/init
      POST /backup/list {"from":"/none"}
      DELETE /backup/none
      GET /backup/none/leases
      DELETE /backup/none/leases/none
      GET /backup/none/progress
      GET /restore
      GET /restore/none
      POST /restore {"name":"none"}
      POST /topic {"name":"mine","configs":{"retention.ms":"1000"}}
      PATCH /topic/none {"configs":{"retention.ms":"1000"}}
      DELETE /group/none
      POST /topic/none/erasures {"keys":["k"],"keys_base64":["aw=="]}
      GET /topic/mine/erasures
      GET /topic/mine/erasures/none
      DELETE /topic/none
      DELETE /topic/none/events?all=true
      DELETE /producer?owner=token:none
      DELETE /transaction/none
      DELETE /transactional-id?name=none
      GET /limits
      GET /manifest
      POST /manifest {"yaml":"topics: [{name: t}]","dry_run":true}
      POST /feature/upgrade {"level":1}
      POST /incoming-webhook {"name":"mine-in","topic":"mine","verification":"stripe","secret":"whsec_0123456789ab","keep_headers":["a"]}
      PATCH /incoming-webhook/none {"keep_headers":["a"]}
      DELETE /incoming-webhook/none
      DELETE /registry/main/subjects/none
      DELETE /registry/main/subjects/none/versions/1
      PUT /registry/main/config {"compatibility":"BACKWARD"}
      DELETE /registry/main/config
      DELETE /registry/main/config/none
      PUT /registry/main/mode {"mode":"READWRITE"}
      PUT /registry/main/mode/none {"mode":"READWRITE"}
      DELETE /registry/main/mode/none
      DELETE /node/9
      POST /node/9/drain {"lost":false}
      DELETE /node/9/drain
      POST /node/9/replace {"peer":"192.0.2.1:9091"}
      POST /quorum/recover {"lost":[9]}
      POST /cell/recover {"lost":[9]}
      [admin]
      GET /audit
      GET /token
      POST /token {"name":"new","grants":["read:mine"]}
      DELETE /token/none
      """
          .replace(
              "@registration",
              """
              {"schema":"\\"string\\"","references":[{"name":"n","subject":"mine-value","version":1}]}\
              """);

  private RouteSamples() {}

  /**
   * A valid request.
   *
   * @param permissions empty if it is sent without credentials
   * @param body empty if it has none
   */
  record Sample(
      Optional<String> permissions, String method, String target, MediaType type, String body) {
    List<String> path() {
      return List.of(target.split("\\?", -1)[0].substring(1).split("/", -1));
    }
  }

  static List<Sample> all() {
    List<Sample> samples = new ArrayList<>();
    Optional<String> permissions = Optional.empty();
    for (String line : TABLE.lines().toList()) {
      if (line.startsWith("[")) {
        permissions =
            Optional.of(line.substring(1, line.length() - 1)).filter(text -> !text.equals("none"));
        continue;
      }
      String[] parts = line.split(" ", 3);
      String body = parts.length == 3 ? parts[2] : "";
      MediaType type = MediaType.JSON;
      if (body.startsWith("as:")) {
        type = MediaType.valueOf(body.substring("as:".length(), body.indexOf(' ')));
        body = body.substring(body.indexOf(' ') + 1);
      }
      samples.add(new Sample(permissions, parts[0], parts[1], type, body));
    }
    return samples;
  }
}
