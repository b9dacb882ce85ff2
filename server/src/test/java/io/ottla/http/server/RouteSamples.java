package io.ottla.http.server;

import static java.util.Objects.requireNonNullElse;

import io.ottla.http.wire.head.MediaType;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Requests to every route, each with the weakest principal that may send it, and with variants that
 * the server rejects.
 */
final class RouteSamples {
  /** Stands for the id of a consumer of the principal's. */
  static final String CONSUMER = "@consumer";

  /** The password of the incoming webhook, without which no request would reach its parser. */
  static final String PASSWORD = "the-password-of-the-provider";

  /** Stands for the lease of a job that has been accepted. Only for rejections. */
  static final String LEASE = "@lease";

  /** Stands for the id of a registered schema. */
  static final String SCHEMA = "@schema";

  /**
   * A line in brackets names the permissions for the following requests. A request is a method, a
   * target, optionally {@code as:} and a {@link MediaType}, and optionally a body. Each array and
   * each nested object in a body has one element, which attacks repeat. Requests that would destroy
   * what later attacks need name a resource that does not exist.
   *
   * <p>An indented line is a {@link Rejection} of the request above it. It has the status, the
   * error code, and what differs from that request: optionally {@code by:} and a principal of
   * {@link RouteRejectionsTest}, a {@code /target} or {@code ?parameters} to add, and a body.
   */
  private static final String TABLE =
      """
      [none]
      GET /health/live
        400 invalid_request:cluster ?cluster=none
      GET /health/ready
        400 invalid_request:cluster ?cluster=none
      GET /openapi.yaml
        400 invalid_request:cluster ?cluster=none
      GET /favicon.ico
        400 invalid_request:cluster ?cluster=none
      GET /docs
        400 invalid_request:cluster ?cluster=none
      GET /docs/openapi.json
        404 route_not_found /docs/none.js
      GET /console
        400 invalid_request:cluster ?cluster=none
      GET /console/bundle.js
        404 route_not_found /console/none.js
      OPTIONS /ingest/mine-in as:ANY {}
        413 body_too_large
      POST /ingest/mine-in as:ANY {"a":["b"]}
        404 incoming_webhook_not_found ?cluster=none
        404 incoming_webhook_not_found /ingest/none
        401 invalid_signature
      POST /ingest/mine-in as:ANY [{"specversion":"1.0","source":"s","type":"t","id":"1"}]
        404 incoming_webhook_not_found ?cluster=none
        404 incoming_webhook_not_found /ingest/none
      [read:mine]
      GET /cluster
        400 invalid_request:limit ?limit=0
      GET /topic
        400 invalid_request:limit ?limit=0
      GET /producer
        400 invalid_request:limit ?limit=0
      GET /transaction
        400 invalid_request:limit ?limit=0
      GET /consumer
        400 invalid_request:limit ?limit=0
      GET /group
        400 invalid_request:limit ?limit=0
      GET /queue
        400 invalid_request:limit ?limit=0
      GET /webhook
        400 invalid_request:limit ?limit=0
      GET /incoming-webhook
        400 invalid_request:limit ?limit=0
      GET /schedule
        400 invalid_request:limit ?limit=0
      GET /caller
        400 invalid_request:limit ?limit=1
      GET /events?topic=mine&partition=0&offset=0
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /events?topic=none&partition=0&offset=0
        403 forbidden:topic by:other
        422 partition_out_of_range:partition /events?topic=mine&partition=9&offset=0
        422 offset_beyond_end /events?topic=mine&partition=0&offset=99
        400 invalid_request:partition /events?topic=mine&partition=0&key=k
      GET /events?topic=mine&partition=all&from=earliest&filter=size(value)>0
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /events?topic=none&partition=all&from=earliest&filter=size(value)>0
        403 forbidden:topic by:other
        422 invalid_filter:filter /events?topic=mine&partition=all&filter=(
      GET /events?topic=mine&partition=0&offset=0&follow=true
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /events?topic=none&partition=0&offset=0&follow=true
        403 forbidden:topic by:other
        422 partition_out_of_range:partition /events?topic=mine&partition=9&offset=0&follow=true
      GET /export?topic=mine&format=csv&columns=key,/a
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /export?topic=none
        403 forbidden:topic by:other
        422 invalid_filter:filter ?filter=(
      GET /search?topic=mine&text=vvvvx
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /search?topic=none&text=vvvvx
        403 forbidden:topic by:other
        422 invalid_filter:filter ?filter=(
        422 partition_out_of_range:partition ?partition=9
        400 invalid_request:cursor ?cursor=x
      [describe:mine@mine-*]
      GET /
        400 invalid_request:cluster ?cluster=none
      GET /cluster
        400 invalid_request:cluster ?cluster=none
      GET /cluster/main
        404 cluster_not_found:cluster /cluster/none
      GET /topic
        404 cluster_not_found:cluster ?cluster=none
      GET /topic/mine
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /topic/none
        403 forbidden:topic by:other
      GET /topic/mine/volume
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /topic/none/volume
        403 forbidden:topic by:other
      GET /topic/mine/rejections
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /topic/none/rejections
        403 forbidden:topic by:other
      GET /producer
        404 cluster_not_found:cluster ?cluster=none
      GET /consumer
        404 cluster_not_found:cluster ?cluster=none
      GET /consumer/@consumer
        404 consumer_not_found /consumer/999999
        403 forbidden by:other
      GET /offset?group=mine-group
        404 cluster_not_found:cluster ?cluster=none
        404 group_not_found /offset?group=none
        403 forbidden:group by:other
        404 consumer_not_found /offset?consumer_id=999999
        404 topic_not_found:topic /offset?group=mine-group&topic=none
      GET /group
        404 cluster_not_found:cluster ?cluster=none
      GET /group/mine-group
        404 cluster_not_found:cluster ?cluster=none
        404 group_not_found /group/none
        403 forbidden:group by:other
      GET /transaction
        404 cluster_not_found:cluster ?cluster=none
      GET /queue
        404 cluster_not_found:cluster ?cluster=none
      GET /queue/mine-queue
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /queue/none
        403 forbidden:group by:other
      GET /queue/mine-queue/history
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /queue/none/history
        403 forbidden:group by:other
      GET /webhook
        404 cluster_not_found:cluster ?cluster=none
      GET /webhook/mine-hook
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /webhook/none
        403 forbidden:group by:other
      GET /incoming-webhook
        404 cluster_not_found:cluster ?cluster=none
      GET /incoming-webhook/mine-in
        404 incoming_webhook_not_found ?cluster=none
        404 incoming_webhook_not_found /incoming-webhook/none
        404 incoming_webhook_not_found by:other
      GET /schedule
        404 cluster_not_found:cluster ?cluster=none
      GET /schedule/mine
        404 cluster_not_found:cluster ?cluster=none
        404 schedule_not_found /schedule/none
        404 schedule_not_found by:other
      GET /history
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic ?topic=none
        404 group_not_found ?group=none
        403 forbidden:topic by:other ?topic=mine
      GET /problems
        404 cluster_not_found:cluster ?cluster=none
      GET /feature
        400 invalid_request:cluster ?cluster=none
      GET /node
        400 invalid_request:cluster ?cluster=none
      GET /registry/main
        404 404:cluster /registry/none
      GET /registry/main/contexts
        404 404:cluster /registry/none/contexts
      GET /registry/main/associations/resources/-/mine
        404 404:cluster /registry/none/associations/resources/-/mine
      GET /registry/main/schemas
        404 404:cluster /registry/none/schemas
      GET /registry/main/schemas/types
        404 404:cluster /registry/none/schemas/types
      GET /registry/main/schemas/ids/@schema
        404 404:cluster /registry/none/schemas/ids/@schema
        404 40403 /registry/main/schemas/ids/999999
      GET /registry/main/schemas/ids/@schema/schema
        404 404:cluster /registry/none/schemas/ids/@schema/schema
        404 40403 /registry/main/schemas/ids/999999/schema
      GET /registry/main/schemas/ids/@schema/subjects
        404 404:cluster /registry/none/schemas/ids/@schema/subjects
        404 40403 /registry/main/schemas/ids/999999/subjects
      GET /registry/main/schemas/ids/@schema/versions
        404 404:cluster /registry/none/schemas/ids/@schema/versions
        404 40403 /registry/main/schemas/ids/999999/versions
      GET /registry/main/subjects
        404 404:cluster /registry/none/subjects
      GET /registry/main/subjects/mine-value/versions
        404 404:cluster /registry/none/subjects/mine-value/versions
        404 40401 /registry/main/subjects/none/versions
      GET /registry/main/subjects/mine-value/versions/1
        404 404:cluster /registry/none/subjects/mine-value/versions/1
        404 40401 /registry/main/subjects/none/versions/1
        404 40402 /registry/main/subjects/mine-value/versions/9
      GET /registry/main/subjects/mine-value/versions/1/schema
        404 404:cluster /registry/none/subjects/mine-value/versions/1/schema
        404 40401 /registry/main/subjects/none/versions/1/schema
        404 40402 /registry/main/subjects/mine-value/versions/9/schema
      GET /registry/main/subjects/mine-value/versions/1/referencedby
        404 404:cluster /registry/none/subjects/mine-value/versions/1/referencedby
        404 40401 /registry/main/subjects/none/versions/1/referencedby
        404 40402 /registry/main/subjects/mine-value/versions/9/referencedby
      GET /registry/main/config
        404 404:cluster /registry/none/config
      GET /registry/main/config/mine-value
        404 404:cluster /registry/none/config/mine-value
        404 40408 /registry/main/config/none
      GET /registry/main/mode
        404 404:cluster /registry/none/mode
      GET /registry/main/mode/mine-value
        404 404:cluster /registry/none/mode/mine-value
        404 40409 /registry/main/mode/none
      POST /registry/main/subjects/mine-value @registration
        404 404:cluster /registry/none/subjects/mine-value
        404 40401 /registry/main/subjects/none
        404 40403 {"schema":"\\"long\\""}
      POST /registry/main/compatibility/subjects/mine-value/versions @registration
        404 404:cluster /registry/none/compatibility/subjects/mine-value/versions
        422 42201 {"schema":"x"}
      POST /registry/main/compatibility/subjects/mine-value/versions/1 @registration
        404 404:cluster /registry/none/compatibility/subjects/mine-value/versions/1
        404 40401 /registry/main/compatibility/subjects/none/versions/1
        404 40402 /registry/main/compatibility/subjects/mine-value/versions/9
      [describe:*@*]
      GET /metrics
        400 invalid_request:cluster ?cluster=none
        403 forbidden by:other
      [describe:*]
      GET /disks
        400 invalid_request:cluster ?cluster=none
      [register:mine-*]
      POST /registry/main/subjects/mine-key/versions @registration
        404 404:cluster /registry/none/subjects/mine-key/versions
        403 403 by:other
        422 42201 {"schema":"x"}
        409 409 /registry/main/subjects/mine-value/versions {"schema":"\\"boolean\\""}
        422 42201 {"schema":"\\"int\\"","references":[{"name":"n","subject":"none","version":1}]}
      PUT /registry/main/config/mine-key {"compatibility":"BACKWARD"}
        404 404:cluster /registry/none/config/mine-key
        422 42203 {"compatibility":"x"}
        403 403 by:other {"compatibility":"NONE"}
      [produce:mine@mine-*]
      POST /producer {"name":"p"}
        404 cluster_not_found:cluster ?cluster=none
      POST /events {"topic":"mine","partition":1,"key":"k","value":[1],"headers":{"a":"b"}}
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic {"topic":"none","partition":1,"key":"k","value":[1],"headers":{"a":"b"}}
        403 forbidden:topic by:other
        422 partition_out_of_range:partition {"topic":"mine","partition":9,"value":1}
        422 key_required:key {"topic":"compacted","value":1}
        409 unknown_producer:producer_id {"topic":"mine","value":1,"producer_id":999999,"sequence":0}
      POST /import?topic=mine [{"a":["b"]}]
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /import?topic=none
        403 forbidden:topic by:other
        422 key_required:key /import?topic=compacted
      POST /import?topic=mine as:NDJSON {"a":["b"]}
        404 topic_not_found:topic /import?topic=none
        403 forbidden:topic by:other
      POST /import?topic=mine as:CSV a
        404 topic_not_found:topic /import?topic=none
        403 forbidden:topic by:other
      GET /import/types?topic=mine
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /import/types?topic=none
        403 forbidden:topic by:other
      POST /events {"topic":"mine","events":[{"partition":1,"value":1,"header_list":[{"name":"a"}]}]}
        422 partition_out_of_range:partition {"topic":"mine","events":[{"value":1},{"partition":9,"value":1}]}
        404 topic_not_found:topic {"topic":"none","events":[{"value":1}]}
        403 forbidden:topic by:other {"topic":"mine","events":[{"value":1}]}
      POST /events?topic=mine&partition=1 [1]
        404 cluster_not_found:cluster /events?items=value&topic=mine&cluster=none
        404 topic_not_found:topic /events?items=value&topic=none
        403 forbidden:topic by:other /events?items=value&topic=mine
        422 partition_out_of_range:partition /events?items=value&topic=mine&partition=9
        422 key_required:key /events?items=value&topic=compacted
        409 unknown_producer:producer_id /events?items=value&topic=mine&producer_id=999999&sequence=0
      POST /events?topic=mine&partition=1 as:NDJSON {"a":["b"]}
        404 cluster_not_found:cluster /events?lines=value&topic=mine&cluster=none
        404 topic_not_found:topic /events?lines=value&topic=none
        403 forbidden:topic by:other /events?lines=value&topic=mine
        422 partition_out_of_range:partition /events?lines=value&topic=mine&partition=9
        422 key_required:key /events?lines=value&topic=compacted
        409 unknown_producer:producer_id /events?lines=value&topic=mine&producer_id=999999&sequence=0
      POST /events?topic=mine&partition=1 as:BYTES "a"
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /events?topic=none&partition=1
        403 forbidden:topic by:other
        422 partition_out_of_range:partition /events?topic=mine&partition=9
        422 key_required:key /events?topic=compacted
      POST /events?topic=mine as:CLOUD_EVENTS {"specversion":"1.0","source":"s","type":"t","id":"1"}
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /events?topic=none
        403 forbidden:topic by:other
      POST /transaction {"events":[{"topic":"mine","partition":1,"value":"v"}]}
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic {"events":[{"topic":"none","partition":1,"value":"v"}]}
        403 forbidden:topic by:other
        404 topic_not_found:topic {"events":[{"topic":"mine","value":1},{"topic":"none","value":1}]}
        422 partition_out_of_range:partition {"events":[{"topic":"mine","partition":9,"value":1}]}
        422 key_required:key {"events":[{"topic":"compacted","value":1}]}
        409 unknown_producer:producer_id {"events":[{"topic":"mine","value":1}],"producer_id":999999,"sequence":0}
        404 queue_not_found {"queue":"none","accept":"@lease"}
        409 lease_lost {"queue":"mine-queue","accept":"@lease","events":[{"topic":"mine","value":1}]}
        403 forbidden:group by:other {"queue":"mine-queue","accept":"@lease"}
      POST /schedule {"name":"mine","topic":"mine","cron":"0 1 29 2 *","value":{"a":[1]},"headers":{"a":"b"}}
        404 cluster_not_found:cluster ?cluster=none
        409 schedule_exists
        404 topic_not_found:topic {"name":"new","topic":"none","cron":"* * * * *","value":1}
        400 invalid_request:cron {"name":"new","topic":"mine","cron":"0 0 30 2 *","value":1}
        422 key_required:key {"name":"new","topic":"compacted","cron":"* * * * *","value":1}
      PATCH /schedule/none {"headers":{"a":"b"}}
        404 cluster_not_found:cluster ?cluster=none
        404 schedule_not_found
        404 topic_not_found:topic /schedule/mine {"topic":"none"}
      POST /schedule/none/run
        404 cluster_not_found:cluster ?cluster=none
        404 schedule_not_found
      DELETE /schedule/none
        404 cluster_not_found:cluster ?cluster=none
        404 schedule_not_found
      [consume:mine@mine-*]
      GET /events?topic=mine&group=mine-readers&from=earliest
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /events?topic=none&group=none&from=earliest
        403 forbidden:topic by:other
        404 consumer_not_found /events?consumer_id=999999
        409 group_protocol:group /events?topic=mine&group=mine-queue
        409 filter_differs:filter /events?topic=mine&group=mine-group&filter=false
        400 invalid_request:cursor /events?topic=mine&cursor=x
        403 forbidden by:other /events?consumer_id=@consumer
        404 topic_not_found:topic /events?topic=none&group=new&follow=true
        409 group_protocol:group /events?topic=mine&group=mine-queue&follow=true
        404 consumer_not_found /events?consumer_id=999999&follow=true
        403 forbidden:topic by:other ?follow=true
      POST /consumer {"topics":["mine"],"group":"mine-others"}
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topics {"topics":["none"]}
        403 forbidden:topic by:other
        409 group_protocol:group {"topics":["mine"],"group":"mine-queue"}
        422 invalid_filter:filter {"topics":["mine"],"filter":"("}
        400 invalid_request:session_timeout_ms {"topics":["mine"],"session_timeout_ms":1}
      POST /consumer/@consumer/heartbeat
        404 consumer_not_found /consumer/999999/heartbeat
        403 forbidden by:other
      POST /consumer/@consumer/seek {"offsets":[{"topic":"mine","partition":0,"offset":0}]}
        404 consumer_not_found /consumer/999999/seek
        403 forbidden by:other
        422 partition_out_of_range:partition {"offsets":[{"topic":"mine","partition":9,"offset":0}]}
      POST /consumer/@consumer/failure {"topic":"mine","partition":0,"offset":0,"error":"e"}
        404 consumer_not_found /consumer/999999/failure
        403 forbidden by:other
        422 offset_beyond_end {"topic":"other","partition":0,"offset":0,"error":"e"}
      POST /group/mine-none/skip {"topic":"mine","partition":0,"offset":0}
        404 cluster_not_found:cluster ?cluster=none
        404 group_not_found
        403 forbidden:topic by:other
        409 not_blocked /group/mine-group/skip
      DELETE /consumer/999999
        404 consumer_not_found
        403 forbidden by:other /consumer/@consumer
      POST /offset {"consumer_id":@consumer,"offsets":[{"topic":"mine","partition":0,"offset":0,"metadata":"m"}]}
        404 consumer_not_found {"consumer_id":999999,"offsets":[{"topic":"none","partition":0,"offset":0,"metadata":"m"}]}
        403 forbidden by:other
        422 partition_out_of_range:partition {"consumer_id":@consumer,"offsets":[{"topic":"mine","partition":9,"offset":0}]}
        400 invalid_request:cursor {"consumer_id":@consumer,"cursor":"x"}
        409 group_active {"group":"mine-group","topic":"mine","to":"earliest"}
        409 group_protocol:group {"group":"mine-queue","topic":"mine","to":"earliest"}
        404 topic_not_found:topic {"group":"mine-idle","topic":"none","to":"earliest"}
      DELETE /offset?group=mine-none&topic=mine
        404 cluster_not_found:cluster ?cluster=none
        404 group_not_found
        403 forbidden:topic by:other
      POST /queue {"name":"mine-own","topics":["mine"],"from":"latest"}
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic {"name":"new","topics":["none"],"from":"latest"}
        403 forbidden:topic by:other
        409 queue_exists {"name":"mine-queue","topics":["other"]}
        409 group_protocol {"name":"mine-group","topics":["mine"]}
        422 invalid_filter:filter {"name":"mine-own","topics":["mine"],"filter":"("}
        400 invalid_request:lease_ms {"name":"mine-own","topics":["mine"],"lease_ms":0}
        422 topic_compacted {"name":"mine-own","topics":["compacted"]}
      PATCH /queue/mine-own {"topics":["mine"]}
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found
        403 forbidden:group by:other
        404 topic_not_found:topic /queue/mine-queue {"topics":["none"]}
        400 invalid_request:lease_ms /queue/mine-queue {"lease_ms":0}
      DELETE /queue/mine-none
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found
        403 forbidden:group by:other
        403 forbidden:group by:other /queue/mine-queue
      POST /queue/mine-queue/take {"max_events":15}
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /queue/none/take
        403 forbidden:group by:other
        409 group_protocol /queue/mine-hook/take
      POST /queue/mine-queue/take {"max_events":1,"accept":["x"]}
        400 invalid_request:accept
        404 queue_not_found /queue/none/take {"accept":"@lease"}
        403 forbidden:group by:other {"accept":"@lease"}
      POST /queue/mine-queue/ack {"accept":["x"],"release":["x"]}
        400 invalid_request:release
        404 cluster_not_found:cluster ?cluster=none {"accept":"@lease"}
        404 queue_not_found /queue/none/ack {"accept":"@lease"}
        403 forbidden:group by:other {"accept":"@lease"}
        409 group_protocol /queue/mine-hook/ack {"accept":"@lease"}
      GET /queue/mine-queue/jobs?state=ready
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /queue/none/jobs?state=ready
        403 forbidden:group by:other
      GET /queue/mine-queue/jobs?topic=mine&partition=0&offset=0
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /queue/none/jobs?topic=none&partition=0&offset=0
        403 forbidden:group by:other
        400 invalid_request:partition /queue/mine-queue/jobs?topic=mine&partition=9&offset=0
        400 invalid_request:topic /queue/mine-queue/jobs?topic=none&partition=0&offset=0
      POST /queue/mine-queue/cancel {"id":"none"}
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /queue/none/cancel
        403 forbidden:group by:other
        404 job_not_found
      POST /queue/mine-queue/reschedule {"id":"none","delay_ms":0}
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /queue/none/reschedule
        403 forbidden:group by:other
        404 job_not_found
      POST /queue/mine-queue/discard {"events":[{"topic":"mine","partition":0,"offset":0}]}
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /queue/none/discard
        403 forbidden:group by:other
        400 invalid_request:events[0].partition {"events":[{"topic":"none","partition":0,"offset":0}]}
      POST /queue/mine-queue/redrive {"events":[{"topic":"mine","partition":0,"offset":0}]}
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /queue/none/redrive
        403 forbidden:group by:other
        400 invalid_request:events[0].partition {"events":[{"topic":"mine","partition":9,"offset":0}]}
      POST /queue/mine-queue/resend {"since":"2001-01-01","until":"2001-01-02"}
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /queue/none/resend
        422 invalid_filter:filter {"since":0,"filter":"("}
        403 forbidden:group by:other
      POST /queue/mine-queue/clear-key {"key":"k"}
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /queue/none/clear-key
        403 forbidden:group by:other
        400 invalid_request:key
      GET /webhook/mine-hook/attempts
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found /webhook/none/attempts
        403 forbidden:group by:other
      [consume:mine@mine-* produce:mine]
      POST /transaction {"consumer_id":@consumer,"offsets":[{"topic":"mine","partition":0,"offset":0}]}
        404 consumer_not_found {"consumer_id":999999,"offsets":[{"topic":"none","partition":0,"offset":0}]}
        403 forbidden by:other
        422 partition_out_of_range:partition {"consumer_id":@consumer,"offsets":[{"topic":"mine","partition":9,"offset":0}]}
        400 invalid_request:cursor {"consumer_id":@consumer,"cursor":"x"}
      [webhook:mine@mine-*]
      POST /webhook {"name":"mine-new","topics":["mine"],"url":"https://192.0.2.1/","headers":{"a":"b"},"forward_headers":["a"]}
        404 cluster_not_found:cluster ?cluster=none {"name":"new","topics":["mine"],"url":"http://127.0.0.1:9/"}
        404 topic_not_found:topic {"name":"new","topics":["none"],"url":"http://127.0.0.1:9/"}
        403 forbidden:topic by:other {"name":"new","topics":["orders"],"url":"https://1.1.1.1/"}
        409 queue_exists {"name":"mine-hook","topics":["mine"],"url":"http://127.0.0.1:9/"}
        409 group_protocol {"name":"mine-group","topics":["mine"],"url":"http://127.0.0.1:9/"}
        400 invalid_request:url {"name":"new","topics":["mine"],"url":"http://169.254.169.254/"}
      PATCH /webhook/mine-none {"topics":["mine"],"headers":{"a":"b"},"forward_headers":["a"]}
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found
        403 forbidden:group by:other
        404 topic_not_found:topic /webhook/mine-hook {"topics":["none"]}
        400 invalid_request:url /webhook/mine-hook {"url":"ftp://192.0.2.1/"}
      DELETE /webhook/mine-none
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found
        403 forbidden:group by:other
        404 queue_not_found /webhook/mine-queue
      POST /webhook/mine-none/test
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found
        403 forbidden:group by:other
      POST /webhook/mine-none/resend {"since":"2001-01-01"}
        404 cluster_not_found:cluster ?cluster=none
        404 queue_not_found
        403 forbidden:group by:other
      [operator]
      POST /cluster {"name":"main"}
        409 cluster_exists:name
        400 invalid_request:name {"name":"bad!"}
        400 invalid_request:num_brokers {"name":"new","num_brokers":1000}
      PATCH /cluster/none {"kafka_port":0}
        404 cluster_not_found:cluster
        400 invalid_request:num_brokers /cluster/main {"num_brokers":1000}
      DELETE /cluster/none
        404 cluster_not_found:cluster
      DELETE /cluster?log_directory=none
        404 cluster_not_found:log_directory
      GET /cluster/main/check
        404 cluster_not_found:cluster /cluster/none/check
      POST /cluster/none/brokers/1/stop {"mode":"clean"}
        404 cluster_not_found:cluster
        404 broker_not_found /cluster/main/brokers/9/stop
      POST /cluster/none/brokers/1/start
        404 cluster_not_found:cluster
        404 broker_not_found /cluster/main/brokers/9/start
      POST /cluster/none/backup
        404 cluster_not_found:cluster
        409 no_bucket /cluster/main/backup
        400 invalid_request:to /cluster/main/backup?to=relative
      GET /backup
        409 no_bucket
      POST /backup/init
        409 no_bucket
      POST /backup/list {"from":"/none"}
        400 invalid_request:from {"from":"relative"}
        400 invalid_request:from {"from":"s3://"}
      DELETE /backup/none
        409 no_bucket
      GET /backup/none/leases
        409 no_bucket
      DELETE /backup/none/leases/none
        409 no_bucket
      GET /backup/none/progress
        404 backup_not_found
      GET /restore
        400 invalid_request:cluster ?cluster=none
      GET /restore/none
        404 backup_not_found
      POST /restore {"name":"none"}
        400 invalid_request:name
        409 no_bucket {"cluster":"none"}
        409 no_bucket {"cluster":"main","topics":["mine"]}
        409 data_loss_not_allowed:force {"cluster":"main","rewind":true,"at":"2001-01-01"}
        503 bucket_unavailable {"cluster":"none","from":"/none"}
      POST /topic {"name":"mine","configs":{"retention.ms":"1000"}}
        404 cluster_not_found:cluster ?cluster=none
        409 topic_exists
        400 invalid_request:name {"name":"bad!"}
        400 invalid_request:partitions {"name":"new","partitions":1000000}
        400 invalid_request:configs.retention.ms {"name":"new","configs":{"retention.ms":"x"}}
        400 invalid_request:replication_factor {"name":"new","replication_factor":9}
      PATCH /topic/none {"configs":{"retention.ms":"1000"}}
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic
        422 partitions_cannot_shrink:partitions /topic/mine {"partitions":1}
        400 invalid_request:configs.none /topic/mine {"configs":{"none":"1"}}
      DELETE /group/none
        404 cluster_not_found:cluster ?cluster=none
        404 group_not_found
        409 group_active /group/mine-group
      POST /topic/none/erasures {"keys":["k"],"keys_base64":["aw=="]}
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic
        400 invalid_request:keys /topic/mine/erasures {"keys":[]}
      GET /topic/mine/erasures
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic /topic/none/erasures
      GET /topic/mine/erasures/none
        404 cluster_not_found:cluster ?cluster=none
        404 erasure_not_found
      DELETE /topic/none
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic
        409 data_loss_not_allowed:force /topic/mine
      DELETE /topic/none/events?all=true
        404 cluster_not_found:cluster ?cluster=none
        404 topic_not_found:topic
        422 partition_out_of_range:partition /topic/mine/events?partition=9&before=0
        422 offset_beyond_end /topic/mine/events?partition=0&before=99
        409 data_loss_not_allowed:force /topic/mine/events?all=true
      DELETE /producer?owner=token:none
        404 cluster_not_found:cluster ?cluster=none
      DELETE /transaction/none
        404 cluster_not_found:cluster ?cluster=none
        404 transaction_not_found
      DELETE /transactional-id?name=none
        404 cluster_not_found:cluster ?cluster=none
        404 transaction_not_found
      GET /limits
        404 cluster_not_found:cluster ?cluster=none
      GET /manifest
        404 cluster_not_found:cluster ?cluster=none
      POST /manifest {"yaml":"topics: [{name: t}]","dry_run":true}
        404 cluster_not_found:cluster ?cluster=none
        400 invalid_request:yaml {"yaml":"topics: 1"}
        422 partitions_cannot_shrink:partitions {"yaml":"topics: [{name: mine, partitions: 1}]"}
        404 topic_not_found:topics {"yaml":"queues: [{name: new, topics: [none]}]"}
      POST /feature/upgrade {"level":1}
        422 invalid_feature_level {"level":999}
      POST /incoming-webhook {"name":"mine-in","topic":"mine","verification":"stripe","secret":"whsec_0123456789ab","keep_headers":["a"]}
        404 cluster_not_found:cluster ?cluster=none
        409 incoming_webhook_exists
        404 topic_not_found:topic {"name":"new","topic":"none","verification":"stripe","secret":"whsec_0123456789ab"}
        400 invalid_request:secret {"name":"new","topic":"mine","verification":"stripe","secret":"x"}
      PATCH /incoming-webhook/none {"keep_headers":["a"]}
        404 incoming_webhook_not_found ?cluster=none
        404 incoming_webhook_not_found
        404 topic_not_found:topic /incoming-webhook/mine-in {"topic":"none"}
      DELETE /incoming-webhook/none
        404 incoming_webhook_not_found ?cluster=none
        404 incoming_webhook_not_found
      DELETE /registry/main/subjects/none
        404 404:cluster /registry/none/subjects/none
        404 40401
        404 40405 /registry/main/subjects/mine-value?permanent=true
      DELETE /registry/main/subjects/none/versions/1
        404 404:cluster /registry/none/subjects/none/versions/1
        404 40401
        404 40402 /registry/main/subjects/mine-value/versions/9
        404 40407 /registry/main/subjects/mine-value/versions/1?permanent=true
      PUT /registry/main/config {"compatibility":"BACKWARD"}
        404 404:cluster /registry/none/config
        422 42203 {"compatibility":"x"}
      DELETE /registry/main/config
        404 404:cluster /registry/none/config
      DELETE /registry/main/config/none
        404 404:cluster /registry/none/config/none
      PUT /registry/main/mode {"mode":"READWRITE"}
        404 404:cluster /registry/none/mode
        422 42204 {"mode":"x"}
      PUT /registry/main/mode/none {"mode":"READWRITE"}
        404 404:cluster /registry/none/mode/none
        422 42204 {"mode":"x"}
        422 42205 /registry/main/mode/mine-value {"mode":"IMPORT"}
      DELETE /registry/main/mode/none
        404 404:cluster /registry/none/mode/none
      DELETE /node/9
        404 node_not_found
      POST /node/9/drain {"lost":false}
        404 node_not_found
      DELETE /node/9/drain
        404 node_not_found
      POST /node/9/replace {"peer":"192.0.2.1:9091"}
        404 node_not_found
      POST /quorum/recover {"lost":[9]}
        409 recovery_rejected
      POST /cell/recover {"lost":[9]}
        409 recovery_rejected
      [admin]
      GET /audit
        400 invalid_request:limit ?limit=1001
      GET /token
        403 forbidden by:other
      POST /token {"name":"new","grants":["read:mine"]}
        409 token_exists {"name":"mine","grants":["read:mine"]}
        400 invalid_request:grants {"name":"new","grants":["none"]}
      DELETE /token/none
        404 token_not_found
      """
          .replace(
              "@registration",
              """
              {"schema":"\\"string\\"","references":[{"name":"n","subject":"mine-value","version":1}]}\
              """);

  private static final Pattern REJECTION =
      Pattern.compile(
          "  (?<error>[45]\\d\\d \\S+)( by:(?<caller>\\S+))?( (?<target>[/?]\\S*))?("
              + " (?<body>.+))?");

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

  /**
   * A request that the server rejects.
   *
   * @param error the status and the code, followed by a colon and the field if the error names one
   */
  record Rejection(String caller, Sample request, String error) {}

  static List<Sample> all() {
    return parse().stream().map(Row::sample).toList();
  }

  static List<Rejection> rejections() {
    return parse().stream().flatMap(row -> row.rejections().stream()).toList();
  }

  private record Row(Sample sample, List<Rejection> rejections) {}

  private static List<Row> parse() {
    List<Row> rows = new ArrayList<>();
    Optional<String> permissions = Optional.empty();
    for (String line : TABLE.lines().toList()) {
      if (line.startsWith("[")) {
        permissions =
            Optional.of(line.substring(1, line.length() - 1)).filter(text -> !text.equals("none"));
        continue;
      }
      Matcher rejection = REJECTION.matcher(line);
      if (rejection.matches()) {
        rows.getLast().rejections().add(rejectionOf(rows.getLast().sample(), rejection));
        continue;
      }
      String[] parts = line.split(" ", 3);
      String body = parts.length == 3 ? parts[2] : "";
      MediaType type = MediaType.JSON;
      if (body.startsWith("as:")) {
        type = MediaType.valueOf(body.substring("as:".length(), body.indexOf(' ')));
        body = body.substring(body.indexOf(' ') + 1);
      }
      rows.add(new Row(new Sample(permissions, parts[0], parts[1], type, body), new ArrayList<>()));
    }
    return rows;
  }

  private static Rejection rejectionOf(Sample sample, Matcher line) {
    String target = requireNonNullElse(line.group("target"), sample.target());
    if (target.startsWith("?")) {
      target = sample.target() + (sample.target().contains("?") ? "&" : "?") + target.substring(1);
    }
    String body = requireNonNullElse(line.group("body"), sample.body());
    return new Rejection(
        requireNonNullElse(line.group("caller"), "admin"),
        new Sample(sample.permissions(), sample.method(), target, sample.type(), body),
        line.group("error"));
  }
}
