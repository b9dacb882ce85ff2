openapi: 3.1.0
info:
  title: Ottla
  version: '1'
  summary: A replicated, partitioned log with a plain HTTP API.
  license: {name: Apache License 2.0, identifier: Apache-2.0}
  description: |
    Applications publish events to the partitions of a topic, and read them by offset or through consumer groups. Five requests cover the basics:

    1. `POST /cluster` with `{"name":"c1"}` creates a cluster of three brokers.
    2. `POST /topic` with `{"name":"liked"}` creates a topic.
    3. `POST /events` with `{"topic":"liked","key":"u42","value":{"post":99}}` publishes an event.
    4. `GET /events?topic=liked` creates a consumer, and returns its first events.
    5. `POST /offset` with `{"consumer_id":1}` commits the position of that consumer.

    Client generators and other tools can read this document at [`/openapi.yaml`](openapi.yaml).

    **Request fields** may be sent in the query string or in a JSON body, but not in both. This document shows the typical location. Unknown
    fields, duplicate fields and values of the wrong type are rejected. A `null` field is treated as omitted. So is an empty list or
    map that would conflict with another field. Integers have at most 18 digits.

    **Names** in a path are percent-encoded. For a stored name such as `..`, put `-` in its place, and the name in the parameter `path_name`.

    **Bodies** are UTF-8. `Content-Encoding` may be `gzip`, `deflate` or `zstd`. A body without a `Content-Type` is parsed as JSON. Later
    versions may add response fields, so clients should ignore unknown ones. They may also add values to an `x-extensible-enum`, which
    lists those known today. Large responses are compressed if `Accept-Encoding` includes
    `gzip`, unless the client is on the server's machine.

    **Stability.** Each operation is `stable`, `experimental` or `internal` (`x-stability`). Only a major release changes a stable one
    incompatibly. Parameters and fields have the level of their operation, unless they have their own. See "Stability" in the manual.

    **`HEAD`** is supported wherever `GET` has no side effects, which is everywhere except `/events`. `OPTIONS` lists the methods allowed
    for a path.

    **Limits:** 32 KiB for the URL and at most 200 headers, and 1 MiB for the body of a request that does not publish. JSON may be
    nested 500 levels deep. A decoded path must not have `.` or `..` as a segment.
    An `X-Request-Id` of up to 128 visible ASCII characters is echoed in the response.
# The error codes and enum values that only an experimental feature causes in a stable operation.
x-experimental-values: [drill, schedule, too_many_schedules]

servers:
  - url: .
    description: The server that serves this document, by default http://127.0.0.1:8080
security:
  - {}
  - bearer: []
  - basic: []
tags:
  - name: Clusters
    description: A cluster consists of brokers and topics. A server can host several clusters.
  - name: Topics
    description: A topic is divided into partitions. Each partition stores its events in offset order.
  - name: Publishing
  - name: Reading
  - name: Consumers
    description: The partitions of a group's topics are distributed among its consumers.
  - name: Offsets
    description: After a restart or a rebalance, a consumer group resumes from its committed offsets.
  - name: Groups
  - name: Transactions
  - name: Queues
    description: |
      A queue delivers each event of its topics to one of many workers, and redelivers it until a worker accepts it. Kafka clients access it
      as a share group.
  - name: Webhooks
    description: |
      A webhook is a queue whose events the server posts to an HTTP endpoint. Its dead letters are managed through the queue routes.
  - name: Incoming webhooks
    description: A provider such as GitHub or Stripe publishes to a topic, with a signature in place of a token.
  - name: Schedules
    description: |
      A schedule publishes an event at the times of a cron expression. The event has the headers `ottla-schedule` (the name),
      `ottla-scheduled-at` (the time that it stands for, in RFC 3339) and `ottla-missed` (how many earlier times it also stands for).
  - name: Schema registry
    description: |
      The REST API of Confluent's Schema Registry. Unlike elsewhere, unknown query parameters are ignored, and each field has one location.
      Errors also have `error_code` and `message`. Deletions and settings require the operator role.

      Reading requires any grant in the cluster other than `read` and `erase`. While the metadata group has no leader, a node still serves
      the ids and numbered versions that it knows, and repeated registrations.

      **Ids** are derived from a schema's content, references and metadata, and lie between 2^24 and 2^30. Several subjects can share one,
      so a schema that is fetched by id has a normal form, without comments. In the mode `IMPORT`, an operator registers each version with
      its `id` and `version`, referenced ones first. Compatibility is then not checked, nothing is overwritten, and the id 0 is rejected.

      **Differences from Confluent's Schema Registry 8.3:**
      - Contexts, aliases, rules, exporters, GUIDs, lookups by metadata, `/v1/metadata` and the reference version -1 are not supported.
      - Later versions do not inherit `metadata`. Versions have no `ts`, and a schema that is fetched by id has no `subject` or `version`.
      - An incompatible schema has the `error_code` 409, an invalid subject 400, and a wrong `version` 42205.
      - A known schema that is registered with the next `version` keeps its id. Registering a soft-deleted schema again keeps the deleted
        version.

      **Limits**, in addition to those under "Limits" in the manual:
      - A schema may take 15 MiB when parsed, and a JSON Schema 80,000 steps to compile. A node checks one schema at a time for each token.
      - An Avro schema has up to 100 aliases per type or field, 200 types that are recursive or used before their declaration, and 1 million
        steps to resolve names. A full name has up to 255 characters, and in Protobuf 32 parts.
      - A Protobuf file has up to 5,000 top-level declarations, and 100 fields in a message that is used as an option. A descriptor whose
        text would be over three times as long must be registered as text.
      - A pattern has up to 5,000 instructions when its repetitions are expanded. Matching a value may cost 100,000 instructions times
        characters plus 5,000 per byte, and at most 20 million. A string has up to 500 characters if its pattern has lookaround or emoji and
        repeats a group.
      - Validated JSON has up to 1,024 characters per name, and 400 for a number's length and exponent. A topic's size limit applies both to
        the JSON and to its encoding.
      - If one request makes a node parse more than 512 MiB of schemas, its remaining batches get a retriable error.
  - name: Tokens
    description: A server started with a token file requires a token with every request. Only administrators can manage tokens.
  - name: Operating

paths:
  /cluster:
    post:
      operationId: createCluster
      tags: [Clusters]
      x-stability: stable
      summary: Create a cluster and its brokers
      description: |
        Responds once the cluster is ready for topics to be created. After a `503` or a restart of the server, the cluster either does not
        exist, or the server completes its creation.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewCluster'}
            example: {name: c1}
      responses:
        '201':
          description: The cluster was created
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: |
            - `cluster_exists`: the name is taken.
            - `log_directory_in_use`: another cluster uses this directory, a parent or a subdirectory.
            - `port_in_use`: another cluster or process uses one of the ports.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_exists, log_directory_in_use, port_in_use]
        '422':
          description: '`not_enough_nodes`: a multi-node deployment creates brokers in cells (sets of three that replicate each other)'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_enough_nodes]
        '429':
          description: '`too_many_clusters`: not enough memory for another cluster'
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [too_many_clusters]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listClusters
      tags: [Clusters]
      x-stability: stable
      summary: List the clusters
      parameters:
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The clusters by name, without their topics
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Clusters'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteOfflineCluster
      tags: [Clusters]
      x-stability: experimental
      x-selectors: [log_directory]
      summary: Delete an offline cluster by its directory
      description: |
        For a cluster that `GET /cluster` lists under `offline`, and whose name is lost. Its files must have been moved away, unless an
        earlier deletion has failed. An online cluster is never deleted.
      parameters:
        - {name: log_directory, in: query, required: true, description: As listed under `offline`, schema: {type: string}, example: lost}
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '204': {description: The cluster was deleted}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /cluster/{name}:
    parameters:
      - $ref: '#/components/parameters/ClusterName'
    get:
      operationId: getCluster
      tags: [Clusters]
      x-stability: stable
      summary: Describe a cluster and its topics
      parameters:
        - $ref: '#/components/parameters/View'
      responses:
        '200':
          description: The cluster, including `quarantined`. `topics` is omitted with `view=summary`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    patch:
      operationId: updateCluster
      tags: [Clusters]
      x-stability: stable
      summary: Add brokers, or change the Kafka ports
      description: |
        A request can make only one of the two changes. Responds once the new brokers are running, or the new ports are open. Connections to
        the previous ports are closed. After a `503`, retry the request.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ClusterChange'}
            example: {kafka_port: 9192}
      responses:
        '200':
          description: The updated cluster
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '409':
          description: '`port_in_use`: another cluster or process uses one of the ports.'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [port_in_use]
        '422':
          description: |
            `not_enough_nodes`: there are too few nodes, or they lack memory, need an upgrade, or host brokers that are unavailable or being
            reassigned
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_enough_nodes]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteCluster
      tags: [Clusters]
      x-stability: stable
      summary: Delete a cluster with its topics and directories
      description: If the deletion fails partway, retry the request.
      parameters:
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '204': {description: The cluster was deleted}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /cluster/{name}/check:
    parameters:
      - $ref: '#/components/parameters/ClusterName'
    get:
      operationId: checkCluster
      tags: [Operating]
      x-stability: experimental
      summary: Compare the replicas of all partitions and data groups
      description: The check changes no data. If it runs out of time, the response has a `next_cursor`.
      parameters:
        - name: topic
          in: query
          description: Checks only this topic
          schema: {type: string}
        - name: timeout_ms
          in: query
          description: Time limit in milliseconds, after which no further segment is started. At least one segment is always compared.
          schema: {type: integer, minimum: 1, maximum: 50000, default: 10000}
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The result for all partitions that were compared
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClusterCheck'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /backup:
    get:
      operationId: listBackups
      tags: [Operating]
      x-stability: stable
      summary: List the backups in the server's bucket
      responses:
        '200':
          description: The backups and the state of those that this deployment writes
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BackupListing'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: |
            - `no_bucket`: the server has no `bucket` setting.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [no_bucket]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /backup/init:
    post:
      operationId: initializeBucket
      tags: [Operating]
      x-stability: stable
      summary: Make the configured directory a bucket
      description: |
        A server uses a directory only after this request, so that it never takes an empty mount point for its bucket. An `s3://` location
        does not need it, and is only tested. The request changes no backup, and can be repeated.

        It fails with `bucket_unavailable` if the volume seems to be missing: `/etc/fstab` names a mount that is absent, or the directory
        lacks the backup of a cluster that has had one.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                force: {type: boolean, description: 'Whether to proceed although the volume seems to be missing. Default: false.'}
            example: {force: false}
      responses:
        '200':
          description: The server can use the bucket
          content:
            application/json:
              schema:
                type: object
                required: [warning]
                properties:
                  warning: {type: [string, 'null'], description: Why the directory may still be an empty mount point}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: |
            - `no_bucket`: the server has no `bucket` setting.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [no_bucket]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /backup/list:
    post:
      operationId: listBackupsAt
      tags: [Operating]
      x-stability: experimental
      summary: List the backups at another location
      description: It changes nothing, but the server sends signed requests to the location, so the audit log records it.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [from]
              additionalProperties: false
              properties:
                from: {type: string, description: 'An `s3://` URL or an absolute path on the server. An `endpoint` or `kms_key` requires the admin role.'}
            example: {from: /mnt/backups/ottla}
      responses:
        '200':
          description: The backups
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BackupListing'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /backup/{name}:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the cluster, or `NAME-ID` if several backups have that name
        schema: {type: string}
        example: c1
    delete:
      operationId: deleteBackup
      tags: [Operating]
      x-stability: stable
      summary: Delete the backup of a deleted cluster
      description: An interrupted deletion can be repeated.
      parameters:
        - name: force
          in: query
          description: 'Whether to proceed although the cluster may run in another deployment, which would lose its offloaded events'
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '204':
          description: The backup is deleted
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: |
            - `backup_not_found`: the bucket has no such cluster or restore point.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [backup_not_found]
        '409':
          description: |
            - `no_bucket`: the server has no `bucket` setting.
            - `backup_in_use`: the cluster exists or is not known to be deleted, or the backup may have offloaded segments.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed, backup_in_use, no_bucket]
        '429':
          description: |
            - `backup_running`: a backup is being restored or deleted.
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [backup_running]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /backup/{name}/leases:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the cluster, or `NAME-ID` if several backups have that name
        schema: {type: string}
        example: c1
    get:
      operationId: listBackupLeases
      tags: [Operating]
      x-stability: experimental
      summary: List the leases of a backup
      description: A cluster takes a lease before it offloads its first segment. Its segments are then kept until it is deleted or retired.
      responses:
        '200':
          description: The leases
          content:
            application/json:
              schema:
                type: object
                required: [leases]
                properties:
                  leases:
                    type: array
                    items:
                      type: object
                      required: [holder, state, local, expires_at]
                      properties:
                        holder: {type: string, format: uuid, description: "A restored, copied or moved cluster has a new id"}
                        state:
                          type: string
                          x-extensible-enum: [active, fenced, expired]
                          description: 'A `fenced` holder runs, but only reads the backup. An `expired` one has stopped, or cannot reach the bucket'
                        local: {type: boolean, description: Whether the holder is a cluster of this deployment that writes the backup}
                        expires_at: {type: string, format: date-time}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: |
            - `backup_not_found`: the bucket has no such cluster.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [backup_not_found]
        '409':
          description: |
            - `no_bucket`: the server has no `bucket` setting.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [no_bucket]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /backup/{name}/leases/{holder}:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the cluster, or `NAME-ID` if several backups have that name
        schema: {type: string}
        example: c1
      - name: holder
        in: path
        required: true
        description: The id of the holder
        schema: {type: string}
        example: 0b9d6c3e-58f1-4c7a-9a52-7e1f0c2d4b68
    delete:
      operationId: retireLeaseHolder
      tags: [Operating]
      x-stability: experimental
      summary: Retire a lease holder of a backup
      description: Declares that the holder will never run again. The objects that only it needs are then deleted, including its offloaded events.
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '204':
          description: The holder is retired
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: |
            - `backup_not_found`: the bucket has no such cluster, or the backup has no such lease holder outside this deployment.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [backup_not_found]
        '409':
          description: |
            - `no_bucket`: the server has no `bucket` setting.
            - `backup_in_use`: the lease has not expired.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed, backup_in_use, no_bucket]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /backup/{name}/progress:
    parameters:
      - name: name
        in: path
        required: true
        description: The name in the running request
        schema: {type: string}
        example: c1
    get:
      operationId: getBackupProgress
      tags: [Operating]
      x-stability: experimental
      summary: Show the progress of a backup or its deletion
      description: Describes a running `POST /cluster/{name}/backup` or `DELETE /backup/{name}`.
      responses:
        '200':
          description: The current step
          content:
            application/json:
              schema:
                type: object
                required: [phase, done_bytes, total_bytes]
                properties:
                  phase: {type: string}
                  done_bytes: {type: integer, format: int64}
                  total_bytes: {type: integer, format: int64, description: 'The size of the step, which may grow, or 0 if it has none'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: |
            - `backup_not_found`: no such request is running.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [backup_not_found]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /cluster/{name}/backup:
    parameters:
      - $ref: '#/components/parameters/ClusterName'
    post:
      operationId: backUpCluster
      tags: [Operating]
      x-stability: stable
      summary: Back up a cluster now
      description: |
        Responds when everything that was acknowledged before the request is backed up. With `to`, the server needs no bucket.
        Missing objects and known damage are uploaded again if the cluster still has their content. Otherwise the request fails.
        With `to`, damaged segments do not prevent the copy: it is written, and `damaged_backup` then lists the offsets that it lacks.
      parameters:
        - name: to
          in: query
          description: 'An `s3://` URL or an absolute path on the server. An `endpoint` or `kms_key` requires the admin role. Default: the server''s bucket.'
          schema: {type: string}
        - name: take_over
          in: query
          x-stability: experimental
          description: 'Whether to resume a fenced backup, which fences any other server that writes it'
          schema: {type: boolean, default: false}
        - name: accept_loss
          in: query
          x-stability: experimental
          description: 'Whether to give up, irrevocably, the offloaded events whose objects are missing or corrupt'
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200':
          description: The restore point
          content:
            application/json:
              schema:
                type: object
                required: [cluster, restore_point, time]
                properties:
                  cluster: {type: string}
                  restore_point: {type: integer, format: int64, description: The number of the restore point}
                  time: {type: string, format: date-time, description: The restore point has everything that was acknowledged before this time}
                  lost: {$ref: '#/components/schemas/LostEvents'}
            application/vnd.ottla.plan+json:
              schema: {$ref: '#/components/schemas/DryRunResult'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '409':
          description: |
            - `no_bucket`: the server has no `bucket` setting.
            - `backup_fenced`: the bucket does not match the history of the cluster.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed, backup_fenced, no_bucket]
        '422':
          description: |
            - `damaged_backup`: an object is missing or corrupt; `detail` names it.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [damaged_backup]
        '429':
          description: |
            - `backup_running`: another backup is being written.
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [backup_running]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /restore:
    get:
      operationId: listRestores
      tags: [Operating]
      x-stability: experimental
      summary: List the latest restores
      responses:
        '200':
          description: The latest restores, newest first
          content:
            application/json:
              schema:
                type: object
                required: [restores]
                properties:
                  restores: {type: array, maxItems: 10, items: {$ref: '#/components/schemas/Restore'}}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    post:
      operationId: restoreBackup
      x-group-parameters: true
      tags: [Operating]
      x-stability: experimental
      summary: Start to restore a cluster or topics
      description: |
        Restores an entire cluster, or only topics if `topics`, `into` or `as` is set. Never replaces an existing topic, and replaces a
        cluster only with `rewind`. Responds at once. `GET /restore/{id}` shows the progress, and then the result or the error.

        A restore of topics downloads only their segments, so damage in those of other topics does not matter. Their subjects keep their
        ids, version numbers and compatibility levels, and `as` renames them too. A subject that belongs to an existing topic is left
        unchanged. A queue that has been recreated with order by key switched on or off gets no progress.

        After the restore of a cluster, the commit of an earlier cursor gets `409 not_assigned`, and a consumer that was created after the
        restore point gets `404 consumer_not_found`. With `from`, all events are downloaded, and the cluster gets a new id. A rewind needs
        `take_over` if the cluster is not ready, or another server has written the restore point. A committed swap completes after a
        restart.
      parameters:
        - name: cluster
          in: query
          description: 'The cluster in the backup, as `NAME` or `NAME-ID`. Optional if there is only one. Otherwise, topics are restored from the default cluster.'
          schema: {type: string}
        - name: from
          in: query
          description: 'An `s3://` URL or an absolute path on the server. An `endpoint` or `kms_key` requires the admin role. Default: the server''s bucket.'
          schema: {type: string}
        - name: at
          in: query
          description: 'Selects the last restore point at or before this ISO 8601 time, which must not be in the future. Default: the newest one that has the `topics`.'
          schema: {type: string}
        - name: take_over
          in: query
          description: 'Whether to restore a cluster although another server may still write its backup, or the backup is a one-off backup or a copy'
          schema: {type: boolean, default: false}
        - name: drill
          in: query
          description: 'Whether the restored cluster never writes to the bucket, and starts with paused webhooks'
          schema: {type: boolean, default: false}
        - name: rewind
          in: query
          description: |
            Whether to replace the running `cluster` with its own state as of `at`, which are both required. It is deleted only once its
            replacement is complete. Everything that it has acknowledged since the restore point is discarded.
          schema: {type: boolean, default: false}
        - name: force
          in: query
          description: |
            Whether to proceed although damage in the backup hides later erasures by key, which are then not repeated. Also whether to rewind
            a cluster although it has unfinished jobs or dead letters, or the rewind could not be undone.
          schema: {type: boolean, default: false}
        - name: dry_run
          in: query
          description: 'Whether only to download and replay the restore point in temporary files, and to report what the restore would do'
          schema: {type: boolean, default: false}
        - name: accept_loss
          in: query
          description: 'Whether to leave out the events of segments that are missing or corrupt, instead of failing'
          schema: {type: boolean, default: false}
        - name: topics
          in: query
          description: 'Comma-separated topics to restore, each as `NAME` or `NAME-ID`. Without `at`, the id is required if several deleted topics have had the name. Default: all topics in the backup.'
          schema: {type: string}
        - name: into
          in: query
          description: 'The cluster that receives the topics, which is created if necessary. Default: the cluster named in the backup.'
          schema: {type: string}
        - name: as
          in: query
          description: 'A new name for the topic, if only one is restored. If the topic was deleted, the queues and webhooks that lost jobs with it also consume this name.'
          schema: {type: string}
        - name: commits
          in: query
          description: 'Whether to restore the committed offsets of consumer groups. Default: `true`, unless `as` is set.'
          schema: {type: boolean}
        - name: queues
          in: query
          description: |
            What existing queues and webhooks do with the restored events of their topics. With `continue`, they get their progress from the
            restore point, including unfinished jobs, retries and dead letters. With `replay`, they deliver all events again.
          schema: {type: string, enum: [continue, replay], default: continue}
      responses:
        '202':
          description: The restore has started
          headers: {Location: {description: The path of its status, schema: {type: string}}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Restore'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: |
            - `cluster_not_found`: the cluster to rewind does not exist.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found]
        '409':
          description: |
            - `no_bucket`: the server has no `bucket` setting.
            - `data_loss_not_allowed`: the cluster to rewind has unfinished jobs or dead letters, and `force` is not set.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed, no_bucket]
        '429':
          description: |
            - `backup_running`: a backup is being restored or deleted.
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [backup_running]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /restore/{id}:
    parameters:
      - {name: id, in: path, required: true, description: The id of the restore, schema: {type: string}, example: 3f2c8a4e-6b1d-4c7a-9e50-d2b7f1a0c964}
    get:
      operationId: getRestore
      tags: [Operating]
      x-stability: experimental
      summary: Show the progress or outcome of a restore
      description: The deployment keeps the status of its ten latest restores, also across restarts and elections.
      responses:
        '200':
          description: The status
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Restore'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: |
            - `backup_not_found`: none of the latest restores has this id.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [backup_not_found]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /cluster/{name}/brokers/{id}/stop:
    parameters:
      - $ref: '#/components/parameters/ClusterName'
      - $ref: '#/components/parameters/BrokerId'
    post:
      operationId: stopBroker
      tags: [Operating]
      x-stability: experimental
      summary: Stop a broker
      description: Idempotent. Stopping a broker that a majority needs requires `force`. A stopped broker starts again when the server restarts.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                mode:
                  description: '`clean` transfers leadership to other brokers first. `crash` simulates a machine failure. Default: `clean`.'
                  type: string
                  enum: [clean, crash]
                dry_run: {x-stability: experimental, $ref: '#/components/schemas/DryRun'}
                confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}
                force: {description: 'Proceed even if the cluster loses a majority. Default: `false`.', type: boolean}
            example: {mode: clean}
      responses:
        '200':
          description: The broker is stopped
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BrokerChange'}
              example: {id: 3, state: stopped}
            application/vnd.ottla.plan+json:
              schema: {$ref: '#/components/schemas/DryRunResult'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/BrokerNotFound'}
        '409': {$ref: '#/components/responses/BrokerFailed'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /cluster/{name}/brokers/{id}/start:
    parameters:
      - $ref: '#/components/parameters/ClusterName'
      - $ref: '#/components/parameters/BrokerId'
    post:
      operationId: startBroker
      tags: [Operating]
      x-stability: experimental
      summary: Start a stopped broker
      description: Idempotent.
      responses:
        '200':
          description: The broker is running
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BrokerChange'}
              example: {id: 3, state: running}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/BrokerNotFound'}
        '409': {$ref: '#/components/responses/BrokerFailed'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /topic:
    post:
      operationId: createTopic
      tags: [Topics]
      x-stability: stable
      summary: Create a topic
      description: |
        Responds once every partition is writable. Topics are never created implicitly. After a `503`, the topic may already exist or may
        appear later; a retry with the same fields returns `201` once the topic is writable. If no cluster exists, the cluster `main` is
        created first. Without `cluster`, the error is `400 cluster_required` if another cluster than the default had the name first.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewTopic'}
            example: {name: liked}
      responses:
        '201':
          description: The topic was created
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Topic'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '409':
          description: '`topic_exists`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [topic_exists]
        '422':
          description: |
            - `compression_unavailable`: the server cannot load the library for this codec.
            - `topic_compacted`: the topic is compacted, and queues still refer to a deleted topic of its name.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [compression_unavailable, topic_compacted]
        '429': {$ref: '#/components/responses/TooManyPartitions'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listTopics
      tags: [Topics]
      x-stability: stable
      summary: List topics
      parameters:
        - name: cluster
          in: query
          description: Only the topics of this cluster
          schema: {type: string}
        - $ref: '#/components/parameters/View'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The topics by cluster and name, including internal topics
          content:
            application/json:
              schema:
                type: object
                required: [topics, next_cursor]
                properties:
                  topics:
                    type: array
                    items:
                      anyOf:
                        - $ref: '#/components/schemas/Topic'
                        - $ref: '#/components/schemas/TopicSummary'
                  other_topics:
                    x-stability: experimental
                    description: On the first page, the topics that the caller may read or erase, but not describe
                    type: array
                    items:
                      type: object
                      required: [cluster, name]
                      properties:
                        cluster: {type: string}
                        name: {type: string}
                  next_cursor: {$ref: '#/components/schemas/NextCursor'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /topic/{name}:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the topic
        schema: {$ref: '#/components/schemas/TopicName'}
        example: liked
    get:
      operationId: getTopic
      tags: [Topics]
      x-stability: stable
      summary: Describe a topic, its partitions and their replicas
      parameters:
        - $ref: '#/components/parameters/Cluster'
      responses:
        '200':
          description: The topic
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Topic'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    patch:
      operationId: updateTopic
      tags: [Topics]
      x-stability: stable
      summary: Change the settings of a topic
      description: |
        Adding partitions changes the mapping of keys to partitions. Enabling compaction retains existing events without a key, but new ones
        are rejected. Adding the `delete` policy to a compacted topic immediately removes events past retention, even the latest event of a
        key.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/TopicChange'}
            example: {retention_hours: 24}
      responses:
        '200':
          description: The updated topic
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Topic'}
            application/vnd.ottla.plan+json:
              schema: {$ref: '#/components/schemas/DryRunResult'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '422':
          description: |
            - `partitions_cannot_shrink`: the partition count can only be increased.
            - `compression_unavailable`: the server cannot load the library for this codec.
            - `topic_compacted`: a topic with queues, webhooks or offloaded events cannot be compacted.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [compression_unavailable, partitions_cannot_shrink, topic_compacted]
        '429': {$ref: '#/components/responses/TooManyPartitions'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteTopic
      tags: [Topics]
      x-stability: stable
      summary: Delete a topic and its events
      description: |
        A topic that is later created with the same name is a different topic. Cursors and committed offsets of the old topic do not apply
        to it. Publishes stop first, and a healthy backup then gets a restore point with all events, which may take up to 20 seconds.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '204': {description: The topic was deleted}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /topic/{name}/events:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the topic
        schema: {$ref: '#/components/schemas/TopicName'}
        example: liked
    delete:
      operationId: deleteEvents
      tags: [Topics]
      x-stability: stable
      x-selectors: [before, all]
      summary: Delete the oldest events of a topic
      description: |
        Requires either `partition` and `before`, or `all=true`. Offsets are not reused. The operation is not atomic: after an error, some
        partitions may already have been truncated.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - {name: partition, in: query, description: 'Required with `before`', schema: {type: integer, format: int32, minimum: 0}, example: 0}
        - {name: before, in: query, description: Deletes the events of the partition below this offset, schema: {type: integer, format: int64, minimum: 0}, example: 17}
        - {name: all, in: query, description: '`true` deletes all current events of the `partition`, or else of the topic', schema: {type: boolean}}
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200':
          description: The resulting offset range of each partition
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [topic, partitions]
                properties:
                  topic: {$ref: '#/components/schemas/TopicName'}
                  partitions:
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [partition, start_offset, end_offset, last_stable_offset]
                      properties:
                        partition: {type: integer}
                        start_offset: {description: The log start offset, type: integer, format: int64}
                        end_offset: {description: The offset of the next event to be appended, type: integer, format: int64}
                        last_stable_offset: {$ref: '#/components/schemas/LastStableOffset'}
              example: {topic: liked, partitions: [{partition: 0, start_offset: 17, end_offset: 42, last_stable_offset: 42}]}
            application/vnd.ottla.plan+json:
              schema: {$ref: '#/components/schemas/DryRunResult'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409':
          description: |
            Nothing was deleted.
            - `data_loss_not_allowed`: the range includes unfinished jobs or dead letters, and `force` is not set.
            - `transaction_open`: the range includes a transaction that did not end within two seconds.
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed, transaction_open]
        '422':
          description: |
            `partition_out_of_range`, `offset_beyond_end`, or `topic_compacted`: a compacted topic must retain the latest event of each key
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [offset_beyond_end, partition_out_of_range, topic_compacted]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /topic/{name}/erasures:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the topic
        schema: {$ref: '#/components/schemas/TopicName'}
        example: liked
    post:
      operationId: eraseKeys
      tags: [Topics]
      x-stability: experimental
      x-selectors: [keys, keys_base64]
      summary: Start to erase the events of some keys
      description: |
        Requires `erase:TOPIC`. Erases every event with one of the keys that was acknowledged before the request, in all partitions. Later
        events with those keys are ordinary events. Other events keep their offsets and uids. Responds once the erasure is durable;
        `GET /topic/{name}/erasures/{id}` shows when it is completed. It cannot be cancelled or undone. A retry starts a second erasure.

        An unscanned event counts as a job, even if the queue's filter would not match it. For a stored form alone, `completed` means only
        that those bytes are gone. Running erasures of a topic share their work. A batch of more than 4 MiB uncompressed is rewritten as up
        to nine, which can be larger in total. An unclean recovery sets all erasures to `running` again.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              description: Has from 1 to 10,000 keys in its two lists together. They are compared with the stored bytes of each event's key.
              properties:
                cluster: {type: string, description: 'Default: the cluster that has the topic'}
                keys:
                  description: Keys that are stored as UTF-8 text. Plain text is rejected if the subject `TOPIC-key` exists.
                  type: [array, 'null']
                  maxItems: 10000
                  items: {type: string, minLength: 1}
                keys_base64:
                  description: 'Binary keys, and keys with a schema, in Base64 as a read with `raw=true` returns them'
                  type: [array, 'null']
                  maxItems: 10000
                  items: {type: string, minLength: 1}
                force: {description: 'Whether to cancel the unfinished jobs and dead letters of the keys. Default: `false`.', type: boolean}
                dry_run: {x-stability: experimental, $ref: '#/components/schemas/DryRun'}
                confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}
            example: {keys: [user-4711]}
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '202':
          description: The erasure has started
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Erasure'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409':
          description: '`data_loss_not_allowed`: the keys have unfinished jobs or dead letters, and `force` is not set. Nothing was erased.'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed]
        '429':
          description: '`too_many_erasures`'
          headers:
            Retry-After: {$ref: '#/components/headers/Retry-After'}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [too_many_erasures]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listErasures
      tags: [Topics]
      x-stability: experimental
      summary: List the erasures of a topic
      description: |
        Requires `erase:TOPIC`. Includes those of earlier topics with the same name. A completed erasure is listed for three days, and for as
        long as the cluster has an earlier restore point.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The erasures, newest first
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [erasures, next_cursor]
                properties:
                  erasures: {type: array, items: {$ref: '#/components/schemas/Erasure'}}
                  next_cursor: {$ref: '#/components/schemas/NextCursor'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /topic/{name}/erasures/{id}:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the topic
        schema: {$ref: '#/components/schemas/TopicName'}
        example: liked
      - name: id
        in: path
        required: true
        description: The id of the erasure
        schema: {type: string}
        example: 3f2b8c1e-5d4a-4b6f-9a7e-0c1d2e3f4a5b
    get:
      operationId: getErasure
      tags: [Topics]
      x-stability: experimental
      summary: Get the status of an erasure
      description: Requires `erase:TOPIC`.
      parameters:
        - $ref: '#/components/parameters/Cluster'
      responses:
        '200':
          description: The erasure
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Erasure'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`erasure_not_found`, `topic_not_found` or `cluster_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, erasure_not_found, topic_not_found]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /topic/{name}/volume:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the topic
        schema: {$ref: '#/components/schemas/TopicName'}
        example: liked
    get:
      operationId: getVolume
      tags: [Topics]
      x-stability: internal
      summary: Get a histogram of a topic's events over time
      description: The counts are approximate, because timestamps are sampled, and aborted and compacted records are included.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - name: partition
          in: query
          description: Only the events of this partition
          schema: {type: integer, minimum: 0, maximum: 1000000}
        - name: since
          in: query
          description: 'Start of the range, inclusive. Default: `earliest`, the timestamp of the first event.'
          schema: {$ref: '#/components/schemas/StartFrom'}
        - name: until
          in: query
          description: 'End of the range, exclusive. Default: `latest`, the current time.'
          schema: {$ref: '#/components/schemas/StartFrom'}
        - name: buckets
          in: query
          description: Maximum number of buckets
          schema: {type: integer, minimum: 1, maximum: 1000, default: 60}
      responses:
        '200':
          description: The histogram
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [topic, since, until, bucket_ms, counts]
                properties:
                  topic: {type: string}
                  since: {description: Start of the first bucket, type: string, format: date-time}
                  until:
                    description: End of the last bucket. The last bucket may be shorter than the others.
                    type: string
                    format: date-time
                  bucket_ms: {description: Bucket width in milliseconds, type: integer, format: int64}
                  counts: {description: 'Events per bucket, oldest first', type: array, items: {type: integer, format: int64}}
              example: {topic: liked, since: 1797613193783, until: 1797613195283, bucket_ms: 500, counts: [2, 0, 3]}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '422':
          description: '`partition_out_of_range`: the topic has no such partition'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [partition_out_of_range]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /topic/{name}/rejections:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the topic
        schema: {$ref: '#/components/schemas/TopicName'}
        example: liked
    get:
      operationId: listRejections
      tags: [Topics]
      x-stability: experimental
      summary: List the latest failures of schema validation
      description: |
        Each node keeps its rejections in memory until it restarts. They name fields, but contain no values.

        A node keeps those of the 250 topics with the latest rejections.
      parameters:
        - $ref: '#/components/parameters/Cluster'
      responses:
        '200':
          description: The rejections of all reachable nodes
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [count, rejections]
                properties:
                  count: {description: The number of rejected requests and Kafka record batches, type: integer, format: int64}
                  rejections:
                    description: The latest ten, newest first
                    maxItems: 10
                    type: array
                    items:
                      type: object
                      additionalProperties: false
                      required: [at, protocol, principal, detail]
                      properties:
                        at: {type: string, format: date-time}
                        protocol: {type: string, x-extensible-enum: [http, kafka]}
                        principal: {description: 'The identity of the producer. Only operators see it.', type: [string, 'null']}
                        detail: {type: string}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /producer:
    post:
      operationId: registerProducer
      tags: [Publishing]
      x-stability: stable
      summary: Register an idempotent producer
      description: |
        Each request registers a new producer. To retry safely across restarts of your application, persist the producer id and the next
        `sequence`. A producer that only retries while it runs need not register, and can send a `producer_uuid` instead.

        Sequences must increase. Each partition retains the last 1024 sequences of each producer, or at least 16 under memory pressure. An
        NDJSON upload that is retried with the same sequence resumes where it stopped.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [name]
              properties:
                name: {description: A human-readable label, $ref: '#/components/schemas/Label'}
                cluster: {description: Omit it for the default cluster, type: string}
            example: {name: web-1}
      responses:
        '201':
          description: The producer was registered
          content:
            application/json:
              schema:
                type: object
                required: [producer_id, name]
                properties:
                  producer_id: {type: integer, format: int64}
                  name: {type: string}
              example: {producer_id: 1, name: web-1}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '429': {$ref: '#/components/responses/TooManyProducers'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteProducers
      tags: [Publishing]
      x-stability: experimental
      x-selectors: [owner]
      summary: Delete the idle producers of an owner
      description: |
        Frees the registrations and the state of HTTP producers, and the state of idempotent Kafka producers. A deleted HTTP producer gets
        `producer_expired`, and has to register again. A Kafka producer that is still retrying a batch may append it twice, so `idle_ms`
        should exceed its `delivery.timeout.ms`. After a `503`, some producers may have been deleted.
      parameters:
        - name: owner
          in: query
          required: true
          description: The owner as shown by `GET /limits`; `anonymous` without authentication
          schema: {type: string}
          example: 'token:app'
        - name: idle_ms
          in: query
          description: Deletes only producers that have been unused for this long
          schema: {type: integer, format: int64, minimum: 0, default: 600000}
        - $ref: '#/components/parameters/Cluster'
      responses:
        '200':
          description: The state of all matching producers is freed
          content:
            application/json:
              schema:
                type: object
                required: [deleted]
                properties:
                  deleted: {description: The number of HTTP producers that were deleted, type: integer}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listProducers
      tags: [Publishing]
      x-stability: stable
      summary: List the registered producers
      description: Includes the producers of other owners only if the caller may describe all topics and groups.
      parameters:
        - name: cluster
          in: query
          description: Only the producers of this cluster
          schema: {type: string}
        - name: name
          in: query
          description: Only the producers with this name
          schema: {type: string}
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The producers, newest first
          content:
            application/json:
              schema:
                type: object
                required: [producers, next_cursor]
                properties:
                  producers:
                    type: array
                    items:
                      type: object
                      required: [producer_id, name, cluster, created_at, owner]
                      properties:
                        producer_id: {type: integer, format: int64}
                        name: {type: string}
                        cluster: {type: string}
                        created_at: {type: string, format: date-time}
                        owner: {$ref: '#/components/schemas/Owner'}
                  next_cursor: {$ref: '#/components/schemas/NextCursor'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /events:
    post:
      operationId: publish
      x-group-parameters: true
      tags: [Publishing]
      x-stability: stable
      summary: Publish events
      description: |
        Appends events to a topic. Send a JSON object with these fields:

        - `topic`: the name of the topic.
        - `key` (optional): events with the same key go to the same partition, and stay in order.
        - `value`: any JSON value.

        For a batch, send `topic` and a list of `events`, each with its own `key` and `value`. `201` means that a majority of the replicas
        has fsynced the events.

        **Other formats.** `Content-Type` selects the format of the body:

        - `application/json`: the object above, or an array of events with `topic` in the query. An array is committed in chunks, and the
          response has `partitions`. `text/plain`, the default of `fetch`, is treated as JSON.
        - `application/x-ndjson`: any number of events, one per line. They are committed as they arrive. `topic` is in the query.
        - `application/octet-stream`: the value of one event. `topic`, `key`, `partition` and `timestamp` are in the query. Request headers
          `Ottla-Header-<Name>` become event headers. HTTP/2 sends their names in lower case.
        - CloudEvents 1.0: `application/cloudevents+json`, `application/cloudevents-batch+json`, or any type with a `ce-specversion` header.
          `topic` is in the query. The data becomes the value, and the attributes become `ce_` headers.

        **Errors and retries.** If only some partitions commit their events of a list,
        the response is the error of a failed one. It also has `committed: false`,
        and the result of each event in `events`, or of each partition in `partitions`.

        Every error response includes `may_be_appended`: `false` if this request appends nothing, and `true` if events may have been
        appended. To retry safely, give each event an `id`, or the request an `Idempotency-Key`. Each partition deduplicates ids for
        the topic's `min_id_window_ms`, and returns the original result for a duplicate. Alternatively, an idempotent
        producer can send a `sequence`, with its `producer_uuid` or `producer_id`.
      parameters:
        - name: topic
          in: query
          description: The topic. Required unless it is in the body.
          schema: {$ref: '#/components/schemas/TopicName'}
        - $ref: '#/components/parameters/Cluster'
        - name: timeout_ms
          in: query
          description: Maximum time to wait for the commit, in milliseconds. For NDJSON, it applies to each chunk.
          schema: {type: integer, minimum: 1, maximum: 60000, default: 10000}
        - name: producer_id
          in: query
          description: The id of a registered producer. Requires `sequence`.
          schema: {type: integer, format: int64, minimum: 1}
        - name: producer_uuid
          in: query
          description: Identifies a producer that is not registered. Requires `sequence`.
          schema: {$ref: '#/components/schemas/ProducerUuid'}
        - name: sequence
          in: query
          description: The sequence number of this request. It must increase with each request of the producer; a retry reuses it.
          schema: {type: integer, format: int64, minimum: 0}
        - name: Idempotency-Key
          in: header
          description: |
            The `id` of a single event, in ASCII, optionally quoted. In a batch, each event without an `id` is assigned this key followed by
            `#` and its zero-based index; the key is then limited to 64 bytes.
          schema: {type: string}
        - name: Producer-Id
          in: header
          x-stability: experimental
          description: Alternative to `producer_id`
          schema: {type: integer, format: int64, minimum: 1}
        - name: Producer-Sequence
          in: header
          x-stability: experimental
          description: Alternative to `sequence`
          schema: {type: integer, format: int64, minimum: 0}
        - name: trace
          in: query
          description: |
            By default, the request headers `traceparent` and `tracestate` are copied to the first 1,000 events, except for NDJSON and
            dumps. `true` also copies `traceparent` and `X-Request-Id` to all events of any body. `false` copies nothing.
          schema: {type: boolean}
        - name: results
          in: query
          description: 'For a list of `events`: whether results are reported per event or per partition. Default: `events`.'
          schema: {type: string, enum: [events, partitions]}
        - name: lines
          in: query
          description: |
            For NDJSON: whether each line is an `event`, only its `value`, or an event as returned by a read (`dump`). Default: `event`.
          schema: {type: string, enum: [event, value, dump]}
        - name: items
          in: query
          description: 'For a JSON array: the format of its elements, as for `lines`'
          schema: {type: string, enum: [event, value, dump]}
        - name: key
          in: query
          description: |
            For a binary body: the key. With `lines=value` or `items=value`: a JSON pointer to the key within each value, such as
            `/user/id`.
          schema: {type: string}
        - name: key_base64
          in: query
          description: 'For a binary body: a binary key, Base64-encoded'
          schema: {type: string, contentEncoding: base64}
        - name: on_error
          in: query
          description: |
            For NDJSON or a JSON array: what to do with a line or element that is not a valid event for the topic. `stop` fails the request.
            `skip` stores the others, and fails only if there are none, or after it has skipped 1,000. Default: `stop`.
          schema: {type: string, enum: [stop, skip]}
        - name: key_missing
          in: query
          description: |
            What to do if the `key` pointer does not resolve to a string or number: `null` publishes the event without a key, and `error`
            rejects it. Default: `error`.
          schema: {type: string, enum: [error, 'null']}
        - name: partition
          in: query
          description: |
            For binary bodies, values and dumps: the partition for all events. For dumps, `same` preserves the original partition of each
            event. Default: chosen by key.
          schema: {type: string, pattern: '^([0-9]{1,7}|same)$'}
        - name: delay_ms
          in: query
          description: 'For a binary body: the delay before queues deliver the event, in milliseconds'
          schema: {type: integer, format: int64, minimum: 0, maximum: 2592000000}
        - name: timestamp
          in: query
          description: 'For a binary body: the event timestamp in milliseconds since the Unix epoch. Default: the time of the request.'
          schema: {type: integer, format: int64, minimum: 0}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewEvents'}
            examples:
              event:
                summary: One event
                value: {topic: liked, key: u42, value: {post: 99}}
              events:
                summary: A list of events
                value: {topic: liked, events: [{key: u1, value: 1}, {key: u2, value: {any: json}}]}
          application/x-ndjson:
            schema: {type: string}
            x-line-schema: {$ref: '#/components/schemas/NewEvent'}
            x-example-query: {topic: liked}
            example: |
              {"key":"u1","value":1}
              {"key":"u2","value":{"any":"json"}}
          application/octet-stream:
            schema: {type: string, format: binary}
            x-example-query: {topic: liked, key: u42}
            example: plain text
      responses:
        '201':
          description: All events are committed
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PublishResponse'}
              examples:
                event:
                  summary: One event
                  value: {topic: liked, cluster: c1, partition: 2, offset: 0, timestamp: 1797613193783, committed: true}
                events:
                  summary: A list of events
                  value: {topic: liked, cluster: c1, committed: true, events: [{partition: 1, offset: 0}, {partition: 0, offset: 0}]}
                partitions:
                  summary: NDJSON, an array, or results=partitions
                  value:
                    topic: liked
                    cluster: c1
                    committed: true
                    count: 2
                    partitions: {'0': {first_offset: 1, last_offset: 1, count: 1}, '1': {first_offset: 1, last_offset: 1, count: 1}}
        '400':
          description: |
            The request is invalid. `field`, `index` and `line` locate the error. For NDJSON, `count` and `partitions` report what was
            committed before that line.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [bad_request, body_incomplete, cluster_required, invalid_deflate, invalid_gzip, invalid_request, invalid_zstd, tls_required]
              example:
                type: urn:ottla:problem:invalid_request
                title: Invalid request
                status: 400
                detail: No key found at /u in this value. Use key_missing=null to publish it without a key.
                code: invalid_request
                retriable: false
                field: key
                line: 2
                count: 1
                partitions: {'1': {first_offset: 4, last_offset: 4, count: 1}}
                may_be_appended: true
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409':
          description: |
            The producer or its `sequence` was rejected:

            - `unknown_producer`: register it with `POST /producer`.
            - `producer_expired`: the producer was inactive for 7 days, or for six minutes while its owner was at a limit. Register a new one.
            - `sequence_reused`: this sequence was already used for different events.
            - `sequence_too_old`: the sequence is outside the deduplication window, or events were lost since. Look for its events.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [producer_expired, sequence_reused, sequence_too_old, unknown_producer]
        '413':
          description: |
            - `record_too_large`: an event exceeds the topic's `max_record_bytes`, or a line exceeds 8 MiB.
            - `batch_too_large`: the events for one partition exceed 3.5 MiB after compression, or there are more than 100000 events (20000
              with ids).
            - `body_too_large`: a JSON or binary body exceeds 16 MiB after decoding.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [batch_too_large, body_too_large, record_too_large]
        '422':
          description: |
            - `partition_out_of_range`: the topic has no such partition.
            - `key_required`: a compacted topic requires a key.
            - `schema_violation`: a value does not match its schema; see `index` and `pointer`.
            - `id_reused`: this `id` was used for an event with a different key, value or delay, or for a job that was discarded or has
              expired. The id of a cancelled job is stored again, unless the event has the original's `timestamp`, or another queue still
              has the job. The other events for the same partition are also rejected.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [id_reused, key_required, partition_out_of_range, schema_violation]
              example:
                type: urn:ottla:problem:partition_out_of_range
                title: Partition out of range
                status: 422
                detail: topic liked has partitions 0 to 2; partition 9 does not exist
                code: partition_out_of_range
                retriable: false
                field: partition
                may_be_appended: false
        '429': {$ref: '#/components/responses/TooManyProducers'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: read
      x-group-parameters: true
      tags: [Reading]
      x-stability: stable
      summary: Read events
      description: |
        There are four ways to read:

        - **With `partition`**, the request is stateless and returns the events of that partition, starting at an offset. Continue with
          `offset=<next_offset>`.
        - **With `partition=all`**, the request is stateless and returns the events of all partitions. Continue with the returned `cursor`.
          This is the default for a principal that has only a `read` grant on the topic.
        - **With `key` or `key_base64`** (experimental), the request is like one with `partition=all`, but returns only the events of that
          key, in the `order` of their publication. A page without events, `skipped` and `scan_limit_reached` is the end.
        - **Otherwise**, a consumer reads all partitions of the topic, or those assigned to it within its `group`. The first
          response contains a new `consumer_id`. Send this id and the `cursor` of the previous response to continue exactly where that
          response ended. Without a `cursor`, the consumer starts at its last commit or seek.

        After a lost response, repeat the request.

        `Accept` selects the response format. With `text/event-stream`, or with NDJSON and `follow=true`, the response is an unbounded
        stream. The parameters may also be sent in a JSON body, where `paused` can list partitions to exclude from this poll.

        On a stream, auto-commit covers the events that the client has read from its connection, so a crash can skip them. Unless the
        client and server run on the same Linux machine, an event is considered read once another 8 MiB has been sent. When a stream
        closes, its consumer keeps its partitions for 5 s so that it can reconnect.

        In a consumer's response, partitions take turns if each is more than 4,096 events behind. A stream whose topic was recreated or
        restored continues at `from`, or at its group's committed offsets. If its consumer is gone, and the request has `topic` and no
        `consumer_id`, it continues as a new consumer.

        A read by key merges partitions by timestamp, where a timestamp from before its partition was created counts as that time. If it
        fails with `damaged_record`, read the key's `partition` with a filter instead.
      parameters:
        - name: topic
          in: query
          description: The topic. Required unless `consumer_id` is set.
          schema: {type: string}
          example: liked
        - $ref: '#/components/parameters/Cluster'
        - $ref: '#/components/parameters/Raw'
        - name: max_events
          in: query
          description: Maximum number of events per response, or per chunk of a stream
          schema: {type: integer, minimum: 1, maximum: 100000, default: 500}
        - name: max_bytes
          in: query
          description: Approximate maximum size of the events in a response, in bytes. A single larger event is still returned.
          schema: {type: integer, minimum: 1, maximum: 16777216, default: 1048576}
        - name: wait_ms
          in: query
          description: |
            Maximum time to wait for the first event, in milliseconds. The server caps it at 55 s. A request with `from=latest` and neither
            `cursor` nor `consumer_id` returns its position at once.
          schema: {type: integer, minimum: 0, maximum: 60000, default: 0}
        - name: text
          in: query
          description: Whether non-JSON text values are returned as `value_text` instead of `value_base64`
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/ReadFilter'
        - $ref: '#/components/parameters/AccessToken'
        - name: partition
          in: query
          description: Reads this partition without a consumer, or every partition if it is `all`
          schema: {type: string, pattern: '^([0-9]{1,7}|all)$', examples: ['0', all]}
        - name: key
          in: query
          x-stability: experimental
          description: |
            Reads the events with this key from all partitions, without a consumer. It matches the stored bytes in UTF-8, or a decoded string.
            The read fails with a retriable error while a partition is unavailable. Plain text is rejected if the subject `TOPIC-key` exists.
          schema: {type: string, minLength: 1}
        - name: key_base64
          in: query
          x-stability: experimental
          description: Like `key`, for a binary key or one with a schema. It has the stored bytes in Base64, as a read with `raw=true` does.
          schema: {type: string, minLength: 1}
        - name: order
          in: query
          x-stability: experimental
          description: |
            With a key: which events come first. Default: `oldest`. With `newest`, the read starts at the end or before the time `from`, and
            its cursor continues backwards. It never waits, and with `follow=true` it ends after the oldest event. `newest` is not supported
            with server-sent events.
          schema: {type: string, enum: [oldest, newest]}
        - name: offset
          in: query
          description: 'With `partition`: the offset of the first event'
          schema: {type: integer, format: int64, minimum: 0}
        - name: topic_id
          in: query
          description: 'With `partition`: the `topic_id` of an earlier response. Returns `404` if the topic has since been recreated.'
          schema: {type: string, format: uuid}
        - name: from
          in: query
          description: |
            The start position. With `partition`, an alternative to `offset`. For a consumer, it applies to partitions in which the group
            has no committed offset.
          schema: {$ref: '#/components/schemas/StartFrom'}
        - name: until
          in: query
          description: |
            With `partition` or a key: ends the read at the current end of the log. A time selects the events with earlier timestamps, even if
            they are out of order. A time in `from` is then their inclusive lower bound, also beside `offset` or `cursor`. A bounded read
            never waits for new events, but it is not complete until the open transactions have ended.
            With `follow=true`, the entire range is streamed in one response, which lacks its final HTTP chunk
            if it is interrupted. That is the default for NDJSON with `partition=all`, unless `cursor`, `max_events` or `max_bytes` is set.
            Not supported with server-sent events.
          schema: {$ref: '#/components/schemas/StartFrom'}
        - name: consumer_id
          in: query
          description: The `consumer_id` of an earlier response. If omitted, a new consumer is created.
          schema: {type: integer, format: int64, minimum: 1}
        - name: group
          in: query
          description: 'The group of a new consumer. Default: a private group, `consumer-<id>`.'
          schema: {$ref: '#/components/schemas/Label'}
        - name: cursor
          in: query
          description: The `cursor` of the last response or line received, or the `id` of a server-sent event. It replaces `from` and `offset`.
          schema: {type: string}
        - name: client_id
          in: query
          description: 'For a new consumer: a human-readable name, such as its host name'
          schema: {type: string, minLength: 1, maxLength: 249}
        - name: auto_commit
          in: query
          description: |
            Whether a poll commits its `cursor`, and a stream the events that it has delivered. Default: `false` for a stream with `group`
            or `consumer_id`, and otherwise the setting that the consumer was created with, or `true`.
          schema: {type: boolean}
        - name: auto_commit_interval_ms
          in: query
          description: 'For a consumer: the minimum interval between automatic commits, in milliseconds. Default: 1000.'
          schema: {type: integer, minimum: 0, maximum: 3600000}
        - name: session_timeout_ms
          in: query
          description: "Milliseconds of inactivity after which the consumer's partitions are reassigned to other members. Default: 45000."
          schema: {type: integer, minimum: 1000, maximum: 3600000}
        - name: follow
          in: query
          description: 'With `application/x-ndjson`: whether to keep the response open and stream new events'
          schema: {type: boolean}
        - name: cursors
          in: query
          description: |
            With `application/x-ndjson`: whether to include `{"cursor":"…"}` lines, which mark positions to resume from.
            With JSON or a binary page, and `partition=all` or a key: whether each event has a `cursor`.
          schema: {type: boolean, default: false}
        - name: lastEventId
          in: query
          description: 'With `text/event-stream`: the same as the header `Last-Event-ID`, for libraries that cannot set it'
          schema: {type: string}
        - name: Last-Event-ID
          in: header
          description: 'With `text/event-stream`: the opaque `id` of the last event received. The stream resumes after it.'
          schema: {type: string}
      x-example-queries:
        - {topic: liked, partition: 2, offset: 0}
        - {topic: liked, partition: all, filter: value.post > 10}
      x-json-body:
        type: object
        properties:
          paused:
            description: Partitions to exclude from this poll. The consumer keeps their assignment and positions.
            type: array
            items: {$ref: '#/components/schemas/TopicPartition'}
      responses:
        '200':
          description: The events
          headers:
            Ottla-Next-Offset:
              description: 'NDJSON partition read: the next offset to read'
              schema: {type: integer, format: int64}
            Ottla-Topic-Id:
              description: 'NDJSON partition read: the topic id'
              schema: {type: string, format: uuid}
            Ottla-Leader:
              description: 'NDJSON partition read: `false` if no leader was reachable, so recent events may be missing'
              schema: {type: boolean}
            Ottla-Node:
              description: The URL of the node that served the request, if it was forwarded
              schema: {type: string}
            Ottla-Cluster:
              description: 'NDJSON or streaming read: the cluster that served the request'
              schema: {type: string}
            Ottla-Consumer-Id:
              description: 'NDJSON or streaming consumer read: the consumer id'
              schema: {type: integer, format: int64}
            Ottla-Cursor:
              description: 'NDJSON read of a consumer or of all partitions: the cursor for the next request'
              schema: {type: string}
            Ottla-Filter-Errors:
              description: 'NDJSON read: the same as `filter_errors`'
              schema: {type: integer, format: int64}
            Ottla-Scan-Limit-Reached:
              description: 'NDJSON read: the same as `scan_limit_reached`'
              schema: {type: boolean}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Events'}
              examples:
                partition:
                  summary: A partition
                  value:
                    topic: liked
                    partition: 2
                    events:
                      - {topic: liked, partition: 2, offset: 0, timestamp: 1797613193783, key: u42, value: {post: 99}, headers: {},
                         uid: 5f1c9be27a04d863-2-0-8c41f07e}
                    next_offset: 1
                    end_offset: 1
                    last_stable_offset: 1
                    topic_id: cf092abb-8db2-408b-b857-3137efb4e2f2
                    cursor: As8JKruNskCLuFcxN--04vIAAAACAAAAAAAAAAEAAAAB
                consumer:
                  summary: A consumer
                  value:
                    consumer_id: 1
                    group: consumer-1
                    generation: 1
                    assignment: [{topic: liked, partition: 0}, {topic: liked, partition: 1}, {topic: liked, partition: 2}]
                    revoking: []
                    events:
                      - {topic: liked, partition: 0, offset: 0, timestamp: 1797613194167, key: u2, value: {any: json}, headers: {},
                         uid: 5f1c9be27a04d863-0-0-27d3b9a5}
                    cursor: AQEz4vni0Kg0Ac8JKruNskCLuFcxN--04vIEAAEBAQEAAgEAAwEATCYRTw
            application/vnd.ottla.page:
              schema:
                type: string
                format: binary
                x-stability: experimental
                description: |
                  A binary page, in which keys and values have lengths. Integers are big-endian, and a length or schema id of -1 stands for
                  null. A key or value is JSON if its schema id is set, and otherwise the stored bytes. The summary is an `Events` object
                  with an empty list of `events`.

                  ```
                  page    int32 count | run * count | summary
                  run     bytes topic | int32 partition | int32 count | event * count
                  event   int64 offset | int64 timestamp | bytes uid | bytes cursor
                          | int32 key_schema_id | bytes key | int32 schema_id | bytes value
                          | bytes decode_error | int32 count | (bytes name | bytes value) * count
                  bytes   int32 length | that many bytes
                  ```
            application/x-ndjson:
              schema: {type: string, description: 'One `Line` per line. With `follow=true`, empty lines keep the connection alive.'}
              x-line-schema: {$ref: '#/components/schemas/Line'}
              example: |
                {"topic":"liked","partition":2,"offset":0,"timestamp":1797613193783,"key":"u42","value":{"post":99},"headers":{},"uid":"5f1c9be27a04d863-2-0-8c41f07e"}
            text/event-stream:
              schema:
                type: string
                description: |
                  The data of each message is an `Event`, and its `id` is the position to resume from. Messages of type `skipped`,
                  `filter_errors` and `problem` carry the same data as the corresponding fields of a `Line`.
              x-line-schema: {$ref: '#/components/schemas/Event'}
              example: |
                retry: 1000
                id: AQEz4vni0Kg0Ac8JKruNskCLuFcxN--04vIEAAEBAQEAAgEAAwEATCYRTw
                data: {"topic":"liked","partition":0,"offset":0,"timestamp":1797613194167,"key":"u2","value":{"any":"json"},"headers":{},"uid":"5f1c9be27a04d863-0-0-27d3b9a5"}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: |
            - `consumer_not_found`: the consumer was deleted, or was inactive for 7 days.
            - `topic_not_found`: the topic does not exist, or none of the consumer's topics does.
            - `cluster_not_found`: the cluster does not exist.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, consumer_not_found, topic_not_found]
        '406':
          description: '`not_acceptable`: none of the media types in `Accept` is supported'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_acceptable]
        '409':
          description: |
            - `poll_superseded`: a newer poll by this consumer replaced this one. Repeat the request.
            - `filter_differs`: this consumer, or the active members of its group, have another filter.
            - `group_protocol`: the group has active members that use a different protocol, given in `protocol`.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [filter_differs, group_protocol, poll_superseded]
        '410':
          description: '`offset_out_of_range`: the events at this offset were deleted. Continue at `start_offset`. A stream does so by itself.'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [offset_out_of_range]
        '422':
          description: |
            - `partition_out_of_range`: the topic has no such partition.
            - `offset_beyond_end`: the offset is past `end_offset`, so it belongs to another topic, or to data that was lost.
            - `assignment_too_large`: the assignment, or the subscriptions of the group, would be too large.
            - `invalid_filter`: the filter has an error at `line` and `column`.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [assignment_too_large, invalid_filter, offset_beyond_end, partition_out_of_range]
        '429': {$ref: '#/components/responses/TooManyReaders'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /search:
    get:
      operationId: search
      x-group-parameters: true
      tags: [Reading]
      x-stability: stable
      summary: Search events
      description: |
        Finds the events of a topic that match all filters, newest first. Without filters, returns the newest events.

        Each request scans for about one second and returns the matches found so far, possibly none. A response is limited to about 1 MiB,
        unless a single event is larger. The server keeps no search state.
      parameters:
        - name: topic
          in: query
          required: true
          schema: {type: string}
          example: liked
        - $ref: '#/components/parameters/Cluster'
        - name: partition
          in: query
          description: Searches only this partition
          schema: {type: integer, minimum: 0, maximum: 1000000}
        - $ref: '#/components/parameters/ReadFilter'
        - $ref: '#/components/parameters/AccessToken'
        - name: key
          in: query
          description: Matches events with exactly this key. A topic that validates its keys rejects plain text.
          schema: {type: string}
        - name: key_base64
          in: query
          x-stability: experimental
          description: Like `key`, for a binary key or one with a schema. It has the stored bytes in Base64, as a read with `raw=true` does.
          schema: {type: string, contentEncoding: base64}
        - name: text
          in: query
          description: Matches events whose value contains this text, as UTF-8 or with JSON escape sequences for its special characters
          schema: {type: string, maxLength: 1024, description: 'At most 1,024 bytes in UTF-8'}
        - name: loose
          in: query
          x-stability: experimental
          description: Whether `text` disregards case and ASCII white space
          schema: {type: boolean, default: false}
        - name: header
          in: query
          description: Matches events that have this header. Use `name:value` to match its value too.
          schema: {type: string}
        - name: since
          in: query
          description: Earliest event timestamp, inclusive
          schema: {$ref: '#/components/schemas/Time'}
        - name: until
          in: query
          description: Latest event timestamp, inclusive
          schema: {$ref: '#/components/schemas/Time'}
        - $ref: '#/components/parameters/Raw'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      x-example-queries:
        - {topic: liked, key: u42}
        - {topic: liked, filter: 'value.post == 99', since: '2026-01-31'}
      responses:
        '200':
          description: The matching events and the progress of the search
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SearchResponse'}
              example:
                topic: liked
                events:
                  - {topic: liked, partition: 2, offset: 0, timestamp: 1797613193783, key: u42, value: {post: 99}, headers: {},
                     uid: 5f1c9be27a04d863-2-0-8c41f07e}
                scanned_events: 3
                remaining_events: 0
                next_cursor: null
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, or `topic_not_found`: the topic does not exist, or was recreated after the `cursor` was issued'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, topic_not_found]
        '422':
          description: '`partition_out_of_range`, or `invalid_filter`: the filter has an error at `line` and `column`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [invalid_filter, partition_out_of_range]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /consumer:
    post:
      operationId: createConsumer
      tags: [Consumers]
      x-stability: stable
      summary: Create a consumer for one or more topics
      description: The consumer joins its group immediately. `GET /events` can also create a single-topic consumer implicitly.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewConsumer'}
            example: {topics: [liked], group: g1}
      responses:
        '201':
          description: The consumer was created
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Membership'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409':
          description: |
            - `group_protocol`: the group has active members that use a different protocol, given in `protocol`.
            - `filter_differs`: the group's active members have another filter.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [filter_differs, group_protocol]
        '422':
          description: |
            - `assignment_too_large`: the assignment, or the subscriptions of the group, would be too large.
            - `invalid_filter`: the filter has an error at `line` and `column`.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [assignment_too_large, invalid_filter]
        '429': {$ref: '#/components/responses/TooManyConsumers'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listConsumers
      tags: [Consumers]
      x-stability: stable
      summary: List the consumers
      description: Includes consumers that use the Kafka protocol. A page ends early if its consumers subscribe to many topics.
      parameters:
        - name: cluster
          in: query
          description: Only the consumers of this cluster
          schema: {type: string}
        - name: group
          in: query
          description: Only the members of this group
          schema: {type: string}
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The consumers, by cluster, group and member id
          content:
            application/json:
              schema:
                type: object
                required: [consumers, next_cursor]
                properties:
                  consumers:
                    type: array
                    items: {$ref: '#/components/schemas/ListedConsumer'}
                  next_cursor: {$ref: '#/components/schemas/NextCursor'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /consumer/{id}:
    parameters:
      - $ref: '#/components/parameters/ConsumerId'
    get:
      operationId: getConsumer
      tags: [Consumers]
      x-stability: stable
      summary: Describe a consumer, its settings and its assignment
      responses:
        '200':
          description: The consumer
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ConsumerDescription'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ConsumerNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteConsumer
      tags: [Consumers]
      x-stability: stable
      summary: Delete a consumer
      description: Its partitions are immediately reassigned to the other members of its group.
      responses:
        '204': {description: The consumer was deleted}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ConsumerNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /consumer/{id}/heartbeat:
    parameters:
      - $ref: '#/components/parameters/ConsumerId'
    post:
      operationId: heartbeat
      tags: [Consumers]
      x-stability: stable
      summary: Keep a consumer's session alive when processing exceeds the session timeout
      responses:
        '200':
          description: The session was extended
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Membership'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ConsumerNotFound'}
        '409': {$ref: '#/components/responses/NotAssigned'}
        '422':
          description: '`assignment_too_large`: the assignment, or the subscriptions of the group, would be too large'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [assignment_too_large]
        '429': {$ref: '#/components/responses/TooManyConsumers'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /consumer/{id}/seek:
    parameters:
      - $ref: '#/components/parameters/ConsumerId'
    post:
      operationId: seek
      tags: [Consumers]
      x-stability: stable
      summary: Change a consumer's read positions
      description: Committed offsets are not changed. Send either `to` or `offsets`, and continue with the returned `cursor`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                to: {description: The new position in all partitions of the consumer, $ref: '#/components/schemas/StartFrom'}
                offsets:
                  type: [array, 'null']
                  minItems: 1
                  items:
                    type: object
                    additionalProperties: false
                    required: [partition, offset]
                    properties:
                      topic: {description: Optional if the consumer has only one topic, type: string}
                      partition: {type: integer, minimum: 0, maximum: 1000000}
                      offset: {description: The offset of the next event to read, type: integer, format: int64, minimum: 0}
            example: {offsets: [{topic: liked, partition: 1, offset: 1}]}
      responses:
        '200':
          description: The new positions
          content:
            application/json:
              schema:
                type: object
                required: [consumer_id, group, positions, cursor]
                properties:
                  consumer_id: {type: integer, format: int64}
                  group: {type: string}
                  positions: {type: array, items: {$ref: '#/components/schemas/PartitionOffset'}}
                  cursor: {description: The cursor for the next poll. Other partitions continue at their last commit or seek., type: string}
              example:
                consumer_id: 2
                group: g1
                positions: [{topic: liked, partition: 1, offset: 1}]
                cursor: AQEz4vni0Kg0Ac8JKruNskCLuFcxN--04vIEAAEBAQEAAgEAAwEATCYRTw
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`consumer_not_found`, or `topic_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [consumer_not_found, topic_not_found]
        '409': {$ref: '#/components/responses/NotAssigned'}
        '422':
          description: '`partition_out_of_range`, or `offset_beyond_end`: the offset is past the end of the partition'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [offset_beyond_end, partition_out_of_range]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /offset:
    post:
      operationId: commitOffsets
      tags: [Offsets]
      x-stability: stable
      summary: Commit offsets, or reset a group
      description: |
        A committed offset is the offset of the next event to read. Send one of these combinations:

        - Only `consumer_id`: commits all events up to the last response that the server sent to the consumer.
        - `cursor`: commits all events up to and including that response or event. `consumer_id` is optional, because the cursor contains it.
        - `cursor` and `offsets`: commits a part of that response. It fails if a partition has since been reassigned, or its topic recreated.
        - `consumer_id` and `offsets`: commits exactly these offsets, which may be lower than the current ones.
        - `group`, `topic` and either `to` or `offsets`: resets the offsets of a group that has no active members.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Commit'}
            examples:
              position:
                summary: All events delivered to the consumer
                value: {consumer_id: 1}
              offsets:
                summary: Exact offsets
                value: {consumer_id: 2, offsets: [{topic: liked, partition: 1, offset: 1, metadata: half}]}
              reset:
                summary: Reset an inactive group
                value: {group: nightly, topic: liked, to: earliest}
      responses:
        '200':
          description: The committed offsets
          content:
            application/json:
              schema:
                type: object
                required: [group, committed]
                properties:
                  consumer_id: {description: Omitted for a group reset, type: integer, format: int64}
                  group: {type: string}
                  committed: {type: array, items: {$ref: '#/components/schemas/PartitionOffset'}}
              example:
                consumer_id: 1
                group: consumer-1
                committed: [{topic: liked, partition: 0, offset: 2}, {topic: liked, partition: 1, offset: 1}]
            application/vnd.ottla.plan+json:
              schema: {$ref: '#/components/schemas/DryRunResult'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, `consumer_not_found`, `group_not_found` or `topic_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, consumer_not_found, group_not_found, topic_not_found]
        '409':
          description: |
            - `not_assigned`: the partition is now assigned to another member. Nothing was committed.
            - `position_lost`: the coordinator no longer has the consumer's position. Poll first, or commit a cursor.
            - `group_active`: the group has active members.
            - `group_protocol`: the group now uses a different protocol, given in `protocol`.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed, group_active, group_protocol, not_assigned, position_lost]
        '422':
          description: '`partition_out_of_range`, or `offset_beyond_end`: the offset is past the end of the partition'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [offset_beyond_end, partition_out_of_range]
        '429': {$ref: '#/components/responses/TooManyConsumers'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteOffsets
      tags: [Offsets]
      x-stability: stable
      x-selectors: [group]
      summary: Delete a group's committed offsets in a topic
      description: The group may have active members, as long as none of them subscribes to the topic.
      parameters:
        - {name: group, in: query, required: true, schema: {type: string}, example: g1}
        - {name: topic, in: query, required: true, schema: {type: string}, example: liked}
        - $ref: '#/components/parameters/Cluster'
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '204': {description: The group has no committed offsets in the topic}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, `group_not_found` or `topic_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, group_not_found, topic_not_found]
        '409':
          description: '`group_active`: an active member subscribes to the topic'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed, group_active]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: getOffsets
      tags: [Offsets]
      x-stability: stable
      summary: Get the offsets and lag of a consumer or group
      description: Send either `consumer_id` or `group`.
      parameters:
        - name: consumer_id
          in: query
          schema: {type: integer, format: int64, minimum: 1}
        - name: group
          in: query
          schema: {type: string}
          example: g1
        - name: topic
          in: query
          description: 'With `group`: only this topic'
          schema: {type: string}
        - $ref: '#/components/parameters/Cluster'
      responses:
        '200':
          description: The offsets and lag of each partition
          content:
            application/json:
              schema:
                type: object
                required: [group, partitions]
                properties:
                  group: {type: string}
                  partitions: {type: array, items: {$ref: '#/components/schemas/Progress'}}
              example: {group: g1, partitions: [{topic: liked, partition: 1, position: 1, committed: 1, end_offset: 6, last_stable_offset: 6, lag: 5, lag_ms: 1250}]}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, `consumer_not_found`, `group_not_found` or `topic_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, consumer_not_found, group_not_found, topic_not_found]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /group:
    get:
      operationId: listGroups
      tags: [Groups]
      x-stability: stable
      summary: List consumer groups
      parameters:
        - name: cluster
          in: query
          description: Only the groups of this cluster
          schema: {type: string}
        - name: topic
          in: query
          x-stability: internal
          description: Only the groups that consume this topic, with their lag in it. Implies `view=summary`.
          schema: {type: string}
        - name: all
          in: query
          description: Whether to include the private groups of inactive consumers that have never committed
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/View'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The groups
          content:
            application/json:
              schema:
                type: object
                required: [groups, next_cursor]
                properties:
                  groups:
                    type: array
                    items:
                      type: object
                      required: [group, cluster, state, generation, active_members]
                      properties:
                        group: {type: string}
                        cluster: {type: string}
                        state: {$ref: '#/components/schemas/GroupState'}
                        generation: {type: integer}
                        active_members: {description: The number of active members, type: integer}
                        topics:
                          x-stability: internal
                          description: 'With `view=summary`: the topics that the group reads'
                          type: array
                          items: {type: string}
                        lag:
                          x-stability: experimental
                          description: 'With `view=summary`: the number of events past the committed offsets; `null` if unknown'
                          type: [integer, 'null']
                          format: int64
                        lag_ms:
                          x-stability: internal
                          description: |
                            With `view=summary`: how long the oldest uncommitted event has waited, in milliseconds, sampled about every ten
                            seconds; `null` if unknown
                          type: [integer, 'null']
                          format: int64
                        recent_lags:
                          x-stability: internal
                          description: |
                            With `view=summary`: lag samples of the last three minutes, oldest first; none if any of the group's topics is
                            filtered out
                          type: array
                          items: {type: integer, format: int64}
                        idle_ms:
                          x-stability: internal
                          description: 'With `view=summary`: milliseconds since the group last had an active member or committed an offset'
                          type: integer
                          format: int64
                  next_cursor: {$ref: '#/components/schemas/NextCursor'}
              example: {groups: [{group: g1, cluster: c1, state: stable, generation: 1, active_members: 1}], next_cursor: null}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /group/{name}:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the group
        schema: {type: string}
        example: g1
      - $ref: '#/components/parameters/Cluster'
    get:
      operationId: getGroup
      tags: [Groups]
      x-stability: stable
      summary: Describe a group, its members and its offsets
      description: |
        A description repeats the topics for each member. If it does not fit into the caller's memory, the response is `503 overloaded`.
        `GET /consumer` lists the members of a group of any size.
      responses:
        '200':
          description: The group
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/GroupNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteGroup
      tags: [Groups]
      x-stability: stable
      summary: Delete a group and its committed offsets
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '204': {description: The group was deleted}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/GroupNotFound'}
        '409':
          description: '`group_active`: the group has active members'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed, group_active]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /consumer/{id}/failure:
    parameters:
      - $ref: '#/components/parameters/ConsumerId'
    post:
      operationId: reportFailure
      tags: [Consumers]
      x-stability: experimental
      summary: Report an event that the consumer could not process
      description: |
        The group's description and the list of problems then show the event, also after the consumer has left. The report ends when the
        partition's committed offset is next written, when the event is deleted, when an erasure in its topic completes, or after a day.
        It is kept only in the coordinator's memory, so a restart or an election loses it until it is repeated.

        A coordinator keeps 256 reports. Beyond that, it drops the oldest of the owner that has the most. A consumer that is killed, or
        whose session has expired, reports nothing.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [topic, partition, offset, error]
              properties:
                topic: {type: string}
                partition: {type: integer, minimum: 0, maximum: 1000000}
                offset: {description: The offset of the event, type: integer, format: int64, minimum: 0}
                error: {type: string, maxLength: 200}
                cursor:
                  description: |
                    The cursor of the response that delivered the event. With it, the request also commits the partition up to the event,
                    which can then be skipped. Omit it unless all earlier events of the partition are processed.
                  type: [string, 'null']
            example: {topic: liked, partition: 1, offset: 1, error: 'KeyError: user'}
      responses:
        '204': {description: The failure was recorded}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`consumer_not_found`, `group_not_found` or `topic_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [consumer_not_found, group_not_found, topic_not_found]
        '409':
          description: '`not_assigned`, `group_protocol`, or `not_blocked`: the event was deleted, or the group has committed past it'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [group_protocol, not_assigned, not_blocked]
        '422':
          description: '`partition_out_of_range`, or `offset_beyond_end`: the partition has no such event yet'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [offset_beyond_end, partition_out_of_range]
        '429': {$ref: '#/components/responses/TooManyConsumers'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /group/{name}/skip:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the group
        schema: {type: string}
        example: g1
    post:
      operationId: skipEvent
      tags: [Groups]
      x-stability: experimental
      summary: Skip the event that blocks a group
      description: |
        Commits past one event, which must have a reported failure and be at the offset from which the group continues. The group may have
        active members.
        One that has already received the event may fail on it once more.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [topic, partition, offset]
              properties:
                cluster: {description: The cluster of the topic, type: [string, 'null']}
                topic: {type: string}
                partition: {type: integer, minimum: 0, maximum: 1000000}
                offset: {description: The offset of the event, type: integer, format: int64, minimum: 0}
                dry_run: {x-stability: experimental, $ref: '#/components/schemas/DryRun'}
                confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}
            example: {topic: liked, partition: 1, offset: 1}
      responses:
        '200':
          description: The new committed offset
          content:
            application/json:
              schema:
                type: object
                required: [group, committed]
                properties:
                  group: {type: string}
                  committed: {type: array, items: {$ref: '#/components/schemas/PartitionOffset'}}
              example: {group: g1, committed: [{topic: liked, partition: 1, offset: 2}]}
            application/vnd.ottla.plan+json:
              schema: {$ref: '#/components/schemas/DryRunResult'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, `group_not_found` or `topic_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, group_not_found, topic_not_found]
        '409':
          description: '`not_blocked`: the event has no reported failure, or the group continues before it; or `group_protocol`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed, group_protocol, not_blocked]
        '422':
          description: '`partition_out_of_range`, or `offset_beyond_end`: the event was lost in a recovery'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [offset_beyond_end, partition_out_of_range]
        '429': {$ref: '#/components/responses/TooManyConsumers'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /transaction:
    post:
      operationId: transact
      tags: [Transactions]
      x-stability: stable
      summary: Publish events and acknowledge their input atomically
      description: |
        Atomically publishes events to any topics of one cluster. The same transaction can commit a consumer's offsets or accept events
        taken from a queue. If the response is lost, retry the same request: an idempotency key, cursor, lease or sequence in the request
        prevents it from being applied twice.

        The idempotency key also selects the partitions of events that have no `key` or `partition`. A transaction that commits explicit
        `offsets` needs a key or a sequence to be retried safely. After `429 too_many_transactions`, nothing is stored.
      parameters:
        - name: Idempotency-Key
          in: header
          description: Identifies a retry by the same caller. 1 to 256 ASCII characters. Cannot be combined with a sequence.
          schema: {type: string}
        - name: Producer-Id
          in: header
          x-stability: experimental
          description: Alternative to `producer_id`
          schema: {type: integer, format: int64, minimum: 1}
        - name: Producer-Sequence
          in: header
          x-stability: experimental
          description: Alternative to `sequence`
          schema: {type: integer, format: int64, minimum: 0}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewTransaction'}
            example: {events: [{topic: liked, key: ann, value: {post: 7}}, {topic: liked, key: bob, value: {post: 7}}]}
      responses:
        '201':
          description: The transaction is durable on a majority of replicas, and all events are in their partitions
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CommittedTransaction'}
        '202':
          description: |
            The transaction is durable on a majority of replicas. Some events will be appended once their partition has a leader.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CommittedTransaction'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, `consumer_not_found`, `queue_not_found`, `topic_not_found`, `unknown_producer`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, consumer_not_found, queue_not_found, topic_not_found, unknown_producer]
        '409':
          description: |
            - `stale_cursor`: the input is empty, deleted, or at least partly committed. Continue with a new consumer.
            - `lease_lost`: the worker no longer holds the lease. Take the next events.
            - `events_lost`: the transaction had committed, but a restore or recovery may have lost some or all of its events. Look for
              them, and publish the missing ones with a new key or sequence.
            - `not_assigned`, `group_protocol`: as for `POST /offset`.
            - `producer_expired`, `sequence_reused`, `sequence_too_old`: as for `POST /events`.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [events_lost, group_protocol, lease_lost, not_assigned, producer_expired, sequence_reused, sequence_too_old, stale_cursor]
        '413':
          description: '`batch_too_large`, `body_too_large`, `record_too_large`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [batch_too_large, body_too_large, record_too_large]
        '422':
          description: '`id_reused`, `key_required`, `offset_beyond_end`, `partition_out_of_range`, `schema_violation`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [id_reused, key_required, offset_beyond_end, partition_out_of_range, schema_violation]
        '429':
          description: '`rate_limited`, `too_many_delayed`, `too_many_groups`, `too_many_ids`, `too_many_producers`, `too_many_segments`, `too_many_transactions`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [rate_limited, too_many_delayed, too_many_groups, too_many_ids, too_many_producers, too_many_segments, too_many_transactions]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listTransactions
      tags: [Transactions]
      x-stability: stable
      summary: List the open transactions of Kafka clients
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The open transactions, by cluster and transactional id.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/OpenTransactions'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /transaction/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: The `transactional.id`
        schema: {type: string}
        example: billing-1
      - $ref: '#/components/parameters/Cluster'
    delete:
      operationId: abortTransaction
      tags: [Transactions]
      x-stability: stable
      summary: Abort an open transaction, and fence its producer
      parameters:
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '204': {description: The transaction was aborted}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, `transaction_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, transaction_not_found]
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /manifest:
    post:
      operationId: applyManifest
      tags: [Operating]
      x-stability: stable
      summary: Create or update schemas, topics, queues and webhooks from YAML
      description: |
        Resources and fields that the manifest omits stay unchanged. The entire manifest is validated first, so an invalid one changes
        nothing. An error about it has a `line`. The changes are then made in order; if that is interrupted, repeat the request.
        If no cluster exists, the cluster `main` is created.

        The changes are made in the order schemas, topics, queues and webhooks. The lists `incoming_webhooks` and `schedules` have the
        fields of their routes too. A server with `--dev` lowers `replication_factor` to the number of its brokers.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [yaml]
              properties:
                yaml:
                  description: |
                    A YAML document with the lists `topics`, `queues` and `webhooks`. Their entries have the fields of `POST /topic`,
                    `POST /queue` and `POST /webhook`, except for `cluster`. Queues and webhooks may also have `paused`, and queues `owner`.
                    Each entry of `schemas` declares one version, with `subject`, `schema`, and optionally `type`, `references`,
                    `compatibility`, `metadata`, `id` and `version`.
                  type: string
                cluster: {description: Omit it for the default cluster, type: string}
                dry_run: {description: 'Only validate, and return the changes, including those that can delete data. Default: `false`.', type: boolean}
                force: {description: 'Allow changes that can delete data, such as a lower retention. Default: `false`.', type: boolean}
                confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}
            example: {yaml: 'topics: [{name: shipments, partitions: 6}]', dry_run: true}
      responses:
        '200':
          description: The changes that were made, or that would be made
          content:
            application/json:
              schema:
                type: object
                required: [changes, unchanged]
                properties:
                  changes:
                    type: array
                    items:
                      type: object
                      required: [action, kind, name, fields]
                      properties:
                        action: {type: string, x-extensible-enum: [create, update]}
                        kind: {type: string, x-extensible-enum: [schema, topic, queue, webhook, incoming_webhook, schedule]}
                        name: {type: string}
                        fields:
                          type: array
                          items:
                            type: object
                            required: [name, before, after, data_loss]
                            properties:
                              name: {type: string}
                              before: {description: The previous value for display. URLs are hidden, type: [string, 'null']}
                              after: {description: The new value for display. URLs are hidden, type: [string, 'null']}
                              data_loss: {description: Whether the change requires `force`, type: boolean}
                  unchanged: {description: The number of declared resources that do not differ, type: integer}
                  plan: {x-stability: experimental, $ref: '#/components/schemas/Plan'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: The cluster or a topic of a queue does not exist, or a resource was deleted concurrently
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, topic_not_found, queue_not_found]
        '409':
          description: A change requires `force`, or conflicts with an existing resource
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed, queue_exists, group_protocol, incompatible_schema]
        '422':
          description: A topic or queue cannot have the declared settings
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [partitions_cannot_shrink, compression_unavailable, topic_compacted, invalid_filter,
                invalid_schema, schema_change_not_allowed, invalid_feature_level]
        '429':
          description: The declared resources exceed a limit
          headers:
            Retry-After: {$ref: '#/components/headers/Retry-After'}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [too_many_groups, too_many_incoming_webhooks, too_many_partitions, too_many_queues, too_many_schedules, too_many_schemas]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: exportManifest
      tags: [Operating]
      x-stability: stable
      summary: Export the topics, queues and webhooks as YAML
      description: |
        Applying the result to the same cluster changes nothing. It has no internal topics, and no secrets by default.

        It omits the registry's modes and default level, and a queue's deleted topics.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - name: with_urls
          in: query
          description: Include the URLs of webhooks, which may contain credentials. Defaults to `with_secrets`.
          schema: {type: boolean}
        - name: with_secrets
          in: query
          description: Include the signing secrets and custom headers of webhooks
          schema: {type: boolean, default: false}
      responses:
        '200':
          description: The manifest
          content:
            application/json:
              schema:
                type: object
                required: [yaml]
                properties:
                  yaml: {type: string}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
  /problems:
    get:
      operationId: describeProblems
      tags: [Operating]
      x-stability: experimental
      summary: List what needs attention
      description: |
        Checks the resources that the caller may describe, on all nodes. Whatever could not be checked is itself a problem, with the code
        `not_checked`, which `type` and `name` do not filter out.

        Problems whose text can name anything, such as a node's, require `describe:*`. A group without consumers is reported for a day. Only
        the responding server is checked for insecure settings. For `backup_erasure_overdue`, the bucket is listed at most every ten
        minutes, and only later requests show the result.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - name: type
          in: query
          description: Check only resources of this type
          schema: {type: string, enum: [deployment, node, cluster, backup, topic, group, queue, webhook, incoming_webhook, schedule]}
        - name: name
          in: query
          description: Check only resources with this name
          schema: {type: string, minLength: 1}
      responses:
        '200':
          description: The most urgent problems, in that order
          content:
            application/json:
              schema:
                type: object
                required: [problems, total]
                properties:
                  problems:
                    type: array
                    maxItems: 100
                    items: {$ref: '#/components/schemas/HealthProblem'}
                  total: {description: 'The number of problems, including those that are not listed', type: integer}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /disks:
    get:
      operationId: describeDisks
      tags: [Operating]
      x-stability: experimental
      summary: Show what takes the space in each data directory
      description: Requires permission to describe all resources.
      responses:
        '200':
          description: The data directories of all nodes
          content:
            application/json:
              schema:
                type: object
                required: [disks, unavailable_nodes]
                properties:
                  disks:
                    type: array
                    items: {$ref: '#/components/schemas/DiskUsage'}
                  unavailable_nodes:
                    description: The nodes that did not respond, or could not measure every directory
                    type: array
                    items: {type: integer}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /limits:
    get:
      operationId: describeLimits
      tags: [Operating]
      x-stability: experimental
      summary: Show the usage of each limit on replicated state
      parameters:
        - $ref: '#/components/parameters/Cluster'
      responses:
        '200':
          description: One entry for each kind of state in each Raft group
          content:
            application/json:
              schema:
                type: object
                required: [cluster, limits, unavailable_raft_groups]
                properties:
                  cluster: {type: string}
                  limits:
                    type: array
                    items:
                      type: object
                      required: [kind, raft_group, usage, evicts, remedy, largest_holders]
                      properties:
                        kind: {description: 'The kind of state, such as `consumer_groups`', type: string}
                        raft_group: {description: '0 for the metadata group, otherwise the data group', type: integer}
                        usage:
                          type: object
                          required: [used, limit, unit]
                          properties:
                            used: {type: integer, format: int64}
                            limit: {type: integer, format: int64}
                            unit: {type: string, x-extensible-enum: [count, bytes]}
                        evicts: {description: Whether the oldest state is routinely evicted at the limit, type: boolean}
                        remedy: {description: How to free space, type: string}
                        largest_holders:
                          description: Up to five owners, topics or queues, the largest first
                          maxItems: 5
                          type: array
                          items:
                            type: object
                            required: [name, used]
                            properties:
                              name: {type: string}
                              used: {type: integer, format: int64}
                  unavailable_raft_groups:
                    description: The data groups that are not listed, because they have no leader
                    type: array
                    items: {type: integer}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /transactional-id:
    delete:
      operationId: deleteTransactionalIds
      tags: [Transactions]
      x-stability: experimental
      x-selectors: [name, prefix]
      summary: Delete transactional ids that have no open transaction
      description: >-
        Requires either `name` or `prefix`. A producer that still uses a deleted id fails, and has to be restarted. After a `503`, some of the
        ids may have been deleted.
      parameters:
        - name: name
          in: query
          description: The `transactional.id` to delete
          schema: {type: string}
          example: billing-1
        - name: prefix
          in: query
          description: Deletes all ids that start with this text, which must not be empty
          schema: {type: string}
        - name: idle_ms
          in: query
          description: Deletes only ids that have been unused for this long
          schema: {type: integer, format: int64, minimum: 0, default: 0}
        - $ref: '#/components/parameters/Cluster'
      responses:
        '204': {description: At least one id was deleted}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, `transaction_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, transaction_not_found]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue:
    post:
      operationId: createQueue
      tags: [Queues]
      x-stability: stable
      summary: Create a queue
      description: Requires the operator role, or a grant that names the queue, such as `consume:liked@senders`. The caller becomes its owner.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewQueue'}
            examples:
              unordered:
                summary: A queue for all events
                value: {name: senders, topics: [liked]}
              keyed:
                summary: A queue for new events, in order by key
                value: {name: mailers, topics: [liked], order: key, from: latest}
      responses:
        '201':
          description: The queue. `ready` is its initial backlog.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Queue'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409': {$ref: '#/components/responses/QueueConflict'}
        '422': {$ref: '#/components/responses/UnusableTopicOrFilter'}
        '429': {$ref: '#/components/responses/TooManyQueues'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listQueues
      tags: [Queues]
      x-stability: stable
      summary: List queues, including webhooks
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - name: topic
          in: query
          description: Only queues that read this topic
          schema: {type: string}
        - name: webhooks
          in: query
          description: Whether to include webhooks
          schema: {type: boolean, default: true}
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The queues
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Queues'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue/{name}:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    get:
      operationId: getQueue
      tags: [Queues]
      x-stability: stable
      summary: Describe a queue and its event counts
      description: |
        A topic that is deleted or removed takes its counts with it. An event that is deleted before it is scanned counts as `expired` even
        if it did not match. In a restored topic, records that were aborted before the backup count as `ready` until their delivery is
        attempted. `dropped` counts dead letters that were evicted at feature level 1.
      responses:
        '200':
          description: The queue
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Queue'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    patch:
      operationId: updateQueue
      tags: [Queues]
      x-stability: stable
      summary: Change, pause or resume a queue
      description: Requires the operator role or ownership of the queue.
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/QueueChange'}
            example: {max_deliveries: 10}
      responses:
        '200':
          description: The queue
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Queue'}
            application/vnd.ottla.plan+json:
              schema: {$ref: '#/components/schemas/DryRunResult'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueOrTopicNotFound'}
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '422': {$ref: '#/components/responses/UnusableTopicOrFilter'}
        '429': {$ref: '#/components/responses/TooManyQueues'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteQueue
      tags: [Queues]
      x-stability: stable
      summary: Delete a queue, but not its topics
      description: Requires the operator role or ownership of the queue.
      parameters:
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '204': {description: The queue was deleted}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue/{name}/reschedule:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: rescheduleJob
      tags: [Queues]
      x-stability: stable
      x-selectors: [id, offset, events, state, key, key_base64, filter, error, all]
      summary: Change the due time of waiting jobs, or run them now
      description: |
        Each job keeps its delivery count and its order. Repeat the request with `cursor` until `next_cursor` is null. The request is safe
        to repeat.

        The event keeps its original `ottla-due` header. A webhook's job cannot be moved past the time at which it would expire. An
        unscanned job is delivered only after its scan, even if it is due.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/JobSchedule'}
            example: {topic: liked, partition: 0, offset: 0, delay_ms: 60000}
      responses:
        '200':
          description: The change is durable on a majority of replicas
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ChangedJobs'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/JobNotFound'}
        '409': {$ref: '#/components/responses/JobConflict'}
        '429': {$ref: '#/components/responses/TooManyJobChanges'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue/{name}/jobs:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    get:
      operationId: listJobs
      tags: [Queues]
      x-stability: stable
      summary: List jobs, count them by error, or read them with their history
      description: |
        Requires `id`, `offset`, `all`, or any of the conditions `state`, `key`, `filter` and `error`.

        A position selects a job in any state. An id selects all unfinished, dead and recently cancelled jobs that have it and, unless
        one is unfinished, its latest finished job in each partition. Both add each job's `history`, and the `outcome` of a `finished` or
        `cancelled` one. They fail with `job_not_found` if the event was deleted, is before the queue's start, or does not match its filter.

        Jobs are sorted by topic, partition and offset. Those in the state `dead` are the dead letters.

        Until the node has built its index of ids, a search for a finished job gets `503 not_ready` after five seconds. Jobs behind an open
        transaction cannot be listed yet.
      parameters:
        - name: state
          in: query
          description: The state of the jobs
          schema: {type: string, enum: [ready, scheduled, in_flight, retrying, blocked, unscanned, dead]}
          example: scheduled
        - name: key
          in: query
          description: The key of their events
          schema: {type: string}
        - name: key_base64
          in: query
          description: The stored bytes of that key, instead of `key`
          schema: {type: string}
        - name: filter
          in: query
          description: A filter that their events match
          schema: {type: string}
        - name: error
          in: query
          description: Text that their last error contains, case-sensitive. It cannot start or end between two digits, and may have `<n>` for numbers, as in a summary
          schema: {type: string}
        - name: all
          in: query
          description: '`true` selects all unfinished jobs and dead letters'
          schema: {type: boolean}
        - name: view
          in: query
          x-stability: experimental
          description: '`summary` returns `errors` instead of the jobs. Add up the counts of all pages.'
          schema: {type: string, enum: [summary]}
        - name: id
          in: query
          description: The id with which the job was published
          schema: {type: string}
        - name: topic
          in: query
          description: Only the jobs of this topic. Required with `offset`.
          schema: {type: string}
        - name: partition
          in: query
          description: Only the jobs of this partition. Required with `offset`.
          schema: {type: integer, minimum: 0, maximum: 1000000}
        - name: offset
          in: query
          description: The offset of the job's event
          schema: {type: integer, format: int64, minimum: 0}
        - $ref: '#/components/parameters/Raw'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The next page of jobs
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Jobs'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/JobNotFound'}
        '409': {$ref: '#/components/responses/JobConflict'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue/{name}/cancel:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: cancelJob
      tags: [Queues]
      x-stability: stable
      x-selectors: [id, offset, events, state, key, key_base64, filter, error, all]
      summary: Cancel waiting jobs, or discard dead letters
      description: |
        The events stay in their topics, and other queues still deliver them. Repeat the request with `cursor` until `next_cursor` is null.
        The request is safe to repeat.

        An id selects all jobs that have it. If one of them is in flight, the others are still changed, and the response is `409`. After
        `503 bucket_unavailable`, the readable jobs were changed. A repeated cancel by id gets `404` once the first has left the job's
        history.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/JobSelection'}
            example: {topic: liked, partition: 0, offset: 0}
      responses:
        '200':
          description: The queue will not deliver these jobs
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ChangedJobs'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/JobNotFound'}
        '409': {$ref: '#/components/responses/JobConflict'}
        '429': {$ref: '#/components/responses/TooManyJobChanges'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue/{name}/history:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    get:
      operationId: getQueueHistory
      tags: [Queues]
      x-stability: internal
      summary: Get a queue's throughput in the last hour
      description: The counts are kept in memory, so those from before a restart may be unknown.
      responses:
        '200':
          description: One count per minute
          content:
            application/json:
              schema: {$ref: '#/components/schemas/QueueHistory'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue/{name}/take:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: takeEvents
      tags: [Queues]
      x-stability: stable
      summary: Acknowledge events and take the next batch
      description: |
        A batch comes from one partition and is limited to 4 MiB. From its third delivery on, an event is no longer batched with other
        events. If its previous lease has expired, it may also wait until no other such event of the queue is in flight.

        After a lost response or a `503`, retry the same request. While the lease lasts, it returns the same events and uses no attempt.
        A retry is identified by its `id` and by the leases that it accepts, releases or rejects.

        Up to seven retries are recognized. If a gateway repeats a take with `first_attempt` on another node, that node recognizes it only
        once it has replicated the lease. A partition's leader gives each waiting worker of its own node up to about one and a half times as
        many jobs as a worker of another node.
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/TakeRequest'}
            example: {max_events: 2}
      responses:
        '200':
          description: The acknowledgements and the new lease are durable on a majority of replicas
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TakeResponse'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '409': {$ref: '#/components/responses/QueueConflict'}
        '422': {$ref: '#/components/responses/HoldRejected'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue/{name}/ack:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: ackEvents
      tags: [Queues]
      x-stability: stable
      summary: Acknowledge events, or renew their leases
      description: |
        A per-event acknowledgement overrides the acknowledgement of its batch. An acknowledgement after the lease has expired still
        succeeds if the event has not been delivered again. An `accept` also succeeds if the expiry has made the event a dead letter.
        The request needs `end_polls` or one of the five fields for leases, which may be an empty list.

        After the queue's time limit, a `postpone` without a delay counts as a failed attempt. If the lease of a last attempt expires, its
        job counts as `retrying` until a worker asks for events.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AckRequest'}
            example: {accept: []}
      responses:
        '200':
          description: The acknowledgements are durable on a majority of replicas
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AckResponse'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '409': {$ref: '#/components/responses/QueueConflict'}
        '422': {$ref: '#/components/responses/HoldRejected'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue/{name}/discard:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: discardDeadLetters
      tags: [Queues]
      x-stability: stable
      x-selectors: [id, offset, events, state, key, key_base64, filter, error, all]
      summary: Discard dead letters without deleting them from their topic
      description: Also discards an event from the queue's `blocked_by`, if it is selected by id or position. Repeat the request with `cursor` until `next_cursor` is null.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/JobSelection'}
            example: {events: [{topic: liked, partition: 0, offset: 0}]}
      responses:
        '200':
          description: What was discarded, and what was not
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SettledJobs'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/JobNotFound'}
        '409': {$ref: '#/components/responses/JobConflict'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue/{name}/clear-key:
    parameters:
      - name: name
        in: path
        required: true
        description: The name of the queue
        schema: {type: string}
        example: mailers
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: clearQueueKey
      tags: [Queues]
      x-stability: experimental
      x-selectors: [key, key_base64]
      summary: Dead-letter the backlog of a key
      description: |
        For a queue or webhook that is ordered by key. Affects all unfinished events of the key that were published so far, except one
        that is leased. Unscanned events become dead letters when they are scanned.

        The dead letters use the queue's memory too, so discard them if it stays stalled.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/KeySelection'}
            example: {key: ada}
      responses:
        '200':
          description: The key was cleared
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClearedKey'}
            application/vnd.ottla.plan+json:
              schema: {$ref: '#/components/schemas/DryRunResult'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue/{name}/resend:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: resendQueueEvents
      tags: [Queues]
      x-stability: experimental
      x-selectors: [offset, since]
      summary: Deliver one event or a time range again
      description: |
        Returns the selected events that match the filter of a queue or webhook to it, with a new delivery count. This may repeat a
        finished job, and never doubles an unfinished one. A range leaves out cancelled jobs.
        A request handles one page of a time range. While `next_cursor` is not null, repeat it with that value as `cursor`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Resend'}
            example: {since: '2001-01-01', until: '2001-01-02', dry_run: true}
      responses:
        '200':
          description: The events were queued, or counted
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Resent'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '422': {$ref: '#/components/responses/ResendRejected'}
        '429': {$ref: '#/components/responses/TooManyQueues'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /queue/{name}/redrive:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: redriveDeadLetters
      tags: [Queues]
      x-stability: stable
      x-selectors: [id, offset, events, state, key, key_base64, filter, error, all]
      summary: Redeliver dead letters
      description: |
        Repeat the request with `cursor` until `next_cursor` is null. With `all`, one request suffices.
        After `429`, the dead letters that did not fit remain. Repeat the request once the others are delivered.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/JobSelection'}
            example: {events: [{topic: liked, partition: 0, offset: 0}]}
      responses:
        '200':
          description: The number of events that will be redelivered
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SettledJobs'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/JobNotFound'}
        '409': {$ref: '#/components/responses/JobConflict'}
        '429': {$ref: '#/components/responses/TooManyJobChanges'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /webhook:
    post:
      operationId: createWebhook
      tags: [Webhooks]
      x-stability: stable
      summary: Create a webhook
      description: |
        The server posts the value of each event to the endpoint, signed according to Standard Webhooks 1.0.0. Requests carry the headers
        `ottla-topic`, `ottla-partition`, `ottla-offset`, `ottla-delivery`, the percent-encoded `ottla-id` and `ottla-key` (up to 1 KiB),
        `ottla-decode-error` if the key or value could not be decoded, and the event's trace context and CloudEvents attributes. The content type is that of the
        event's `content-type` header, or else `application/json`, `text/plain` or `application/octet-stream`, whichever fits the value.

        A `2xx` response accepts the event, and `410` pauses the webhook. Anything else is a failure, including a redirect or no response
        within 20 s. Failed deliveries are retried according to the retry policy. A `Retry-After` header on a failure delays all
        requests of the webhook, by up to one day.

        Managing a webhook requires the operator role, or the grants `webhook:TOPIC@NAME` and `consume:TOPIC` for each of its topics.

        The URL's host must resolve, and must not lead to a listener of this deployment. While the owner has too many unfinished DNS
        lookups, the request gets `503 overloaded`, and events wait without using an attempt. A response body of more than 32 KiB is no
        failure, but may close the connection. Forwarded headers that are not printable ASCII are percent-encoded.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewWebhook'}
            example: {name: shop, topics: [liked], url: 'http://127.0.0.1:9/hook', restricted: false}
      responses:
        '201':
          description: The webhook with its secret
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhook'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409': {$ref: '#/components/responses/QueueConflict'}
        '422': {$ref: '#/components/responses/UnusableTopicOrFilter'}
        '429': {$ref: '#/components/responses/TooManyQueues'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listWebhooks
      x-group-parameters: true
      tags: [Webhooks]
      x-stability: stable
      summary: List the webhooks
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - name: search
          in: query
          x-stability: experimental
          description: Part of the name or of a visible URL, in any case
          schema: {type: string}
        - name: topic
          in: query
          description: Only webhooks that read this topic
          schema: {type: string}
        - name: state
          in: query
          description: Only webhooks in this state
          schema: {type: string, enum: [sending, throttled, down, suspended, paused]}
        - name: condition
          in: query
          x-stability: experimental
          description: |
            Only webhooks in this condition, which is their `state`, or their `status` while they are sending or lose work. The status
            `throttled` is the condition `limited`. Also returns `summary`.
          schema:
            type: string
            enum: [down, throttled, no_topic, losing_events, paused, suspended, stalled, unreadable, failing, blocked, dead_letters, retrying, open_transaction, limited, ok]
        - $ref: '#/components/parameters/View'
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The webhooks
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhooks'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /webhook/{name}:
    parameters:
      - $ref: '#/components/parameters/WebhookName'
      - $ref: '#/components/parameters/Cluster'
    get:
      operationId: getWebhook
      tags: [Webhooks]
      x-stability: stable
      summary: Describe a webhook
      responses:
        '200':
          description: The webhook
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhook'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    patch:
      operationId: updateWebhook
      tags: [Webhooks]
      x-stability: stable
      summary: Change, pause or resume a webhook
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/WebhookChange'}
            example: {new_secret: true}
      responses:
        '200':
          description: The webhook
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhook'}
            application/vnd.ottla.plan+json:
              schema: {$ref: '#/components/schemas/DryRunResult'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueOrTopicNotFound'}
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '422': {$ref: '#/components/responses/UnusableTopicOrFilter'}
        '429': {$ref: '#/components/responses/TooManyQueues'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteWebhook
      tags: [Webhooks]
      x-stability: stable
      summary: Delete a webhook
      parameters:
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '204': {description: The webhook was deleted}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /webhook/{name}/attempts:
    parameters:
      - $ref: '#/components/parameters/WebhookName'
      - $ref: '#/components/parameters/Cluster'
    get:
      operationId: listWebhookAttempts
      x-group-parameters: true
      tags: [Webhooks]
      x-stability: stable
      summary: Search the attempt log
      description: |
        The log is replicated and bounded, so an old attempt may have been evicted.

        It has at most 16 KiB for each partition of a webhook, where an attempt takes 34 bytes plus its id and response. At the limit
        `webhook_attempts`, the largest logs lose their oldest attempts.
      parameters:
        - name: outcome
          in: query
          description: Only attempts with this outcome
          schema: {type: string, enum: [succeeded, failed]}
        - name: id
          in: query
          description: Only events that were published with this id. Requires permission to manage the webhook.
          schema: {type: string}
        - name: topic
          in: query
          description: Only events of this topic
          schema: {type: string}
        - name: partition
          in: query
          description: Only events of this partition
          schema: {type: integer, minimum: 0, maximum: 1000000}
        - name: offset
          in: query
          description: Only events with this offset
          schema: {type: integer, format: int64, minimum: 0}
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The attempts, newest first
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeliveryAttempts'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /webhook/{name}/resend:
    parameters:
      - $ref: '#/components/parameters/WebhookName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: resendWebhookEvents
      tags: [Webhooks]
      x-stability: stable
      x-selectors: [offset, since]
      summary: Send one event or a time range again
      description: |
        Returns the selected events that match the webhook's filter to its queue, with a new delivery count and the same `webhook-id`.
        A range leaves out cancelled events.
        A request handles one page of a time range. While `next_cursor` is not null, repeat it with that value as `cursor`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Resend'}
            example: {since: '2001-01-01', until: '2001-01-02'}
      responses:
        '200':
          description: The events were queued
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Resent'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '422': {$ref: '#/components/responses/ResendRejected'}
        '429': {$ref: '#/components/responses/TooManyQueues'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /webhook/{name}/test:
    parameters:
      - $ref: '#/components/parameters/WebhookName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: testWebhook
      tags: [Webhooks]
      x-stability: stable
      summary: Send a test message
      description: |
        Posts `{"type":"ottla.test"}` to the endpoint. If the test succeeds, a webhook that is `down` or `throttled` resumes on all nodes.
      responses:
        '200':
          description: The result of the delivery attempt
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeliveryAttempt'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /incoming-webhook:
    post:
      operationId: createIncomingWebhook
      tags: [Incoming webhooks]
      x-stability: stable
      summary: Create an incoming webhook
      description: Requires the operator role.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewIncomingWebhook'}
            example: {name: github, topic: liked, verification: github, secret: the-secret-that-github-has}
      responses:
        '201':
          description: The incoming webhook
          content:
            application/json:
              schema: {$ref: '#/components/schemas/IncomingWebhook'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409':
          description: '`incoming_webhook_exists`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [incoming_webhook_exists]
        '429':
          description: '`too_many_incoming_webhooks`'
          headers:
            Retry-After: {$ref: '#/components/headers/Retry-After'}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [too_many_incoming_webhooks]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listIncomingWebhooks
      tags: [Incoming webhooks]
      x-stability: stable
      summary: List incoming webhooks
      description: Lists those whose topic the caller may describe, each with only its latest rejection.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - name: topic
          in: query
          description: Only those that publish to this topic
          schema: {type: string}
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The incoming webhooks
          content:
            application/json:
              schema: {$ref: '#/components/schemas/IncomingWebhooks'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /ingest/{name}:
    parameters:
      - $ref: '#/components/parameters/IncomingWebhookName'
      - $ref: '#/components/parameters/Cluster'
    options:
      operationId: validateIngest
      tags: [Incoming webhooks]
      x-stability: stable
      summary: Answer the handshake of a CloudEvents sender
      description: Needs no token. Senders such as Azure Event Grid ask for consent before they deliver events.
      parameters:
        - name: WebHook-Request-Origin
          in: header
          description: The name of the sender
          schema: {type: string}
          example: eventgrid.azure.net
      responses:
        '200':
          description: The webhook exists. `WebHook-Allowed-Origin` and `WebHook-Allowed-Rate` are `*`.
          content:
            text/plain:
              schema: {description: Empty, type: string}
        '204': {description: The request has no `WebHook-Request-Origin`}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/IncomingWebhookNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    post:
      operationId: ingest
      tags: [Incoming webhooks]
      x-stability: stable
      summary: Receive a provider's request
      description: |
        Needs no token. The request is verified as the webhook's `verification` prescribes. The body, of any content type, becomes the value
        of one event. CloudEvents are stored as by `POST /events`, but the unsigned headers of a signed request select no key or id.
        The forms of GitHub and Slack are stored as JSON. Query parameters other than `cluster` are ignored.

        Slack's `ssl_check` and the `webhook-challenge` of Standard Webhooks need no signature. They are answered, and not stored.

        A JSON body is stored without its surrounding white space. Slack's slash commands may have 100 fields. When these requests have
        filled their share of the memory, the slowest senders are disconnected. While the topic is deleted, they get `404`.
      parameters:
        - name: X-Hub-Signature-256
          in: header
          description: The signature for `github`. Each `verification` has its own header.
          schema: {type: string}
          example: sha256=079238a1a6a93c71df90bbbffc67872e744c85662aaca78b503707b1b0715e35
        - name: X-GitHub-Delivery
          in: header
          description: The default id for `github`
          schema: {type: string}
          example: 72d3162e-cc78-11e3-81ab-4c9367dc0958
      requestBody:
        content:
          application/octet-stream:
            schema: {type: string, format: binary}
            example: any body
      responses:
        '200':
          description: All events are committed
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Ingested'}
            text/plain:
              schema: {description: 'For `slack`: the challenge of a URL verification, and otherwise empty', type: string}
        '204': {description: 'For `standard_webhooks`: the request has `webhook-challenge`, which the header `webhook-challenge-response` answers'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401':
          description: '`invalid_signature`: the signature or password is missing, wrong or too old'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [invalid_signature]
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/IncomingWebhookNotFound'}
        '413':
          description: The body exceeds 4 MiB, or an event exceeds the topic's `max_record_bytes`
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [batch_too_large, body_too_large, record_too_large]
        '422':
          description: '`id_reused`, `schema_violation`, or `key_required` for a compacted topic'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [id_reused, key_required, schema_violation]
        '429': {$ref: '#/components/responses/TooManyProducers'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/GenericError'}

  /incoming-webhook/{name}:
    parameters:
      - $ref: '#/components/parameters/IncomingWebhookName'
      - $ref: '#/components/parameters/Cluster'
    get:
      operationId: getIncomingWebhook
      tags: [Incoming webhooks]
      x-stability: stable
      summary: Describe an incoming webhook
      responses:
        '200':
          description: The incoming webhook
          content:
            application/json:
              schema: {$ref: '#/components/schemas/IncomingWebhook'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/IncomingWebhookNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    patch:
      operationId: updateIncomingWebhook
      tags: [Incoming webhooks]
      x-stability: stable
      summary: Change an incoming webhook, or rotate its secret
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/IncomingWebhookChange'}
            example: {secret: the-next-secret-for-github}
      responses:
        '200':
          description: The incoming webhook
          content:
            application/json:
              schema: {$ref: '#/components/schemas/IncomingWebhook'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/IncomingWebhookNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteIncomingWebhook
      tags: [Incoming webhooks]
      x-stability: stable
      summary: Delete an incoming webhook
      responses:
        '204': {description: The incoming webhook was deleted}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/IncomingWebhookNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /schedule:
    post:
      operationId: createSchedule
      tags: [Schedules]
      x-stability: experimental
      summary: Create a schedule
      description: Requires permission to publish to the topic. Repeating the request changes nothing.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewSchedule'}
            example: {name: nightly, cron: 30 2 29 2 *, time_zone: Europe/Berlin, topic: liked, value: {report: sales}}
      responses:
        '200':
          description: The schedule already exists with this definition
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Schedule'}
        '201':
          description: The schedule
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Schedule'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409':
          description: '`schedule_exists`: the name has another definition'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [schedule_exists]
        '413': {$ref: '#/components/responses/ScheduledEventTooLarge'}
        '422': {$ref: '#/components/responses/ScheduledEventRejected'}
        '429': {$ref: '#/components/responses/TooManySchedules'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listSchedules
      tags: [Schedules]
      x-stability: experimental
      summary: List schedules
      description: Lists those whose topic the caller may describe.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - name: topic
          in: query
          description: Only those that publish to this topic
          schema: {type: string}
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The schedules
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Schedules'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /schedule/{name}:
    parameters:
      - $ref: '#/components/parameters/ScheduleName'
      - $ref: '#/components/parameters/Cluster'
    get:
      operationId: getSchedule
      tags: [Schedules]
      x-stability: experimental
      summary: Describe a schedule
      responses:
        '200':
          description: The schedule
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Schedule'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ScheduleNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    patch:
      operationId: updateSchedule
      tags: [Schedules]
      x-stability: experimental
      summary: Change, pause or resume a schedule
      description: Requires being the owner or an operator. A time that is already due is still published, unless the schedule is paused.
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ScheduleChange'}
            example: {paused: true}
      responses:
        '200':
          description: The schedule
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Schedule'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ScheduleNotFound'}
        '413': {$ref: '#/components/responses/ScheduledEventTooLarge'}
        '422': {$ref: '#/components/responses/ScheduledEventRejected'}
        '429': {$ref: '#/components/responses/TooManySchedules'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteSchedule
      tags: [Schedules]
      x-stability: experimental
      summary: Delete a schedule
      responses:
        '204': {description: The schedule was deleted}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ScheduleNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /schedule/{name}/run:
    parameters:
      - $ref: '#/components/parameters/ScheduleName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: runSchedule
      tags: [Schedules]
      x-stability: experimental
      summary: Publish a schedule's event now
      description: Each request publishes one event, also while the schedule is paused. The schedule's times are not affected.
      parameters:
        - name: Idempotency-Key
          in: header
          description: The `id` of the event, in ASCII. A retry with the same key publishes nothing.
          schema: {type: string}
      responses:
        '200':
          description: The event is committed
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ScheduledEvent'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ScheduleNotFound'}
        '413': {$ref: '#/components/responses/ScheduledEventTooLarge'}
        '422': {$ref: '#/components/responses/ScheduledEventRejected'}
        '429': {$ref: '#/components/responses/TooManySchedules'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/GenericError'}

  /import:
    post:
      operationId: importFile
      x-group-parameters: true
      tags: [Publishing]
      x-stability: experimental
      summary: Import a file
      description: |
        Appends the records of a file in UTF-8, which may have any size and be compressed. `Content-Type` selects its format:

        - `application/json`: one array, or a sequence of values, in any layout. Each is stored without white space.
        - `application/x-ndjson`: one value per line.
        - `text/csv`: a header and rows. Each row becomes an object. Its cells are strings, unless `types` or the topic's schema says otherwise.

        Records are committed as they arrive. An error has the `line` of the invalid record, and the `count` of the events before it.
        To repeat an import safely, set `id` or a `sequence`.

        Blank lines, CRLF and a byte order mark change nothing. If a record has the id of a different one, some later records may be stored
        too.
      parameters:
        - name: topic
          in: query
          required: true
          schema: {$ref: '#/components/schemas/TopicName'}
        - $ref: '#/components/parameters/Cluster'
        - name: records
          in: query
          description: 'Whether each record is a `value`, a new `event`, or an event as an export has it (`dump`). Default: `value`.'
          schema: {type: string, enum: [value, event, dump]}
        - name: key
          in: query
          description: A JSON pointer to the key within each value, such as `/user/id`
          schema: {type: string, pattern: '^(/.*)?$', examples: [/user]}
        - name: key_missing
          in: query
          description: 'Whether a value without that key is an `error`, or gets the key `null`. Default: `error`.'
          schema: {type: string, enum: [error, 'null']}
        - name: id
          in: query
          description: A JSON pointer to the id, which is a string or a number
          schema: {type: string}
        - name: timestamp
          in: query
          description: A JSON pointer to the timestamp, which is a time with a zone, a date, or 12 to 14 digits of milliseconds
          schema: {type: string, pattern: '^(/.*)?$', examples: [/time]}
        - name: separator
          in: query
          description: 'For CSV: one character, or `tab`. Default: a comma.'
          schema: {type: string}
        - name: types
          in: query
          description: 'For CSV: columns with the type `text`, `number`, `boolean` or `json`, such as `total:number,paid:boolean`'
          schema: {type: string}
        - name: partition
          in: query
          description: 'The partition for all events. For a dump, `same` keeps that of each event. Default: chosen by key.'
          schema: {type: string, pattern: '^([0-9]{1,7}|same)$'}
        - name: on_error
          in: query
          description: 'Whether to `stop` at an invalid record, or `skip` up to 1,000. A syntax error in JSON or CSV always stops. Default: `stop`.'
          schema: {type: string, enum: [stop, skip]}
        - name: timeout_ms
          in: query
          description: Maximum time to wait for the commit of each chunk, in milliseconds
          schema: {type: integer, minimum: 1, maximum: 60000, default: 10000}
        - name: producer_id
          in: query
          description: The id of a registered producer. Requires `sequence`.
          schema: {type: integer, format: int64, minimum: 1}
        - name: producer_uuid
          in: query
          description: Identifies a producer that is not registered. Requires `sequence`.
          schema: {$ref: '#/components/schemas/ProducerUuid'}
        - name: sequence
          in: query
          description: The sequence number of this request. A retry with the same number continues after the stored records.
          schema: {type: integer, format: int64, minimum: 0}
        - name: Idempotency-Key
          in: header
          description: Gives each event without an id this key, followed by `#` and its zero-based index. Up to 64 bytes of ASCII.
          schema: {type: string}
        - name: trace
          in: query
          description: Whether to copy the request's `traceparent` and `X-Request-Id` to all events
          schema: {type: boolean}
      requestBody:
        required: true
        content:
          text/csv:
            schema: {type: string}
            x-example-query: {topic: liked, key: /user, types: 'post:number'}
            example: |
              user,post
              u7,3
          application/json:
            schema: {description: The records}
          application/x-ndjson:
            schema: {type: string}
      responses:
        '201':
          description: All records are committed
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PublishResponse'}
              example: {topic: liked, cluster: c1, committed: true, count: 1, partitions: {'0': {first_offset: 2, last_offset: 2, count: 1}}}
        '400':
          description: The request or a record is invalid. `count` and `partitions` report what was committed before its `line`.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [bad_request, body_incomplete, cluster_required, invalid_deflate, invalid_gzip, invalid_request, invalid_zstd, tls_required]
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409':
          description: The producer or its `sequence` was rejected, as for `POST /events`
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [producer_expired, sequence_reused, sequence_too_old, unknown_producer]
        '413':
          description: A record exceeds the topic's `max_record_bytes` or 8 MiB, or the body decompresses to 250 times its size
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [batch_too_large, body_too_large, record_too_large]
        '422':
          description: The topic does not accept a record, as for `POST /events`
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [id_reused, key_required, partition_out_of_range, schema_violation]
        '429': {$ref: '#/components/responses/TooManyProducers'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/GenericError'}

  /import/types:
    get:
      operationId: describeImportTypes
      tags: [Publishing]
      x-stability: experimental
      summary: Get the types of CSV columns
      description: Returns the types that an import gives to columns by the topic's latest schema. There are none unless the topic validates values.
      parameters:
        - name: topic
          in: query
          required: true
          schema: {type: string}
          example: liked
        - $ref: '#/components/parameters/Cluster'
      responses:
        '200':
          description: The types
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ImportTypes'}
              example: {types: {}}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /export:
    get:
      operationId: exportFile
      x-group-parameters: true
      tags: [Reading]
      x-stability: experimental
      summary: Export a time range
      description: |
        Streams the existing events of all partitions as one file, in order within each partition.

        A response that is cut short is aborted, and its last record is malformed. That also happens if events are deleted
        before they are read, or if the filter fails on an event of the range. Among the first events, that is an error response instead.

        In CSV, the apostrophe is also added after a semicolon, a tab or a line break within a cell, where some spreadsheets begin another.
      parameters:
        - name: topic
          in: query
          required: true
          schema: {type: string}
          example: liked
        - $ref: '#/components/parameters/Cluster'
        - name: from
          in: query
          description: 'The earliest timestamp. Default: `earliest`.'
          schema: {$ref: '#/components/schemas/StartFrom'}
        - name: until
          in: query
          description: 'The timestamp at which the range ends, exclusive. Default: `latest`.'
          schema: {$ref: '#/components/schemas/StartFrom'}
        - name: format
          in: query
          description: 'Default: `ndjson`.'
          schema: {type: string, enum: [ndjson, csv]}
        - name: columns
          in: query
          description: |
            For CSV: up to 256 fields of the event and JSON pointers into its value, such as `key,/total`.
            Default: `partition,offset,timestamp,key,value,headers,uid`.
          schema: {type: string}
        - $ref: '#/components/parameters/ReadFilter'
        - $ref: '#/components/parameters/AccessToken'
      x-example-queries:
        - {filter: key == "u7"}
        - {format: csv, columns: 'key,/post', filter: key == "u7"}
      responses:
        '200':
          description: The file
          headers:
            Content-Disposition:
              description: Names the file after the topic
              schema: {type: string}
          content:
            application/x-ndjson:
              schema: {type: string, description: 'One `Event` per line. A value that is valid JSON is a `value`, whatever its layout.'}
              x-line-schema: {$ref: '#/components/schemas/Event'}
            text/csv:
              schema: {type: string, description: A header and one row per event. Text that a spreadsheet would evaluate gets a leading apostrophe.}
              example: |
                "key","post"
                "u7","3"
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '422':
          description: '`invalid_filter`: the filter has an error at `line` and `column`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [invalid_filter]
        '429': {$ref: '#/components/responses/TooManyReaders'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/subjects/{subject}/versions:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistrySubject'
    post:
      operationId: registerSchema
      tags: [Schema registry]
      x-stability: stable
      summary: Add a schema to a subject
      description: |
        A new version requires `register:SUBJECT`. `produce:TOPIC` includes that for `TOPIC-key` and `TOPIC-value` while the topic does not
        validate. Repeating a registration changes nothing, and requires only permission to read.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SchemaSubmission'}
            example: {schema: '"string"'}
      responses:
        '200':
          description: The id and number of the new or existing version
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SchemaVersion'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '409': {$ref: '#/components/responses/IncompatibleSchema'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '429': {$ref: '#/components/responses/TooManySchemas'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listSchemaVersions
      tags: [Schema registry]
      x-stability: stable
      summary: List the versions of a subject
      parameters:
        - $ref: '#/components/parameters/RegistryDeleted'
        - $ref: '#/components/parameters/RegistryDeletedOnly'
        - $ref: '#/components/parameters/RegistryOffset'
        - $ref: '#/components/parameters/RegistryLimit'
      responses:
        '200':
          description: The version numbers
          content:
            application/json:
              schema: {type: array, items: {type: integer}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/subjects/{subject}/versions/{version}:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistrySubject'
      - $ref: '#/components/parameters/RegistryVersion'
    get:
      operationId: getSchemaVersion
      tags: [Schema registry]
      x-stability: stable
      summary: Describe a version
      parameters:
        - $ref: '#/components/parameters/RegistryDeleted'
        - $ref: '#/components/parameters/RegistryFormat'
      responses:
        '200':
          description: The version
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SchemaVersion'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteSchemaVersion
      tags: [Schema registry]
      x-stability: stable
      summary: Delete a version
      parameters:
        - $ref: '#/components/parameters/RegistryPermanent'
      responses:
        '200':
          description: The version number
          content:
            application/json:
              schema: {type: integer}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/subjects/{subject}/versions/{version}/schema:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistrySubject'
      - $ref: '#/components/parameters/RegistryVersion'
    get:
      operationId: getSchemaVersionText
      tags: [Schema registry]
      x-stability: stable
      summary: Get the text of a version
      parameters:
        - $ref: '#/components/parameters/RegistryDeleted'
        - $ref: '#/components/parameters/RegistryFormat'
      responses:
        '200':
          description: The schema
          content:
            text/plain:
              schema: {type: string}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/subjects/{subject}/versions/{version}/referencedby:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistrySubject'
      - $ref: '#/components/parameters/RegistryVersion'
    get:
      operationId: listSchemaReferrers
      tags: [Schema registry]
      x-stability: stable
      summary: List the schemas that refer to a version
      parameters:
        - $ref: '#/components/parameters/RegistryDeleted'
        - $ref: '#/components/parameters/RegistryDeletedOnly'
        - $ref: '#/components/parameters/RegistryOffset'
        - $ref: '#/components/parameters/RegistryLimit'
      responses:
        '200':
          description: The schema ids
          content:
            application/json:
              schema: {type: array, items: {type: integer}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/subjects/{subject}:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistrySubject'
    post:
      operationId: lookUpSchema
      tags: [Schema registry]
      x-stability: stable
      summary: Find the version that has a schema
      parameters:
        - $ref: '#/components/parameters/RegistryDeleted'
        - $ref: '#/components/parameters/RegistryFormat'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SchemaSubmission'}
            example: {schema: '"string"'}
      responses:
        '200':
          description: The version
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SchemaVersion'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: deleteSubject
      tags: [Schema registry]
      x-stability: stable
      summary: Delete all versions of a subject
      parameters:
        - $ref: '#/components/parameters/RegistryPermanent'
      responses:
        '200':
          description: The version numbers
          content:
            application/json:
              schema: {type: array, items: {type: integer}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/subjects:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
    get:
      operationId: listSubjects
      tags: [Schema registry]
      x-stability: stable
      summary: List subjects
      parameters:
        - $ref: '#/components/parameters/RegistryPrefix'
        - $ref: '#/components/parameters/RegistryDeleted'
        - $ref: '#/components/parameters/RegistryDeletedOnly'
        - $ref: '#/components/parameters/RegistryOffset'
        - $ref: '#/components/parameters/RegistryLimit'
      responses:
        '200':
          description: The names
          content:
            application/json:
              schema: {type: array, items: {type: string}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/compatibility/subjects/{subject}/versions:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistrySubject'
    post:
      operationId: checkSchema
      tags: [Schema registry]
      x-stability: stable
      summary: Check compatibility as a registration would
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SchemaSubmission'}
            example: {schema: '"string"'}
      responses:
        '200':
          description: The verdict
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CompatibilityVerdict'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/compatibility/subjects/{subject}/versions/{version}:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistrySubject'
      - $ref: '#/components/parameters/RegistryVersion'
    post:
      operationId: checkSchemaAgainstVersion
      tags: [Schema registry]
      x-stability: stable
      summary: Check compatibility with one version
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SchemaSubmission'}
            example: {schema: '"string"'}
      responses:
        '200':
          description: The verdict
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CompatibilityVerdict'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/schemas:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
    get:
      operationId: listSchemas
      tags: [Schema registry]
      x-stability: stable
      summary: List the versions of all subjects
      parameters:
        - $ref: '#/components/parameters/RegistryPrefix'
        - $ref: '#/components/parameters/RegistryLatestOnly'
        - $ref: '#/components/parameters/RegistryDeleted'
        - $ref: '#/components/parameters/RegistryDeletedOnly'
        - $ref: '#/components/parameters/RegistryOffset'
        - $ref: '#/components/parameters/RegistryLimit'
      responses:
        '200':
          description: The versions
          content:
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/SchemaVersion'}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/schemas/types:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
    get:
      operationId: listSchemaTypes
      tags: [Schema registry]
      x-stability: stable
      summary: List the supported formats
      responses:
        '200':
          description: The formats
          content:
            application/json:
              schema: {type: array, items: {type: string}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/schemas/ids/{id}:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistryId'
    get:
      operationId: getSchema
      tags: [Schema registry]
      x-stability: stable
      summary: Get a schema by its id
      parameters:
        - $ref: '#/components/parameters/RegistryFormat'
        - $ref: '#/components/parameters/RegistryFetchMaxId'
      responses:
        '200':
          description: The schema in its normal form, even if it is soft-deleted
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SchemaVersion'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/schemas/ids/{id}/schema:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistryId'
    get:
      operationId: getSchemaText
      tags: [Schema registry]
      x-stability: stable
      summary: Get the text of a schema
      parameters:
        - $ref: '#/components/parameters/RegistryFormat'
      responses:
        '200':
          description: The schema
          content:
            text/plain:
              schema: {type: string}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/schemas/ids/{id}/subjects:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistryId'
    get:
      operationId: listSubjectsOfSchema
      tags: [Schema registry]
      x-stability: stable
      summary: List the subjects that have a schema
      parameters:
        - $ref: '#/components/parameters/RegistryDeleted'
        - $ref: '#/components/parameters/RegistryDeletedOnly'
        - $ref: '#/components/parameters/RegistryOffset'
        - $ref: '#/components/parameters/RegistryLimit'
      responses:
        '200':
          description: The names
          content:
            application/json:
              schema: {type: array, items: {type: string}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/schemas/ids/{id}/versions:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistryId'
    get:
      operationId: listVersionsOfSchema
      tags: [Schema registry]
      x-stability: stable
      summary: List the versions that have a schema
      parameters:
        - $ref: '#/components/parameters/RegistryDeleted'
        - $ref: '#/components/parameters/RegistryDeletedOnly'
        - $ref: '#/components/parameters/RegistryOffset'
        - $ref: '#/components/parameters/RegistryLimit'
      responses:
        '200':
          description: The subjects and version numbers
          content:
            application/json:
              schema: {type: array, items: {$ref: '#/components/schemas/SchemaVersion'}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/config:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
    put:
      operationId: setRegistryConfig
      tags: [Schema registry]
      x-stability: stable
      summary: Set the default compatibility level
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/RegistryConfigChange'}
            example: {compatibility: BACKWARD}
      responses:
        '200':
          description: The given settings
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RegistryConfigChange'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: getRegistryConfig
      tags: [Schema registry]
      x-stability: stable
      summary: Get the default compatibility level
      responses:
        '200':
          description: The settings
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RegistryConfig'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: resetRegistryConfig
      tags: [Schema registry]
      x-stability: stable
      summary: Reset the default compatibility level
      responses:
        '200':
          description: The previous settings
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RegistryConfig'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/config/{subject}:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistrySubject'
    put:
      operationId: setSubjectConfig
      tags: [Schema registry]
      x-stability: stable
      summary: Set the compatibility level of a subject
      description: |
        Requires the operator role. Others may only name the level that is in force, which stores nothing.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/RegistryConfigChange'}
            example: {compatibility: BACKWARD}
      responses:
        '200':
          description: The given settings
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RegistryConfigChange'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '429': {$ref: '#/components/responses/TooManySchemas'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: getSubjectConfig
      tags: [Schema registry]
      x-stability: stable
      summary: Get the compatibility level of a subject
      parameters:
        - $ref: '#/components/parameters/RegistryDefaultToGlobal'
      responses:
        '200':
          description: The settings
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RegistryConfig'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: resetSubjectConfig
      tags: [Schema registry]
      x-stability: stable
      summary: Let a subject inherit its compatibility level
      responses:
        '200':
          description: The previous settings
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RegistryConfig'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/mode:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
    put:
      operationId: setRegistryMode
      tags: [Schema registry]
      x-stability: stable
      summary: Set the default mode
      parameters:
        - $ref: '#/components/parameters/RegistryForce'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/RegistryMode'}
            example: {mode: READWRITE}
      responses:
        '200':
          description: The mode
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RegistryMode'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: getRegistryMode
      tags: [Schema registry]
      x-stability: stable
      summary: Get the default mode
      responses:
        '200':
          description: The mode
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RegistryMode'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/mode/{subject}:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistrySubject'
    put:
      operationId: setSubjectMode
      tags: [Schema registry]
      x-stability: stable
      summary: Set the mode of a subject
      parameters:
        - $ref: '#/components/parameters/RegistryForce'
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/RegistryMode'}
            example: {mode: READWRITE}
      responses:
        '200':
          description: The mode
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RegistryMode'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '429': {$ref: '#/components/responses/TooManySchemas'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: getSubjectMode
      tags: [Schema registry]
      x-stability: stable
      summary: Get the mode of a subject
      parameters:
        - $ref: '#/components/parameters/RegistryDefaultToGlobal'
      responses:
        '200':
          description: The mode
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RegistryMode'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: resetSubjectMode
      tags: [Schema registry]
      x-stability: stable
      summary: Let a subject inherit its mode
      responses:
        '200':
          description: The previous mode
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RegistryMode'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '422': {$ref: '#/components/responses/RegistryUnprocessable'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
    get:
      operationId: pingRegistry
      tags: [Schema registry]
      x-stability: stable
      summary: Check that the registry exists
      responses:
        '200':
          description: An empty object
          content:
            application/json:
              schema: {type: object}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/contexts:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
    get:
      operationId: listSchemaContexts
      tags: [Schema registry]
      x-stability: stable
      summary: List schema contexts
      responses:
        '200':
          description: Only the default context
          content:
            application/json:
              schema: {type: array, items: {type: string}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /registry/{cluster}/associations/resources/{namespace}/{name}:
    parameters:
      - $ref: '#/components/parameters/RegistryCluster'
      - $ref: '#/components/parameters/RegistryNamespace'
      - $ref: '#/components/parameters/RegistryName'
    get:
      operationId: listSchemaAssociations
      tags: [Schema registry]
      x-stability: experimental
      summary: List the associations of a topic
      responses:
        '200':
          description: An empty list, so that serializers name subjects after topics
          content:
            application/json:
              schema: {type: array, items: {type: object}}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/RegistryNotFound'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /token:
    post:
      operationId: createToken
      tags: [Tokens]
      x-stability: stable
      summary: Create a token
      description: |
        The response contains the token's secret, which the server does not store. A multi-node deployment supports about 3,000 tokens.
        After a `503` the token may still be created, so list the tokens before retrying.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewToken'}
            example: {name: shop, grants: ['produce:orders-*']}
      responses:
        '201':
          description: The token was created
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Token'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: '`token_exists`: revoke the existing token, or choose another name'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [token_exists]
        '429':
          description: '`too_many_tokens`: revoke some tokens first'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [too_many_tokens, rate_limited]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    get:
      operationId: listTokens
      tags: [Tokens]
      x-stability: stable
      summary: List tokens, without their secrets
      parameters:
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The tokens, by name
          content:
            application/json:
              schema:
                type: object
                required: [tokens, next_cursor]
                properties:
                  tokens: {type: array, items: {$ref: '#/components/schemas/Token'}}
                  next_cursor: {$ref: '#/components/schemas/NextCursor'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /token/{name}:
    parameters:
      - name: name
        in: path
        required: true
        description: The name or the id of the token
        schema: {type: string}
        example: shop
    delete:
      operationId: revokeToken
      tags: [Tokens]
      x-stability: stable
      summary: Revoke a token
      description: >-
        Connections that use the token, including streams, are closed within one second. After `204` or `404`, an unreachable node stops serving
        the token within `max_view_age`.
      parameters:
        - $ref: '#/components/parameters/Force'
        - $ref: '#/components/parameters/DryRun'
        - $ref: '#/components/parameters/Confirm'
      responses:
        '200': {$ref: '#/components/responses/Planned'}
        '204': {description: The token was revoked}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`token_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [token_not_found]
        '409': {$ref: '#/components/responses/DataLossNotAllowed'}
        '429':
          description: '`too_many_tokens`: the token file is too large to replicate. The token stays valid'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [too_many_tokens, rate_limited]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /history:
    get:
      operationId: getHistory
      tags: [Operating]
      x-stability: internal
      summary: Get the last hour of traffic or consumer lag
      description: |
        Without `topic` or `group`, returns the traffic of a cluster. Each series has one sample per interval, oldest first. A sample is
        `null` if nothing was measured, for example before the server started or the controller changed.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - name: topic
          in: query
          description: Returns the traffic of this topic
          schema: {type: string}
        - name: group
          in: query
          description: Returns the lag and the progress of this consumer group, in events
          schema: {type: string}
      responses:
        '200':
          description: The time series for the last hour
          content:
            application/json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/TrafficHistory'
                  - $ref: '#/components/schemas/LagHistory'
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, `topic_not_found` or `group_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, group_not_found, topic_not_found]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /metrics:
    get:
      operationId: getMetrics
      tags: [Operating]
      x-stability: stable
      summary: Get Prometheus metrics
      parameters:
        - name: names
          in: query
          x-stability: experimental
          description: 'Comma-separated metric names. Default: all metrics.'
          schema: {type: string}
      responses:
        '200':
          description: The metrics, in the format selected by `Accept`
          content:
            text/plain: {schema: {type: string}}
            application/openmetrics-text: {schema: {type: string}}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /feature:
    get:
      operationId: describeFeatures
      tags: [Operating]
      x-stability: stable
      summary: Describe the feature level, as seen by the responding node
      responses:
        '200':
          description: The feature level, and what each node supports
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Features'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /feature/upgrade:
    post:
      operationId: upgradeFeatureLevel
      tags: [Operating]
      x-stability: stable
      summary: Raise the feature level after all nodes have been upgraded
      description: This cannot be undone. Versions that do not support the level can no longer start. Requesting the current level changes nothing.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [level]
              properties:
                level: {description: The new feature level, type: integer, minimum: 0, maximum: 2147483647}
            example: {level: 2}
      responses:
        '200':
          description: The feature level, and what each node supports
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Features'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422':
          description: '`invalid_feature_level`: the level is below the current one, or a node is unreachable or does not support it'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [invalid_feature_level]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /node:
    get:
      operationId: listNodes
      tags: [Operating]
      x-stability: stable
      summary: List the nodes of the deployment, as seen by the responding node
      responses:
        '200':
          description: All nodes. A single-node deployment lists only itself.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Nodes'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /node/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: The node id
        schema: {type: integer, minimum: 1, maximum: 999999}
        example: 2
    delete:
      operationId: removeNode
      tags: [Operating]
      x-stability: stable
      summary: Remove a drained node
      description: The node id is never reused.
      responses:
        '200':
          description: The remaining nodes
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Nodes'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`node_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_not_found]
        '409':
          description: '`node_in_use`: the node still hosts brokers, or is a voter in the controller quorum'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_in_use]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /node/{id}/drain:
    parameters:
      - name: id
        in: path
        required: true
        description: The node id
        schema: {type: integer, minimum: 1, maximum: 999999}
        example: 2
    post:
      operationId: drainNode
      tags: [Operating]
      x-stability: stable
      summary: Drain a node by reassigning its brokers
      description: |
        While the node is unreachable, the drain waits for it, up to `node_lost_after`. A broker that has failed is rebuilt from the other
        replicas.
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                lost:
                  description: 'Rebuild the brokers of an unreachable node from the other replicas now. Default: `false`.'
                  type: boolean
            example: {lost: false}
      responses:
        '200':
          description: The node is draining. `waiting` lists what cannot be moved yet, and why.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Nodes'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`node_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_not_found]
        '409':
          description: '`node_in_use`: `lost` is set, but the node is reachable'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_in_use]
        '422':
          description: '`not_enough_nodes`: fewer than three nodes would remain'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_enough_nodes]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}
    delete:
      operationId: cancelDrain
      tags: [Operating]
      x-stability: stable
      summary: Cancel the draining of a node
      description: Brokers are reassigned to the node as needed to balance the deployment.
      responses:
        '200':
          description: The node can host brokers again
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Nodes'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`node_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_not_found]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /node/{id}/replace:
    parameters:
      - name: id
        in: path
        required: true
        description: The id of the lost node
        schema: {type: integer, minimum: 1, maximum: 999999}
        example: 2
    post:
      operationId: replaceNode
      tags: [Operating]
      x-stability: stable
      summary: Replace a lost node with a new node that is waiting to join
      description: The lost node is permanently fenced. The new node copies all data from the other nodes.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                peer: {type: string, description: The peer address of the new node. Required if several are waiting.}
                dry_run: {x-stability: experimental, $ref: '#/components/schemas/DryRun'}
                confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}
            example: {peer: '10.0.0.4:9091'}
      responses:
        '200':
          description: The new node has replaced the lost node
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Nodes'}
            application/vnd.ottla.plan+json:
              schema: {$ref: '#/components/schemas/DryRunResult'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`node_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_not_found]
        '409':
          description: '`node_in_use`: the node is still reachable. `data_loss_not_allowed`: the plan exceeds the one that was confirmed.'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [data_loss_not_allowed, node_in_use]
        '422':
          description: '`not_enough_nodes`: no new node is waiting to join, or `peer` must select one of those that are'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_enough_nodes]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /quorum/recover:
    post:
      operationId: recoverQuorum
      tags: [Operating]
      x-stability: experimental
      summary: Create a new controller quorum from the reachable nodes
      description: >-
        For use after two of the three voters are lost. Any surviving node accepts the request. If only one has survived, the new nodes that are
        waiting to join replace the lost ones. Event data is not modified, but administrative changes
        that reached only the lost nodes are discarded. After a `503`, repeat the request. An isolated node rejects replicated tokens, so create
        one on its machine with `ottla token create --token-file FILE`.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                lost:
                  type: [array, 'null']
                  items: {type: integer, minimum: 1, maximum: 999999999}
                  description: The ids of all unreachable nodes, which must be stopped. Optional for a dry run.
                execute: {type: boolean, description: 'Whether to carry out the plan instead of only returning it. Default: `false`.'}
            example: {lost: [2, 3], execute: true}
      responses:
        '200':
          description: What was done, or would be
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [executed, survivors, lost, voters, warnings]
                properties:
                  executed: {type: boolean, description: False for a dry run}
                  survivors: {type: array, items: {type: integer}, description: The reachable nodes}
                  lost: {type: array, items: {type: integer}, description: The unreachable nodes}
                  voters: {type: array, items: {type: integer}, description: The nodes of the new quorum. One is a lost node if only two have survived.}
                  warnings: {type: array, items: {type: string}, description: What may be lost or remains to be repaired}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: >-
            `recovery_rejected`: the quorum works, a single survivor has no new node for each lost one, another survivor still reaches a lost node, or `lost` differs
            from the unreachable nodes
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [recovery_rejected]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /cell/recover:
    post:
      operationId: recoverCells
      tags: [Operating]
      x-stability: experimental
      summary: Recover the cells that have lost their majority
      description: >-
        For use after two of a cell's three brokers are permanently lost. Each Raft group without a majority continues from its surviving replica, so
        **acknowledged events that this replica lacks are lost**. Other groups are not modified. A dry run needs no controller. Otherwise the request
        returns once the recovery has started, and `/health/ready` shows when it has finished. After a `503`, repeat the request.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                lost:
                  type: [array, 'null']
                  items: {type: integer, minimum: 1, maximum: 999999999}
                  description: The ids of all unreachable nodes, which must be stopped. Optional for a dry run.
                execute: {type: boolean, description: 'Whether to carry out the plan instead of only returning it. Default: `false`.'}
            example: {lost: [2, 3], execute: true}
      responses:
        '200':
          description: What was started, or would be
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [executed, lost, cells, warnings]
                properties:
                  executed: {type: boolean, description: False for a dry run}
                  lost: {type: array, items: {type: integer}, description: The unreachable nodes}
                  cells: {type: array, items: {$ref: '#/components/schemas/LostCell'}, description: The cells that have groups without a majority}
                  warnings: {type: array, items: {type: string}, description: What may be lost}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: >-
            `recovery_rejected`: no cell needs or allows a recovery, there is no controller, another node still reaches a lost node, or `lost` differs
            from the unreachable nodes
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [recovery_rejected]
        '500': {$ref: '#/components/responses/ServerError'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /health/live:
    get:
      operationId: isLive
      tags: [Operating]
      x-stability: stable
      summary: Check liveness
      responses:
        '200':
          description: The process is responding
          content:
            application/json:
              schema: {type: object, required: [status], properties: {status: {type: string, const: live}}}
              example: {status: live}
        default: {$ref: '#/components/responses/GenericError'}

  /health/ready:
    get:
      operationId: isReady
      tags: [Operating]
      x-stability: stable
      summary: Check readiness
      description: |
        Needs no credentials. If the server has authentication, a request without valid ones gets a placeholder in place of the `reasons`
        and `warnings`.
      parameters:
        - name: scope
          in: query
          description: |
            With `node`, checks that the responding node's brokers are running and in sync. In a multi-node deployment, the node must
            also be able to serve events.
          schema: {type: string, enum: [node]}
      responses:
        '200':
          description: |
            On a single server, no cluster is damaged and every Raft group has a leader that accepts writes. On a node, its view of the
            deployment is current and it can serve events, whether or not there is a controller. A server in safe mode passes only
            with `scope=node`.
          content:
            application/json:
              schema:
                type: object
                required: [status]
                properties:
                  status: {type: string, const: ready}
                  warnings:
                    type: array
                    items: {type: string}
                    description: |
                      Clusters that reject writes because their disks are full, and the security exposure of a server started with
                      `insecure`. On a node, also Raft groups without a leader, a missing controller, and nodes in safe mode
              example: {status: ready}
        '503':
          description: '`not_ready`: `reasons` lists each problem'
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_ready, overloaded]
              example:
                type: urn:ottla:problem:not_ready
                title: Not ready
                status: 503
                detail: 'The server is not ready: see reasons.'
                code: not_ready
                retriable: true
                reasons: ['cluster c1: data group 3 has no reachable leader']
        default: {$ref: '#/components/responses/GenericError'}

  /:
    get:
      operationId: getHome
      tags: [Operating]
      x-stability: internal
      summary: Get a short summary of the server and its state
      responses:
        '200':
          description: HTML if the client accepts it, otherwise plain text
          content:
            text/plain: {schema: {type: string}}
            text/html: {schema: {type: string}}
        default: {$ref: '#/components/responses/GenericError'}

  /openapi.yaml:
    get:
      operationId: getOpenApi
      tags: [Operating]
      x-stability: stable
      summary: Get this document
      responses:
        '200':
          description: This document
          content:
            application/yaml: {schema: {type: string}}
        default: {$ref: '#/components/responses/GenericError'}

  /docs:
    get:
      operationId: getDocs
      tags: [Operating]
      x-stability: internal
      summary: Open the interactive API reference
      responses:
        '200':
          description: The page
          content:
            text/html: {schema: {type: string}}
        '304':
          description: 'Not modified: `If-None-Match` matches the current version'
        default: {$ref: '#/components/responses/GenericError'}

  /docs/{file}:
    get:
      operationId: getDocsFile
      tags: [Operating]
      x-stability: internal
      summary: Get this document as JSON, or a file of the API reference
      parameters:
        - name: file
          in: path
          required: true
          schema: {type: string, enum: [openapi.json, reference.css, reference.js, scalar.js, theme.css]}
          example: openapi.json
      responses:
        '200':
          description: The file
          content:
            application/json: {schema: {type: object, additionalProperties: true}}
            text/css: {schema: {type: string}}
            text/javascript: {schema: {type: string}}
        '304':
          description: 'Not modified: `If-None-Match` matches the current version of a script or style sheet'
        '404':
          description: '`route_not_found`: no such file'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [route_not_found]
        default: {$ref: '#/components/responses/GenericError'}

  /caller:
    get:
      operationId: getCaller
      tags: [Operating]
      x-stability: experimental
      summary: Get the authenticated principal and its permissions
      parameters:
        - {name: cluster, in: query, description: Restricts `may.produce` and `may.erase` to this cluster, schema: {type: string}}
        - {name: topic, in: query, description: Restricts `may.produce` and `may.erase` to this topic, schema: {type: string}}
      responses:
        '200':
          description: The principal
          content:
            application/json:
              schema:
                type: object
                required: [name, authentication, permissions, owner, may]
                properties:
                  name: {description: The name of the token or certificate; `anybody` if authentication is disabled, type: string}
                  owner: {$ref: '#/components/schemas/Owner'}
                  authentication:
                    description: |
                      - `none`: authentication is disabled, and all requests are allowed.
                      - `token`: a token issued by this server.
                      - `provider`: a token issued by the identity provider.
                      - `certificate`: a client certificate.
                    type: string
                    x-extensible-enum: [none, token, provider, certificate]
                  permissions:
                    description: 'The permissions: a role, grants such as `produce:orders-*`, or both. May be empty.'
                    type: array
                    items: {type: string}
                  may:
                    description: What the permissions allow on at least one resource, whether or not it exists
                    type: object
                    required: [administer, operate, describe_all, create_queue, create_webhook, register, produce, erase]
                    properties:
                      administer: {description: Manage tokens, type: boolean}
                      operate: {description: 'Manage clusters, topics and groups', type: boolean}
                      describe_all: {description: 'See all topics, groups and queues, so that no list omits any', type: boolean}
                      create_queue: {description: Create a queue, type: boolean}
                      create_webhook: {description: Create an outgoing webhook, type: boolean}
                      register: {description: Register a schema, type: boolean}
                      produce: {description: 'Publish, and create a schedule', type: boolean}
                      erase: {description: Erase the events of a key, type: boolean}
              example:
                name: web
                authentication: token
                permissions: ['produce:orders-*']
                owner: 'token:web'
                may: {administer: false, operate: false, describe_all: false, create_queue: false, create_webhook: false, register: false, produce: true, erase: false}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        default: {$ref: '#/components/responses/GenericError'}

  /audit:
    get:
      operationId: listAudit
      tags: [Operating]
      x-stability: experimental
      summary: List recent administrative changes, disclosures of secrets and denied requests
      description: |
        Returns audit log entries, without secrets. Each node keeps the latest 1000 entries per outcome in memory, and loses them on
        restart. In a multi-node deployment, the controller returns its own entries.

        Each step of a manifest has its own entry. Dry runs have none, and neither has a request that changes nothing. The operation
        `file.reload` records a changed token file or certificate. Entries that exceed the rate limits are counted in the field `omitted`,
        or end with the error `further_denials_omitted`. The same read of a webhook by the same client is logged once in five minutes.
      parameters:
        - name: outcome
          in: query
          description: Only the entries with this outcome
          schema: {$ref: '#/components/schemas/AuditOutcome'}
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/Cursor'
      responses:
        '200':
          description: The entries, newest first
          content:
            application/json:
              schema:
                type: object
                required: [node, since, entries, next_cursor]
                properties:
                  node: {description: The id of the node that recorded these entries, type: integer}
                  since: {description: When this node started recording, type: string, format: date-time}
                  entries:
                    type: array
                    items:
                      type: object
                      required: [time, outcome, operation, cluster, resource, fields, error, caller, credential, remote, protocol, method, path]
                      properties:
                        time: {type: string, format: date-time}
                        outcome: {$ref: '#/components/schemas/AuditOutcome'}
                        operation:
                          description: Such as `topic.create`, for both protocols. It is `request` for a request that was rejected outside of an operation.
                          type: string
                        cluster: {description: Empty if there is none or it was not determined, type: string}
                        resource: {description: 'The name of the topic, queue, token or other object; may be empty', type: string}
                        fields:
                          description: The values that took effect, each cut after 1000 characters. Secrets appear as `(hidden)`.
                          type: object
                          additionalProperties: {type: string}
                        error: {description: 'An error code, or for a Kafka `request` the name of its error; empty on success', type: string}
                        caller: {description: The name of the principal; `-` if unknown, type: string}
                        credential: {description: The id of a token or certificate, or the owner and expiry of a JWT; `-` if the principal is unknown, type: string}
                        remote: {description: The address of the client, type: string}
                        protocol: {description: '`file` if the server has found a changed file', type: string, x-extensible-enum: [http, kafka, file]}
                        method: {description: The HTTP method or the name of the Kafka API, type: string}
                        path: {description: The HTTP path; empty for Kafka, type: string}
                  next_cursor: {$ref: '#/components/schemas/NextCursor'}
        '400': {$ref: '#/components/responses/InvalidRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/GenericError'}

  /console:
    get:
      operationId: getConsole
      tags: [Operating]
      x-stability: internal
      summary: Open the web console
      description: |
        Browsers receive the same page at `/`. The page is served without authentication, and lets the user sign in if that is required.
        The query, in which an identity provider returns its response, is left to the page.
      responses:
        '200':
          description: The page
          content:
            text/html: {schema: {type: string}}
        '304':
          description: 'Not modified: `If-None-Match` matches the current version'
        default: {$ref: '#/components/responses/GenericError'}

  /console/{file}:
    get:
      operationId: getConsoleFile
      tags: [Operating]
      x-stability: internal
      summary: Get a static file of the console
      parameters:
        - name: file
          in: path
          required: true
          schema: {type: string}
          example: bundle.js
      responses:
        '200':
          description: The file
          content:
            image/svg+xml: {schema: {type: string}}
            text/css: {schema: {type: string}}
            text/html: {schema: {type: string}}
            text/javascript: {schema: {type: string}}
            text/plain: {schema: {type: string}}
        '304':
          description: 'Not modified: `If-None-Match` matches the current version'
        '404':
          description: '`route_not_found`: no such file'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [route_not_found]
        default: {$ref: '#/components/responses/GenericError'}

  /favicon.ico:
    get:
      operationId: getIcon
      tags: [Operating]
      x-stability: internal
      summary: Get the favicon
      responses:
        '200':
          description: The icon
          content:
            image/svg+xml: {schema: {type: string}}
        default: {$ref: '#/components/responses/GenericError'}

components:
  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      description: An access token; required if authentication is enabled
    basic:
      type: http
      scheme: basic
      description: Any user name, with the token as password

  parameters:
    Force:
      name: force
      in: query
      description: Proceed even if the plan has consequences that need force, such as the loss of unfinished jobs
      schema: {type: boolean, default: false}
      example: true
    DryRun:
      name: dry_run
      in: query
      x-stability: experimental
      description: Change nothing, and return the plan
      schema: {type: boolean, default: false}
    Confirm:
      name: confirm
      in: query
      x-stability: experimental
      description: The `confirmation` of a plan. It allows what that plan has shown, and no more.
      schema: {type: string}
    Raw:
      name: raw
      in: query
      description: 'Whether values that start with a schema id are returned as stored, instead of as JSON'
      schema: {type: boolean, default: false}
    ReadFilter:
      name: filter
      in: query
      description: Returns only the events that match. A consumer keeps the filter that it was created with.
      schema: {$ref: '#/components/schemas/FilterExpression'}
    AccessToken:
      name: access_token
      in: query
      description: |
        Replaces the `Authorization` header, which `EventSource` cannot set. Must be a JWT that has only `read` grants and expires within
        an hour.
      schema: {type: string}
    Limit:
      name: limit
      in: query
      description: The maximum number of items on the page
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    Cursor:
      name: cursor
      in: query
      description: The `next_cursor` of the previous page. The parameters that select the items must be unchanged.
      schema: {type: string}
    QueueName:
      name: name
      in: path
      required: true
      description: The name of the queue
      schema: {type: string}
      example: senders
    RegistryCluster:
      name: cluster
      in: path
      required: true
      description: The name of the cluster
      schema: {type: string}
      example: c1
    RegistrySubject:
      name: subject
      in: path
      required: true
      description: The name of the subject, percent-encoded
      schema: {type: string}
      example: greetings-value
    RegistryVersion:
      name: version
      in: path
      required: true
      description: A version number, or `latest`
      schema: {type: string}
      example: '1'
    RegistryId:
      name: id
      in: path
      required: true
      description: The id of the schema
      schema: {type: integer}
      example: 763723984
    RegistryNamespace:
      name: namespace
      in: path
      required: true
      description: The namespace of the topic, or `-` for any
      schema: {type: string}
      example: '-'
    RegistryName:
      name: name
      in: path
      required: true
      description: The name of the topic
      schema: {type: string}
      example: greetings
    RegistryDeleted:
      name: deleted
      in: query
      description: Include soft-deleted versions
      schema: {type: boolean, default: false}
    RegistryDeletedOnly:
      name: deletedOnly
      in: query
      description: List only what is soft-deleted
      schema: {type: boolean, default: false}
    RegistryLatestOnly:
      name: latestOnly
      in: query
      description: List only the latest version of each subject
      schema: {type: boolean, default: false}
    RegistryPermanent:
      name: permanent
      in: query
      description: Free the space of soft-deleted versions. Events with their ids may no longer be decoded
      schema: {type: boolean, default: false}
    RegistryForce:
      name: force
      in: query
      description: Begin an import although there are live versions
      schema: {type: boolean, default: false}
    RegistryDefaultToGlobal:
      name: defaultToGlobal
      in: query
      description: Return an inherited setting instead of an error
      schema: {type: boolean, default: false}
    RegistryFetchMaxId:
      name: fetchMaxId
      in: query
      description: Also return the highest id
      schema: {type: boolean, default: false}
    RegistryFormat:
      name: format
      in: query
      description: With `serialized`, Protobuf is returned as a descriptor in base64
      schema: {type: string}
    RegistryPrefix:
      name: subjectPrefix
      in: query
      description: List only the subjects with this prefix
      schema: {type: string}
    RegistryOffset:
      name: offset
      in: query
      description: The number of elements to skip
      schema: {type: integer, minimum: 0, maximum: 2147483647}
    RegistryLimit:
      name: limit
      in: query
      description: The maximum number of elements; -1 and 0 mean all
      schema: {type: integer, minimum: -1, maximum: 2147483647}
    IncomingWebhookName:
      name: name
      in: path
      required: true
      description: The name of the incoming webhook
      schema: {type: string}
      example: github
    ScheduleName:
      name: name
      in: path
      required: true
      description: The name of the schedule
      schema: {type: string}
      example: nightly
    WebhookName:
      name: name
      in: path
      required: true
      description: The name of the webhook
      schema: {type: string}
      example: shop
    Cluster:
      name: cluster
      in: query
      description: |
        Omit it for the cluster that had the request's topic first or, in other requests, for the default cluster. Lists then cover all
        clusters. No creation changes what its omission means. The error is `400 cluster_required` if the default cluster was deleted, or if
        the request would use another cluster's topic than a publish with the same name.

        A cluster keeps a topic's name after the topic's deletion; the last 1,000 are remembered. If the cluster itself is deleted, requests
        for its names get `404`, and each name passes to the next cluster that creates such a topic, except to a younger one that has had it
        before. A restored cluster takes no name from another. The default cluster is the first one created. These rules ignore clusters
        that the caller may not use.
      schema: {type: string}
    View:
      name: view
      in: query
      x-stability: experimental
      description: '`summary` returns totals instead of details, which is faster with thousands of entries'
      schema: {type: string, enum: [summary]}
    ClusterName:
      name: name
      in: path
      required: true
      description: The name of the cluster
      schema: {$ref: '#/components/schemas/ClusterName'}
      example: c1
    BrokerId:
      name: id
      in: path
      required: true
      description: The id of the broker within its cluster
      schema: {type: integer, minimum: 1, maximum: 9}
      example: 3
    ConsumerId:
      name: id
      in: path
      required: true
      description: The `consumer_id`
      schema: {type: integer, format: int64, minimum: 1}
      example: 2

  headers:
    Retry-After:
      description: Seconds to wait before retrying
      schema: {type: integer, minimum: 1}

  responses:
    Planned:
      description: The result of a dry run
      content:
        application/vnd.ottla.plan+json:
          schema: {$ref: '#/components/schemas/DryRunResult'}
    DataLossNotAllowed:
      description: '`data_loss_not_allowed`: the `plan` needs `force`, or exceeds the one that was confirmed. Nothing was changed.'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [data_loss_not_allowed]
    InvalidRequest:
      description: The request is invalid; see `field` and `detail`. For `cluster_required`, set `cluster` to one of the `candidates`.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [bad_request, body_incomplete, cluster_required, invalid_deflate, invalid_gzip, invalid_request, invalid_zstd]
          example:
            type: urn:ottla:problem:invalid_request
            title: Invalid request
            status: 400
            detail: '"name" is required.'
            code: invalid_request
            retriable: false
            field: name
    Unauthorized:
      description: The request lacks a valid token or client certificate
      headers:
        WWW-Authenticate:
          description: The supported authentication schemes
          schema: {type: string}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [unauthenticated]
    Forbidden:
      description: |
        - `forbidden`: the principal lacks the required permission, or its JWT grants none.
        - `forbidden_origin`: the request is cross-origin or from one of this server's webhooks, or `Host` does not match.
        - `internal_topic`: the operation is not allowed on an internal topic.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [forbidden, forbidden_origin, internal_topic]
    ClusterNotFound:
      description: '`cluster_not_found`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [cluster_not_found]
    BrokerNotFound:
      description: '`broker_not_found`, or `cluster_not_found`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [broker_not_found, cluster_not_found]
    TopicNotFound:
      description: '`topic_not_found`, or `cluster_not_found`. Only `POST /topic` creates topics.'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [cluster_not_found, topic_not_found]
    ConsumerNotFound:
      description: '`consumer_not_found`: the consumer was deleted, or was inactive for 7 days. Create a new consumer.'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [consumer_not_found]
    GroupNotFound:
      description: '`group_not_found`, or `cluster_not_found`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [cluster_not_found, group_not_found]
    RegistryNotFound:
      description: The object does not exist, a setting is inherited, or the soft deletion is repeated or missing
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [cluster_not_found, subject_not_found, schema_version_not_found, schema_not_found, schema_soft_deleted,
            schema_not_soft_deleted, setting_inherited, route_not_found]
    IncompatibleSchema:
      description: The schema violates the subject's compatibility level
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [incompatible_schema]
    RegistryUnprocessable:
      description: A schema or value is invalid, the version is in use, or the mode forbids the change
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [invalid_schema, invalid_request, schema_in_use, schema_change_not_allowed]
    TooManySchemas:
      description: The registry or the subject is full, or the token's quota is exceeded
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_schemas, rate_limited]
    IncomingWebhookNotFound:
      description: '`incoming_webhook_not_found`, or `topic_not_found`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [incoming_webhook_not_found, topic_not_found]
    ScheduleNotFound:
      description: '`schedule_not_found`, `topic_not_found` or `cluster_not_found`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [cluster_not_found, schedule_not_found, topic_not_found]
    ScheduledEventTooLarge:
      description: '`record_too_large`: the event exceeds 16 KiB, or the topic''s `max_record_bytes`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [record_too_large]
    ScheduledEventRejected:
      description: '`schema_violation`, or `key_required` for a compacted topic'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [key_required, schema_violation]
    TooManySchedules:
      description: '`too_many_schedules`'
      headers:
        Retry-After: {$ref: '#/components/headers/Retry-After'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_schedules]
    QueueNotFound:
      description: '`queue_not_found`, or `cluster_not_found`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [cluster_not_found, queue_not_found]
    QueueOrTopicNotFound:
      description: '`queue_not_found`, `topic_not_found` or `cluster_not_found`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [cluster_not_found, queue_not_found, topic_not_found]
    JobNotFound:
      description: '`job_not_found`, `queue_not_found` or `cluster_not_found`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [cluster_not_found, job_not_found, queue_not_found]
    JobConflict:
      description: '`job_not_waiting`: the job is in flight or has no attempts left. `transaction_open`: it may be behind an open transaction.'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [data_loss_not_allowed, job_not_waiting, transaction_open]
    TooManyJobChanges:
      description: '`too_many_queues`: changed, redriven or retrying jobs have reached their share of the `queue_state` limit'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_queues]
    QueueConflict:
      description: |
        `queue_exists`, or `group_protocol`: the name belongs to a consumer group or a webhook, which share a namespace with queues
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [group_protocol, queue_exists]
    UnusableTopicOrFilter:
      description: |
        `topic_compacted`: queues do not support compacted topics, because compaction could remove undelivered events.
        `invalid_filter`: the filter is malformed or unsupported; see `column`.
        `invalid_feature_level`: a setting requires `ottla feature upgrade`.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [topic_compacted, invalid_filter, invalid_feature_level]
    HoldRejected:
      description: '`invalid_feature_level`: `hold_ms` requires `ottla feature upgrade`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [invalid_feature_level]
    ResendRejected:
      description: '`invalid_filter`: a filter is invalid. `invalid_feature_level`: the request requires `ottla feature upgrade`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [invalid_filter, invalid_feature_level]
    TooManyQueues:
      description: '`too_many_queues`: the limit on queues, on their partitions or on the topics of one queue is reached'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_queues]
    BrokerFailed:
      description: '`broker_failed`: the broker cannot be started; see `detail`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [data_loss_not_allowed, broker_failed]
    NotAssigned:
      description: |
        - `filter_differs`: the session has expired, and members with another filter have joined the group.
        - `not_assigned`: the consumer has no subscription, or the partition is assigned to another member.
        - `group_protocol`: the group now uses a different protocol, given in `protocol`.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [filter_differs, group_protocol, not_assigned]
    TooManyPartitions:
      description: '`too_many_partitions`, or `too_many_groups` or `too_many_queues` if their readers have no memory for them'
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_groups, too_many_partitions, too_many_queues]
    TooManyProducers:
      description: |
        `too_many_producers`, `too_many_segments`, or `too_many_delayed` for events with `delay_ms`: the memory limit is reached.
        `too_many_ids` occurs only at feature level 1.
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_delayed, too_many_ids, too_many_producers, too_many_segments]
    TooManyConsumers:
      description: '`too_many_consumers`, or `too_many_groups`: the memory limit is reached'
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_consumers, too_many_groups]
    TooManyReaders:
      description: |
        - `too_many_consumers`, `too_many_groups`: the memory limit is reached.
        - `too_many_streams`: the stream limit of the server or of the client's IP address is reached.
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_consumers, too_many_groups, too_many_streams]
    ServerError:
      description: |
        - `cluster_damaged`: the cluster is offline; see `detail`.
        - `damaged_record`: no reachable replica has an intact copy of these events. Other offsets remain readable.
        - `internal_error`: an unexpected failure; see the server log.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [cluster_damaged, damaged_record, internal_error]
    Unavailable:
      description: |
        A temporary failure. A retry may succeed.

        - `no_leader`: a leader election is in progress, or too few brokers are running.
        - `node_call_failed`: a request to another node failed. `detail` names the node and the cause.
        - `not_ready`: the server or cluster is starting or stopping, a server is in safe mode, or this node cannot confirm its metadata. `detail` gives the cause.
        - `overloaded`: not enough memory is currently available for the request.
        - `coordinator_changed`: the group coordinator changed during the request.
        - `not_committed`: the commit timed out. The request may still take effect.
        - `bucket_unavailable`: the bucket cannot be reached, rejects the request, or lacks an object. `detail` gives the cause.
        - `revocation_incomplete`: at least half of the nodes have not stored the revocation of a token, and may still accept it.
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [bucket_unavailable, coordinator_changed, no_leader, node_call_failed, not_committed, not_ready, overloaded, revocation_incomplete]
    DiskFull:
      description: '`disk_full`: free disk space is below the reserve'
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [disk_full]
    GenericError:
      description: |
        Errors that any request can return:

        - 400 `bad_request`, `body_incomplete`, `invalid_request`: malformed HTTP, or an unknown field
        - 403 `forbidden_origin`: the request is cross-origin or from one of this server's webhooks, or `Host` does not match
        - 404 `route_not_found`: unknown path
        - 405 `method_not_allowed`: `allow` lists the allowed methods
        - 408 `request_timeout`: the request was not received in time
        - 413 `body_too_large`: the body exceeds the limit
        - 414 `uri_too_long`: send the fields in a JSON body instead
        - 415 `unsupported_media_type`, `unsupported_encoding`: the route does not support this `Content-Type` or `Content-Encoding`
        - 417 `bad_request`: `Expect` is not `100-continue`
        - 429 `rate_limited`: the token's quota is exceeded
        - 429 `too_many_connections`: the connection limit of the client's IP address or of its owner is reached
        - 431 `headers_too_large`: the URL and headers exceed 32 KiB, or there are more than 200 headers
        - 500 `internal_error`: an unexpected failure; see the server log
        - 501 `unsupported_transfer_encoding`: only `chunked` is supported
        - 503 `not_ready`, `overloaded`: the server is starting or stopping, or lacks memory for the request
        - 505 `http_version_not_supported`: only HTTP/1.1, HTTP/1.0 and, with TLS, HTTP/2 are supported
      headers:
        Retry-After: {$ref: '#/components/headers/Retry-After'}
        Allow:
          description: 'With `405`: the allowed methods'
          schema: {type: string}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes:
            - bad_request
            - body_incomplete
            - body_too_large
            - forbidden_origin
            - headers_too_large
            - http_version_not_supported
            - internal_error
            - invalid_deflate
            - invalid_gzip
            - invalid_request
            - invalid_zstd
            - method_not_allowed
            - not_ready
            - overloaded
            - rate_limited
            - request_timeout
            - route_not_found
            - too_many_connections
            - unsupported_encoding
            - unsupported_media_type
            - unsupported_transfer_encoding
            - uri_too_long

  schemas:
    NewToken:
      type: object
      required: [name]
      additionalProperties: false
      properties:
        name:
          type: string
          pattern: '^[A-Za-z0-9][A-Za-z0-9._@-]{0,99}$'
          description: The name of the principal
        role:
          type: [string, 'null']
          enum: [admin, operator, null]
          description: '`operator` allows everything except managing tokens. A token requires a role or at least one grant.'
        grants:
          type: [array, 'null']
          items: {type: string}
          description: Permissions, such as `consume:orders-*` or `read:orders?mine`
        lifetime_ms:
          type: [integer, 'null']
          format: int64
          minimum: 1000
          maximum: 315360000000
          description: 'Milliseconds until the token expires. Default: no expiry.'
        requests_per_second: {type: [integer, 'null'], format: int64, minimum: 1}
        received_bytes_per_second: {type: [integer, 'null'], format: int64, minimum: 1024}
        sent_bytes_per_second: {type: [integer, 'null'], format: int64, minimum: 1024}
        concurrent_requests: {type: [integer, 'null'], format: int64, minimum: 1}
    Restore:
      type: object
      required: [id, state, dry_run, started_at, progress, result, error]
      properties:
        id: {type: string, format: uuid}
        state: {type: string, x-extensible-enum: [running, succeeded, failed], description: 'Once it has succeeded, the cluster or the topics can be read and written'}
        dry_run: {type: boolean}
        started_at: {type: string, format: date-time}
        progress:
          type: [object, 'null']
          description: Null once it has ended
          required: [phase, done_bytes, total_bytes]
          properties:
            phase: {type: string, description: The current step}
            done_bytes: {type: integer, format: int64}
            total_bytes: {type: integer, format: int64, description: 'The size of the step, which may grow, or 0 if it has none'}
        result:
          type: [object, 'null']
          description: What it has restored, or would restore. A restore that has failed has a result if its cluster was created, but did not become ready.
          required: [cluster, restore_point, time]
          properties:
            cluster: {type: string}
            restore_point: {type: integer, format: int64, description: The number of the restore point}
            time: {type: string, format: date-time, description: The restore point has everything that was acknowledged before this time}
            undo_at: {type: string, format: date-time, description: The time to which another rewind undoes this one. Absent if there is none.}
            lost_events: {type: [integer, 'null'], format: int64, description: 'An upper bound on the acknowledged events that are missing. It counts `lost`, and the events of Kafka transactions that were open at the restore point. Null if it is unknown, as it is for an entire cluster. Anything that was acknowledged after `time` may then be lost.'}
            lost_jobs: {type: [integer, 'null'], format: int64, description: 'For topics: an upper bound on the unfinished jobs and dead letters that do not return to their queues, or null if it is unknown'}
            topics: {type: array, items: {type: string}}
            lost: {$ref: '#/components/schemas/LostEvents'}
            repeated_erasures: {type: integer, description: 'The number of erasures by key that the restore repeats, because its restore point has their events. Absent if there are none.'}
            groups: {type: integer, description: The number of consumer groups whose committed offsets were restored}
            restored_queues: {type: array, items: {type: string}, description: 'With `queues=continue`: the queues and webhooks whose progress was restored'}
            continued_queues: {type: array, items: {type: string}, description: 'With `queues=continue`: those for which the restore point has no progress. They deliver only the restored events that are not due yet.'}
            replayed_queues: {type: array, items: {type: string}, description: 'With `queues=replay`: the existing queues of the restored topics'}
            missing_queues: {type: array, items: {type: string}, description: 'Queues that existed at the time of the backup, but do not exist in the cluster. A restore of topics does not recreate them.'}
            scheduled_events: {type: integer, format: int64, description: 'The number of restored events that are not due yet, unless the progress of all queues was restored. In the other queues they have their original due times, even if they were cancelled or rescheduled. A dry run does not count them.'}
            plan: {description: 'For topics: what the restore leaves out', $ref: '#/components/schemas/Plan'}
        error:
          type: [object, 'null']
          description: |
            Why it has failed, with the fields of any other error. Common codes:

            - `backup_not_found`: the bucket has no such cluster or restore point.
            - `topic_not_found`: the restore point has no such topic or, without `at`, none has.
            - `cluster_exists`: the deployment already has this cluster, or a backup in the bucket reserves the name of the cluster to be created.
            - `topic_exists`: the cluster already has one of the topics.
            - `backup_running`: another server may still write this backup.
            - `backup_fenced`: another server has written the restore point, or has taken over the backup of the cluster to rewind.
            - `damaged_backup`: an object is missing or corrupt; `detail` names it.
            - `topic_compacted`: a topic is compacted, and queues consume a topic of its name.
            - `compression_unavailable`: the server cannot load the library for a codec that the backup uses.
            - `disk_full`: the restored data does not fit on a disk.
            - `invalid_feature_level`: the backup was written at a higher feature level than that of this deployment.
            - `restore_failed`: `detail` gives the cause, such as a restart of the server.
          x-codes: [backup_fenced, backup_not_found, backup_running, bucket_unavailable, cluster_exists, compression_unavailable, damaged_backup, disk_full, invalid_feature_level, restore_failed, topic_compacted, topic_exists, topic_not_found]
          required: [status, code, detail, retriable]
          properties:
            type: {type: string}
            title: {type: string}
            status: {type: integer}
            code: {type: string}
            detail: {type: string}
            retriable: {type: boolean}
            field: {type: string}
    Erasure:
      type: object
      additionalProperties: false
      required: [id, topic, state, requested_at, completed_at, key_count, erased_events, cancelled_jobs, remaining_offsets, waiting]
      properties:
        id: {type: string}
        topic: {$ref: '#/components/schemas/TopicName'}
        state:
          description: |
            Once it is `completed`, no read returns the events. It ends as `partial` instead if events remain whose keys are encoded unlike
            all requested keys, or are those keys as Avro strings. It is `running` again while a restored cluster repeats it.
          type: string
          x-extensible-enum: [running, completed, partial]
        requested_at: {type: string, format: date-time}
        completed_at: {description: The erasure deadline counts from this time. Null while it is running, type: [string, 'null'], format: date-time}
        key_count: {description: The number of distinct keys, type: integer}
        erased_events: {description: 'The number of events that it has removed so far, without those of aborted transactions', type: integer, format: int64}
        unmatched_keys:
          description: The keys that had no event, as their positions in `keys` followed by `keys_base64`, from 0. Absent while it is running, and if a restart or a change of leader has made this unknown.
          type: array
          items: {type: integer}
        cancelled_jobs: {description: The number of unfinished jobs and dead letters that the request has cancelled, type: integer, format: int64}
        remaining_offsets: {description: The number of offsets that it has yet to examine. Null if a leader does not respond, type: [integer, 'null'], format: int64}
        waiting:
          description: Partitions that make no progress at present. They continue by themselves once the reason is gone.
          type: array
          maxItems: 10
          items:
            type: object
            additionalProperties: false
            required: [partition, reason]
            properties:
              partition: {type: integer}
              reason:
                type: string
                x-extensible-enum: [open_transaction, bucket_unavailable, disk_full, corrupt_batch, too_many_segments, interrupted, no_leader]
    LostEvents:
      x-stability: experimental
      description: The offsets whose events were given up with `accept_loss`, and those that a restored topic is known to have had after its restore point. Absent if there are none.
      type: array
      items:
        type: object
        required: [topic, partition, first_offset, last_offset]
        properties:
          topic: {type: string}
          partition: {type: integer}
          first_offset: {type: integer, format: int64}
          last_offset: {type: integer, format: int64, description: Inclusive}
    BackupListing:
      type: object
      required: [bucket, clusters, error]
      properties:
        bucket: {type: string}
        deleted_topics:
          x-stability: experimental
          description: |
            The topics of this deployment's clusters that were deleted after their oldest restore point, and have not been
            restored completely under their name, newest first; absent if there are none. A topic that no restore point has is listed, but cannot be restored.
          type: array
          items:
            type: object
            required: [cluster, name, topic_id, deleted_at, recreated]
            properties:
              cluster: {type: string}
              name: {type: string}
              topic_id: {type: string, format: uuid}
              deleted_at: {type: string, format: date-time}
              recreated: {type: boolean, description: Whether another topic has the name now}
        error: {type: [string, 'null'], description: 'Why the bucket could not be read, in which case the list is incomplete'}
        clusters:
          type: array
          items:
            type: object
            required: [name, id, state, oldest_restore_point, newest_restore_point, lag_ms, error, damage, checked_at, erasure_warning]
            properties:
              name: {type: string}
              id: {type: string, format: uuid}
              state:
                description: |
                  The first six states apply to the clusters of this deployment. A `detached` cluster runs elsewhere or was lost,
                  a `standalone` backup is a one-off backup or a copy, and an `incomplete` one has no restore point.
                  The state is `unknown` while this node does not hear from the metadata leader.
                  An `unsupported` one has the format of an older or newer build. The newest restore point of a `damaged` one lacks objects.
                type: string
                x-extensible-enum: [starting, active, failing, fenced, unknown, drill, detached, deleted, standalone, incomplete, damaged, unsupported]
              oldest_restore_point: {type: [string, 'null'], format: date-time}
              newest_restore_point: {type: [string, 'null'], format: date-time}
              lag_ms: {type: [integer, 'null'], format: int64, description: The age of the oldest change that no restore point has}
              error: {type: [string, 'null']}
              checked_at: {x-stability: experimental, type: [string, 'null'], format: date-time, description: When this deployment last completed a scrub of the backup}
              erasure_warning:
                type: [string, 'null']
                x-stability: experimental
                description: Why the backup keeps deleted events beyond their deadline, and the remedy. Always null outside the server's bucket.
              damage:
                x-stability: experimental
                description: |
                  Up to 1,000 objects that this deployment knows to be damaged. Those that held the only copy of events name their offsets.
                  Null if it does not write the backup, and so has not looked. The cluster's `backup.damaged_objects` counts all of them.
                maxItems: 1000
                type: [array, 'null']
                items:
                  type: object
                  required: [object, topic, partition, first_offset, last_offset, reason]
                  properties:
                    object: {type: string, description: The key within the directory of the cluster}
                    topic: {type: [string, 'null']}
                    partition: {type: [integer, 'null']}
                    first_offset: {type: [integer, 'null'], format: int64}
                    last_offset: {type: [integer, 'null'], format: int64, description: Inclusive}
                    reason: {type: string, x-extensible-enum: [missing, truncated, corrupt, unreadable]}
    AuditOutcome:
      description: |
        - `changed`: administrative state was changed.
        - `revealed`: a secret was sent to the caller, or to an address that it chose.
        - `failed`: an operation was rejected, or was not confirmed and may still take effect.
        - `denied`: a request that failed authentication or authorization.
      type: string
      x-extensible-enum: [changed, revealed, failed, denied]
    Token:
      type: object
      required: [name, id, role, grants, created_at, expires_at]
      properties:
        name: {type: string}
        id: {type: string, description: The non-secret part of the token}
        token: {type: string, description: The secret; returned only when the token is created}
        role: {type: [string, 'null']}
        grants: {type: array, items: {type: string}}
        requests_per_second: {type: [integer, 'null'], format: int64}
        received_bytes_per_second: {type: [integer, 'null'], format: int64}
        sent_bytes_per_second: {type: [integer, 'null'], format: int64}
        concurrent_requests: {type: [integer, 'null'], format: int64}
        created_at: {type: string, format: date-time}
        expires_at: {type: [string, 'null'], format: date-time}
    Problem:
      description: An error response (RFC 9457 problem details)
      type: object
      required: [type, title, status, detail, code, retriable]
      properties:
        type: {type: string, examples: ['urn:ottla:problem:topic_not_found']}
        title: {type: string}
        status: {type: integer}
        detail: {description: 'A human-readable message, which may change between versions', type: string}
        code: {description: 'A stable, machine-readable error code', type: string}
        retriable: {description: Whether the same request may succeed later, type: boolean}
        may_be_appended: {$ref: '#/components/schemas/MayBeAppended'}
        error_code: {description: Confluent's code for an error of the schema registry, type: integer}
        message: {description: 'A copy of `detail`, for clients of the schema registry', type: string}
        field: {description: The field that caused the error, type: string}
        index: {description: The zero-based index of the element that caused the error, type: integer}
        id: {description: The id of the event that caused the error, type: string}
        line: {description: The one-based number of the line that caused the error, type: integer}
        pointer: {description: The JSON Pointer to the part of a value that violates its schema, type: string}
        column: {description: The one-based column of the error in a filter, type: integer}
        partition: {description: The affected partition, type: integer}
        start_offset: {description: The offset of the oldest event of the partition, type: integer, format: int64}
        end_offset: {description: The offset of the next event to be appended to the partition, type: integer, format: int64}
        last_stable_offset: {$ref: '#/components/schemas/LastStableOffset'}
        protocol: {description: The protocol of the group's members, type: string}
        candidates: {description: The possible values for `cluster`, type: array, items: {type: string}}
        allow: {description: The methods allowed for the path, type: array, items: {type: string}}
        isolated: {description: This node is isolated. The request had no effect and can be sent to another node, type: boolean}
        reasons: {description: One message per failed readiness check, type: array, items: {type: string}}
        retry_after_seconds: {description: Seconds to wait before retrying, type: integer}
        cluster: {description: 'For a partly committed list: the cluster that served the request', type: string}
        topic: {description: For a partly committed list, type: string}
        committed: {description: 'For a partly committed list: `false`', type: boolean}
        id_window_ms: {$ref: '#/components/schemas/IdWindow'}
        events: {$ref: '#/components/schemas/EventResults'}
        count: {description: 'With `partitions`: the number of committed events', type: integer, format: int64}
        skipped_count: {description: 'With `on_error=skip`: the number of invalid events', type: integer}
        first_skipped: {$ref: '#/components/schemas/SkippedEvent'}
        repeated_count: {description: 'With `partitions` and ids: the number of duplicates', type: integer, format: int64}
        partitions: {$ref: '#/components/schemas/PartitionResults'}
        plan: {x-stability: experimental, description: 'With `data_loss_not_allowed`: what the request would do now', $ref: '#/components/schemas/Plan'}

    MayBeAppended:
      description: |
        Present for every failed publish. `false`: this request appends nothing. `true`: events may have been appended, or may still be.
        Treat an error without this field, such as a gateway's, as `true`.
      type: boolean

    ClusterName: {type: string, pattern: '^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$'}
    ProducerUuid:
      description: |
        A random UUID (version 4) that identifies a producer without a registration. Requires `sequence`. Choose a new one whenever the
        sequence starts again. A partition retains at least the producer's last 16 sequences, for 24 hours after its last write there, or
        at least three minutes under memory pressure. A later retry is appended again.
      type: string
    TopicName:
      description: Must not be `.` or `..`. `__consumer_offsets` is read-only, and the names of Kafka's other internal topics are reserved.
      type: string
      pattern: '^[A-Za-z0-9._-]{1,249}$'
    Label: {type: string, minLength: 1, maxLength: 249}
    StartFrom:
      description: '`earliest`, `latest`, milliseconds since the Unix epoch, a date, or a time with a zone such as `2026-01-31T12:00:00Z`'
      type: string
      x-also-accepts: [integer]
      pattern: '^(earliest|latest|[0-9]{1,18}|[0-9]{4}-[0-9]{2}-[0-9]{2}([Tt ][0-9:.,]+([Zz]|[+ -][0-9:]{2,5}))?)$'
      examples: [earliest, latest, '1797613193783', '2026-01-31', '2026-01-31T12:00:00Z']

    Time:
      description: Milliseconds since the Unix epoch, a date, or a time with a zone such as `2026-01-31T12:00:00Z`
      type: string
      pattern: '^([0-9]{1,18}|[0-9]{4}-[0-9]{2}-[0-9]{2}([Tt ][0-9:.,]+([Zz]|[+ -][0-9:]{2,5}))?)$'
      examples: ['1797613193783', '2026-01-31', '2026-01-31T12:00:00Z']

    NewCluster:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {$ref: '#/components/schemas/ClusterName'}
        num_brokers:
          description: |
            With three or more brokers, each partition has three replicas and tolerates the loss of one broker. A single node supports up to
            9 brokers. In a multi-node deployment, the number must be a multiple of three, and limits how many nodes the cluster can use.
            Default: 3, or two brokers per node with more than three nodes.
          type: integer
          minimum: 1
          maximum: 99
        partitions:
          description: 'The default partition count for new topics. Default: 3.'
          type: integer
          minimum: 1
          maximum: 1000
        retention_policies:
          description: 'The default retention time for new topics, in hours. Fractions are allowed; -1 means unlimited. Default: 168.'
          type: number
          minimum: -1
          maximum: 1000000
        retention_hours: {description: Alias of `retention_policies`, type: number, minimum: -1, maximum: 1000000}
        retention_ms:
          description: Alternative to `retention_hours`, in milliseconds
          type: integer
          format: int64
          minimum: -1
          maximum: 3600000000000
        log_directory:
          description: 'A path relative to the data directory, with 1 to 4 components separated by `/`. Default: the cluster name.'
          type: string
        kafka_port: {$ref: '#/components/schemas/KafkaPort'}

    ClusterChange:
      type: object
      additionalProperties: false
      properties:
        num_brokers:
          x-stability: experimental
          description: |
            A multiple of the current broker count. Each cell (a set of three brokers that replicate each other) is split, so that the
            cluster can use more nodes. This cannot be undone.
          type: integer
          minimum: 1
          maximum: 99
        kafka_port: {$ref: '#/components/schemas/KafkaPort'}

    KafkaPort:
      description: |
        The Kafka port of broker 1; the other brokers use consecutive ports. 0 selects free ports, and `null` disables the Kafka listeners.
        If omitted, the default cluster uses the server's default ports unless they are taken, and any other cluster has no Kafka listeners.
      type: [integer, 'null']
      minimum: 0
      maximum: 65535

    Clusters:
      type: object
      required: [clusters, next_cursor]
      properties:
        clusters: {type: array, items: {$ref: '#/components/schemas/Cluster'}}
        offline:
          x-stability: experimental
          description: Clusters that exist on disk but are offline; omitted if there are none. Every page has all of them.
          type: array
          items:
            type: object
            required: [log_directory, state, reason]
            properties:
              log_directory: {type: string}
              name: {description: Omitted if unknown, type: string}
              state:
                description: |
                  `deleting`: a deletion failed partway and should be retried. `unlisted`: the directory is not registered in this
                  deployment, and may be a backup.
                type: string
                x-extensible-enum: [damaged, deleting, unlisted]
              reason: {type: string}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}

    HealthProblem:
      type: object
      x-stability: experimental
      required: [code, severity, resource, summary, since, remedy, commands]
      properties:
        code:
          type: string
          x-extensible-enum:
            - not_checked
            - no_controller
            - node_not_ready
            - cannot_verify_tokens
            - cluster_offline
            - cluster_unavailable
            - publishing_rejected
            - replica_stalled
            - ids_damaged
            - node_unreachable
            - node_degraded
            - insecure
            - feature_level_low
            - broker_down
            - disk_full
            - disk_low
            - holding_events
            - replica_lagging
            - limit_near
            - backup_failing
            - backup_damaged
            - backup_lagging
            - erasure_overdue
            - erasure_waiting
            - backup_erasure_overdue
            - no_topic
            - losing_events
            - suspended
            - endpoint_down
            - stalled
            - unreadable
            - failing
            - schedule_failing
            - group_blocked
            - no_workers
            - blocked
            - throttled
            - dead_letters
            - rejecting_requests
            - group_lagging
            - open_transaction
            - group_without_consumers
            - retrying
            - paused
        severity: {type: string, x-extensible-enum: [error, warning, info]}
        resource:
          type: object
          required: [type, cluster, name]
          properties:
            type: {type: string, x-extensible-enum: [deployment, node, cluster, backup, topic, group, queue, webhook, incoming_webhook, schedule]}
            cluster: {description: Null for the deployment and its nodes, type: [string, 'null']}
            name: {description: 'The id of a node, the cluster name for a backup, and empty for the deployment', type: string}
        summary: {description: A sentence that names the resource and says what is wrong, type: string}
        since:
          description: |
            The recorded start, such as when a disk fell below its reserve, or when a failing queue last accepted a job. Null if the
            server has no such record.
          type: [string, 'null']
          format: date-time
        remedy: {description: What to do about it, type: string}
        commands:
          description: Command lines that show the cause and then cure it. None deletes anything.
          type: array
          items: {type: string}
    DiskUsage:
      description: A data directory. Sizes count every replica in it.
      type: object
      x-stability: experimental
      required:
        - node
        - directory
        - total_bytes
        - free_bytes
        - reserve_bytes
        - event_bytes
        - journal_bytes
        - checkpoint_bytes
        - other_bytes
        - largest_topics
      properties:
        node: {type: integer}
        directory: {type: string}
        total_bytes: {description: The size of its disk, type: integer, format: int64}
        free_bytes: {description: The free space of its disk, type: integer, format: int64}
        reserve_bytes: {description: The free space below which new events are rejected, type: integer, format: int64}
        event_bytes: {description: The local segments and id logs of all topics, type: integer, format: int64}
        journal_bytes: {description: The Raft journals, type: integer, format: int64}
        checkpoint_bytes: {description: The checkpoints, type: integer, format: int64}
        other_bytes: {description: 'Catalogs, key indexes, caches, ballast and quarantined directories', type: integer, format: int64}
        largest_topics:
          description: The largest topics of the running brokers, in that order
          type: array
          maxItems: 20
          items:
            type: object
            required: [cluster, name, size_bytes, can_delete_events]
            properties:
              cluster: {type: string}
              name: {type: string}
              size_bytes: {type: integer, format: int64}
              can_delete_events: {description: 'False if the topic is internal, or is only compacted', type: boolean}
    Cluster:
      type: object
      required:
        - cluster_id
        - name
        - num_brokers
        - replication_factor
        - tolerated_failures
        - durability
        - log_directory
        - partitions
        - retention_ms
        - brokers
        - kafka_address
        - kafka_error
        - created_at
      properties:
        cluster_id: {type: string, format: uuid}
        name: {type: string}
        num_brokers: {type: integer}
        replication_factor: {description: The number of replicas of each partition, type: integer}
        tolerated_failures: {description: The number of broker failures that the cluster tolerates; see `durability`, type: integer}
        durability:
          description: A human-readable description of the failures that the cluster survives. Brokers that share a disk fail together.
          type: string
          examples: ['survives a process crash, but not the loss of the disk']
        backup:
          description: The state of the continuous backup; absent if there is none. `GET /backup` has the details.
          type: object
          required: [state, newest_restore_point, lag_ms, damaged_objects, checked_at, has_error]
          properties:
            state: {type: string, x-extensible-enum: [starting, active, failing, fenced, unknown]}
            newest_restore_point: {type: [string, 'null'], format: date-time}
            lag_ms: {type: integer, format: int64, description: The age of the oldest change that no restore point has}
            damaged_objects: {x-stability: experimental, type: integer, description: The number of objects that were found missing or corrupt}
            checked_at: {x-stability: experimental, type: [string, 'null'], format: date-time, description: When the last complete scrub of the backup ended}
            has_error: {type: boolean, description: Whether `GET /backup` reports an error for this cluster}
        log_directory: {type: string}
        partitions: {description: The default partition count for new topics, type: integer}
        retention_ms: {description: 'The default retention time for topics, in milliseconds; -1 means unlimited', type: integer, format: int64}
        brokers: {type: array, items: {$ref: '#/components/schemas/Broker'}}
        kafka_address: {description: 'The Kafka bootstrap address, such as `127.0.0.1:9092`, if a port is open', type: [string, 'null']}
        kafka_error: {x-stability: experimental, description: 'Why a Kafka port cannot be opened, such as `port 9092 is in use`', type: [string, 'null']}
        is_default: {description: Whether a request without `cluster` refers to this cluster, type: boolean}
        created_at: {type: string, format: date-time}
        quarantined:
          x-stability: experimental
          description: |
            Directories that were found at a broker's path but are not its current directory. The newest three of each broker are never
            deleted automatically. The others go after seven days, or sooner if they fill a quarter of the disk.
            Returned only when describing a single cluster. Covers all reachable nodes, with at most 300 directories for each.
          type: array
          items:
            type: object
            required: [node, path, since, size_bytes, reason]
            properties:
              node: {description: The node that has the directory, type: integer}
              path: {type: string}
              since: {type: string, format: date-time}
              size_bytes: {type: integer, format: int64}
              reason: {type: string, examples: [no-identity, older-copy, replaced, other-cluster, other-broker, group-2]}
        topics:
          description: Returned only when describing a single cluster
          type: array
          items:
            type: object
            required: [name, partition_details]
            properties:
              name: {type: string}
              partition_details: {type: array, items: {$ref: '#/components/schemas/Partition'}}

    Broker:
      type: object
      required: [id, host, port, state, directory]
      properties:
        id: {type: integer}
        host: {type: string}
        port: {type: integer}
        kafka_port: {description: 'The port advertised to Kafka clients, if the listener is open', type: integer}
        state: {$ref: '#/components/schemas/BrokerState'}
        directory: {type: string}
        reason: {description: 'Why the broker failed, or what it is waiting for', type: string}

    BrokerState:
      description: |
        - `running`: the broker is participating in the cluster.
        - `stopped`: an operator stopped it.
        - `waiting`: it starts as soon as the resource named in `reason` is available.
        - `failed`: see `reason`.
        - `unreachable`: its node is not responding.
      type: string
      x-extensible-enum: [running, stopped, waiting, failed, unreachable]

    Features:
      type: object
      required: [level, available_level, nodes]
      properties:
        level: {description: The current feature level; -1 until a new multi-node deployment has chosen one, type: integer}
        available_level: {description: The highest level that all nodes are known to support, type: integer}
        nodes:
          type: array
          items:
            type: object
            required: [id, version, max_level]
            properties:
              id: {description: The node id, type: integer}
              version: {description: The node's version of Ottla; null while it is unreachable, type: [string, 'null']}
              max_level: {description: The highest level that the node supports; null while it is unreachable, type: [integer, 'null']}

    LostCell:
      type: object
      additionalProperties: false
      required: [cluster, brokers, lost_brokers, groups, node, obstacle]
      properties:
        cluster: {type: string, description: The name of the cluster}
        brokers: {type: array, items: {type: integer}, description: The brokers of the cell}
        lost_brokers: {type: array, items: {type: integer}, description: Those whose directories are never used again}
        groups: {type: array, items: {$ref: '#/components/schemas/SurvivingReplica'}, description: The Raft groups that continue from one replica}
        node: {type: [integer, 'null'], description: The node on which one lost broker restarts. Null if there is an obstacle.}
        obstacle: {type: [string, 'null'], description: 'Why the cell is not recovered, and the remedy'}
    SurvivingReplica:
      type: object
      additionalProperties: false
      required: [group, broker, last_entry_at, last_contact_at]
      properties:
        group: {type: integer, description: The Raft group. Group 0 is the metadata group.}
        broker: {type: integer, description: The broker whose replica is kept}
        last_entry_at:
          type: [string, 'null']
          format: date-time
          description: When a leader wrote the last entry that the replica has. How much was acknowledged later is unknown. Null if the time is unknown too.
        last_contact_at:
          type: [string, 'null']
          format: date-time
          description: When the replica last heard from a leader, or was one. It may have lagged even then. Null if it has restarted since.
    Nodes:
      type: object
      required: [nodes, moves, waiting]
      properties:
        nodes:
          type: array
          items:
            type: object
            required: [id, url, version, state, controller, self, voter, voter_in_sync, draining, zone, brokers, unused]
            properties:
              id: {description: The node id, type: integer}
              url: {description: The node's client URL; empty while the node is unreachable, type: string}
              version: {description: The node's version of Ottla; empty while the node is unreachable, type: string}
              state: {type: string, x-extensible-enum: [up, unreachable]}
              controller: {description: Whether this node is the controller, type: boolean}
              self: {description: Whether this node served the request, type: boolean}
              voter: {description: Whether this node is one of the three voters of the controller quorum or is handing one over, type: boolean}
              voter_in_sync: {description: Whether this node runs a voter that has been level with the controller in the last ten seconds, type: boolean}
              draining: {type: boolean}
              zone: {type: string}
              brokers:
                type: array
                items:
                  type: object
                  required: [cluster, id, size_bytes, in_sync]
                  properties:
                    cluster: {type: string}
                    id: {type: integer}
                    size_bytes: {type: integer, format: int64}
                    in_sync: {description: Whether the broker is running and all its replicas are in sync, type: boolean}
              unused:
                x-stability: experimental
                description: Why the node will have no brokers unless an operator acts; otherwise `null`
                type: [object, 'null']
                required: [detail, command]
                properties:
                  detail: {type: string}
                  command: {description: 'The command that puts the node to work, if there is one', type: [string, 'null']}
        moves:
          x-stability: experimental
          type: array
          items:
            type: object
            required: [cluster, broker, from, to, step, percent]
            properties:
              cluster: {description: '`null` for a voter of the controller quorum', type: [string, 'null']}
              broker: {description: '`null` for a voter of the controller quorum', type: [integer, 'null']}
              from: {type: integer}
              to: {type: integer}
              step:
                description: |
                  The reassignment phase. The broker keeps running during `copying`, and is stopped during the final `handover`.
                  During `rebuilding`, a lost or failed broker is copied from the other replicas. A voter is always in `handover`, at 0 percent.
                type: string
                x-extensible-enum: [copying, handover, rebuilding]
              percent: {type: integer}
        waiting:
          x-stability: experimental
          description: The brokers and voters that should leave their node but cannot be moved now; at most 1,000
          type: array
          items:
            type: object
            required: [node, cluster, broker, reason, detail]
            properties:
              node: {type: integer}
              cluster: {description: '`null` for a voter of the controller quorum', type: [string, 'null']}
              broker: {description: '`null` for a voter of the controller quorum', type: [integer, 'null']}
              reason:
                type: string
                x-extensible-enum: [queued, backing_off, no_disk_space, no_memory, node_stale, node_unreachable, broker_not_in_sync, peer_not_in_sync,
                  no_target, split_in_progress, no_controller]
              detail: {description: The cause and its remedy, type: string}

    BrokerChange:
      type: object
      required: [id, state]
      properties:
        id: {type: integer}
        state: {$ref: '#/components/schemas/BrokerState'}

    ClusterCheck:
      type: object
      required: [cluster, equal, complete, partitions, next_cursor]
      properties:
        cluster: {type: string}
        equal: {description: Whether the compared data is intact and identical on all replicas, type: boolean}
        complete: {description: Whether every replica of every partition was checked, type: boolean}
        groups:
          description: >-
            The comparison of each data group's producers, event ids, consumer groups, queues and transactions. Present if the request has
            neither `topic` nor `cursor`. It waits up to five seconds per group, regardless of `timeout_ms`.
          type: array
          items:
            type: object
            required: [raft_group, brokers, missing, differing]
            properties:
              raft_group: {type: integer}
              brokers: {description: The brokers whose replicas were compared, type: array, items: {type: integer}}
              missing: {description: The brokers whose replica could not be checked, type: array, items: {type: integer}}
              differing: {description: The brokers whose state differs from the majority, type: array, items: {type: integer}}
        partitions:
          description: >-
            Each result includes the partition's stored event ids. The idempotency keys of a data group are listed as a partition of
            `__idempotency_keys`.
          type: array
          items:
            type: object
            required:
              - topic
              - partition
              - brokers
              - missing
              - start_offset
              - end_offset
              - compared_offsets
              - compared_bytes
              - equal
              - differing
              - damaged
            properties:
              topic: {type: string}
              partition: {type: integer}
              brokers: {description: The brokers whose replicas were compared, type: array, items: {type: integer}}
              missing: {description: The brokers whose replica could not be checked, type: array, items: {type: integer}}
              start_offset: {type: integer, format: int64}
              end_offset: {description: 'The end of the range common to all replicas, exclusive', type: integer, format: int64}
              compared_offsets: {type: integer, format: int64}
              compared_bytes: {type: integer, format: int64}
              equal: {type: boolean}
              differing: {description: The brokers whose data differs from the majority, type: array, items: {type: integer}}
              damaged:
                description: Byte ranges that are not intact record batches
                type: array
                items:
                  type: object
                  required: [broker, file, position_bytes, length_bytes, first_offset, last_offset]
                  properties:
                    broker: {type: integer}
                    file: {description: The path within the broker's directory, type: string}
                    position_bytes: {type: integer, format: int64}
                    length_bytes: {type: integer, format: int64}
                    first_offset: {type: integer, format: int64}
                    last_offset: {description: 'Inclusive; below `first_offset` if no offset is affected', type: integer, format: int64}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}

    NewTopic:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {$ref: '#/components/schemas/TopicName'}
        cluster: {description: Omit it for the default cluster, type: string}
        partitions: {description: "Default: the cluster's `partitions` setting", type: integer, minimum: 1, maximum: 1000}
        retention_hours:
          description: |
            The retention time in hours, measured from the append. Fractions are allowed; -1 means unlimited. Default: the cluster's
            setting.
          type: number
          minimum: -1
          maximum: 1000000
        retention_ms:
          description: Alternative to `retention_hours`, in milliseconds
          type: integer
          format: int64
          minimum: -1
          maximum: 3600000000000
        retention_bytes:
          description: 'The retention size per partition, in bytes. Default: -1, which means unlimited.'
          type: integer
          format: int64
          minimum: -1
        segment_bytes:
          description: 'The size in bytes at which a new segment file is started. Default: 134217728.'
          type: integer
          minimum: 1024
          maximum: 1073741824
        compression: {description: 'Default: `gzip`', $ref: '#/components/schemas/Compression'}
        cleanup_policy:
          description: |
            `delete` removes events that exceed the retention time or size. `compact` retains the latest event of each key. `compact,delete`
            does both, and `none` retains all events. Default: `delete`.
          type: string
          enum: [delete, compact, 'compact,delete', 'delete,compact', none]
        max_record_bytes:
          description: |
            Maximum combined size of an event's key, value and headers, in bytes. It is the setting `max.message.bytes`, which limits
            each compressed batch of a Kafka client. Default: 1048576.
          type: integer
          minimum: 1
          maximum: 3145728
        timestamp_type: {$ref: '#/components/schemas/TimestampType'}
        schema_validation: {$ref: '#/components/schemas/SchemaValidation'}
        min_id_window_ms: {$ref: '#/components/schemas/MinIdWindow'}
        replication_factor: {$ref: '#/components/schemas/DeclaredReplicationFactor'}
        configs: {$ref: '#/components/schemas/TopicConfigChanges'}

    TopicChange:
      type: object
      additionalProperties: false
      properties:
        cluster: {description: Omit it for the cluster that had the topic first, type: string}
        partitions:
          description: 'The new partition count, which cannot be lower than the current one'
          type: integer
          minimum: 1
          maximum: 1000
        retention_hours: {description: The retention time in hours; -1 means unlimited, type: number, minimum: -1, maximum: 1000000}
        retention_ms:
          description: Alternative to `retention_hours`, in milliseconds
          type: integer
          format: int64
          minimum: -1
          maximum: 3600000000000
        retention_bytes:
          description: 'The retention size per partition, in bytes; -1 means unlimited'
          type: integer
          format: int64
          minimum: -1
        segment_bytes:
          description: The size in bytes at which a new segment file is started
          type: integer
          minimum: 1024
          maximum: 1073741824
        compression: {$ref: '#/components/schemas/Compression'}
        cleanup_policy:
          description: See `NewTopic`. Compaction can be both enabled and disabled.
          type: string
          enum: [delete, compact, 'compact,delete', 'delete,compact', none]
        max_record_bytes:
          description: See `NewTopic`
          type: integer
          minimum: 1
          maximum: 3145728
        timestamp_type: {$ref: '#/components/schemas/TimestampType'}
        schema_validation: {$ref: '#/components/schemas/SchemaValidation'}
        min_id_window_ms: {$ref: '#/components/schemas/MinIdWindow'}
        replication_factor: {$ref: '#/components/schemas/DeclaredReplicationFactor'}
        configs: {$ref: '#/components/schemas/TopicConfigChanges'}
        force: {description: 'Proceed even if the change deletes jobs or what an active group has not read, or splits keys. Default: `false`.', type: boolean}
        dry_run: {x-stability: experimental, $ref: '#/components/schemas/DryRun'}
        confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}

    DryRun:
      description: 'Change nothing, and return the plan. Default: `false`.'
      type: boolean

    Confirm:
      description: The `confirmation` of a plan. It allows what that plan has shown, and no more.
      type: string

    DryRunResult:
      x-stability: experimental
      type: object
      required: [plan]
      properties:
        plan: {$ref: '#/components/schemas/Plan'}
        partitions:
          description: Only for the reset of a group, what it does in each partition
          type: array
          items:
            type: object
            required: [partition, committed, from, to, start_offset, end_offset]
            properties:
              partition: {type: integer}
              committed: {description: The committed offset; null if there is none, type: [integer, 'null'], format: int64}
              from: {description: The offset at which the group would continue without the reset, type: integer, format: int64}
              to: {description: The offset at which it would continue after the reset, type: integer, format: int64}
              start_offset: {type: integer, format: int64}
              end_offset: {type: integer, format: int64}

    Plan:
      x-stability: experimental
      description: What a request would do. For a request with pages, it covers all of them, and comes with the first.
      type: object
      required: [cluster, action, consequences, needs_force, confirmation]
      properties:
        cluster: {description: 'Null for tokens, nodes, backups and offline clusters', type: [string, 'null']}
        action: {description: An imperative phrase, type: string, examples: [delete topic orders]}
        consequences: {description: Empty if nothing is at stake, type: array, items: {$ref: '#/components/schemas/Consequence'}}
        needs_force: {description: Whether the request needs `force` or `confirm`, type: boolean}
        confirmation:
          description: |
            Opaque. With it as `confirm`, the request fails if its action differs, it has another kind of loss, or it affects more jobs, dead
            letters or committed offsets. Counts of events may grow. If a count of jobs is not exact, the upper bound in its message applies.
            A confirmed change of jobs ends at the confirmed number, over all its pages.
          type: string

    Consequence:
      x-stability: experimental
      type: object
      required: [kind, count, exact, names, needs_force, message]
      properties:
        kind:
          type: string
          x-extensible-enum:
            [events_deleted, events_unread, events_skipped, events_repeated, events_before_start, retention_shortened, keys_moved, keys_split,
            order_broken, jobs_removed, dead_letters_removed, jobs_filtered, jobs_changed, jobs_added, jobs_skipped, queue_paused, offsets_deleted,
            offsets_not_restored, majority_lost, last_admin, data_deleted, risky_setting, nothing_matches, not_counted]
        count: {description: '1 for an effect that is not counted. Except for an erasure or a resend, events are counted as ranges of offsets.', type: integer, format: int64}
        exact: {description: '`false` if the count is a lower bound', type: boolean}
        names: {description: 'Up to 10 of the affected topics, queues or groups', type: array, items: {type: string}}
        needs_force: {type: boolean}
        message: {description: A sentence to show to the user, type: string, examples: [This would remove 7 unfinished jobs of mails.]}

    MinIdWindow:
      x-stability: experimental
      description: |
        The deduplication window: the milliseconds for which an event's id is recognized. A new topic has 604800000, which is seven days.
        At feature level 1, the default is 120000 and the maximum 86400000.
      type: integer
      format: int64
      minimum: 1000
      maximum: 2592000000

    SchemaValidation:
      description: |
        How new values are validated against the subject `TOPIC-value`, which must exist. `framed` stores them in Confluent's wire format,
        and encodes JSON; likewise for keys if `TOPIC-key` exists. `plain` requires a JSON Schema, and stores JSON unchanged. A new topic has `off`.
      type: string
      x-extensible-enum: ['off', framed, plain]

    EncodingSchemaId:
      description: 'The registered schema with which the server encodes the key or value. Default on a `framed` topic: the latest version.'
      type: integer
      minimum: 1
      maximum: 2147483647

    Compression: {type: string, x-extensible-enum: [none, gzip, snappy, lz4, zstd]}

    DeclaredReplicationFactor:
      description: |
        The replication factor to report to Kafka clients, at most that of the cluster. It does not reduce the number of stored replicas.
      type: integer
      minimum: 1
      maximum: 3

    TopicConfigChanges:
      description: |
        Topic settings under their Kafka names, such as `segment.ms` or `max.compaction.lag.ms`. `null` restores a default, and omitted
        settings are unchanged. If the request also has a field for the same setting, such as `retention_ms`, the values must agree.
      type: [object, 'null']
      additionalProperties: {type: [string, 'null'], x-also-accepts: [number, boolean]}

    TimestampType:
      description: |
        `create_time` keeps the producer's `timestamp`. `log_append_time` replaces it with the time of the append. A new topic has
        `create_time`.
      type: string
      x-extensible-enum: [create_time, log_append_time]

    Topic:
      type: object
      required:
        - topic_id
        - name
        - cluster
        - internal
        - partitions
        - retention_ms
        - retention_bytes
        - segment_bytes
        - compression
        - cleanup_policy
        - max_record_bytes
        - timestamp_type
        - min_id_window_ms
        - id_window_ms
        - id_bytes
        - replication_factor
        - configs
        - created_at
        - queues
        - partition_details
      properties:
        topic_id: {type: string, format: uuid}
        name: {type: string}
        cluster: {type: string}
        internal: {description: Whether this is an internal topic, type: boolean}
        queues: {description: 'The queues and webhooks that consume the topic, if the caller may describe them', type: array, items: {type: string}}
        partitions: {type: integer}
        retention_ms: {description: The retention time in milliseconds; -1 means unlimited, type: integer, format: int64}
        retention_bytes: {description: 'The retention size per partition, in bytes; -1 means unlimited', type: integer, format: int64}
        segment_bytes: {type: integer, format: int64}
        compression: {$ref: '#/components/schemas/Compression'}
        cleanup_policy: {type: string, x-extensible-enum: [delete, compact, 'compact,delete', none]}
        max_record_bytes: {type: integer}
        timestamp_type: {$ref: '#/components/schemas/TimestampType'}
        schema_validation: {$ref: '#/components/schemas/SchemaValidation'}
        retention_note:
          description: Why a partition is larger than `retention_bytes`. Absent if none is.
          x-stability: experimental
          type: string
        min_id_window_ms: {$ref: '#/components/schemas/MinIdWindow'}
        id_window_ms:
          x-stability: experimental
          description: |
            The current deduplication window in milliseconds, which is the shortest of the partitions. Only `GET /topic/{name}` reports it,
            and only while all partitions have a leader. It equals `min_id_window_ms`, except for a while after that was raised.
          type: [integer, 'null']
          format: int64
        id_bytes:
          x-stability: experimental
          description: The disk space of the event ids, counting one replica per partition
          type: integer
          format: int64
        replication_factor: {description: 'The factor that was declared for Kafka clients, if any', type: [integer, 'null']}
        configs:
          description: The settings that were given, under their Kafka names and in Kafka's notation. The other fields show effective values.
          type: object
          additionalProperties: {type: string}
        created_at: {type: string, format: date-time}
        partition_details: {type: array, items: {$ref: '#/components/schemas/Partition'}}

    TopicSummary:
      x-stability: experimental
      type: object
      required:
        - name
        - cluster
        - topic_id
        - internal
        - partitions
        - events
        - size_bytes
        - lag
        - cleanup_policy
        - retention_ms
        - published_per_second
        - read_per_second
      properties:
        name: {type: string}
        cluster: {type: string}
        topic_id: {type: string, format: uuid}
        internal: {description: Whether this is an internal topic, type: boolean}
        partitions: {type: integer}
        events:
          description: 'End offset minus start offset, summed over all partitions; `null` if unknown'
          type: [integer, 'null']
          format: int64
        size_bytes:
          description: 'The size in bytes, counting one replica per partition; `null` if unknown'
          type: [integer, 'null']
          format: int64
        id_bytes:
          x-stability: experimental
          description: 'Likewise for the event ids, which are not part of `size_bytes`'
          type: [integer, 'null']
          format: int64
        lag:
          description: 'The lag of the slowest consumer group, in events. Inactive groups are considered only if there is no active group. `null` if unknown, or if no group consumes the topic.'
          type: [integer, 'null']
          format: int64
        cleanup_policy: {type: string, x-extensible-enum: [delete, compact, 'compact,delete', none]}
        retention_ms: {description: The retention time in milliseconds; -1 means unlimited, type: integer, format: int64}
        published_per_second: {description: Events per second over the last ten seconds; `null` if not measured, type: [number, 'null']}
        read_per_second: {description: Events per second over the last ten seconds; `null` if not measured, type: [number, 'null']}

    TrafficHistory:
      type: object
      required: [interval_ms, until, published_events, published_bytes, read_events, read_bytes]
      properties:
        interval_ms: {type: integer}
        until: {description: End of the last interval, type: string, format: date-time}
        published_events: {$ref: '#/components/schemas/TimeSeries'}
        published_bytes: {$ref: '#/components/schemas/TimeSeries'}
        read_events: {$ref: '#/components/schemas/TimeSeries'}
        read_bytes: {$ref: '#/components/schemas/TimeSeries'}

    LagHistory:
      type: object
      required: [interval_ms, until, lag, published_events, consumed_events]
      properties:
        interval_ms: {type: integer}
        until: {description: End of the last interval, type: string, format: date-time}
        lag: {$ref: '#/components/schemas/TimeSeries'}
        published_events: {description: The events published to the group's topics, $ref: '#/components/schemas/TimeSeries'}
        consumed_events:
          description: How far the committed offsets advanced; `null` if they moved backwards, or a partition got its first commit
          $ref: '#/components/schemas/TimeSeries'

    TimeSeries:
      description: One sample per interval, oldest first; `null` if not measured
      type: array
      items: {type: [integer, 'null'], format: int64}

    Partition:
      type: object
      required: [partition, leader, replicas, start_offset, end_offset, last_stable_offset]
      properties:
        partition: {type: integer}
        leader:
          description: The broker id of the leader; `null` if no leader is reachable. The offsets may then be too low, and are 0 if no replica is.
          type: [integer, 'null']
        replicas: {description: The ids of the brokers that have a replica, type: array, items: {type: integer}}
        start_offset: {description: The offset of the oldest event, type: integer, format: int64}
        end_offset: {description: The offset of the next event to be appended, type: integer, format: int64}
        last_stable_offset: {$ref: '#/components/schemas/LastStableOffset'}
        unavailable:
          x-stability: experimental
          description: The offloaded events whose object in the bucket is known to be missing or corrupt. Absent if there are none.
          type: array
          items:
            type: object
            required: [first_offset, last_offset]
            properties: {first_offset: {type: integer, format: int64}, last_offset: {type: integer, format: int64}}
        waits_for:
          x-stability: experimental
          description: The open transaction that holds back the last stable offset. Its id is omitted unless a grant of the caller reaches it.
          type: object
          properties: {transactional_id: {type: string}, since: {type: string, format: date-time}}
        replica_states:
          x-stability: experimental
          description: Returned only by `GET /topic/{name}` and `GET /cluster/{name}`
          type: array
          items:
            type: object
            required: [broker, state, lag]
            properties:
              broker: {type: integer}
              state:
                description: A follower is `in_sync` if it has every event, or has caught up and lacks only those that are being replicated
                type: string
                x-extensible-enum: [leader, in_sync, behind, no_leader, offline]
              lag: {description: 'The number of offsets that it lacks; `null` if it is offline or has no leader', type: [integer, 'null'], format: int64}
        replica_details:
          x-stability: experimental
          description: Returned only by `GET /topic/{name}`
          type: array
          items:
            type: object
            required: [broker, directory, start_offset, end_offset, size_bytes, local_bytes, remote_bytes, id_bytes]
            properties:
              broker: {type: integer}
              directory: {type: string}
              start_offset: {type: integer, format: int64}
              end_offset: {type: integer, format: int64}
              size_bytes: {type: integer, format: int64}
              local_bytes: {description: The part of `size_bytes` that is on the broker's disk, type: integer, format: int64}
              remote_bytes: {description: The part that has been offloaded to the bucket, type: integer, format: int64}
              id_bytes: {description: 'The disk space of the event ids, which is not part of `size_bytes`', type: integer, format: int64}

    NewEvent:
      description: An event to publish. Its value may be omitted, except in a compacted topic, where an explicit `null` deletes the key.
      type: object
      additionalProperties: false
      properties:
        id: {$ref: '#/components/schemas/EventId'}
        key: {description: 'Events with the same key go to the same partition, in order. A string, or any JSON if the key has a schema.'}
        key_base64: {description: 'Alternative to `key`: Base64-encoded bytes', type: string, contentEncoding: base64}
        key_schema_id: {$ref: '#/components/schemas/EncodingSchemaId'}
        value: {description: 'Any JSON value, stored verbatim'}
        value_text: {description: 'Alternative to `value`: non-JSON text', type: string}
        value_base64: {description: 'Alternative to `value`: Base64-encoded bytes', type: string, contentEncoding: base64}
        schema_id: {$ref: '#/components/schemas/EncodingSchemaId'}
        headers: {type: [object, 'null'], additionalProperties: {type: string}}
        header_list:
          description: Alternative to `headers` that supports duplicate names and binary values
          type: [array, 'null']
          items: {$ref: '#/components/schemas/Header'}
        timestamp:
          description: 'Milliseconds since the Unix epoch. Default: the time of the request.'
          type: integer
          format: int64
          minimum: 0
        delay_ms:
          description: 'The delay before queues deliver the event, in milliseconds. Consumer groups and streams receive it immediately.'
          type: integer
          format: int64
          minimum: 0
          maximum: 2592000000
        due_at:
          description: |
            An alternative to `delay_ms`: the time before which queues do not deliver the event.
            With either, the event must be due within 30 days.
          type: string
          format: date-time
          examples: ['2026-01-31T12:00:00Z']
        partition: {description: 'Default: chosen by key', type: integer, minimum: 0, maximum: 1000000}

    NewEvents:
      description: Either the fields of one event or a list of `events`, but not both
      type: object
      additionalProperties: false
      properties:
        topic: {description: Required unless it is in the query, $ref: '#/components/schemas/TopicName'}
        cluster: {description: Omit it for the cluster that had the topic first, type: string}
        timeout_ms:
          description: 'Maximum time to wait for the commit, in milliseconds. Default: 10000.'
          type: integer
          minimum: 1
          maximum: 60000
        producer_id: {description: The id of a registered producer. Requires `sequence`., type: integer, format: int64, minimum: 1}
        producer_uuid: {$ref: '#/components/schemas/ProducerUuid'}
        sequence:
          description: The sequence number of this request. A retry reuses it.
          type: integer
          format: int64
          minimum: 0
        results:
          description: 'With `events`: whether results are reported per event or per partition. Default: `events`.'
          type: string
          enum: [events, partitions]
        events: {type: [array, 'null'], minItems: 1, maxItems: 100000, items: {$ref: '#/components/schemas/NewEvent'}}
        id: {$ref: '#/components/schemas/EventId'}
        key: {description: 'Events with the same key go to the same partition, in order. A string, or any JSON if the key has a schema.'}
        key_base64: {description: 'Alternative to `key`: Base64-encoded bytes', type: string, contentEncoding: base64}
        key_schema_id: {$ref: '#/components/schemas/EncodingSchemaId'}
        value: {description: 'Any JSON value, stored verbatim'}
        value_text: {description: 'Alternative to `value`: non-JSON text', type: string}
        value_base64: {description: 'Alternative to `value`: Base64-encoded bytes', type: string, contentEncoding: base64}
        schema_id: {$ref: '#/components/schemas/EncodingSchemaId'}
        headers: {type: [object, 'null'], additionalProperties: {type: string}}
        header_list:
          description: Alternative to `headers` that supports duplicate names and binary values
          type: [array, 'null']
          items: {$ref: '#/components/schemas/Header'}
        timestamp:
          description: 'Milliseconds since the Unix epoch. Default: the time of the request.'
          type: integer
          format: int64
          minimum: 0
        delay_ms:
          description: 'The delay before queues deliver the event, in milliseconds. Consumer groups and streams receive it immediately.'
          type: integer
          format: int64
          minimum: 0
          maximum: 2592000000
        due_at:
          description: |
            An alternative to `delay_ms`: the time before which queues do not deliver the event.
            With either, the event must be due within 30 days.
          type: string
          format: date-time
          examples: ['2026-01-31T12:00:00Z']
        partition: {description: 'Default: chosen by key', type: integer, minimum: 0, maximum: 1000000}

    Header:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string}
        value: {type: [string, 'null']}
        value_base64: {description: 'Alternative to `value`: Base64-encoded bytes', type: string, contentEncoding: base64}

    ImportTypes:
      type: object
      x-stability: experimental
      required: [types]
      properties:
        types:
          description: The type of each field that the schema declares. It is `text`, `number`, `boolean` or `json`.
          type: object
          additionalProperties: {type: string}

    PublishResponse:
      description: Has `offset` for one event, `events` for a list of `events`, and `partitions` for NDJSON, arrays and `results=partitions`.
      type: object
      required: [cluster, topic, committed]
      minProperties: 3
      dependentRequired: {offset: [partition, timestamp], partition: [offset], partitions: [count], count: [partitions]}
      properties:
        cluster: {description: The cluster that served the request, type: string}
        topic: {type: string}
        committed: {description: Whether all events are committed, type: boolean}
        partition: {description: For one event, type: integer}
        offset: {description: For one event, type: integer, format: int64}
        timestamp: {description: For one event, type: integer, format: int64}
        repeated: {description: 'For one event: present and `true` if its id shows it to be a duplicate', type: boolean}
        repeated_count: {description: 'With `partitions` and ids: the number of duplicates', type: integer, format: int64}
        id_window_ms: {$ref: '#/components/schemas/IdWindow'}
        events: {$ref: '#/components/schemas/EventResults'}
        count: {description: 'With `partitions`: the number of committed events', type: integer, format: int64}
        skipped_count: {description: 'With `on_error=skip`: the number of invalid events', type: integer}
        first_skipped: {$ref: '#/components/schemas/SkippedEvent'}
        partitions: {$ref: '#/components/schemas/PartitionResults'}

    SkippedEvent:
      description: The first invalid event that an upload has skipped
      type: object
      required: [code, detail]
      properties:
        line: {description: 'For NDJSON: its line, starting at 1', type: integer, format: int64}
        index: {description: 'For an array: its index, starting at 0', type: integer}
        code: {description: The code of the error with which it would have been rejected, type: string}
        detail: {description: The reason, type: string}

    EventResults:
      description: One result per event of a publish, in request order
      type: array
      items:
        type: object
        properties:
          partition: {type: integer}
          offset: {type: integer, format: int64}
          repeated: {description: Present if the event was detected as a duplicate by its id, type: boolean}
          error: {$ref: '#/components/schemas/PublishError'}

    PartitionResults:
      description: The results of a publish, keyed by partition number
      type: object
      additionalProperties:
        type: object
        properties:
          first_offset: {description: The offset of the first event, type: integer, format: int64}
          last_offset: {description: The offset of the last event, type: integer, format: int64}
          count: {type: integer, format: int64}
          error: {$ref: '#/components/schemas/PublishError'}

    PublishError:
      description: The error for one partition of a partly committed request. It appears only in an error response.
      type: object
      required: [status, code, retriable, may_be_appended]
      properties:
        status: {description: The HTTP status that belongs to `code`, type: integer}
        code: {type: string}
        retriable: {type: boolean}
        may_be_appended: {$ref: '#/components/schemas/MayBeAppended'}
        id: {description: 'With `id_reused`: the conflicting id. The other events can be retried.', type: string}

    EventId:
      description: |
        A deduplication id of up to 256 bytes, such as an order number. Deduplication is per partition, and the id selects the partition of
        an event without a key. After partitions are added, its earlier partition is checked too. Consumers receive the id in the header
        `ottla-id`.

        An id stays in effect until its topic is deleted or its window ends. While a partition rebuilds its index of ids or repairs them, as
        after a restore, publishes with ids wait, and then get `503 not_ready`. If no replica repairs damaged ids within a minute, those and
        all older ids of the partition are unknown, so a retry is stored again. Only publishes, transactions and takes deduplicate, so other
        routes reject ids, idempotency keys and sequences.
      type: string
      minLength: 1
      maxLength: 256

    IdWindow:
      x-stability: experimental
      description: 'With ids: the current deduplication window in milliseconds; see `min_id_window_ms`'
      type: integer
      format: int64

    Event:
      type: object
      required: [topic, partition, offset, timestamp, uid]
      properties:
        uid: {description: 'An opaque identifier that is the same on every read, and after a restore', type: string, maxLength: 64}
        topic: {type: string}
        partition: {type: integer}
        offset: {type: integer, format: int64}
        timestamp: {description: Milliseconds since the Unix epoch, type: integer, format: int64}
        cursor: {description: 'With `cursors=true`: the position after this event, at which a read or stream can continue', type: string}
        delivery: {description: 'In a queue: the delivery count. Absent if it is not recorded for a finished job.', type: integer}
        lease: {description: 'In a queue: the lease for this individual event', type: string}
        state: {description: For a job, type: string, x-extensible-enum: [ready, scheduled, in_flight, retrying, blocked, unscanned, dead, cancelled, finished]}
        outcome:
          description: |
            For a `finished` or `cancelled` job: how it last left the queue.

            - `succeeded`: a worker accepted it, or the webhook's endpoint answered with 2xx.
            - `cancelled`: a request cancelled it.
            - `discarded`: a request discarded it.
            - `filtered`: it was scanned again, as after a redrive, and did not match the filter.
            - `unknown`: the queue no longer knows. The job may have had any outcome.
          x-stability: experimental
          type: string
          x-extensible-enum: [succeeded, cancelled, discarded, filtered, unknown]
        due_at: {description: 'For a waiting job that is not ready and has an attempt left: its current due time', type: [string, 'null'], format: date-time}
        lease_expires_at: {description: For a job in flight, type: [string, 'null'], format: date-time}
        last_error: {description: 'For a job: the reason for its last failure, or why it was dead-lettered; null if unknown', type: [string, 'null']}
        history: {$ref: '#/components/schemas/JobHistory'}
        expires_at: {description: 'For a dead letter: the earliest time at which retention can delete it', type: [string, 'null'], format: date-time}
        key: {description: 'A string, or any JSON with `key_schema_id`; `null` if the event has no key'}
        key_schema_id: {description: The schema with which `key` was decoded, type: integer}
        key_base64: {description: 'Replaces `key` if the key is not valid UTF-8, or needs over 512 KiB of escapes', type: string, contentEncoding: base64}
        value: {description: 'Any JSON; `null` for a tombstone'}
        value_text: {description: 'With `text=true`: replaces `value` if the value is non-JSON text that needs at most 512 KiB of escapes', type: string}
        value_base64: {description: Replaces `value` if the value is not JSON, type: string, contentEncoding: base64}
        schema_id: {description: The schema with which `value` was decoded, type: integer}
        decode_error: {description: Why a key or value that starts with a schema id is returned as it is stored, type: string}
        headers: {type: object, additionalProperties: {type: string}}
        header_list:
          description: Alternative to `headers` that supports duplicate names and binary values
          type: array
          items: {$ref: '#/components/schemas/Header'}

    FilterExpression:
      description: |
        A condition on `topic`, `key`, `headers`, `timestamp`, `value` and `schema_id` in a subset of CEL, of at most 1,024 characters

        A failure is a field of the wrong type, a key or value that cannot be decoded, or fields that are too large: the product of their
        size and the filter's size is limited, and deeply nested data counts several times. Fields that the filter does not use may have any
        size. The key index serves a filter that requires one of up to 64 keys.
      type: string
      examples: ['value.type == "paid" && value.cents > 1000']

    FilterErrors:
      description: |
        The number of events that did not match because the filter failed on them, as it does on a wrong type; omitted if it is 0
      type: integer
      format: int64

    ScanLimitReached:
      description: |
        Present and `true` if a read by filter, key or time stopped early. More events may match even if this response has none.
        A forward read of all partitions with `until` has it in every response but the last.
      type: boolean

    Events:
      description: |
        A read of one partition has the fields from `topic` to `from_leader` and `cursor`, and a consumer's poll those from `consumer_id` to
        `skipped`. A read with `partition=all` or a key has `topic`, `cursor` and `skipped`.
      type: object
      required: [cluster, events]
      dependentRequired:
        topic_id: [partition]
        partition: [topic, next_offset, end_offset, last_stable_offset, topic_id, cursor]
        group: [consumer_id]
        consumer_id: [group, generation, assignment, revoking, cursor]
      properties:
        cluster: {description: The cluster that served the request, type: string}
        events: {type: array, items: {$ref: '#/components/schemas/Event'}}
        topic: {type: string}
        partition: {type: integer}
        next_offset: {description: The next offset to read. Offsets may have gaps., type: integer, format: int64}
        end_offset: {description: The offset of the next event to be appended to the partition, type: integer, format: int64}
        last_stable_offset: {$ref: '#/components/schemas/LastStableOffset'}
        topic_id: {type: string, format: uuid}
        from_leader:
          description: Present and `false` if no leader was reachable, so recent events may be missing
          type: boolean
        consumer_id: {type: integer, format: int64}
        group: {type: string}
        generation: {description: 'The group generation, which increases with each rebalance', type: integer}
        assignment:
          description: The partitions assigned to the consumer
          type: array
          items: {$ref: '#/components/schemas/TopicPartition'}
        revoking:
          description: |
            Partitions that are being reassigned to another member. No more of their events are delivered. Commit their offsets before the
            next poll.
          type: array
          items: {$ref: '#/components/schemas/TopicPartition'}
        cursor: {description: The cursor for the next request, type: string}
        skipped: {$ref: '#/components/schemas/Skipped'}
        filter_errors: {$ref: '#/components/schemas/FilterErrors'}
        scan_limit_reached: {$ref: '#/components/schemas/ScanLimitReached'}

    SearchResponse:
      type: object
      required: [cluster, topic, events, scanned_events, remaining_events, next_cursor]
      properties:
        cluster: {description: The cluster that served the request, type: string}
        topic: {type: string}
        events: {description: 'The matches, newest first; may be empty', type: array, items: {$ref: '#/components/schemas/Event'}}
        scanned_events: {x-stability: experimental, description: Approximate number of events scanned by this request, type: integer, format: int64}
        remaining_events: {x-stability: experimental, description: Approximate number of events left to scan, type: integer, format: int64}
        filter_errors: {$ref: '#/components/schemas/FilterErrors'}
        damaged:
          description: Offset ranges that were skipped because they are corrupt on all replicas; omitted if there are none
          type: array
          items:
            type: object
            required: [partition, first_offset, last_offset]
            properties:
              partition: {type: integer}
              first_offset: {type: integer, format: int64}
              last_offset: {description: Inclusive, type: integer, format: int64}
        from_leader:
          description: Present and `false` if no leader was reachable, so recent events may be missing
          type: boolean
        next_cursor: {$ref: '#/components/schemas/NextCursor'}

    Line:
      description: 'One line of an `application/x-ndjson` response: an `Event`, or a control line with one of these fields'
      anyOf:
        - {$ref: '#/components/schemas/Event'}
        - type: object
          minProperties: 1
          properties:
            cursor: {description: 'With `cursors=true`: the position after the preceding lines', type: string}
            skipped: {$ref: '#/components/schemas/Skipped'}
            filter_errors: {$ref: '#/components/schemas/FilterErrors'}
            error: {description: The error that terminated the stream, $ref: '#/components/schemas/Problem'}

    Skipped:
      description: Offsets that were deleted before the consumer could read them
      type: array
      items:
        type: object
        required: [topic, partition, from, to]
        properties:
          topic: {type: string}
          partition: {type: integer}
          from: {type: integer, format: int64}
          to:
            description: The offset at which reading resumes. It can be lower than `from` after a recovery, or if the topic was recreated.
            type: integer
            format: int64

    TopicPartition:
      type: object
      required: [topic, partition]
      properties:
        topic: {type: string}
        partition: {type: integer}

    PartitionOffset:
      type: object
      required: [topic, partition, offset]
      properties:
        topic: {type: string}
        partition: {type: integer}
        offset: {description: The offset of the next event to read, type: integer, format: int64}

    NewConsumer:
      type: object
      additionalProperties: false
      required: [topics]
      properties:
        topics: {type: array, minItems: 1, maxItems: 100, uniqueItems: true, items: {type: string}}
        cluster: {description: Omit it to let the first topic select the cluster, type: string}
        group: {description: 'Default: a private group, `consumer-<id>`', $ref: '#/components/schemas/Label'}
        from:
          description: 'The start position in partitions for which the group has no committed offset. Default: `earliest`.'
          $ref: '#/components/schemas/StartFrom'
        session_timeout_ms:
          description: "Milliseconds of inactivity after which the consumer's partitions are reassigned to other members. Default: 45000."
          type: integer
          minimum: 1000
          maximum: 3600000
        client_id:
          description: 'A human-readable name for the consumer, such as its host name'
          type: string
          minLength: 1
          maxLength: 249
        auto_commit: {description: 'Whether each poll commits its `cursor`. Default: `true`.', type: boolean}
        filter: {$ref: '#/components/schemas/FilterExpression'}

    Membership:
      type: object
      required: [consumer_id, group, generation, assignment, revoking]
      properties:
        consumer_id: {type: integer, format: int64}
        group: {type: string}
        generation: {type: integer}
        assignment:
          description: The partitions assigned to the consumer
          type: array
          items: {$ref: '#/components/schemas/TopicPartition'}
        revoking:
          description: Partitions that are being reassigned to another member
          type: array
          items: {$ref: '#/components/schemas/TopicPartition'}
      examples:
        - {consumer_id: 2, group: g1, generation: 1, assignment: [{topic: liked, partition: 0}, {topic: liked, partition: 1}], revoking: []}

    ConsumerDescription:
      type: object
      required:
        - consumer_id
        - group
        - cluster
        - topics
        - from
        - session_timeout_ms
        - auto_commit
        - active
        - generation
        - assignment
        - revoking
        - created_at
        - owner
      properties:
        consumer_id: {type: integer, format: int64}
        group: {type: string}
        cluster: {type: string}
        topics: {type: array, items: {type: string}}
        from:
          description: '`earliest`, `latest` or a time in RFC 3339'
          type: [string, 'null']
        session_timeout_ms: {type: [integer, 'null'], format: int64}
        auto_commit: {type: [boolean, 'null']}
        filter: {$ref: '#/components/schemas/FilterExpression'}
        active: {description: Whether the consumer's session is alive, type: boolean}
        generation: {type: integer}
        assignment: {type: array, items: {$ref: '#/components/schemas/TopicPartition'}}
        revoking: {type: array, items: {$ref: '#/components/schemas/TopicPartition'}}
        created_at: {type: string, format: date-time}
        owner: {$ref: '#/components/schemas/Owner'}

    ListedConsumer:
      type: object
      required:
        - member_id
        - consumer_id
        - group
        - cluster
        - protocol
        - client_id
        - address
        - active
        - last_seen_at
        - topics
        - partitions
        - owner
      properties:
        member_id: {description: The consumer's id within its group, type: string}
        consumer_id: {description: '`null` for a Kafka client', type: [integer, 'null'], format: int64}
        group: {type: string}
        cluster: {type: string}
        owner: {description: '`null` for a Kafka client', type: [string, 'null']}
        protocol: {description: '`ottla` for HTTP; `classic` or `consumer` for Kafka clients', type: string}
        client_id: {description: 'The name supplied by the client, or `null`', type: [string, 'null']}
        address: {description: The IP address from which the client joined; `null` if unknown, type: [string, 'null']}
        active: {description: Whether the consumer's session is alive, type: boolean}
        last_seen_at: {description: The time of the consumer's last request, type: string, format: date-time}
        topics: {type: array, items: {type: string}}
        partitions: {description: The number of assigned partitions, type: integer}

    Commit:
      type: object
      additionalProperties: false
      properties:
        consumer_id: {type: integer, format: int64, minimum: 1}
        cursor: {description: 'The `cursor` of a response, or the `id` of a server-sent event', type: string}
        offsets: {$ref: '#/components/schemas/OffsetsToCommit'}
        group: {type: string}
        topic: {type: string}
        to: {$ref: '#/components/schemas/StartFrom'}
        cluster: {type: string}
        dry_run: {x-stability: experimental, $ref: '#/components/schemas/DryRun'}
        confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}

    OffsetsToCommit:
      type: [array, 'null']
      minItems: 1
      items:
        type: object
        additionalProperties: false
        required: [partition, offset]
        properties:
          topic: {description: Optional if there is only one topic, type: string}
          partition: {type: integer, minimum: 0, maximum: 1000000}
          offset: {description: The offset of the next event to read, type: integer, format: int64, minimum: 0}
          metadata: {description: 'Application-defined metadata, up to 4096 bytes', type: string, maxLength: 4096}

    LastStableOffset:
      description: |
        The exclusive end of the readable events: the first offset of the earliest open Kafka transaction, or `end_offset` if none is open
      type: integer
      format: int64
    Lag:
      description: |
        The number of offsets between the committed offset and the last stable offset. If a partition has events and no commit, it counts
        from the beginning if the group is known to start there. Otherwise it is `null`, as for Kafka consumers.
      type: [integer, 'null']
      format: int64
    Progress:
      type: object
      required: [topic, partition, position, committed, end_offset, last_stable_offset, lag, lag_ms]
      properties:
        topic: {type: string}
        partition: {type: integer}
        position: {description: The next offset to deliver; `null` if unknown, type: [integer, 'null'], format: int64}
        committed: {description: 'The committed offset; `null` if there is none', type: [integer, 'null'], format: int64}
        end_offset: {description: The offset of the next event to be appended to the partition, type: integer, format: int64}
        last_stable_offset: {$ref: '#/components/schemas/LastStableOffset'}
        lag: {$ref: '#/components/schemas/Lag'}
        lag_ms:
          description: 'How long the oldest uncommitted event has waited, in milliseconds; `null` if unknown'
          type: [integer, 'null']
          format: int64

    GroupState:
      description: |
        - `empty`: the group has no active member.
        - `balancing`: a rebalance is in progress.
        - `stable`: every partition is assigned.
      type: string
      x-extensible-enum: [empty, balancing, stable]

    Group:
      type: object
      required:
        - group
        - cluster
        - state
        - generation
        - protocol
        - members
        - partitions
        - lag
        - lag_ms
        - offsets_topic
        - offsets_partition
      properties:
        group: {type: string}
        cluster: {type: string}
        state: {$ref: '#/components/schemas/GroupState'}
        generation: {type: integer}
        protocol: {type: string}
        members:
          type: array
          items:
            type: object
            required: [member_id, consumer_id, client_id, address, active, last_seen_at, topics, session_timeout_ms, auto_commit, assignment, revoking]
            properties:
              member_id: {type: string}
              consumer_id: {type: [integer, 'null'], format: int64}
              client_id: {description: 'The name supplied by the client, or `null`', type: [string, 'null']}
              address: {description: The IP address from which the client joined; `null` if unknown, type: [string, 'null']}
              active: {type: boolean}
              last_seen_at: {description: The time of the member's last request, type: string, format: date-time}
              topics: {type: array, items: {type: string}}
              session_timeout_ms: {type: integer, format: int64}
              auto_commit: {type: boolean}
              assignment: {type: array, items: {$ref: '#/components/schemas/TopicPartition'}}
              revoking: {type: array, items: {$ref: '#/components/schemas/TopicPartition'}}
        partitions:
          type: array
          items:
            type: object
            required: [topic, partition, consumer_id, position, committed, end_offset, last_stable_offset, lag, lag_ms, failure]
            properties:
              consumer_id: {description: 'The id of the assigned consumer, or `null`', type: [integer, 'null'], format: int64}
              topic: {type: string}
              partition: {type: integer}
              position: {description: The next offset to deliver; `null` if unknown, type: [integer, 'null'], format: int64}
              committed: {description: 'The committed offset; `null` if there is none', type: [integer, 'null'], format: int64}
              end_offset: {description: The offset of the next event to be appended to the partition, type: integer, format: int64}
              last_stable_offset: {$ref: '#/components/schemas/LastStableOffset'}
              lag: {$ref: '#/components/schemas/Lag'}
              lag_ms:
                description: 'How long the oldest uncommitted event has waited, in milliseconds; `null` if unknown'
                type: [integer, 'null']
                format: int64
              failure:
                description: The uncommitted event on which a consumer has reported a failure, or `null`
                x-stability: experimental
                type: [object, 'null']
                required: [offset, error, count, first_at, last_at]
                properties:
                  offset: {type: integer, format: int64}
                  error: {description: That of the latest report; `null` without permission to consume the topic in this group, type: [string, 'null']}
                  count: {description: The number of reports, type: integer, format: int64}
                  first_at: {type: string, format: date-time}
                  last_at: {type: string, format: date-time}
        lag: {description: 'The sum of the known lags, in events; `null` if none is known', type: [integer, 'null'], format: int64}
        lag_ms: {description: The maximum `lag_ms` of the partitions with a `lag`; `null` if unknown, type: [integer, 'null'], format: int64}
        offsets_topic: {x-stability: experimental, description: The internal topic that stores the group's committed offsets, type: string}
        offsets_partition: {x-stability: experimental, type: integer}

    SchemaSubmission:
      type: object
      additionalProperties: false
      required: [schema]
      properties:
        schema: {description: 'The text, of at most 256 KiB. Protobuf may also be a descriptor in base64', type: string}
        schemaType: {description: '`AVRO`, `JSON` or `PROTOBUF`. Default: `AVRO`.', type: string}
        references: {$ref: '#/components/schemas/SchemaReferences'}
        metadata: {$ref: '#/components/schemas/SchemaMetadata'}
        id: {description: 'The id to keep, in the mode `IMPORT`', type: integer, minimum: -1, maximum: 2147483647}
        version: {description: The version number. Only an import can skip numbers, type: integer, minimum: -1, maximum: 999999999}
    SchemaReferences:
      description: The versions that the schema depends on
      type: [array, 'null']
      items:
        type: object
        required: [name, subject, version]
        properties:
          name: {description: 'The type name, URI or file name that the text uses', type: string}
          subject: {type: string}
          version: {type: integer, minimum: 1, maximum: 2147483647}
    SchemaMetadata: {description: 'Tags and properties, of at most 16,384 characters', type: [object, 'null'], additionalProperties: true}
    SchemaVersion:
      description: A schema or a version. Each operation returns the members that apply to it.
      type: object
      properties:
        subject: {type: string}
        version: {type: integer}
        id: {description: The id in the wire format, type: integer}
        schemaType: {description: Omitted for Avro, type: string, x-extensible-enum: [JSON, PROTOBUF]}
        references: {$ref: '#/components/schemas/SchemaReferences'}
        metadata: {$ref: '#/components/schemas/SchemaMetadata'}
        schema: {description: The text, type: string}
        deleted: {description: Present if the version is soft-deleted, type: boolean}
        maxId: {description: The highest id in the registry, type: integer}
    CompatibilityVerdict:
      type: object
      required: [is_compatible, messages]
      properties:
        is_compatible: {type: boolean}
        messages: {description: Why the schema is not compatible, type: array, items: {type: string}}
    RegistryConfigChange:
      type: object
      additionalProperties: false
      properties:
        compatibility: {$ref: '#/components/schemas/CompatibilityLevel'}
        normalize: {$ref: '#/components/schemas/Normalize'}
    CompatibilityLevel: {description: '`NONE`; or `BACKWARD`, `FORWARD` or `FULL`, each optionally followed by `_TRANSITIVE`', type: string}
    Normalize: {description: Stored for clients that read it. Schemas are always normalized, type: boolean}
    RegistryConfig:
      type: object
      required: [compatibilityLevel]
      properties:
        compatibilityLevel: {$ref: '#/components/schemas/CompatibilityLevel'}
        normalize: {$ref: '#/components/schemas/Normalize'}
    RegistryMode:
      type: object
      additionalProperties: false
      required: [mode]
      properties:
        mode: {description: '`READWRITE`, `READONLY` or `IMPORT`', type: string}

    NewIncomingWebhook:
      type: object
      additionalProperties: false
      required: [name, topic, verification, secret]
      properties:
        name: {description: The last segment of the URL, type: string, pattern: '^[A-Za-z0-9._-]{1,249}$'}
        cluster: {$ref: '#/components/schemas/ClusterName'}
        topic: {$ref: '#/components/schemas/TopicName'}
        verification: {$ref: '#/components/schemas/Verification'}
        signature_header: {$ref: '#/components/schemas/SignatureHeader'}
        signature_encoding: {$ref: '#/components/schemas/SignatureEncoding'}
        secret: {$ref: '#/components/schemas/ProviderSecret'}
        tolerance_ms: {$ref: '#/components/schemas/ToleranceMs'}
        id_from: {$ref: '#/components/schemas/IdFrom'}
        key_from: {$ref: '#/components/schemas/KeyFrom'}
        keep_headers: {$ref: '#/components/schemas/KeepHeaders'}
    Verification:
      description: |
        How a request proves that its sender has the secret. It cannot be changed.

        `github` requires `X-GitHub-Delivery`, unless `id_from` is set. `slack` signs `X-Slack-Request-Timestamp`. Shopify's headers are
        also read without `X-`. For `hmac`, the header may list several signatures. For GitLab's signing token, use `standard_webhooks`.
      type: string
      x-extensible-enum: [standard_webhooks, github, stripe, shopify, slack, hmac, gitlab, password]
    SignatureHeader:
      description: 'Required for `hmac`: the header with the HMAC-SHA256 of the body. A label such as `sha256=` may precede it.'
      type: [string, 'null']
    SignatureEncoding: {description: 'For `hmac`. Default: `hex`.', type: [string, 'null'], x-extensible-enum: [hex, base64, null]}
    ProviderSecret: {description: The provider's secret. Only an export returns it., type: string, minLength: 16, maxLength: 256}
    ToleranceMs:
      description: 'For `standard_webhooks`, `stripe` and `slack`: the maximum age of a signature. Default: 300000.'
      type: integer
      minimum: 1000
      maximum: 86400000
    IdFrom:
      description: >-
        The header or JSON Pointer that supplies the event's id, `body:sha256` for the hash of the body, or empty for none. The default
        is what a retry of the provider keeps; `hmac` and `password` have none. Without an id, or if this or `key_from` names an
        unsigned header, a captured request can be stored again.
      type: [string, 'null']
    KeyFrom:
      description: |
        The header or JSON Pointer that supplies the event's key; empty for none.

        For a CloudEvent, a pointer refers to its data, and `ce-partitionkey` selects that unsigned header.
      type: [string, 'null']
    KeepHeaders:
      description: |
        Up to 20 request headers to store, under lower-case names. `Content-Type` and the trace context are always kept. Default:
        `x-github-event`, `x-gitlab-event`, or `x-shopify-topic` and `x-shopify-shop-domain`.
      type: [array, 'null']
      items: {type: string}
    IncomingWebhookChange:
      type: object
      additionalProperties: false
      properties:
        topic: {$ref: '#/components/schemas/TopicName'}
        verification: {$ref: '#/components/schemas/Verification'}
        signature_header: {$ref: '#/components/schemas/SignatureHeader'}
        signature_encoding: {$ref: '#/components/schemas/SignatureEncoding'}
        secret: {$ref: '#/components/schemas/ProviderSecret'}
        tolerance_ms: {$ref: '#/components/schemas/ToleranceMs'}
        id_from: {$ref: '#/components/schemas/IdFrom'}
        key_from: {$ref: '#/components/schemas/KeyFrom'}
        keep_headers: {$ref: '#/components/schemas/KeepHeaders'}
        previous_secret_ttl_ms:
          description: 'How much longer the previous secret is valid. 0 revokes it. Default after a new `secret`: 24 hours.'
          type: integer
          minimum: 0
          maximum: 604800000
    IncomingWebhook:
      type: object
      required: [name, cluster, topic, topic_exists, path, verification, keep_headers, accepted, repeated_count, rejected, recent_rejections]
      properties:
        name: {description: The name of the incoming webhook, type: string}
        cluster: {$ref: '#/components/schemas/ClusterName'}
        topic: {$ref: '#/components/schemas/TopicName'}
        topic_exists: {description: Requests are rejected while the topic is deleted, type: boolean}
        path: {description: The path and query of the URL for the provider, type: string}
        verification: {$ref: '#/components/schemas/Verification'}
        signature_header: {$ref: '#/components/schemas/SignatureHeader'}
        signature_encoding: {$ref: '#/components/schemas/SignatureEncoding'}
        id_from: {$ref: '#/components/schemas/IdFrom'}
        key_from: {$ref: '#/components/schemas/KeyFrom'}
        keep_headers: {$ref: '#/components/schemas/KeepHeaders'}
        tolerance_ms: {description: The maximum age of a signature; null if it has no timestamp, type: [integer, 'null']}
        previous_secret_expires_at: {description: Null if only one secret is valid, type: [string, 'null'], format: date-time}
        accepted: {x-stability: experimental, description: Requests that stored an event since the reachable nodes started, type: integer, format: int64}
        repeated_count: {x-stability: experimental, description: Requests whose events were already stored, type: integer, format: int64}
        rejected: {x-stability: experimental, description: Requests that got an error, type: integer, format: int64}
        last_accepted_at: {x-stability: experimental, description: The time of the latest successful request, type: [string, 'null'], format: date-time}
        recent_rejections:
          x-stability: experimental
          description: The latest rejection for each of up to ten reasons, newest first
          maxItems: 10
          type: array
          items:
            type: object
            required: [at, status, code, detail]
            properties:
              at: {description: The time of the request, type: string, format: date-time}
              status: {description: The HTTP status, type: integer}
              code: {description: The error code, type: string}
              detail: {description: The reason, type: string}
    IncomingWebhooks:
      type: object
      required: [incoming_webhooks, next_cursor]
      properties:
        incoming_webhooks: {type: array, items: {$ref: '#/components/schemas/IncomingWebhook'}}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}
    Ingested:
      type: object
      required: [stored, repeated_count]
      properties:
        stored: {description: The number of new events, type: integer}
        repeated_count: {description: The number of events that were already stored, type: integer}
    NewSchedule:
      type: object
      additionalProperties: false
      required: [name, cron, topic, value]
      properties:
        name: {description: The name of the schedule, type: string, pattern: '^[A-Za-z0-9._-]{1,249}$'}
        cluster: {$ref: '#/components/schemas/ClusterName'}
        cron: {$ref: '#/components/schemas/Cron'}
        time_zone: {$ref: '#/components/schemas/TimeZone'}
        topic: {$ref: '#/components/schemas/TopicName'}
        key: {$ref: '#/components/schemas/ScheduleKey'}
        value: {description: 'The value of each event: any JSON, stored verbatim'}
        headers: {$ref: '#/components/schemas/ScheduleHeaders'}
    Cron: {description: 'Five fields: minute, hour, day of the month, month and day of the week. A name such as `@daily` is stored as its fields.', type: string, maxLength: 256}
    TimeZone: {description: 'An IANA time zone, such as `Europe/Berlin`. Default: `UTC`.', type: string}
    ScheduleKey: {description: The key of each event; null for none, type: [string, 'null']}
    ScheduleHeaders:
      description: The headers of each event. No name may start with `ottla-`. A change replaces all of them.
      type: [object, 'null']
      additionalProperties: {type: string}
    ScheduleChange:
      type: object
      additionalProperties: false
      properties:
        cron: {$ref: '#/components/schemas/Cron'}
        time_zone: {$ref: '#/components/schemas/TimeZone'}
        topic: {$ref: '#/components/schemas/TopicName'}
        key: {$ref: '#/components/schemas/ScheduleKey'}
        value: {description: 'The value of each event: any JSON, stored verbatim'}
        headers: {$ref: '#/components/schemas/ScheduleHeaders'}
        paused: {description: Whether the schedule's times pass without an event, type: boolean}
    Schedule:
      type: object
      required: [name, cluster, cron, time_zone, topic, key, value, headers, paused, owner, next_times, last_event, error]
      properties:
        name: {description: The name of the schedule, type: string}
        cluster: {$ref: '#/components/schemas/ClusterName'}
        cron: {$ref: '#/components/schemas/Cron'}
        time_zone: {$ref: '#/components/schemas/TimeZone'}
        topic: {$ref: '#/components/schemas/TopicName'}
        key: {$ref: '#/components/schemas/ScheduleKey'}
        value: {description: 'The value of each event: any JSON, stored verbatim. Like `key` and `headers`, it is null unless the caller is the owner or may consume the topic.'}
        headers: {$ref: '#/components/schemas/ScheduleHeaders'}
        paused: {description: Whether the schedule's times pass without an event, type: boolean}
        owner: {$ref: '#/components/schemas/Owner'}
        may_manage: {x-stability: experimental, description: 'Whether the caller may change, run and delete the schedule', type: boolean}
        next_times: {description: The next three times; empty while paused, type: array, maxItems: 3, items: {type: string, format: date-time}}
        last_event:
          description: The latest event, also from a manual run; null if there is none
          oneOf: [{$ref: '#/components/schemas/ScheduledEvent'}, {type: 'null'}]
        error: {description: Why the schedule cannot publish; null if nothing is known to prevent it, type: [string, 'null']}
    ScheduledEvent:
      type: object
      required: [topic, partition, offset, scheduled_at, missed]
      properties:
        topic: {$ref: '#/components/schemas/TopicName'}
        partition: {description: The partition of the event, type: integer}
        offset: {description: The offset of the event, type: integer, format: int64}
        scheduled_at: {description: 'The time that the event stands for, or the time of a manual run', type: string, format: date-time}
        missed: {description: The number of earlier times that the event also stands for, type: integer, format: int64}
    Schedules:
      type: object
      required: [schedules, next_cursor]
      properties:
        schedules: {type: array, items: {$ref: '#/components/schemas/Schedule'}}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}
    NewTransaction:
      type: object
      additionalProperties: false
      properties:
        events: {type: [array, 'null'], items: {$ref: '#/components/schemas/TransactionEvent'}}
        trace: {description: As for `POST /events`, type: boolean}
        consumer_id: {description: A consumer that was created with `auto_commit=false`, type: integer, format: int64, minimum: 1}
        cursor: {description: Commits the consumer's offsets up to this cursor, type: string}
        offsets: {$ref: '#/components/schemas/OffsetsToCommit'}
        queue: {description: 'Alternative to `consumer_id`: the queue that issued the leases in `accept`', type: string}
        accept: {$ref: '#/components/schemas/Leases'}
        producer_id: {description: The id of a registered producer. Requires `sequence`., type: integer, format: int64, minimum: 1}
        producer_uuid: {$ref: '#/components/schemas/ProducerUuid'}
        sequence: {description: The sequence number of this request. A retry reuses it., type: integer, format: int64, minimum: 0}
        cluster: {description: 'Default: the cluster of the consumer, the queue or the first topic', type: string}
        timeout_ms:
          description: 'Milliseconds to wait for the events to reach their partitions before responding with `202`. Default: 10000.'
          type: integer
          minimum: 1
          maximum: 60000

    TransactionEvent:
      type: object
      additionalProperties: false
      required: [topic]
      properties:
        topic: {$ref: '#/components/schemas/TopicName'}
        key: {description: 'Events with the same key go to the same partition, in order. A string, or any JSON if the key has a schema.'}
        key_base64: {description: 'Alternative to `key`: Base64-encoded bytes', type: string, contentEncoding: base64}
        key_schema_id: {$ref: '#/components/schemas/EncodingSchemaId'}
        value: {description: 'Any JSON value, stored verbatim'}
        value_text: {description: 'Alternative to `value`: non-JSON text', type: string}
        value_base64: {description: 'Alternative to `value`: Base64-encoded bytes', type: string, contentEncoding: base64}
        schema_id: {$ref: '#/components/schemas/EncodingSchemaId'}
        headers: {type: [object, 'null'], additionalProperties: {type: string}}
        header_list:
          description: Alternative to `headers` that supports duplicate names and binary values
          type: [array, 'null']
          items: {$ref: '#/components/schemas/Header'}
        timestamp:
          description: 'Milliseconds since the Unix epoch. Default: the time of the request.'
          type: integer
          format: int64
          minimum: 0
        delay_ms:
          description: 'The delay before queues deliver the event, in milliseconds. Consumer groups and streams receive it immediately.'
          type: integer
          format: int64
          minimum: 0
          maximum: 2592000000
        due_at:
          description: |
            An alternative to `delay_ms`: the time before which queues do not deliver the event.
            With either, the event must be due within 30 days.
          type: string
          format: date-time
          examples: ['2026-01-31T12:00:00Z']
        partition: {description: 'Default: chosen by key', type: integer, minimum: 0, maximum: 1000000}

    CommittedTransaction:
      type: object
      required: [cluster, committed, count]
      properties:
        cluster: {description: The cluster that served the request, type: string}
        committed: {type: boolean}
        count: {description: The number of events, type: integer}
        repeated: {description: Present if an earlier request committed the same transaction, type: boolean}
        id_window_ms:
          x-stability: experimental
          description: 'With an `Idempotency-Key`: the age up to which keys are recognized, which is a day'
          type: integer
          format: int64
        group: {type: string}
        offsets: {description: The offsets committed by this request, type: array, items: {$ref: '#/components/schemas/PartitionOffset'}}

    OpenTransactions:
      type: object
      required: [transactions, next_cursor]
      properties:
        transactions:
          type: array
          items:
            type: object
            required: [transactional_id, cluster, since, timeout_ms, partitions]
            properties:
              transactional_id: {type: string}
              cluster: {type: string}
              since: {type: string, format: date-time}
              timeout_ms: {type: integer}
              partitions:
                description: The partitions and offsets at which the transaction blocks readers
                type: array
                items:
                  type: object
                  properties: {topic: {type: string}, partition: {type: integer}, first_offset: {type: integer, format: int64}}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}

    NewQueue:
      type: object
      additionalProperties: false
      required: [name, topics]
      properties:
        name: {description: Must not be the name of a consumer group, $ref: '#/components/schemas/Label'}
        topics: {type: array, minItems: 1, maxItems: 100, items: {type: string}}
        cluster: {description: Omit it for the default cluster, type: string}
        from: {description: 'The start position. Default: `earliest`.', $ref: '#/components/schemas/StartFrom'}
        lease_ms:
          description: 'How long a worker holds an event before it can be redelivered, in milliseconds. Default for a new queue: 30000.'
          type: integer
          minimum: 1000
          maximum: 43200000
        time_limit_ms: {$ref: '#/components/schemas/TimeLimitMs'}
        max_deliveries: {$ref: '#/components/schemas/MaxDeliveries'}
        retry_backoff_ms: {$ref: '#/components/schemas/RetryBackoffMs'}
        retry_backoff_max_ms: {$ref: '#/components/schemas/RetryBackoffMaxMs'}
        filter: {$ref: '#/components/schemas/QueueFilter'}
        order: {$ref: '#/components/schemas/QueueOrder'}
        rate_limit: {x-stability: experimental, $ref: '#/components/schemas/RateLimit'}
        max_in_flight: {x-stability: experimental, $ref: '#/components/schemas/MaxInFlight'}
        priorities: {x-stability: experimental, $ref: '#/components/schemas/Priorities'}
        fair: {x-stability: experimental, $ref: '#/components/schemas/Fair'}
        max_per_key: {x-stability: experimental, $ref: '#/components/schemas/MaxPerKey'}

    Owner:
      description: 'The identity that an object belongs to: `token:NAME`, `certificate:SUBJECT`, `provider:SUBJECT`, `provider(ISSUER):SUBJECT` or `anonymous`'
      type: string
      maxLength: 128

    MaxDeliveries:
      description: 'The number of failed deliveries after which an event is dead-lettered. Default: 40, or 10 if `order` is `partition`.'
      type: integer
      minimum: 1
      maximum: 1000

    RetryBackoffMs:
      description: |
        The delay after an event's first failure, in milliseconds. It doubles with each further failure, and jitter shortens each delay by up
        to 20%. Must not exceed `retry_backoff_max_ms`. Default: 1000.
      type: integer
      minimum: 0
      maximum: 86400000

    RetryBackoffMaxMs:
      description: 'The longest delay between two deliveries, in milliseconds. Default: 3600000, or 60000 if `order` is `partition`.'
      type: integer
      minimum: 0
      maximum: 86400000

    QueueChange:
      type: object
      additionalProperties: false
      properties:
        lease_ms:
          description: 'How long a worker holds an event before it can be redelivered, in milliseconds. Default for a new queue: 30000.'
          type: integer
          minimum: 1000
          maximum: 43200000
        time_limit_ms: {$ref: '#/components/schemas/TimeLimitMs'}
        max_deliveries: {$ref: '#/components/schemas/MaxDeliveries'}
        retry_backoff_ms: {$ref: '#/components/schemas/RetryBackoffMs'}
        retry_backoff_max_ms: {$ref: '#/components/schemas/RetryBackoffMaxMs'}
        filter: {$ref: '#/components/schemas/QueueFilter'}
        order: {$ref: '#/components/schemas/QueueOrder'}
        rate_limit: {x-stability: experimental, $ref: '#/components/schemas/RateLimit'}
        max_in_flight: {x-stability: experimental, $ref: '#/components/schemas/MaxInFlight'}
        priorities: {x-stability: experimental, $ref: '#/components/schemas/Priorities'}
        fair: {x-stability: experimental, $ref: '#/components/schemas/Fair'}
        max_per_key: {x-stability: experimental, $ref: '#/components/schemas/MaxPerKey'}
        paused: {description: Whether delivery is paused. Acknowledgements are still accepted., type: boolean}
        topics:
          description: |
            Replaces the topics. An added topic starts at `from`. The queue discards its
            unfinished events and dead letters of a removed topic.
          type: [array, 'null']
          minItems: 1
          maxItems: 100
          items: {type: string}
        owner: {description: Transfers the queue. Requires the operator role., $ref: '#/components/schemas/Owner'}
        force: {description: 'Proceed even if a removed topic or a new filter removes jobs. Default: `false`.', type: boolean}
        dry_run: {x-stability: experimental, $ref: '#/components/schemas/DryRun'}
        confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}
        from: {x-stability: experimental, description: 'Where the added `topics` start. Default: the `from` with which the queue was created.', $ref: '#/components/schemas/StartFrom'}

    Queue:
      type: object
      required: [name, cluster, owner, topics, lease_ms, max_deliveries, retry_backoff_ms, retry_backoff_max_ms,
        order, paused, webhook, ready, in_flight, scheduled, retrying, dead, accepted, expired, aborted, dropped,
        filter, blocked, unscanned, filtered, stalled, blocked_keys,
        oldest_at, recent_failures, blocked_by]
      properties:
        name: {type: string}
        cluster: {type: string}
        owner: {$ref: '#/components/schemas/Owner'}
        may_manage: {x-stability: experimental, description: Whether the caller may change it and its jobs, type: boolean}
        topics: {type: array, items: {type: string}}
        lease_ms: {type: integer}
        max_deliveries: {type: integer}
        retry_backoff_ms: {type: integer}
        retry_backoff_max_ms: {type: integer}
        filter: {$ref: '#/components/schemas/QueueFilter'}
        previous_filter: {x-stability: experimental, description: 'Only in the response to a change: the filter that it has replaced or removed', type: string}
        order: {$ref: '#/components/schemas/QueueOrder'}
        rate_limit: {x-stability: experimental, $ref: '#/components/schemas/RateLimit'}
        max_in_flight: {x-stability: experimental, $ref: '#/components/schemas/MaxInFlight'}
        priorities: {x-stability: experimental, $ref: '#/components/schemas/Priorities'}
        fair: {x-stability: experimental, $ref: '#/components/schemas/Fair'}
        max_per_key: {x-stability: experimental, $ref: '#/components/schemas/MaxPerKey'}
        paused: {type: boolean}
        webhook: {type: boolean}
        ready: {description: Events that are due for their first delivery, type: integer, format: int64}
        in_flight: {description: Events that are currently leased to a worker, type: integer, format: int64}
        scheduled: {description: Events that are not yet due, type: integer, format: int64}
        retrying: {description: Events that have failed and await redelivery, type: integer, format: int64}
        dead: {description: Dead letters, type: integer, format: int64}
        accepted: {description: Total number of accepted events, type: integer, format: int64}
        cancelled: {description: Total number of cancelled jobs, type: integer, format: int64}
        discarded: {description: Unfinished events and dead letters that a request has given up, type: integer, format: int64}
        expired: {description: 'Unfinished events and dead letters lost to retention, deletion or damage', type: integer, format: int64}
        aborted: {description: Skipped offsets whose events were aborted or had been erased, type: integer, format: int64}
        dropped: {description: Dead letters evicted at the `queue_state` limit, type: integer, format: int64}
        blocked: {description: 'Events that wait for an earlier event of their key, for its turn, or for an open transaction', type: integer, format: int64}
        unscanned: {description: New and redriven events whose key or filter has not been examined yet, type: integer, format: int64}
        filtered: {description: Events that were passed over because they did not match or were aborted, type: integer, format: int64}
        filter_errors: {description: Events that became dead letters because the filter failed on them, type: integer, format: int64}
        stalled: {x-stability: experimental, description: Whether undeliverable events fill the queue's share of memory so that later events wait in the topic, type: boolean}
        oldest_at: {description: When the longest waiting job was stored or made due; `null` if none waits, type: [string, 'null'], format: date-time}
        time_limit_ms: {$ref: '#/components/schemas/TimeLimitMs'}
        status: {$ref: '#/components/schemas/QueueStatus'}
        last_worker_at: {x-stability: experimental, description: 'When a worker last asked for events or acknowledged any, if known', type: [string, 'null'], format: date-time}
        recent_failures: {$ref: '#/components/schemas/RecentFailures'}
        blocked_by: {$ref: '#/components/schemas/BlockingEvents'}
        blocked_keys: {$ref: '#/components/schemas/BlockedKeys'}
        throttled_by: {x-stability: experimental, $ref: '#/components/schemas/ThrottledBy'}
        held_until: {x-stability: experimental, description: 'The end of the hold for which due jobs wait', type: [string, 'null'], format: date-time}
        by_topic: {x-stability: experimental, description: Only in responses to GET, type: object, additionalProperties: {$ref: '#/components/schemas/QueueCounts'}}

    Queues:
      type: object
      required: [queues, next_cursor]
      properties:
        queues: {type: array, items: {$ref: '#/components/schemas/Queue'}}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}

    QueueCounts:
      type: object
      required: [ready, in_flight, scheduled, retrying, dead, accepted, expired, aborted, dropped, oldest_at,
        blocked, unscanned, filtered, stalled]
      properties:
        ready: {description: Events that are due for their first delivery, type: integer, format: int64}
        in_flight: {description: Events that are currently leased to a worker, type: integer, format: int64}
        scheduled: {description: Events that are not yet due, type: integer, format: int64}
        retrying: {description: Events that have failed and await redelivery, type: integer, format: int64}
        dead: {description: Dead letters, type: integer, format: int64}
        accepted: {description: Total number of accepted events, type: integer, format: int64}
        cancelled: {description: Total number of cancelled jobs, type: integer, format: int64}
        discarded: {description: Unfinished events and dead letters that a request has given up, type: integer, format: int64}
        expired: {description: 'Unfinished events and dead letters lost to retention, deletion or damage', type: integer, format: int64}
        aborted: {description: Skipped offsets whose events were aborted or had been erased, type: integer, format: int64}
        dropped: {description: Dead letters evicted at the `queue_state` limit, type: integer, format: int64}
        blocked: {description: 'Events that wait for an earlier event of their key, for its turn, or for an open transaction', type: integer, format: int64}
        unscanned: {description: New and redriven events whose key or filter has not been examined yet, type: integer, format: int64}
        filtered: {description: Events that were passed over because they did not match or were aborted, type: integer, format: int64}
        filter_errors: {description: Events that became dead letters because the filter failed on them, type: integer, format: int64}
        stalled: {description: Whether undeliverable events fill the queue's share of memory so that later events wait in the topic, type: boolean}
        oldest_at: {description: When the longest waiting job was stored or made due; `null` if none waits, type: [string, 'null'], format: date-time}

    QueueFilter:
      description: |
        A CEL expression that selects the events to deliver. Null or an empty string selects all. A change applies to every job that is not
        in flight, or at feature level 1 only to unscanned and redriven ones. Jobs that still match keep their deliveries, due times and
        order. A job in flight that no longer matches can finish, but is not retried.

        A new webhook cannot have the empty string, and removing a webhook's filter needs `force`.

        If all topics are validated, a filter is rejected if it names a field that no version of their schemas has. In a JSON Schema, an
        object with `properties` must list the field, or set `additionalProperties`.
      type: [string, 'null']
      maxLength: 1024

    QueueOrder:
      description: |
        With `partition`, each partition is delivered in order, to one worker at a time, and a failed event blocks its partition. With `key`,
        the events of each key are delivered in order, and a failed event blocks only its key. It cannot be changed to or from `key`.
        Default: `none`.
      type: string
      x-extensible-enum: [none, partition, key]

    RateLimit:
      x-stability: experimental
      description: |
        At most `jobs` deliveries in any period of `per_ms` milliseconds, over all workers and including retries. They are evenly spaced.
        Null removes the limit. Requires feature level 2. Default: none.
      type: [object, 'null']
      additionalProperties: false
      required: [jobs, per_ms]
      properties:
        jobs: {type: integer, minimum: 1, maximum: 1000000}
        per_ms: {type: integer, minimum: 1000, maximum: 86400000}

    MaxInFlight:
      x-stability: experimental
      description: |
        The most jobs that may have an unexpired lease, over all workers. For a webhook, it replaces the limit of ten requests per node.
        Null removes the limit. Requires feature level 2. Default: none.
      type: [integer, 'null']
      minimum: 1
      maximum: 1000000

    Priorities:
      x-stability: experimental
      description: |
        Priorities by topic. Higher ones are served first, and every eighth turn goes to the lower ones. A change replaces the whole map,
        and null empties it. Requires feature level 2. Default: 0 for each topic.
      type: [object, 'null']
      additionalProperties: {type: integer, minimum: -1000, maximum: 1000}

    Fair:
      x-stability: experimental
      description: 'Whether the keys of each partition take turns. Requires the `order` `none`, and feature level 2. Default: `false`.'
      type: [boolean, 'null']

    MaxPerKey:
      x-stability: experimental
      description: 'The most jobs of one key that may be in flight. Requires `fair`, and is removed with it or by null. Default: none.'
      type: [integer, 'null']
      minimum: 1
      maximum: 1000000

    ThrottledBy:
      x-stability: experimental
      description: The limit for which due jobs wait; null if there is none
      type: [string, 'null']
      x-extensible-enum: [rate_limit, max_in_flight, hold, null]

    HoldMs:
      x-stability: experimental
      description: |
        Stops deliveries to all workers for this many milliseconds, or up to 100 more, before the request's acknowledgements apply. It affects the topics
        that the caller may consume, and does not shorten an earlier hold. Setting `paused` to `false` ends it. Requires feature level 2.
      type: integer
      format: int64
      minimum: 1
      maximum: 86400000

    BlockedKeys:
      x-stability: experimental
      description: The five keys with the most of the queue's `blocked` events. A key is omitted above 1 KiB, or if the caller may not consume its topic.
      type: array
      maxItems: 5
      items:
        type: object
        required: [topic, partition, offset, blocked]
        properties:
          topic: {type: string}
          partition: {type: integer}
          offset: {description: The event for which the others wait, type: integer, format: int64}
          blocked: {type: integer, format: int64}
          key: {type: string}
          key_base64: {description: Replaces `key` if that is not UTF-8 or starts with a zero byte, type: string}

    KeySelection:
      description: Requires either `key` or `key_base64`.
      type: object
      additionalProperties: false
      properties:
        cluster: {type: string}
        topic: {description: 'Default: all topics of the queue', type: string}
        key: {type: string}
        key_base64: {type: string}
        dry_run: {x-stability: experimental, $ref: '#/components/schemas/DryRun'}
        confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}

    ClearedKey:
      type: object
      required: [dead, complete]
      properties:
        dead: {description: The number of events that became dead letters immediately, type: integer, format: int64}
        complete: {description: 'If false, repeat the request later to cover the unscanned events', type: boolean}

    RecentFailures:
      x-stability: experimental
      description: The latest failed delivery for each of the last five distinct reasons, newest first. Empty without `consume`
      type: array
      maxItems: 5
      items:
        type: object
        required: [topic, partition, offset, delivery, at, reason]
        properties:
          topic: {type: string}
          partition: {type: integer}
          offset: {type: integer, format: int64}
          delivery: {description: 'The number of the delivery, starting at 1', type: integer}
          at: {description: When the failure was recorded, type: string, format: date-time}
          reason: {description: Empty if the worker gave no reason, type: string}

    BlockingEvents:
      x-stability: experimental
      description: For each partition of an ordered queue, the first unfinished event if it has failed or is not yet due
      type: array
      items:
        type: object
        required: [topic, partition, offset, deliveries, due_at]
        properties:
          topic: {type: string}
          partition: {type: integer}
          offset: {type: integer, format: int64}
          deliveries: {description: The number of deliveries so far, type: integer}
          due_at: {description: The time of the next delivery; null if the event is due or in flight, type: [string, 'null'], format: date-time}

    Leases: {description: A list of leases. A single one may also be sent as a string., type: [array, 'null'], x-also-accepts: [string], items: {type: string}}

    TakeRequest:
      type: object
      additionalProperties: false
      properties:
        max_events: {description: 'Default: 1', type: integer, minimum: 1, maximum: 1000}
        worker:
          description: |
            A random name that all takes of one process share, and that changes when it restarts. If such a take finds that one of the
            process's own leases has expired, the event waits 30 seconds for its acknowledgement or renewal instead of being redelivered.
          type: string
        check_idle:
          x-stability: experimental
          description: 'Whether the response has `idle`. A take without events then fails with `503` while a partition has no leader. Default: `false`.'
          type: boolean
        concurrent:
          description: 'Whether the events will be processed at the same time. A queue with `"order":"partition"` then returns at most one. Default: `false`.'
          type: boolean
        raw: {description: 'Whether values that start with a schema id are returned as stored, instead of as JSON. Default: `false`.', type: boolean}
        wait_ms: {description: 'Maximum time to wait for an event, in milliseconds. Default: 0.', type: integer, minimum: 0, maximum: 60000}
        id:
          description: 'A request id, unique across workers. A take that acknowledges nothing needs one to be retried safely.'
          type: string
        first_attempt:
          description: |
            Whether this `id` has not been sent before, so that the server need not search for the events of a lost response. A retry must
            omit it; otherwise those events may be redelivered only when their lease expires. Default: `false`.
          type: boolean
        accept: {description: Leases of events that were processed successfully, $ref: '#/components/schemas/Leases'}
        release: {description: Leases of events to redeliver later, $ref: '#/components/schemas/Leases'}
        postpone: {description: 'Leases of events to redeliver after `delay_ms`, or at once, without using an attempt', $ref: '#/components/schemas/Leases'}
        reject: {description: Leases of events to dead-letter, $ref: '#/components/schemas/Leases'}
        renew: {description: Leases to extend, $ref: '#/components/schemas/Leases'}
        delay_ms:
          description: |
            The delay before released and postponed events are redelivered, in milliseconds. Default: the delay of the queue's retry
            policy with `release`, and none with `postpone`.
          type: integer
          format: int64
          minimum: 0
          maximum: 2592000000
        hold_ms: {x-stability: experimental, $ref: '#/components/schemas/HoldMs'}
        reason: {description: The failure reason to show in `recent_failures` and with dead letters, type: string, maxLength: 200}

    AckRequest:
      type: object
      additionalProperties: false
      properties:
        accept: {description: Leases of events that were processed successfully, $ref: '#/components/schemas/Leases'}
        release: {description: Leases of events to redeliver later, $ref: '#/components/schemas/Leases'}
        postpone: {description: 'Leases of events to redeliver after `delay_ms`, or at once, without using an attempt', $ref: '#/components/schemas/Leases'}
        reject: {description: Leases of events to dead-letter, $ref: '#/components/schemas/Leases'}
        renew: {description: Leases to extend, $ref: '#/components/schemas/Leases'}
        delay_ms:
          description: |
            The delay before released and postponed events are redelivered, in milliseconds. Default: the delay of the queue's retry
            policy with `release`, and none with `postpone`.
          type: integer
          format: int64
          minimum: 0
          maximum: 2592000000
        hold_ms: {x-stability: experimental, $ref: '#/components/schemas/HoldMs'}
        reason: {description: The failure reason to show in `recent_failures` and with dead letters, type: string, maxLength: 200}
        end_polls:
          description: |
            The `worker` whose waiting takes return now, so that it can stop without discarding a response. This affects only the takes
            of the same owner that have arrived at a reachable node, so repeat it until all have returned.
          type: string

    AckResponse:
      type: object
      required: [cluster, lost, lease_ms]
      properties:
        cluster: {description: The cluster that served the request, type: string}
        lost: {description: 'Leases whose acknowledgement or renewal had no effect, unless their jobs have ended that way', type: array, items: {type: string}}
        lease_ms: {description: 'The duration of new and renewed leases, in milliseconds', type: integer}
        time_limit_ms: {$ref: '#/components/schemas/TimeLimitMs'}

    TakeResponse:
      type: object
      required: [cluster, lost, lease_ms, lease, events]
      properties:
        cluster: {description: The cluster that served the request, type: string}
        lost: {description: 'Leases whose acknowledgement or renewal had no effect, unless their jobs have ended that way', type: array, items: {type: string}}
        lease_ms: {description: 'The duration of new and renewed leases, in milliseconds', type: integer}
        time_limit_ms: {$ref: '#/components/schemas/TimeLimitMs'}
        idle:
          x-stability: experimental
          description: |
            With `check_idle`: whether the take got no events, and the queue is paused or every partition has confirmed that no job can be
            delivered now. An empty `events` alone does not show that, for example during an election.
          type: boolean
        take_ahead:
          x-stability: experimental
          description: |
            Present with events if a quick worker may take more jobs than it can start at once. That excludes a queue with limits,
            priorities, order by partition, or fewer than three attempts.
          type: boolean
        lease: {description: The lease for the entire batch, type: [string, 'null']}
        events: {type: array, items: {$ref: '#/components/schemas/Event'}}

    JobSelection:
      type: object
      additionalProperties: false
      description: Selects jobs in exactly one way, by `id`, by `offset`, by `events`, by any of the conditions, or with `all`. No selector may be null or empty.
      properties:
        id: {description: The id with which the jobs were published, type: string, minLength: 1}
        topic: {description: 'Only the jobs of this topic. Required with `offset`.', type: string}
        partition: {description: 'Only the jobs of this partition. Required with `offset`.', type: integer, minimum: 0, maximum: 1000000}
        offset: {description: The offset of one job, type: integer, format: int64, minimum: 0}
        events:
          description: The positions of several jobs
          type: [array, 'null']
          minItems: 1
          items:
            type: object
            additionalProperties: false
            required: [topic, partition, offset]
            properties:
              topic: {type: string}
              partition: {type: integer, minimum: 0, maximum: 1000000}
              offset: {type: integer, format: int64, minimum: 0}
        state: {description: 'Condition: the state of the jobs', type: string, enum: [ready, scheduled, in_flight, retrying, blocked, unscanned, dead]}
        key: {description: 'Condition: the key of their events', type: string, minLength: 1}
        key_base64: {description: 'Alternative to `key`: its stored bytes', type: string, minLength: 1}
        filter: {description: 'Condition: a filter that their events match', type: string, minLength: 1}
        error: {description: 'Condition: text that their last error contains, case-sensitive. It cannot start or end between two digits, and may have `<n>` for numbers, as in a summary', type: string, minLength: 1}
        all: {description: '`true` selects all jobs to which the operation applies', type: boolean}
        dry_run: {description: '`true` only counts the jobs that would be changed', type: boolean}
        cursor: {description: 'The `next_cursor` of the previous response, with the same conditions', type: [string, 'null']}
        confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}

    JobSchedule:
      type: object
      additionalProperties: false
      description: Selects jobs in exactly one way, by `id`, by `offset`, by `events`, by any of the conditions, or with `all`. No selector may be null or empty.
      properties:
        id: {description: The id with which the jobs were published, type: string, minLength: 1}
        topic: {description: 'Only the jobs of this topic. Required with `offset`.', type: string}
        partition: {description: 'Only the jobs of this partition. Required with `offset`.', type: integer, minimum: 0, maximum: 1000000}
        offset: {description: The offset of one job, type: integer, format: int64, minimum: 0}
        events:
          description: The positions of several jobs
          type: [array, 'null']
          minItems: 1
          items:
            type: object
            additionalProperties: false
            required: [topic, partition, offset]
            properties:
              topic: {type: string}
              partition: {type: integer, minimum: 0, maximum: 1000000}
              offset: {type: integer, format: int64, minimum: 0}
        state: {description: 'Condition: the state of the jobs', type: string, enum: [ready, scheduled, in_flight, retrying, blocked, unscanned, dead]}
        key: {description: 'Condition: the key of their events', type: string, minLength: 1}
        key_base64: {description: 'Alternative to `key`: its stored bytes', type: string, minLength: 1}
        filter: {description: 'Condition: a filter that their events match', type: string, minLength: 1}
        error: {description: 'Condition: text that their last error contains, case-sensitive. It cannot start or end between two digits, and may have `<n>` for numbers, as in a summary', type: string, minLength: 1}
        all: {description: '`true` selects all jobs to which the operation applies', type: boolean}
        dry_run: {description: '`true` only counts the jobs that would be changed', type: boolean}
        cursor: {description: 'The `next_cursor` of the previous response, with the same conditions', type: [string, 'null']}
        delay_ms: {description: 'The new delay in milliseconds, or 0 to run the job now', type: integer, format: int64, minimum: 0, maximum: 2592000000}
        due_at: {description: Alternative to `delay_ms`, type: string, format: date-time, examples: ['2026-01-31T12:00:00Z']}
        confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}

    JobPositions:
      type: array
      items:
        type: object
        required: [topic, partition, offset]
        properties:
          topic: {type: string}
          partition: {type: integer}
          offset: {type: integer, format: int64}

    UnreadableJobs:
      description: |
        The jobs that the request has skipped because it could not read their events, by partition. Absent if there are none.
        Some of them may match the selector.
      type: array
      items:
        type: object
        required: [topic, partition, first_offset, last_offset, count]
        properties:
          topic: {type: string}
          partition: {type: integer}
          first_offset: {type: integer, format: int64}
          last_offset: {description: Inclusive, type: integer, format: int64}
          count: {description: The number of skipped jobs in this range, type: integer, format: int64}

    ChangedJobs:
      type: object
      required: [count, skipped, jobs, next_cursor]
      properties:
        count: {description: 'The number of jobs that this request has changed, or that a dry run would', type: integer, format: int64}
        skipped: {description: 'The number of selected jobs that were not changed: they are in flight, have no attempt left, or are due already', type: integer, format: int64}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}
        jobs: {$ref: '#/components/schemas/JobPositions'}
        due_at: {description: The new due time of rescheduled jobs, type: string, format: date-time}
        unreadable: {$ref: '#/components/schemas/UnreadableJobs'}
        plan: {x-stability: experimental, $ref: '#/components/schemas/Plan'}

    SettledJobs:
      type: object
      required: [count, skipped, next_cursor]
      properties:
        count: {description: 'The number of jobs that this request has redriven or discarded, or that a dry run would', type: integer, format: int64}
        filtered:
          x-stability: experimental
          description: |
            On the first page of a redrive, how many dead letters of all pages the queue's filter removes without running them. Absent if there
            are none. Only the first 50,000 are examined.
          type: integer
          format: int64
        skipped: {description: The number of jobs that were selected by id or position and are not dead letters, type: integer, format: int64}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}
        unfinished:
          description: The selected jobs that a discard has left in the queue, because they are not dead letters. Cancel them instead. Absent if there are none.
          $ref: '#/components/schemas/JobPositions'

        unreadable: {$ref: '#/components/schemas/UnreadableJobs'}
        plan: {x-stability: experimental, $ref: '#/components/schemas/Plan'}
    Jobs:
      type: object
      required: [events, next_cursor]
      properties:
        events: {type: array, items: {$ref: '#/components/schemas/Event'}}
        errors:
          x-stability: experimental
          description: 'With `view=summary`: the number of jobs in this page for each last error, the most frequent first. Numbers and UUIDs are replaced with `<n>`, except HTTP statuses and exit codes'
          type: array
          maxItems: 1000
          items:
            type: object
            required: [error, count]
            properties:
              error: {description: Null for jobs without a known error, type: [string, 'null']}
              count: {type: integer, format: int64}
        unreadable: {$ref: '#/components/schemas/UnreadableJobs'}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}

    JobHistory:
      x-stability: experimental
      description: 'For a single job: its recent failures and changes, oldest first'
      type: array
      items:
        type: object
        required: [at, type, delivery, reason]
        properties:
          at: {type: string, format: date-time}
          type: {type: string, x-extensible-enum: [failed, dead_lettered, postponed, rescheduled, cancelled, redriven, accepted]}
          delivery: {description: The number of deliveries up to then, type: integer}
          reason: {type: [string, 'null']}

    QueueHistory:
      type: object
      required: [interval_ms, until, accepted, failed]
      properties:
        interval_ms: {type: integer}
        until: {description: 'The current time, which is within the last interval', type: string, format: date-time}
        accepted: {description: 'Accepted events per interval, oldest first; null if unknown', type: array, items: {type: [integer, 'null']}}
        failed: {description: 'Failed deliveries per interval, oldest first; null if unknown', type: array, items: {type: [integer, 'null']}}

    TimeLimitMs:
      description: 'How long one delivery may last despite renewals, in milliseconds: at least 1000, or 0 for no limit. Default: 0.'
      type: integer
      minimum: 0
      maximum: 604800000

    QueueStatus:
      x-stability: experimental
      description: The first of these conditions that applies
      type: string
      x-extensible-enum: [no_topic, losing_events, paused, suspended, no_workers, stalled, unreadable, failing, blocked, dead_letters, retrying, open_transaction, throttled, ok]

    NextCursor:
      description: The opaque `cursor` of the next page; null on the last page. A page may be short or empty although more follow.
      type: [string, 'null']

    NewWebhook:
      type: object
      additionalProperties: false
      required: [name, topics, url]
      properties:
        name: {description: Must not be the name of a consumer group, $ref: '#/components/schemas/Label'}
        topics: {type: array, minItems: 1, maxItems: 100, items: {type: string}}
        cluster: {description: Omit it for the default cluster, type: string}
        from: {description: 'The start position. Default: `latest`.', $ref: '#/components/schemas/StartFrom'}
        url:
          description: 'The endpoint. It must use HTTPS and a public address, unless a server setting allows its host.'
          type: string
        secret:
          description: 'The signing secret: `whsec_` and 24 to 64 bytes in base64. A new webhook gets a random one by default.'
          type: string
        headers:
          description: All headers to add to each request, with at most 4,096 characters in total
          type: [object, 'null']
          maxProperties: 20
          additionalProperties: {type: string, x-also-accepts: [number, boolean]}
        forward_headers: {description: The event headers to send as request headers, type: [array, 'null'], maxItems: 20, items: {type: string}}
        ca_certificate: {description: PEM certificates to trust instead of the public CAs; empty for none, type: [string, 'null'], maxLength: 8192}
        restricted:
          description: |
            Whether only the `restricted_webhook_hosts` setting exempts the URL from the SSRF rules. Default: `true`, or for an operator
            of a server that runs with `--dev`, `false`. Only an operator can set it to false, for an endpoint of their own.
          type: boolean
        max_deliveries: {$ref: '#/components/schemas/MaxDeliveries'}
        retry_backoff_ms: {$ref: '#/components/schemas/RetryBackoffMs'}
        retry_backoff_max_ms: {$ref: '#/components/schemas/RetryBackoffMaxMs'}
        filter: {$ref: '#/components/schemas/QueueFilter'}
        order: {$ref: '#/components/schemas/QueueOrder'}
        rate_limit: {x-stability: experimental, $ref: '#/components/schemas/RateLimit'}
        max_in_flight: {x-stability: experimental, $ref: '#/components/schemas/MaxInFlight'}
        priorities: {x-stability: experimental, $ref: '#/components/schemas/Priorities'}
        fair: {x-stability: experimental, $ref: '#/components/schemas/Fair'}
        max_per_key: {x-stability: experimental, $ref: '#/components/schemas/MaxPerKey'}

    WebhookChange:
      type: object
      additionalProperties: false
      properties:
        url:
          description: 'The endpoint. It must use HTTPS and a public address, unless a server setting allows its host.'
          type: string
        secret:
          description: 'The signing secret: `whsec_` and 24 to 64 bytes in base64. A new webhook gets a random one by default.'
          type: string
        headers:
          description: All headers to add to each request, with at most 4,096 characters in total
          type: [object, 'null']
          maxProperties: 20
          additionalProperties: {type: string, x-also-accepts: [number, boolean]}
        forward_headers: {description: The event headers to send as request headers, type: [array, 'null'], maxItems: 20, items: {type: string}}
        ca_certificate: {description: PEM certificates to trust instead of the public CAs; empty for none, type: [string, 'null'], maxLength: 8192}
        restricted:
          description: |
            Whether only the `restricted_webhook_hosts` setting exempts the URL from the SSRF rules. It becomes true when a caller
            without the operator role sets the URL, headers or CA. Only an operator can set it to false.
          type: boolean
        max_deliveries: {$ref: '#/components/schemas/MaxDeliveries'}
        retry_backoff_ms: {$ref: '#/components/schemas/RetryBackoffMs'}
        retry_backoff_max_ms: {$ref: '#/components/schemas/RetryBackoffMaxMs'}
        filter: {$ref: '#/components/schemas/QueueFilter'}
        order: {$ref: '#/components/schemas/QueueOrder'}
        rate_limit: {x-stability: experimental, $ref: '#/components/schemas/RateLimit'}
        max_in_flight: {x-stability: experimental, $ref: '#/components/schemas/MaxInFlight'}
        priorities: {x-stability: experimental, $ref: '#/components/schemas/Priorities'}
        fair: {x-stability: experimental, $ref: '#/components/schemas/Fair'}
        max_per_key: {x-stability: experimental, $ref: '#/components/schemas/MaxPerKey'}
        paused: {description: Whether delivery is paused. Acknowledgements are still accepted., type: boolean}
        topics: {description: Replaces the topics, type: [array, 'null'], minItems: 1, maxItems: 100, items: {type: string}}
        new_secret: {description: Generates a signing secret. Previous secrets also sign for 24 hours., type: boolean}
        force: {description: 'Proceed even if a removed topic or a new filter removes jobs. Default: `false`.', type: boolean}
        dry_run: {x-stability: experimental, $ref: '#/components/schemas/DryRun'}
        confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}
        from: {x-stability: experimental, description: 'Where the added `topics` start. Default: the `from` with which the queue was created.', $ref: '#/components/schemas/StartFrom'}

    Webhook:
      type: object
      required: [name, cluster, owner, topics, lease_ms, max_deliveries, retry_backoff_ms, retry_backoff_max_ms,
        order, paused, webhook, ready, in_flight, scheduled, retrying, dead, accepted, expired, aborted, dropped,
        filter, blocked, unscanned, filtered, stalled, blocked_keys,
        oldest_at, recent_failures, blocked_by, url, secret, state, headers, ca_certificate, forward_headers, restricted,
        logged_attempts, success_rate, last_attempt]
      properties:
        name: {type: string}
        cluster: {type: string}
        owner: {$ref: '#/components/schemas/Owner'}
        may_manage: {x-stability: experimental, description: Whether the caller may change it and its jobs, type: boolean}
        topics: {type: array, items: {type: string}}
        lease_ms: {x-stability: experimental, type: integer}
        max_deliveries: {type: integer}
        retry_backoff_ms: {type: integer}
        retry_backoff_max_ms: {type: integer}
        filter: {$ref: '#/components/schemas/QueueFilter'}
        previous_filter: {x-stability: experimental, description: 'Only in the response to a change: the filter that it has replaced or removed', type: string}
        order: {$ref: '#/components/schemas/QueueOrder'}
        rate_limit: {x-stability: experimental, $ref: '#/components/schemas/RateLimit'}
        max_in_flight: {x-stability: experimental, $ref: '#/components/schemas/MaxInFlight'}
        priorities: {x-stability: experimental, $ref: '#/components/schemas/Priorities'}
        fair: {x-stability: experimental, $ref: '#/components/schemas/Fair'}
        max_per_key: {x-stability: experimental, $ref: '#/components/schemas/MaxPerKey'}
        paused: {type: boolean}
        webhook: {type: boolean}
        ready: {description: Events that are due for their first delivery, type: integer, format: int64}
        in_flight: {description: Events that are currently leased to a worker, type: integer, format: int64}
        scheduled: {description: Events that are not yet due, type: integer, format: int64}
        retrying: {description: Events that have failed and await redelivery, type: integer, format: int64}
        dead: {description: Dead letters, type: integer, format: int64}
        accepted: {description: Total number of accepted events, type: integer, format: int64}
        cancelled: {description: Total number of cancelled jobs, type: integer, format: int64}
        discarded: {description: Unfinished events and dead letters that a request has given up, type: integer, format: int64}
        expired: {description: 'Unfinished events and dead letters lost to retention, deletion or damage', type: integer, format: int64}
        aborted: {description: Skipped offsets whose events were aborted or had been erased, type: integer, format: int64}
        dropped: {description: Dead letters evicted at the `queue_state` limit, type: integer, format: int64}
        blocked: {description: 'Events that wait for an earlier event of their key, for its turn, or for an open transaction', type: integer, format: int64}
        unscanned: {description: New and redriven events whose key or filter has not been examined yet, type: integer, format: int64}
        filtered: {description: Events that were passed over because they did not match or were aborted, type: integer, format: int64}
        filter_errors: {description: Events that became dead letters because the filter failed on them, type: integer, format: int64}
        stalled: {x-stability: experimental, description: Whether undeliverable events fill the queue's share of memory so that later events wait in the topic, type: boolean}
        oldest_at: {description: When the longest waiting job was stored or made due; `null` if none waits, type: [string, 'null'], format: date-time}
        time_limit_ms: {x-stability: experimental, $ref: '#/components/schemas/TimeLimitMs'}
        status: {$ref: '#/components/schemas/QueueStatus'}
        last_worker_at: {x-stability: experimental, description: 'When a worker last asked for events or acknowledged any, if known', type: [string, 'null'], format: date-time}
        recent_failures: {$ref: '#/components/schemas/RecentFailures'}
        blocked_by: {$ref: '#/components/schemas/BlockingEvents'}
        blocked_keys: {$ref: '#/components/schemas/BlockedKeys'}
        throttled_by: {x-stability: experimental, $ref: '#/components/schemas/ThrottledBy'}
        held_until: {x-stability: experimental, description: 'The end of the hold for which due jobs wait', type: [string, 'null'], format: date-time}
        by_topic: {x-stability: experimental, description: Only in responses to GET, type: object, additionalProperties: {$ref: '#/components/schemas/QueueCounts'}}
        url: {description: Null unless the caller may manage the webhook, type: [string, 'null']}
        secret: {description: Null unless the caller may manage the webhook, type: [string, 'null']}
        state:
          description: 'While `throttled`, the webhook waits as the endpoint asked. While `down`, it sends only occasional probes. While `suspended`, a node is in safe mode.'
          type: string
          x-extensible-enum: [sending, throttled, down, suspended, paused]
        headers: {description: Null unless the caller may manage the webhook, type: [object, 'null'], additionalProperties: {type: string}}
        ca_certificate: {description: Null unless it is set and the caller may manage the webhook, type: [string, 'null']}
        forward_headers: {type: array, items: {type: string}}
        restricted: {type: boolean}
        strict_filter:
          description: Whether the filter does not match where it needs a missing field, as for one that was set below feature level 2
          type: boolean
          x-stability: experimental
        condition: {x-stability: experimental, description: 'Combines `status` and `state`, as the parameter `condition` of the list does', type: string}
        logged_attempts: {x-stability: experimental, description: The number of attempts in the attempt log, type: integer}
        success_rate: {x-stability: experimental, description: The fraction of the logged attempts that succeeded, type: [number, 'null']}
        last_attempt: {oneOf: [{$ref: '#/components/schemas/DeliveryAttempt'}, {type: 'null'}]}

    Webhooks:
      type: object
      required: [webhooks, total, states, next_cursor]
      properties:
        webhooks: {description: 'Sorted by cluster and name; empty with `view=summary`', type: array, items: {$ref: '#/components/schemas/Webhook'}}
        total: {x-stability: experimental, description: The number of matches on all pages, type: integer}
        states: {x-stability: experimental, description: The number of webhooks in each state that match `search` and `topic`, type: object, additionalProperties: {type: integer}}
        summary:
          x-stability: internal
          description: Covers all webhooks that match `search` and `topic`. Null unless it was requested.
          type: [object, 'null']
          required: [conditions, backlog, lag_by_topic]
          properties:
            conditions: {description: The number of webhooks in each condition that occurs, type: object, additionalProperties: {type: integer}}
            backlog: {description: The sum of their unfinished events without scheduled events and dead letters, type: integer, format: int64}
            lag_by_topic:
              description: The largest backlog of one webhook in each topic, by `CLUSTER/TOPIC`
              type: object
              additionalProperties: {type: integer, format: int64}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}

    Resend:
      type: object
      additionalProperties: false
      description: Either `offset` or `since` is required.
      properties:
        topic: {description: Required with `offset` if there are several topics, type: string}
        partition: {description: Required with `offset` if there are several partitions, type: integer, minimum: 0, maximum: 1000000}
        offset: {type: integer, format: int64, minimum: 0}
        since: {description: The lowest event timestamp, $ref: '#/components/schemas/StartFrom'}
        until: {description: The exclusive end of the timestamps, $ref: '#/components/schemas/StartFrom'}
        filter: {x-stability: experimental, description: 'A further filter for a range. An error in it counts as no match.', type: string}
        except_filter:
          x-stability: experimental
          description: |
            An earlier filter of the queue, to select only what it has skipped. Its matches are left out, and the range ends where the
            current filter began. An error in it counts as no match.
          type: string
        dry_run: {x-stability: experimental, description: 'Only count the events. Default: `false`.', type: boolean}
        force: {x-stability: experimental, description: 'Include the events that would be counted as `maybe_cancelled`. Default: `false`.', type: boolean}
        limit: {description: 'The maximum number of events in this request. Default: 100.', type: integer, minimum: 1, maximum: 1000}
        cursor: {description: The `next_cursor` of the previous response, type: [string, 'null']}
        confirm: {x-stability: experimental, $ref: '#/components/schemas/Confirm'}

    Resent:
      type: object
      required: [count, pending, cancelled, maybe_cancelled, next_cursor]
      properties:
        count: {description: 'Events that were returned to the queue, or would be in a dry run', type: integer}
        pending: {description: Events that were left alone because they are still in the queue, type: integer}
        cancelled: {x-stability: experimental, description: Events that were left out because their jobs were cancelled, type: integer}
        maybe_cancelled: {x-stability: experimental, description: Events that were left out because the queue no longer knows whether they were cancelled, type: integer}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}
        plan: {x-stability: experimental, $ref: '#/components/schemas/Plan'}

    DeliveryAttempts:
      type: object
      required: [attempts, next_cursor]
      properties:
        attempts: {type: array, items: {$ref: '#/components/schemas/DeliveryAttempt'}}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}

    DeliveryAttempt:
      type: object
      description: The fields from `uid` on are null unless the caller may manage the webhook.
      required: [at, succeeded, status, duration_ms, test, topic, partition, offset, delivery, uid, id, response, error]
      properties:
        at: {description: When the request ended, type: string, format: date-time}
        succeeded: {type: boolean}
        status: {description: 'The HTTP status, or 0 if there was no response', type: integer}
        duration_ms: {type: integer}
        test: {description: Whether this was a test message instead of an event, type: boolean}
        topic: {type: [string, 'null']}
        partition: {type: [integer, 'null']}
        offset: {type: [integer, 'null'], format: int64}
        delivery: {type: [integer, 'null']}
        uid: {type: [string, 'null']}
        id: {description: The id with which the event was published, type: [string, 'null']}
        response: {description: The first 256 bytes of the response body, type: [string, 'null']}
        error: {description: Why there was no response, type: [string, 'null']}
