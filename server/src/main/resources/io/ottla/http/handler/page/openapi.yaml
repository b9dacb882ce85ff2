openapi: 3.1.0
info:
  title: Ottla
  version: '1'
  summary: A replicated, partitioned log that is spoken to over plain HTTP.
  license: {name: Apache License 2.0, identifier: Apache-2.0}
  description: |
    Programs publish events to the partitions of a topic, and read them by offset or as consumers. A first try:

    1. `POST /topic` with `{"name":"liked"}` creates a topic.
    2. `POST /events` with `{"topic":"liked","key":"u42","value":{"post":99}}` publishes an event.
    3. `GET /events?topic=liked&partition=2` reads it.

    **Fields of a request** may be in the query or in a JSON body, but each in one place only. This document shows the usual place. An
    unknown field, a field given twice and a value of the wrong type are refused. A field that is `null` counts as left out. Whole numbers
    have at most 18 digits.

    **Bodies** are UTF-8. `Content-Encoding` may be `gzip`, `deflate` or `zstd`. A body without a `Content-Type` is read as JSON. Answers
    may get more fields later: ignore those that you do not know. Large answers are compressed if `Accept-Encoding` names `gzip`.

    **`HEAD`** works wherever `GET` only reads, which is everywhere except at `/events`. `OPTIONS` says which methods a path has.

    **Limits:** the request line may have 16 KiB, all headers 32 KiB, and a body that publishes nothing 1 MiB. JSON may be nested 500 levels
    deep. An `X-Request-Id` of up to 128 visible ASCII characters comes back in the answer.
servers:
  - url: .
    description: The server that this document comes from, by default http://127.0.0.1:8080
security:
  - {}
  - bearer: []
  - basic: []
tags:
  - name: Clusters
    description: A cluster has brokers and topics. A server can have several clusters.
  - name: Topics
    description: A topic has partitions. Each keeps its events in the order of their offsets.
  - name: Publishing
  - name: Reading
  - name: Consumers
    description: Consumers of a group share the partitions of their topics.
  - name: Offsets
    description: A group continues after a restart or a change of owner at its committed offsets.
  - name: Groups
  - name: Transactions
  - name: Queues
    description: A queue gives each event of its topics to one of many workers, until one accepts it. Kafka's clients know it as a share group.
  - name: Webhooks
    description: A webhook is a queue whose worker is the server. Its dead letters have the routes of queues.
  - name: Tokens
    description: A server that was started with a file of tokens wants one with every request. Only administrators manage them.
  - name: Operating

paths:
  /cluster:
    post:
      operationId: createCluster
      tags: [Clusters]
      summary: Create a cluster and its brokers
      description: The answer comes when the first topic can be created.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewCluster'}
            example: {name: c1}
      responses:
        '201':
          description: The cluster is created
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: |
            `cluster_exists`; `log_directory_in_use`: another cluster uses this directory, or one above or below it; or `port_in_use`:
            another cluster or program has one of these ports
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_exists, log_directory_in_use, port_in_use]
        '422':
          description: '`not_enough_nodes`: on several nodes, brokers come in cells of three'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_enough_nodes]
        '429':
          description: '`too_many_clusters`: there is no memory for more'
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [too_many_clusters]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: listClusters
      tags: [Clusters]
      summary: List the clusters
      responses:
        '200':
          description: All clusters, without their topics
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Clusters'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /cluster/{name}:
    parameters:
      - $ref: '#/components/parameters/ClusterName'
    get:
      operationId: getCluster
      tags: [Clusters]
      summary: See a cluster with its topics
      parameters:
        - $ref: '#/components/parameters/View'
      responses:
        '200':
          description: The cluster, with `quarantined` and, unless `view` is `summary`, with `topics`
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    patch:
      operationId: changeCluster
      tags: [Clusters]
      summary: Add brokers, or change the ports for Kafka's clients
      description: |
        A request makes one of the two changes. The answer comes when the new brokers work, or the new ports are open. Connections to former
        ports are closed. After a `503`, send the request again.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ClusterChange'}
            example: {kafka_port: 9192}
      responses:
        '200':
          description: The cluster as it is now
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '409':
          description: '`port_in_use`: another cluster or program has one of these ports'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [port_in_use]
        '422':
          description: '`not_enough_nodes`: the nodes are too few, lack memory, need an upgrade, or have brokers that are away or moving'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_enough_nodes]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteCluster
      tags: [Clusters]
      summary: Delete a cluster with its topics and directories
      description: If the deletion fails half-way, send the request again.
      responses:
        '204': {description: The cluster is deleted}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /cluster/{name}/check:
    parameters:
      - $ref: '#/components/parameters/ClusterName'
    get:
      operationId: checkCluster
      tags: [Operating]
      summary: Compare the replicas of all partitions
      description: The check only reads. If `complete` is `false` and there is a `cursor`, send the `cursor` to continue.
      parameters:
        - name: topic
          in: query
          description: Checks only this topic
          schema: {type: string}
        - name: timeout_ms
          in: query
          description: After this time, the check begins no further segment. It always compares one segment.
          schema: {type: integer, minimum: 1, maximum: 50000, default: 10000}
        - name: cursor
          in: query
          description: The `cursor` of an earlier answer
          schema: {type: string}
      responses:
        '200':
          description: The result for all partitions that were compared
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClusterCheck'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /cluster/{name}/backup:
    parameters:
      - $ref: '#/components/parameters/ClusterName'
    get:
      operationId: backUpCluster
      tags: [Operating]
      summary: Back up a cluster that goes on working
      description: |
        The answer is a tar file with everything that was acknowledged before the request. If the server has to give up, the last file in it
        is `failure.txt`.
      parameters:
        - name: topics
          in: query
          description: Names of topics with commas between them; without it, all topics
          schema: {type: string}
        - name: max_bytes_per_second
          in: query
          description: How much the server reads in a second
          schema: {type: integer, format: int64, minimum: 1024, default: 67108864}
      responses:
        '200':
          description: The backup
          content:
            application/x-tar: {schema: {type: string, format: binary}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found` or `topic_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, topic_not_found]
        '429':
          description: '`backup_running`: there is one backup and one restore at a time'
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [backup_running]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /restore:
    post:
      operationId: restoreTopics
      tags: [Operating]
      summary: Create topics from a backup
      description: After any answer but `201` and `503`, none of the topics exists.
      parameters:
        - name: cluster
          in: query
          description: The cluster that gets the topics; without it, the cluster in the backup. It is created if it does not exist
          schema: {type: string}
        - name: topics
          in: query
          description: Names of topics in the backup with commas between them; without it, all topics
          schema: {type: string}
        - name: as
          in: query
          description: A new name for the topic, if only one is restored
          schema: {type: string}
        - name: commits
          in: query
          description: Whether the committed offsets of consumer groups are restored; without it, they are unless `as` is given
          schema: {type: boolean}
      requestBody:
        required: true
        description: A backup
        content:
          application/octet-stream:
            schema: {type: string, format: binary}
            example: the bytes of a backup
      responses:
        '201':
          description: The topics can be read and written
          content:
            application/json:
              schema:
                type: object
                required: [cluster, topics, groups, left_out]
                properties:
                  cluster: {type: string}
                  topics: {type: array, items: {type: string}}
                  groups: {type: integer, description: The number of consumer groups whose committed offsets were restored}
                  left_out: {type: array, items: {type: string}, description: The topics that were deleted during the backup}
                  missing_queues: {type: array, items: {type: string}, description: Queues of the topics; a backup does not hold them}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: '`topic_exists`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [topic_exists]
        '422':
          description: '`damaged_backup`: `detail` says where'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [damaged_backup]
        '429':
          description: '`backup_running`: there is one backup and one restore at a time'
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [backup_running, too_many_partitions]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/Refused'}

  /cluster/{name}/brokers/{id}/stop:
    parameters:
      - $ref: '#/components/parameters/ClusterName'
      - $ref: '#/components/parameters/BrokerId'
    post:
      operationId: stopBroker
      tags: [Operating]
      summary: Stop a broker
      description: The request may be repeated. The broker runs again after a restart of the server.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                mode:
                  description: '`clean` hands the leaderships over first. `crash` stops the broker as if its machine were lost.'
                  type: string
                  enum: [clean, crash]
                  default: clean
            example: {mode: clean}
      responses:
        '200':
          description: The broker is stopped
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BrokerChange'}
              example: {id: 3, state: stopped}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/BrokerNotFound'}
        '409': {$ref: '#/components/responses/BrokerFailed'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /cluster/{name}/brokers/{id}/start:
    parameters:
      - $ref: '#/components/parameters/ClusterName'
      - $ref: '#/components/parameters/BrokerId'
    post:
      operationId: startBroker
      tags: [Operating]
      summary: Start a broker that was stopped
      description: The request may be repeated.
      responses:
        '200':
          description: The broker runs
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BrokerChange'}
              example: {id: 3, state: running}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/BrokerNotFound'}
        '409': {$ref: '#/components/responses/BrokerFailed'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /topic:
    post:
      operationId: createTopic
      tags: [Topics]
      summary: Create a topic
      description: |
        The answer comes when every partition can be written. No other request creates topics. After a `503` the topic may exist already,
        or appear later. Send the same fields again: the answer is `201` once the topic can be written. If there is no cluster, the
        cluster `main` is created with the topic.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewTopic'}
            example: {name: liked}
      responses:
        '201':
          description: The topic is created
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Topic'}
        '400': {$ref: '#/components/responses/Invalid'}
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
          description: '`compression_unavailable`: the server cannot load the library for this compression'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [compression_unavailable]
        '429': {$ref: '#/components/responses/TooManyPartitions'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: listTopics
      tags: [Topics]
      summary: List the topics of one cluster or of all
      parameters:
        - name: cluster
          in: query
          description: Only the topics of this cluster
          schema: {type: string}
        - $ref: '#/components/parameters/View'
      responses:
        '200':
          description: The topics, internal ones too
          content:
            application/json:
              schema:
                type: object
                required: [topics]
                properties:
                  topics:
                    type: array
                    items:
                      anyOf:
                        - $ref: '#/components/schemas/Topic'
                        - $ref: '#/components/schemas/TopicSummary'
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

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
      summary: See a topic with its partitions and replicas
      parameters:
        - $ref: '#/components/parameters/Cluster'
      responses:
        '200':
          description: The topic
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Topic'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    patch:
      operationId: changeTopic
      tags: [Topics]
      summary: Change the settings of a topic
      description: |
        New partitions change the partition that a key belongs to. A topic that becomes compacted keeps its events without a key, and
        refuses new ones. If a compacted topic gets `delete`, retention removes old events at once, even the last one of a key.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/TopicChange'}
            example: {retention_hours: 24}
      responses:
        '200':
          description: The topic as it is now
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Topic'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '422':
          description: '`partitions_cannot_shrink`, or `compression_unavailable`: the server cannot load the library for this compression'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [compression_unavailable, partitions_cannot_shrink]
        '429': {$ref: '#/components/responses/TooManyPartitions'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteTopic
      tags: [Topics]
      summary: Delete a topic and its events
      description: A topic that is created again under that name is another topic. Cursors and commits of the old topic do not count for it.
      parameters:
        - $ref: '#/components/parameters/Cluster'
      responses:
        '204': {description: The topic is deleted}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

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
      summary: Delete the oldest events of a topic
      description: |
        Without `before`, all present events are deleted: those of the partition, or those of the whole topic. The offsets of later events
        go on from the old ones. After an error, some partitions may have fewer events already.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - {name: partition, in: query, description: By default all, schema: {type: integer, format: int32, minimum: 0}, example: 0}
        - {name: before, in: query, description: The first offset of the partition that stays, schema: {type: integer, format: int64, minimum: 0}, example: 17}
      responses:
        '200':
          description: The offsets that the partitions now have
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
                      required: [partition, start_offset, end_offset]
                      properties:
                        partition: {type: integer}
                        start_offset: {description: The first offset, type: integer, format: int64}
                        end_offset: {description: The offset that the next event gets, type: integer, format: int64}
              example: {topic: liked, partitions: [{partition: 0, start_offset: 17, end_offset: 42}]}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '422':
          description: '`partition_out_of_range`, `offset_beyond_end`, or `topic_compacted`: such a topic keeps the last event of each key'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [offset_beyond_end, partition_out_of_range, topic_compacted]
        '429':
          description: '`backup_running`: a backup still reads the partition'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [backup_running]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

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
      summary: Count the events of a topic by their time
      description: |
        The server looks into its time indexes and reads no events. So the counts are quick and not quite exact.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - name: partition
          in: query
          description: Only the events of this partition
          schema: {type: integer, minimum: 0, maximum: 1000000}
        - name: since
          in: query
          description: The beginning; by default, `earliest`, the time of the first event
          schema: {$ref: '#/components/schemas/StartFrom'}
        - name: until
          in: query
          description: The end, which does not count itself; by default, `latest`, which is now
          schema: {$ref: '#/components/schemas/StartFrom'}
        - name: buckets
          in: query
          description: The largest number of counts
          schema: {type: integer, minimum: 1, maximum: 1000, default: 60}
      responses:
        '200':
          description: The counts
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [topic, since, until, bucket_ms, counts]
                properties:
                  topic: {type: string}
                  since: {description: The beginning of the first count, type: integer, format: int64}
                  until: {description: 'The end of the last count, whose time may be shorter than that of the others', type: integer, format: int64}
                  bucket_ms: {description: The milliseconds of each count, type: integer, format: int64}
                  counts: {description: 'The numbers of events, the oldest first', type: array, items: {type: integer, format: int64}}
              example: {topic: liked, since: 1797613193783, until: 1797613195283, bucket_ms: 500, counts: [2, 0, 3]}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '422':
          description: '`partition_out_of_range`: the topic has fewer partitions'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [partition_out_of_range]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /producer:
    post:
      operationId: registerProducer
      tags: [Publishing]
      summary: Register a producer, so that publishing is safe to repeat
      description: |
        Each request registers another producer. Keep its id and your next `sequence` if your program needs them after a restart.

        Sequences must grow. A partition remembers the last 1024 of each producer; while memory is short, at least 16. An upload of lines that
        is sent again under its sequence continues where it stopped.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              required: [name]
              properties:
                name: {description: A label for people, $ref: '#/components/schemas/Label'}
                cluster: {description: The only cluster by default, type: string}
            example: {name: web-1}
      responses:
        '201':
          description: The producer is registered
          content:
            application/json:
              schema:
                type: object
                required: [producer_id, name]
                properties:
                  producer_id: {type: integer, format: int64}
                  name: {type: string}
              example: {producer_id: 1, name: web-1}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '429': {$ref: '#/components/responses/TooManyProducers'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: listProducers
      tags: [Publishing]
      summary: List the producers that were registered last
      parameters:
        - name: cluster
          in: query
          description: Only the producers of this cluster
          schema: {type: string}
        - name: name
          in: query
          description: Only the producers of this name
          schema: {type: string}
        - name: max_producers
          in: query
          schema: {type: integer, minimum: 1, maximum: 10000, default: 100}
      responses:
        '200':
          description: The producers, newest first
          content:
            application/json:
              schema:
                type: object
                required: [producers]
                properties:
                  producers:
                    type: array
                    items:
                      type: object
                      required: [producer_id, name, cluster, created_at]
                      properties:
                        producer_id: {type: integer, format: int64}
                        name: {type: string}
                        cluster: {type: string}
                        created_at: {type: string, format: date-time}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /events:
    post:
      operationId: publish
      tags: [Publishing]
      summary: Publish events
      description: |
        `201` means that a majority of the replicas has the events on disk, fsynced. The `Content-Type` says what the body is:

        - `application/json`: one event beside `topic`, or a list of `events`. It may also be an array of events, with `topic` in the
          query. Its events are committed piece by piece, and the answer is `PublishedPartitions`. `text/plain`, which a plain `fetch`
          sends, counts as JSON.
        - `application/x-ndjson`: one event per line, of any number. They are committed while they arrive. `topic` is in the query.
        - `application/octet-stream`: the value of one event. `topic`, `key`, `partition` and `timestamp` are in the query. Request
          headers `Ottla-Header-<Name>` become headers of the event.

        Every refusal has `appended`. It is `false` if nothing was or will be appended, and `"unknown"` if events may have been appended.
        To retry safely, give each event an `id`, or the request an `Idempotency-Key`. A partition remembers ids for 24 hours, as far as its
        memory reaches, and answers a repetition as the first time. A program that numbers its requests may use `producer_id` and `sequence`
        instead.
      parameters:
        - name: topic
          in: query
          description: The topic; required here unless the body has it
          schema: {$ref: '#/components/schemas/TopicName'}
        - $ref: '#/components/parameters/Cluster'
        - name: timeout_ms
          in: query
          description: The longest time to wait for the commit; with lines, for the commit of each piece
          schema: {type: integer, minimum: 1, maximum: 60000, default: 10000}
        - name: producer_id
          in: query
          description: The id of a registered producer. It needs a `sequence`.
          schema: {type: integer, format: int64, minimum: 1}
        - name: sequence
          in: query
          description: The number of this request, which grows with each request of the producer. A repeated request has the same number.
          schema: {type: integer, format: int64, minimum: 0}
        - name: Idempotency-Key
          in: header
          description: |
            The `id` of a single event, in ASCII, with or without quotes. Among several events, each one without an `id` gets this key, `#`
            and its number from 0. The key then has at most 64 bytes.
          schema: {type: string}
        - name: Producer-Id
          in: header
          description: Another place for `producer_id`
          schema: {type: integer, format: int64, minimum: 1}
        - name: Producer-Sequence
          in: header
          description: Another place for `sequence`
          schema: {type: integer, format: int64, minimum: 0}
        - name: trace
          in: query
          description: Whether `traceparent` and `X-Request-Id` of the request become headers of its events
          schema: {type: boolean, default: false}
        - name: results
          in: query
          description: 'For a list of `events`: whether the answer is by event or by partition; by default `events`'
          schema: {type: string, enum: [events, partitions]}
        - name: lines
          in: query
          description: 'For lines: whether each is an event (the default), the value of an event, or an event as a read returned it'
          schema: {type: string, enum: [event, value, dump]}
        - name: items
          in: query
          description: 'For a JSON array: the same for its elements'
          schema: {type: string, enum: [event, value, dump]}
        - name: key
          in: query
          description: |
            For bytes: the key. With `lines=value` or `items=value`: a JSON pointer to the key within each value, such as `/user/id`.
          schema: {type: string}
        - name: key_base64
          in: query
          description: 'For bytes: a key that is not text'
          schema: {type: string, contentEncoding: base64}
        - name: key_missing
          in: query
          description: |
            With a pointer as `key`: `null` accepts values without a string or a number there, as events without a key. By default, such
            values are an `error`.
          schema: {type: string, enum: [error, 'null']}
        - name: partition
          in: query
          description: |
            For bytes, values and dumps: the partition of all events. For dumps, `same` is the partition that each event came from. By
            default, the key decides.
          schema: {type: string, pattern: '^([0-9]{1,7}|same)$'}
        - name: delay_ms
          in: query
          description: 'For bytes: the time for which queues hold the event back'
          schema: {type: integer, format: int64, minimum: 0, maximum: 2592000000}
        - name: timestamp
          in: query
          description: 'For bytes: the time of the event in milliseconds since 1970, by default the time of the request'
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
          description: |
            All events are committed. One event is answered with `PublishedEvent`, and a list of `events` with `PublishedEvents`. Lines,
            arrays and `results=partitions` are answered with `PublishedPartitions`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Published'}
              examples:
                event:
                  summary: One event
                  value: {topic: liked, partition: 2, offset: 0, timestamp: 1797613193783, committed: true}
                events:
                  summary: A list of events
                  value: {topic: liked, committed: true, events: [{partition: 1, offset: 0}, {partition: 0, offset: 0}]}
                partitions:
                  summary: Lines, an array, or `results=partitions`
                  value:
                    topic: liked
                    committed: true
                    count: 2
                    partitions: {'0': {first: 1, last: 1, count: 1}, '1': {first: 1, last: 1, count: 1}}
        '207':
          description: |
            A list of `events` in which some partitions have their events and others do not. `committed` is `false`, and each event or
            partition that failed has an `error`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Published'}
        '400':
          description: |
            The request is not valid. `field`, `index` and `line` say what is wrong. With lines, `count` and `partitions` say what is
            committed before that line.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [bad_request, body_incomplete, cluster_required, invalid_deflate, invalid_gzip, invalid_request, invalid_zstd, tls_required]
              example:
                type: urn:ottla:problem:invalid_request
                title: Invalid request
                status: 400
                detail: There is nothing at /u in this line.
                code: invalid_request
                retriable: false
                field: key
                line: 2
                count: 1
                partitions: {'1': {first: 4, last: 4, count: 1}}
                appended: false
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409':
          description: |
            The `sequence` or the producer does not fit:

            - `unknown_producer`: register it with `POST /producer`.
            - `producer_expired`: the producer was silent for 7 days, so register again.
            - `sequence_reused`: other events were sent under this sequence.
            - `sequence_too_old`: the server no longer knows whether this request was appended.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [producer_expired, sequence_reused, sequence_too_old, unknown_producer]
        '413':
          description: |
            - `record_too_large`: an event is larger than the topic allows, or a line is longer than 8 MiB.
            - `batch_too_large`: the events of one partition do not fit into 3.5 MiB after compression, or there are more than 100000
              events (20000 with ids).
            - `body_too_large`: JSON or bytes have more than 16 MiB after decoding.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [batch_too_large, body_too_large, record_too_large]
        '422':
          description: |
            - `partition_out_of_range`: the topic has no such partition.
            - `key_required`: events of a compacted topic need a key.
            - `id_reused`: this `id` belongs to an event with another key or value. The other events of its partition are refused, too.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [id_reused, key_required, partition_out_of_range]
              example:
                type: urn:ottla:problem:partition_out_of_range
                title: Partition out of range
                status: 422
                detail: topic liked has the partitions 0 to 2, not 9
                code: partition_out_of_range
                retriable: false
                field: partition
                appended: false
        '429': {$ref: '#/components/responses/TooManyProducers'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: read
      tags: [Reading]
      summary: Read events
      description: |
        There are two ways to read:

        - **With `partition`**, the answer has the events of that partition from an offset on. The server remembers nothing. Continue with
          `offset=<next_offset>`.
        - **Without `partition`**, a consumer reads all partitions of the topic, or shares them with the other members of its `group`. The
          first answer has a new `consumer_id`. Pass this id and the `cursor` of the last answer to continue exactly after that answer.

        `Accept` chooses the form of the answer. With `text/event-stream`, or with lines and `follow=true`, the answer does not end. The
        parameters may also stand in a JSON body, which may have the list `paused` of partitions that this poll leaves out.

        A stream's automatic commit covers what the client has read from its connection. Unless the client runs on the server's Linux machine,
        an event counts as read once 8 MiB more were sent. A closed stream's member keeps its partitions for 5 s, so that it can reconnect.
      parameters:
        - name: topic
          in: query
          description: The topic; required without a `consumer_id`
          schema: {type: string}
          example: liked
        - $ref: '#/components/parameters/Cluster'
        - name: max_events
          in: query
          description: The most events in an answer, or in one piece of a stream
          schema: {type: integer, minimum: 1, maximum: 100000, default: 500}
        - name: max_bytes
          in: query
          description: About the most bytes of events in an answer. An answer may hold one event that is larger.
          schema: {type: integer, minimum: 1, maximum: 16777216, default: 1048576}
        - name: wait_ms
          in: query
          description: The longest wait for the first event. The server never waits longer than 55 s.
          schema: {type: integer, minimum: 0, maximum: 60000, default: 0}
        - name: text
          in: query
          description: Whether a value that is text but not JSON comes as `value_text` instead of `value_base64`
          schema: {type: boolean, default: false}
        - name: partition
          in: query
          description: Reads this partition without a consumer
          schema: {type: integer, minimum: 0, maximum: 1000000}
        - name: offset
          in: query
          description: 'With `partition`: the offset of the first event'
          schema: {type: integer, format: int64, minimum: 0}
        - name: topic_id
          in: query
          description: |
            With `partition`: the `topic_id` of an earlier answer. If the topic was created again since then, the answer is `404`.
          schema: {type: string, format: uuid}
        - name: from
          in: query
          description: |
            Where to begin. With `partition`, it stands instead of `offset`. For a consumer, it counts in partitions without a commit of
            its group.
          schema: {$ref: '#/components/schemas/StartFrom'}
        - name: until
          in: query
          description: |
            With `partition`: stop before the first event of this time or later, or else at the present end. Such a read never waits for
            new events. With `follow=true`, one answer has all lines up to there; if it is cut short, its last chunk is missing.
            Server-sent events do not take it.
          schema: {$ref: '#/components/schemas/StartFrom'}
        - name: consumer_id
          in: query
          description: The `consumer_id` of an earlier answer; by default, a new consumer is created
          schema: {type: integer, format: int64, minimum: 1}
        - name: group
          in: query
          description: The group of a new consumer; by default it has a group of its own, `consumer-<id>`
          schema: {$ref: '#/components/schemas/Label'}
        - name: cursor
          in: query
          description: The `cursor` of the last answer that arrived
          schema: {type: string}
        - name: client_id
          in: query
          description: 'For a new consumer: a name by which people recognize it, such as its host'
          schema: {type: string, minLength: 1, maxLength: 249}
        - name: auto_commit
          in: query
          description: |
            Whether each poll commits the events of the answers before it; by default `true`, or what the consumer was created with
          schema: {type: boolean}
        - name: auto_commit_interval_ms
          in: query
          description: 'For a consumer: the shortest time between two automatic commits, by default 1000'
          schema: {type: integer, minimum: 0, maximum: 3600000}
        - name: session_timeout_ms
          in: query
          description: A consumer that is silent for longer loses its partitions to the other members; by default 45000
          schema: {type: integer, minimum: 1000, maximum: 3600000}
        - name: follow
          in: query
          description: 'With `application/x-ndjson`: whether the answer continues as events arrive'
          schema: {type: boolean}
        - name: cursors
          in: query
          description: 'With `application/x-ndjson`: whether lines `{"cursor":"…"}` say where to continue after the lines before them'
          schema: {type: boolean, default: false}
        - name: lastEventId
          in: query
          description: 'With `text/event-stream`: the same as the header `Last-Event-ID`, for libraries that cannot set it'
          schema: {type: string}
        - name: Last-Event-ID
          in: header
          description: 'With `text/event-stream`: the `id` of the last event that arrived; the stream continues after it'
          schema: {type: string}
      x-example-queries:
        - {topic: liked, partition: 2, offset: 0}
      x-json-body:
        type: object
        properties:
          paused:
            description: The partitions that this poll does not read; the consumer keeps them with their positions
            type: array
            items: {$ref: '#/components/schemas/TopicPartition'}
      responses:
        '200':
          description: The events
          headers:
            Ottla-Next-Offset:
              description: 'Lines of a partition: the offset to continue with'
              schema: {type: integer, format: int64}
            Ottla-Topic-Id:
              description: 'Lines of a partition: the id of the topic'
              schema: {type: string, format: uuid}
            Ottla-Beyond-End:
              description: 'Lines of a partition: `true` if the offset lies beyond the end'
              schema: {type: boolean}
            Ottla-Leader:
              description: 'Lines of a partition: `false` if the server could not ask a leader, so that newer events may be missing'
              schema: {type: boolean}
            Ottla-Node:
              description: The URL of the node that has answered, if the request was passed on
              schema: {type: string}
            Ottla-Consumer-Id:
              description: 'Lines or a stream of a consumer: its id'
              schema: {type: integer, format: int64}
            Ottla-Cursor:
              description: 'Lines of a consumer: the cursor to continue with'
              schema: {type: string}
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
                      - {topic: liked, partition: 2, offset: 0, timestamp: 1797613193783, key: u42, value: {post: 99}, headers: {}}
                    next_offset: 1
                    end_offset: 1
                    topic_id: cf092abb-8db2-408b-b857-3137efb4e2f2
                consumer:
                  summary: A consumer
                  value:
                    consumer_id: 1
                    group: consumer-1
                    generation: 1
                    assignment: [{topic: liked, partition: 0}, {topic: liked, partition: 1}, {topic: liked, partition: 2}]
                    revoking: []
                    events:
                      - {topic: liked, partition: 0, offset: 0, timestamp: 1797613194167, key: u2, value: {any: json}, headers: {}}
                    cursor: AQEz4vni0Kg0Ac8JKruNskCLuFcxN--04vIEAAEBAQEAAgEAAwEATCYRTw
            application/x-ndjson:
              schema: {type: string, description: One `Line` per line; with `follow=true`, empty lines keep the connection alive}
              x-line-schema: {$ref: '#/components/schemas/Line'}
              example: |
                {"topic":"liked","partition":2,"offset":0,"timestamp":1797613193783,"key":"u42","value":{"post":99},"headers":{}}
            text/event-stream:
              schema:
                type: string
                description: |
                  The data of each message is an `Event`, and its `id` the place to continue at. Messages of the types `skipped`,
                  `beyond_end` and `problem` have the same data as those fields of a `Line`.
              x-line-schema: {$ref: '#/components/schemas/Event'}
              example: |
                retry: 1000
                id: AQEz4vni0Kg0Ac8JKruNskCLuFcxN--04vIEAAEBAQEAAgEAAwEATCYRTw
                data: {"topic":"liked","partition":0,"offset":0,"timestamp":1797613194167,"key":"u2","value":{"any":"json"},"headers":{}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: |
            `consumer_not_found`: the consumer was deleted, or silent for 7 days. `topic_not_found`: there is no such topic, or none of
            the consumer's topics exists. `cluster_not_found`.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, consumer_not_found, topic_not_found]
        '406':
          description: '`not_acceptable`: the server cannot send events in any form that `Accept` names'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_acceptable]
        '409':
          description: |
            - `poll_superseded`: a newer poll of this consumer took over; its position has not moved.
            - `group_protocol`: the group has active members of another protocol, which `protocol` names.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [group_protocol, poll_superseded]
        '410':
          description: '`offset_out_of_range`: the events there were deleted; continue at `start_offset`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [offset_out_of_range]
        '422':
          description: '`partition_out_of_range`, or `assignment_too_large`: one consumer would get more partitions than it can have'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [assignment_too_large, partition_out_of_range]
        '429': {$ref: '#/components/responses/TooManyReaders'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /search:
    get:
      operationId: search
      tags: [Reading]
      summary: Search events
      description: |
        Finds the events of a topic that meet all given conditions, the newest first. Without a condition, these are the newest events.

        A request works for about a second, and its answer has what it found until then, perhaps nothing. Send the same request with the
        `cursor` of the answer to go on. An answer without a `cursor` is the last one. The server keeps nothing of a search.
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
        - name: key
          in: query
          description: The event has exactly this key
          schema: {type: string}
        - name: text
          in: query
          description: The bytes of the value contain this text, as UTF-8
          schema: {type: string}
        - name: header
          in: query
          description: The event has a header of this name, or, as `name:value`, one with this value
          schema: {type: string}
        - name: pointer
          in: query
          description: The value is JSON, and this JSON pointer, such as `/user/id`, leads to something in it
          schema: {type: string, pattern: '^(/([^~]|~[01])*)?$'}
        - name: equals
          in: query
          description: |
            What `pointer` leads to: the text of a string, or another value as JSON. It needs a `pointer`. Write a number as the event does:
            `1.5` does not find `1.50`.
          schema: {type: string}
        - name: since
          in: query
          description: The event is not older than this time
          schema: {$ref: '#/components/schemas/Time'}
        - name: until
          in: query
          description: The event is not newer than this time
          schema: {$ref: '#/components/schemas/Time'}
        - name: max_events
          in: query
          description: The most events in an answer. An answer has about 1 MiB of events at most, or a single one that is larger.
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
        - name: cursor
          in: query
          description: The `cursor` of the last answer; the other parameters must be the same, except for `max_events`
          schema: {type: string}
      x-example-queries:
        - {topic: liked, key: u42}
        - {topic: liked, pointer: /post, equals: 99, since: '2026-01-31'}
      responses:
        '200':
          description: The events that were found, and how far the search has come
          content:
            application/json:
              schema: {$ref: '#/components/schemas/FoundEvents'}
              example:
                topic: liked
                events:
                  - {topic: liked, partition: 2, offset: 0, timestamp: 1797613193783, key: u42, value: {post: 99}, headers: {}}
                scanned_events: 3
                remaining_events: 0
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`topic_not_found`: there is no such topic, or the `cursor` is of an earlier one. `cluster_not_found`.'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, topic_not_found]
        '422':
          description: '`partition_out_of_range`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [partition_out_of_range]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /consumer:
    post:
      operationId: createConsumer
      tags: [Consumers]
      summary: Create a consumer of one or several topics
      description: The consumer joins its group at once. `GET /events` also creates a consumer, of one topic, when it needs one.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewConsumer'}
            example: {topics: [liked], group: g1}
      responses:
        '201':
          description: The consumer is created
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Membership'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409':
          description: '`group_protocol`: the group has active members of another protocol, which `protocol` names'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [group_protocol]
        '422':
          description: '`assignment_too_large`: one consumer would get more partitions than it can have'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [assignment_too_large]
        '429': {$ref: '#/components/responses/TooManyConsumers'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: listConsumers
      tags: [Consumers]
      summary: List the consumers that asked last
      description: The consumers of Kafka's clients are in the list, too.
      parameters:
        - name: cluster
          in: query
          description: Only the consumers of this cluster
          schema: {type: string}
        - name: group
          in: query
          description: Only the members of this group
          schema: {type: string}
        - name: max_consumers
          in: query
          schema: {type: integer, minimum: 1, maximum: 10000, default: 100}
      responses:
        '200':
          description: The consumers, the one that asked last first
          content:
            application/json:
              schema:
                type: object
                required: [consumers]
                properties:
                  consumers:
                    type: array
                    items: {$ref: '#/components/schemas/ListedConsumer'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /consumer/{id}:
    parameters:
      - $ref: '#/components/parameters/ConsumerId'
    get:
      operationId: getConsumer
      tags: [Consumers]
      summary: See a consumer with its settings and partitions
      responses:
        '200':
          description: The consumer
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Consumer'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ConsumerNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteConsumer
      tags: [Consumers]
      summary: Delete a consumer
      description: The other members of its group get its partitions at once.
      responses:
        '204': {description: The consumer is deleted}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ConsumerNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /consumer/{id}/heartbeat:
    parameters:
      - $ref: '#/components/parameters/ConsumerId'
    post:
      operationId: heartbeat
      tags: [Consumers]
      summary: Keep a consumer's session while its work takes longer than `session_timeout_ms`
      responses:
        '200':
          description: The consumer's session continues
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Membership'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ConsumerNotFound'}
        '409': {$ref: '#/components/responses/NotAssigned'}
        '422':
          description: '`assignment_too_large`: the consumer would get more partitions than it can have'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [assignment_too_large]
        '429': {$ref: '#/components/responses/TooManyConsumers'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /consumer/{id}/seek:
    parameters:
      - $ref: '#/components/parameters/ConsumerId'
    post:
      operationId: seek
      tags: [Consumers]
      summary: Move the positions at which a consumer continues to read
      description: The consumer's commits stay. Send either `to` or `offsets`. Poll without a `cursor` afterwards.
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
                  type: array
                  minItems: 1
                  items:
                    type: object
                    additionalProperties: false
                    required: [partition, offset]
                    properties:
                      topic: {description: May be left out if the consumer has only one topic, type: string}
                      partition: {type: integer, minimum: 0, maximum: 1000000}
                      offset: {description: The offset of the next event to read, type: integer, format: int64, minimum: 0}
            example: {offsets: [{topic: liked, partition: 1, offset: 1}]}
      responses:
        '200':
          description: The positions that were moved
          content:
            application/json:
              schema:
                type: object
                required: [consumer_id, group, positions]
                properties:
                  consumer_id: {type: integer, format: int64}
                  group: {type: string}
                  positions: {type: array, items: {$ref: '#/components/schemas/PartitionOffset'}}
              example: {consumer_id: 2, group: g1, positions: [{topic: liked, partition: 1, offset: 1}]}
        '400': {$ref: '#/components/responses/Invalid'}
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
          description: '`partition_out_of_range`, or `offset_beyond_end`: there is no such offset yet'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [offset_beyond_end, partition_out_of_range]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /offset:
    post:
      operationId: commitOffsets
      tags: [Offsets]
      summary: Commit offsets, or reset a group
      description: |
        A committed offset is the offset of the next event. Send one of these:

        - `consumer_id` alone commits all events that the consumer was given so far.
        - `consumer_id` and `cursor` commit all events up to that answer or event.
        - `consumer_id` and `offsets` commit exactly these offsets, and may lower a commit.
        - `group`, `topic` and either `to` or `offsets` set the position of a group that nobody uses.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Commit'}
            examples:
              position:
                summary: All events that the consumer was given
                value: {consumer_id: 2}
              offsets:
                summary: Exact offsets
                value: {consumer_id: 2, offsets: [{topic: liked, partition: 1, offset: 1, metadata: half}]}
              reset:
                summary: A group that nobody uses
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
                  consumer_id: {description: Missing after the reset of a group, type: integer, format: int64}
                  group: {type: string}
                  committed: {type: array, items: {$ref: '#/components/schemas/PartitionOffset'}}
              example:
                consumer_id: 2
                group: g1
                committed: [{topic: liked, partition: 0, offset: 2}, {topic: liked, partition: 1, offset: 1}]
        '400': {$ref: '#/components/responses/Invalid'}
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
            - `not_assigned`: the partition now belongs to another member, and nothing was committed.
            - `position_lost`: the server does not know what the consumer was given. Poll first, or commit a cursor.
            - `group_active`: the group has active members.
            - `group_protocol`: the consumer's group now follows another protocol, which `protocol` names.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [group_active, group_protocol, not_assigned, position_lost]
        '422':
          description: '`partition_out_of_range`, or `offset_beyond_end`: there is no such offset to commit yet'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [offset_beyond_end, partition_out_of_range]
        '429': {$ref: '#/components/responses/TooManyConsumers'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: getOffsets
      tags: [Offsets]
      summary: See the progress of a consumer or a group
      description: Send `consumer_id`, or send `group`.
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
          description: The progress in each partition
          content:
            application/json:
              schema:
                type: object
                required: [group, partitions]
                properties:
                  group: {type: string}
                  partitions: {type: array, items: {$ref: '#/components/schemas/Progress'}}
              example: {group: g1, partitions: [{topic: liked, partition: 1, position: 1, committed: 1, end_offset: 6, lag: 5, lag_ms: 1250}]}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, `consumer_not_found`, `group_not_found` or `topic_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, consumer_not_found, group_not_found, topic_not_found]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /group:
    get:
      operationId: listGroups
      tags: [Groups]
      summary: List the consumer groups of one cluster or of all
      parameters:
        - name: cluster
          in: query
          description: Only the groups of this cluster
          schema: {type: string}
        - name: topic
          in: query
          description: Only the groups that read this topic, with their lags in it. It implies `view=summary`
          schema: {type: string}
        - name: all
          in: query
          description: Whether groups of single consumers that are not active are listed, too
          schema: {type: boolean, default: false}
        - $ref: '#/components/parameters/View'
      responses:
        '200':
          description: The groups
          content:
            application/json:
              schema:
                type: object
                required: [groups]
                properties:
                  groups:
                    type: array
                    items:
                      type: object
                      required: [group, cluster, state, generation, members]
                      properties:
                        group: {type: string}
                        cluster: {type: string}
                        state: {$ref: '#/components/schemas/GroupState'}
                        generation: {type: integer}
                        members: {description: The number of active members, type: integer}
                        topics: {description: 'With `view=summary`: the topics that the group reads', type: array, items: {type: string}}
                        lag:
                          description: 'With `view=summary`: the events that the group has not committed; `null` while that is not known'
                          type: [integer, 'null']
                          format: int64
                        lag_ms:
                          description: 'With `view=summary`: the age of the oldest such event, measured about every ten seconds; `null` until then'
                          type: [integer, 'null']
                          format: int64
                        recent_lags:
                          description: 'With `view=summary`: the lags of the last three minutes, oldest first; none if a topic of the group is left out'
                          type: array
                          items: {type: integer, format: int64}
                        idle_ms:
                          description: 'With `view=summary`: the time since the group had an active member or committed'
                          type: integer
                          format: int64
              example: {groups: [{group: g1, cluster: c1, state: stable, generation: 1, members: 1}]}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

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
      summary: See a group with its members and its progress
      responses:
        '200':
          description: The group
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Group'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/GroupNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteGroup
      tags: [Groups]
      summary: Delete a group and its commits
      responses:
        '204': {description: The group is deleted}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/GroupNotFound'}
        '409':
          description: '`group_active`: the group has active members'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [group_active]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /transaction:
    post:
      operationId: transact
      tags: [Transactions]
      summary: Publish events and finish their input, all or nothing
      description: |
        Publishes events to any topics of one cluster. It also commits what a consumer has read, or accepts what a worker has taken.
        After a lost answer, send the same request again. A cursor, a lease or a sequence keeps it from being carried out twice.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewTransaction'}
            example: {events: [{topic: liked, key: ann, value: {post: 7}}, {topic: liked, key: bob, value: {post: 7}}]}
      responses:
        '201':
          description: Everything is on the disks of a majority, and in its partitions
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CommittedTransaction'}
        '202':
          description: Everything is on the disks of a majority. Some events follow when their partition has a leader.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CommittedTransaction'}
        '400': {$ref: '#/components/responses/Invalid'}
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
            - `already_committed`: the input is finished, perhaps by an earlier attempt. Go on.
            - `lease_lost`: the queue has taken events back. Take the next ones.
            - `not_assigned`, `group_protocol`: as for `POST /offset`.
            - `producer_expired`, `sequence_reused`, `sequence_too_old`: as for `POST /events`.
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [already_committed, group_protocol, lease_lost, not_assigned, producer_expired, sequence_reused, sequence_too_old]
        '413':
          description: '`batch_too_large`, `body_too_large`, `record_too_large`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [batch_too_large, body_too_large, record_too_large]
        '422':
          description: '`key_required`, `offset_beyond_end`, `partition_out_of_range`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [key_required, offset_beyond_end, partition_out_of_range]
        '429':
          description: '`rate_limited`, `too_many_delayed`, `too_many_groups`, `too_many_producers`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [rate_limited, too_many_delayed, too_many_groups, too_many_producers]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '507': {$ref: '#/components/responses/DiskFull'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: listTransactions
      tags: [Transactions]
      summary: List the open transactions of Kafka's clients
      parameters:
        - $ref: '#/components/parameters/Cluster'
      responses:
        '200':
          description: The open transactions of each cluster, the oldest first. Data groups without a leader are left out.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/OpenTransactions'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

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
      summary: Abort an open transaction, and fence its producer
      responses:
        '204': {description: The transaction is aborted}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, `transaction_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, transaction_not_found]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /queue:
    post:
      operationId: createQueue
      tags: [Queues]
      summary: Create a queue
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewQueue'}
            example: {name: senders, topics: [liked]}
      responses:
        '201':
          description: The queue. `new` says with how many events it begins.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Queue'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409': {$ref: '#/components/responses/QueueConflict'}
        '422': {$ref: '#/components/responses/TopicCompacted'}
        '429': {$ref: '#/components/responses/TooManyQueues'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: listQueues
      tags: [Queues]
      summary: List the queues, webhooks among them
      parameters:
        - $ref: '#/components/parameters/Cluster'
      responses:
        '200':
          description: The queues
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Queues'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /queue/{name}:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    get:
      operationId: getQueue
      tags: [Queues]
      summary: See a queue with the numbers of its events
      responses:
        '200':
          description: The queue
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Queue'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    patch:
      operationId: changeQueue
      tags: [Queues]
      summary: Change, pause or resume a queue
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
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteQueue
      tags: [Queues]
      summary: Delete a queue, but not its topics
      responses:
        '204': {description: The queue is deleted}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /queue/{name}/take:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: takeEvents
      tags: [Queues]
      summary: Finish events, and take the next ones
      description: |
        The events of an answer come from one partition, and take up to 4 MiB. From its third delivery on, an event comes alone.

        After a lost answer or a `503`, send the same request again: it gets the same events at once, and that counts as a delivery.
        The server knows a request by its `id`, and by the leases that it accepts, releases or rejects.
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Take'}
            example: {max_events: 2}
      responses:
        '200':
          description: A majority has the verdicts and the new lease on disk
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Taken'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '409': {$ref: '#/components/responses/QueueConflict'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /queue/{name}/ack:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: ackEvents
      tags: [Queues]
      summary: Finish events, or renew their leases
      description: |
        A verdict on one event is an exception to that on its whole answer. A late `accept` counts if nobody else has got the event.
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Ack'}
            example: {accept: []}
      responses:
        '200':
          description: A majority has the verdicts on disk
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Acked'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '409': {$ref: '#/components/responses/QueueConflict'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /queue/{name}/dead:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    get:
      operationId: listDeadLetters
      tags: [Queues]
      summary: Read the dead letters of a queue or webhook
      parameters:
        - name: max_events
          in: query
          description: The most events of the answer
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
        - name: cursor
          in: query
          description: The cursor of the answer before
          schema: {type: string}
      responses:
        '200':
          description: The next dead letters; none behind the last
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeadLetters'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: discardDeadLetters
      tags: [Queues]
      summary: Discard dead letters, which stay in their topic
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ChosenLetters'}
            example: {events: [{topic: liked, partition: 0, offset: 0}]}
      responses:
        '200':
          description: The number of discarded events
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Counted'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /queue/{name}/redrive:
    parameters:
      - $ref: '#/components/parameters/QueueName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: redriveDeadLetters
      tags: [Queues]
      summary: Give dead letters to the workers again
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ChosenLetters'}
            example: {events: [{topic: liked, partition: 0, offset: 0}]}
      responses:
        '200':
          description: The number of events that come again
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Counted'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /webhook:
    post:
      operationId: createWebhook
      tags: [Webhooks]
      summary: Create a webhook
      description: |
        The server posts the value of each event, signed by Standard Webhooks 1.0.0. The headers `ottla-topic` and `ottla-delivery` come with it,
        and `ottla-key`, percent-encoded, for keys of up to 1 KiB. The content type is always `application/json`.

        `2xx` accepts the event, and `410` pauses the webhook. All else fails, also a redirect and 20 s without an answer. The retries come after
        5 s, 5 min, 30 min, 2, 5, 10, 14, 20 and 24 h. A longer `Retry-After` counts, up to a day.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewWebhook'}
            example: {name: shop, topics: [liked], url: 'http://127.0.0.1:9/hook'}
      responses:
        '201':
          description: The webhook with its secret
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhook'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/TopicNotFound'}
        '409': {$ref: '#/components/responses/QueueConflict'}
        '422': {$ref: '#/components/responses/TopicCompacted'}
        '429': {$ref: '#/components/responses/TooManyQueues'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: listWebhooks
      tags: [Webhooks]
      summary: List the webhooks
      parameters:
        - $ref: '#/components/parameters/Cluster'
      responses:
        '200':
          description: The webhooks
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhooks'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/ClusterNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /webhook/{name}:
    parameters:
      - $ref: '#/components/parameters/WebhookName'
      - $ref: '#/components/parameters/Cluster'
    get:
      operationId: getWebhook
      tags: [Webhooks]
      summary: See a webhook with its target's last answers
      responses:
        '200':
          description: The webhook
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhook'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    patch:
      operationId: changeWebhook
      tags: [Webhooks]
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
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: deleteWebhook
      tags: [Webhooks]
      summary: Delete a webhook
      responses:
        '204': {description: The webhook is deleted}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /webhook/{name}/test:
    parameters:
      - $ref: '#/components/parameters/WebhookName'
      - $ref: '#/components/parameters/Cluster'
    post:
      operationId: testWebhook
      tags: [Webhooks]
      summary: Send a test message
      description: |
        The body is `{"type":"ottla.test"}`. After a success, a target that was down gets events again at once.
      responses:
        '200':
          description: What the target has answered
          content:
            application/json:
              schema: {$ref: '#/components/schemas/TargetAnswer'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/QueueNotFound'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /token:
    post:
      operationId: createToken
      tags: [Tokens]
      summary: Create a token
      description: |
        The answer has the secret text of the token, which the server does not keep. Several nodes share up to about 3,000 tokens. After a
        `503` the token may still appear, so list the tokens before you repeat the request.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NewToken'}
            example: {name: shop, grants: ['produce:orders-*']}
      responses:
        '201':
          description: The token is created
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Token'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: '`token_exists`: revoke it first, or take another name'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [token_exists]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    get:
      operationId: listTokens
      tags: [Tokens]
      summary: List the tokens, without their secret texts
      responses:
        '200':
          description: All tokens
          content:
            application/json:
              schema:
                type: object
                required: [tokens]
                properties:
                  tokens: {type: array, items: {$ref: '#/components/schemas/Token'}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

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
      summary: Revoke a token
      description: The connections of its users end within a second, streams included.
      responses:
        '204': {description: The token is revoked}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`token_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [token_not_found]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /history:
    get:
      operationId: getHistory
      tags: [Operating]
      summary: See the last hour of a cluster, a topic or a consumer group
      description: |
        Without `topic` and `group`, the answer is about a cluster. There is a number for each interval, the oldest first. It is `null` where
        nothing was measured, as before the start of the server or a change of the leading node.
      parameters:
        - $ref: '#/components/parameters/Cluster'
        - name: topic
          in: query
          description: The traffic of this topic
          schema: {type: string}
        - name: group
          in: query
          description: The lag of this group, which has the events that it has not committed
          schema: {type: string}
      responses:
        '200':
          description: The last hour
          content:
            application/json:
              schema:
                anyOf:
                  - $ref: '#/components/schemas/TrafficHistory'
                  - $ref: '#/components/schemas/LagHistory'
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`cluster_not_found`, `topic_not_found` or `group_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [cluster_not_found, group_not_found, topic_not_found]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /metrics:
    get:
      operationId: getMetrics
      tags: [Operating]
      summary: Get the metrics, for Prometheus
      parameters:
        - name: names
          in: query
          description: Names of metrics with commas between them; without it, all metrics
          schema: {type: string}
      responses:
        '200':
          description: The metrics, in the form that `Accept` asks for
          content:
            text/plain: {schema: {type: string}}
            application/openmetrics-text: {schema: {type: string}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /node:
    get:
      operationId: listNodes
      tags: [Operating]
      summary: List the nodes of the deployment, as the one that is asked sees them
      responses:
        '200':
          description: All nodes. A server that is alone is the only one.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Nodes'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /node/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: The number of the node
        schema: {type: integer, minimum: 1, maximum: 999999}
        example: 2
    delete:
      operationId: removeNode
      tags: [Operating]
      summary: Remove a drained node
      description: Its number is never used again.
      responses:
        '200':
          description: The nodes that are left
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Nodes'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`node_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_not_found]
        '409':
          description: '`node_in_use`: it still has brokers or a vote'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_in_use]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /node/{id}/drain:
    parameters:
      - name: id
        in: path
        required: true
        description: The number of the node
        schema: {type: integer, minimum: 1, maximum: 999999}
        example: 2
    post:
      operationId: drainNode
      tags: [Operating]
      summary: Move all brokers away from a node
      description: If the node does not answer for ten seconds, its brokers are made again from their other replicas.
      responses:
        '200':
          description: The brokers have begun to leave
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Nodes'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`node_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_not_found]
        '422':
          description: '`not_enough_nodes`: fewer than three nodes would stay'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_enough_nodes]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}
    delete:
      operationId: cancelDrain
      tags: [Operating]
      summary: Let a node have brokers again
      description: Brokers come back as far as the balance needs it.
      responses:
        '200':
          description: The node is not drained any more
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Nodes'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`node_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_not_found]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /node/{id}/replace:
    parameters:
      - name: id
        in: path
        required: true
        description: The number of the lost node
        schema: {type: integer, minimum: 1, maximum: 999999}
        example: 2
    post:
      operationId: replaceNode
      tags: [Operating]
      summary: Give the place of a lost node to the new one that waits to join
      description: The lost node is never listened to again. The new one copies all data from the others.
      responses:
        '200':
          description: The new node has the place
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Nodes'}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: '`node_not_found`'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_not_found]
        '409':
          description: '`node_in_use`: the node answers, so it is not lost'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [node_in_use]
        '422':
          description: '`not_enough_nodes`: no new node waits, or several do'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_enough_nodes]
        '500': {$ref: '#/components/responses/Failed'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /health/live:
    get:
      operationId: isLive
      tags: [Operating]
      summary: Ask whether the process answers
      responses:
        '200':
          description: The process answers
          content:
            application/json:
              schema: {type: object, required: [status], properties: {status: {type: string, const: live}}}
              example: {status: live}
        default: {$ref: '#/components/responses/Refused'}

  /health/ready:
    get:
      operationId: isReady
      tags: [Operating]
      summary: Ask whether everything is served
      parameters:
        - name: scope
          in: query
          description: |-
            With `node`, the answer is about the node that is asked, whether or not the deployment has a leader: it has its place, its brokers
            run, and they have all data
          schema: {type: string, enum: [node]}
      responses:
        '200':
          description: No cluster is damaged, and every group has a leader that appends; or this node is ready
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
                    description: Clusters that take no events because their disks are full, and what strangers on the network can do, if the server was started with `insecure`
              example: {status: ready}
        '503':
          description: '`not_ready`, with one sentence for each problem in `reasons`'
          headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [not_ready, overloaded]
              example:
                type: urn:ottla:problem:not_ready
                title: Not ready
                status: 503
                detail: 'Not everything is served: see reasons.'
                code: not_ready
                retriable: true
                reasons: ['cluster c1: data group 3 has no leader']
        default: {$ref: '#/components/responses/Refused'}

  /:
    get:
      operationId: getHome
      tags: [Operating]
      summary: Describe the server and its state in a few lines
      responses:
        '200':
          description: A web page for those who accept one, else text
          content:
            text/plain: {schema: {type: string}}
            text/html: {schema: {type: string}}
        default: {$ref: '#/components/responses/Refused'}

  /openapi.yaml:
    get:
      operationId: getOpenApi
      tags: [Operating]
      summary: Get this document
      responses:
        '200':
          description: This document
          content:
            application/yaml: {schema: {type: string}}
        default: {$ref: '#/components/responses/Refused'}

  /docs:
    get:
      operationId: getDocs
      tags: [Operating]
      summary: Read this document as a web page, and try its requests
      responses:
        '200':
          description: The page
          content:
            text/html: {schema: {type: string}}
        '304':
          description: The client has the current page, as its `If-None-Match` says
        default: {$ref: '#/components/responses/Refused'}

  /docs/{file}:
    get:
      operationId: getDocsFile
      tags: [Operating]
      summary: Get this document as JSON
      parameters:
        - name: file
          in: path
          required: true
          schema: {type: string, enum: [openapi.json]}
          example: openapi.json
      responses:
        '200':
          description: The file
          content:
            application/json: {schema: {type: object, additionalProperties: true}}
        '404':
          description: '`route_not_found`: the page has no such file'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [route_not_found]
        default: {$ref: '#/components/responses/Refused'}

  /caller:
    get:
      operationId: getCaller
      tags: [Operating]
      summary: See who you are for the server, and what you may do
      responses:
        '200':
          description: The caller
          content:
            application/json:
              schema:
                type: object
                required: [name, authentication, rights]
                properties:
                  name: {description: The name of the token or certificate; `anybody` if the server asks for neither, type: string}
                  authentication:
                    description: |
                      - `none`: the server asks for nothing, and everybody may do everything.
                      - `token`: the caller has a token of the server.
                      - `provider`: the caller has a token of the identity provider.
                      - `certificate`: the caller has connected with a certificate.
                    type: string
                    enum: [none, token, provider, certificate]
                  rights:
                    description: A role, grants such as `produce:orders-*`, or both; empty if the caller may do nothing
                    type: array
                    items: {type: string}
              example: {name: web, authentication: token, rights: ['produce:orders-*']}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        default: {$ref: '#/components/responses/Refused'}

  /audit:
    get:
      operationId: listAudit
      tags: [Operating]
      summary: See who changed what, and who was refused
      description: |
        The entries are those of the audit log, without secrets. A node keeps the newest 1000 of each outcome in memory, since its start. With
        several nodes, the leading one answers with its own entries.
      parameters:
        - name: max_entries
          in: query
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
        - name: outcome
          in: query
          description: Only the changes, or only the refused callers
          schema: {$ref: '#/components/schemas/AuditOutcome'}
      responses:
        '200':
          description: The entries, newest first
          content:
            application/json:
              schema:
                type: object
                required: [node, since, entries]
                properties:
                  node: {description: The number of the node that has these entries, type: integer}
                  since: {description: The time at which this node began to keep entries, type: string, format: date-time}
                  entries:
                    type: array
                    items:
                      type: object
                      required: [time, outcome, caller, credential, remote, method, path, fields, status]
                      properties:
                        time: {type: string, format: date-time}
                        outcome: {$ref: '#/components/schemas/AuditOutcome'}
                        caller: {description: The name of the caller; `-` if it is not known, type: string}
                        credential: {description: The part of the credentials that is no secret; `-` if the caller is not known, type: string}
                        remote: {description: The address of the client, type: string}
                        method: {type: string}
                        path: {type: string}
                        fields: {description: The first 200 characters of the JSON of a change, with `?` for spaces, type: string}
                        status: {description: The status of the answer, type: integer}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}
        default: {$ref: '#/components/responses/Refused'}

  /console:
    get:
      operationId: getConsole
      tags: [Operating]
      summary: Get the console, a web page that shows the server at work
      description: Browsers get the same page at `/`. The page itself needs no token; it asks for one.
      responses:
        '200':
          description: The page
          content:
            text/html: {schema: {type: string}}
        '304':
          description: The client has the current page, as its `If-None-Match` says
        default: {$ref: '#/components/responses/Refused'}

  /console/{file}:
    get:
      operationId: getConsoleFile
      tags: [Operating]
      summary: Get a file of that page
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
          description: The client has the current file, as its `If-None-Match` says
        '404':
          description: '`route_not_found`: the page has no such file'
          content:
            application/problem+json:
              schema: {$ref: '#/components/schemas/Problem'}
              x-codes: [route_not_found]
        default: {$ref: '#/components/responses/Refused'}

  /favicon.ico:
    get:
      operationId: getIcon
      tags: [Operating]
      summary: Get the icon of the web pages
      responses:
        '200':
          description: The icon
          content:
            image/png: {schema: {type: string, format: binary}}
        default: {$ref: '#/components/responses/Refused'}

components:
  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      description: A token of the server, if it asks for one
    basic:
      type: http
      scheme: basic
      description: Any user name, with the token as password

  parameters:
    QueueName:
      name: name
      in: path
      required: true
      description: The name of the queue
      schema: {type: string}
      example: senders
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
      description: May be left out if the request can mean only one cluster; else the answer is `400 cluster_required` with `candidates`
      schema: {type: string}
    View:
      name: view
      in: query
      description: '`summary`: sums in place of details, which is quick with thousands of entries'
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
      description: The number of seconds after which the same request may succeed
      schema: {type: integer, minimum: 1}

  responses:
    Invalid:
      description: |
        The request is not valid. `field` and `detail` say what is wrong. With `cluster_required`, several `candidates` may be meant: name
        a `cluster`.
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
      description: The server asks for a token or a client's certificate, and the request has none that is valid
      headers:
        WWW-Authenticate:
          description: The ways to send a token
          schema: {type: string}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [unauthenticated]
    Forbidden:
      description: |
        - `forbidden`: the caller's rights do not include this.
        - `forbidden_origin`: the request comes from a web page of another origin, or `Host` does not name this server.
        - `internal_topic`: the topic is the system's own.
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
      description: '`consumer_not_found`: the consumer was deleted, or silent for 7 days. Create another consumer.'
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
    QueueNotFound:
      description: '`queue_not_found`, or `cluster_not_found`'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [cluster_not_found, queue_not_found]
    QueueConflict:
      description: '`queue_exists`, or `group_protocol`: a consumer group or a webhook has this name'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [group_protocol, queue_exists]
    TopicCompacted:
      description: '`topic_compacted`: a queue would miss events of such a topic'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [topic_compacted]
    TooManyQueues:
      description: '`too_many_queues`: a cluster may have 1,000 queues, with 5,000 partitions in all'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_queues]
    BrokerFailed:
      description: '`broker_failed`: the broker cannot be started; `detail` says why'
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [broker_failed]
    NotAssigned:
      description: |
        - `not_assigned`: the consumer has no subscription, or the partition belongs to another member.
        - `group_protocol`: the consumer's group now follows another protocol, which `protocol` names.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [group_protocol, not_assigned]
    TooManyPartitions:
      description: '`too_many_partitions`: there is no memory for more'
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_partitions]
    TooManyProducers:
      description: '`too_many_producers`, or `too_many_delayed` for events with `delay_ms`: there is no memory for more'
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_delayed, too_many_producers]
    TooManyConsumers:
      description: '`too_many_consumers`, or `too_many_groups`: there is no memory for more'
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_consumers, too_many_groups]
    TooManyReaders:
      description: |
        - `too_many_consumers`, `too_many_groups`: there is no memory for more.
        - `too_many_streams`: the server, or the client's address, has as many streams as it may have.
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [too_many_consumers, too_many_groups, too_many_streams]
    Failed:
      description: |
        - `cluster_damaged`: the cluster is not served; `detail` says what is broken.
        - `damaged_record`: no replica that can be reached has an undamaged copy of these events; other offsets can be read.
        - `internal_error`: the server failed; its log says why.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [cluster_damaged, damaged_record, internal_error]
    Unavailable:
      description: |
        The same request may succeed in a moment:

        - `no_leader`: a new leader is being elected, or too few brokers run.
        - `not_ready`: the server or the cluster starts or stops.
        - `overloaded`: there is no memory for the request at the moment.
        - `coordinator_changed`: the group's coordinator has moved meanwhile.
        - `not_committed`: the request was not committed in time, and may still have its effect.
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [coordinator_changed, no_leader, not_committed, not_ready, overloaded]
    DiskFull:
      description: '`disk_full`: less than the reserve is free on a disk'
      headers: {Retry-After: {$ref: '#/components/headers/Retry-After'}}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          x-codes: [disk_full]
    Refused:
      description: |
        The server could not read the request, or could not handle it. Any request may get one of these answers:

        - 400 `bad_request`, `body_incomplete`, `invalid_request`: it is not valid HTTP, or has an unknown field
        - 403 `forbidden_origin`: it comes from a web page of another origin, or `Host` does not name this server
        - 404 `route_not_found`: there is nothing at this path
        - 405 `method_not_allowed`: `allow` lists the methods that the path has
        - 408 `request_timeout`: it did not arrive in time
        - 413 `body_too_large`: the body is larger than the limit
        - 414 `uri_too_long`: put fields into a JSON body
        - 415 `unsupported_media_type`, `unsupported_encoding`: this `Content-Type` or `Content-Encoding` is not supported here
        - 429 `rate_limited`: the token's limits allow no more at this moment
        - 429 `too_many_connections`: the client's address has as many connections as it may have
        - 431 `headers_too_large`
        - 500 `internal_error`: the server failed; its log says why
        - 501 `unsupported_transfer_encoding`: the server supports only `chunked`
        - 503 `not_ready`, `overloaded`: the server starts or stops, or has no memory for the request
        - 505 `http_version_not_supported`: the server speaks HTTP/1.1 and HTTP/1.0
      headers:
        Retry-After: {$ref: '#/components/headers/Retry-After'}
        Allow:
          description: 'After `405`: the methods that the path has'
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
          description: The name of the token's user
        role:
          type: [string, 'null']
          enum: [admin, operator, null]
          description: '`operator` may do everything but manage tokens. A token needs a role or a grant'
        grants:
          type: [array, 'null']
          items: {type: string}
          description: Rights such as `consume:orders-*`
        lifetime_seconds:
          type: [integer, 'null']
          minimum: 1
          maximum: 315360000
          description: The time after which the token expires; without it, never
        requests_per_second: {type: [integer, 'null'], format: int64, minimum: 1}
        received_bytes_per_second: {type: [integer, 'null'], format: int64, minimum: 1024}
        sent_bytes_per_second: {type: [integer, 'null'], format: int64, minimum: 1024}
        requests_at_once: {type: [integer, 'null'], format: int64, minimum: 1}
    AuditOutcome:
      description: |
        - `changed`: a request that needs an operator or administrator, and changes something. `status` says whether it did.
        - `denied`: a request that was refused because of its caller.
      type: string
      enum: [changed, denied]
    Token:
      type: object
      required: [name, id, role, grants, created_at, expires_at]
      properties:
        name: {type: string}
        id: {type: string, description: The part of the token that is no secret}
        token: {type: string, description: The secret text; only in the answer that creates the token}
        role: {type: [string, 'null']}
        grants: {type: array, items: {type: string}}
        requests_per_second: {type: [integer, 'null'], format: int64}
        received_bytes_per_second: {type: [integer, 'null'], format: int64}
        sent_bytes_per_second: {type: [integer, 'null'], format: int64}
        requests_at_once: {type: [integer, 'null'], format: int64}
        created_at: {type: string, format: date-time}
        expires_at: {type: [string, 'null'], format: date-time}
    Problem:
      description: A refusal (RFC 9457)
      type: object
      required: [type, title, status, detail, code, retriable]
      properties:
        type: {type: string, examples: ['urn:ottla:problem:topic_not_found']}
        title: {type: string}
        status: {type: integer}
        detail: {description: A sentence for a person; it may change, type: string}
        code: {description: A stable name for programs, type: string}
        retriable: {description: Whether the same request may succeed later, type: boolean}
        appended:
          description: |
            In the answer to every failed publish. `false`: nothing was or will be appended. `"unknown"`: events may have been appended.
          enum: [false, unknown]
        field: {description: The field that the problem is about, type: string}
        index: {description: 'The element that the problem is about, counted from 0', type: integer}
        id: {description: The id of the event that the problem is about, type: string}
        line: {description: 'The line that the problem is about, counted from 1', type: integer}
        partition: {description: The partition that the problem is about, type: integer}
        start_offset: {description: The offset of the oldest event of the partition, type: integer, format: int64}
        end_offset: {description: The offset that the next event of the partition gets, type: integer, format: int64}
        protocol: {description: The protocol of the group's members, type: string}
        candidates: {description: The clusters of which the request must name one, type: array, items: {type: string}}
        allow: {description: The methods that the path has, type: array, items: {type: string}}
        reasons: {description: One sentence for each thing that is not ready, type: array, items: {type: string}}
        retry_after_seconds: {description: The number of seconds after which the same request may succeed, type: integer}
        count: {description: 'Lines and arrays: the number of events that are committed', type: integer, format: int64}
        partitions:
          description: 'Lines and arrays: the committed events of each partition'
          type: object
          additionalProperties: {$ref: '#/components/schemas/Extent'}

    ClusterName: {type: string, pattern: '^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$'}
    TopicName:
      description: Not `.` or `..`; a name that begins with `__` is internal, and its topic can only be read
      type: string
      pattern: '^[A-Za-z0-9._-]{1,249}$'
    Label: {type: string, minLength: 1, maxLength: 249}
    StartFrom:
      description: '`earliest`, `latest`, milliseconds since 1970, a date, or a time with a zone such as `2026-01-31T12:00:00Z`'
      type: [string, integer]
      pattern: '^(earliest|latest|[0-9]{1,18}|[0-9]{4}-[0-9]{2}-[0-9]{2}([Tt ][0-9:.,]+([Zz]|[+ -][0-9:]{2,5}))?)$'
      examples: [earliest, latest, '1797613193783', '2026-01-31', '2026-01-31T12:00:00Z']

    Time:
      description: Milliseconds since 1970, a date, or a time with a zone such as `2026-01-31T12:00:00Z`
      type: [string, integer]
      pattern: '^([0-9]{1,18}|[0-9]{4}-[0-9]{2}-[0-9]{2}([Tt ][0-9:.,]+([Zz]|[+ -][0-9:]{2,5}))?)$'
      examples: ['1797613193783', '2026-01-31', '2026-01-31T12:00:00Z']

    NewCluster:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {$ref: '#/components/schemas/ClusterName'}
        num_brokers:
          description: >-
            With three brokers or more, each partition has three replicas, and one broker may be lost. One server has up to 9. On several
            nodes, it is a multiple of three, and the most nodes that the cluster can use. More than three nodes default to two for each.
          type: integer
          minimum: 1
          maximum: 99
          default: 3
        partitions:
          description: The number of partitions of a topic that does not set it
          type: integer
          minimum: 1
          maximum: 1000
          default: 3
        retention_policies:
          description: How many hours topics keep their events, if they do not set it; fractions are allowed, -1 means without limit
          type: number
          minimum: -1
          maximum: 1000000
          default: 168
        retention_hours: {description: Another name of `retention_policies`, type: number, minimum: -1, maximum: 1000000}
        retention_ms: {description: The same in milliseconds, type: number, minimum: -1, maximum: 3600000000000}
        log_directory:
          description: The path under the data directory, 1 to 4 names with `/` between them; by default the name
          type: string
        kafka_port: {$ref: '#/components/schemas/KafkaPort'}

    ClusterChange:
      type: object
      additionalProperties: false
      properties:
        num_brokers:
          description: A multiple of the present number. Each cell splits, so that the cluster can use more nodes. This cannot be undone.
          type: integer
          minimum: 1
          maximum: 99
        kafka_port: {$ref: '#/components/schemas/KafkaPort'}

    KafkaPort:
      description: |
        The first port for Kafka's clients. Broker 2 has the port after it, and so on. 0 stands for any free ports, and `null` for none. A
        new cluster that says nothing gets the server's usual ports, unless another cluster has them.
      type: [integer, 'null']
      minimum: 0
      maximum: 65535

    Clusters:
      type: object
      required: [clusters]
      properties:
        clusters: {type: array, items: {$ref: '#/components/schemas/Cluster'}}
        offline:
          description: Clusters that are on disk, but are not served; left out if there are none
          type: array
          items:
            type: object
            required: [log_directory, state, reason]
            properties:
              log_directory: {type: string}
              name: {description: Left out if the server does not know it, type: string}
              state:
                description: '`deleting`: the deletion failed half-way, so repeat it. `unlisted`: perhaps a backup.'
                type: string
                enum: [damaged, deleting, unlisted]
              reason: {type: string}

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
        - retention_policies
        - retention_hours
        - retention_ms
        - brokers
        - kafka
        - created_at
      properties:
        cluster_id: {type: string, format: uuid}
        name: {type: string}
        num_brokers: {type: integer}
        replication_factor: {description: The number of replicas of each partition, type: integer}
        tolerated_failures: {description: 'The number of brokers that may be lost; see `durability`', type: integer}
        durability:
          description: Which failures the cluster survives, for a person. Brokers on one disk are lost together.
          type: string
          examples: ['survives a crash of the process, not the loss of the disk']
        log_directory: {type: string}
        partitions: {description: The number of partitions of a topic that does not set it, type: integer}
        retention_policies: {description: The same as `retention_hours`, type: number}
        retention_hours: {description: How many hours topics keep their events; -1 means without limit, type: number}
        retention_ms: {description: The same in milliseconds, type: integer, format: int64}
        brokers: {type: array, items: {$ref: '#/components/schemas/Broker'}}
        kafka:
          description: |
            Where Kafka's clients connect first, such as `127.0.0.1:9092`; or why they cannot, such as `port 9092 is in use`; or `null`
          type: [string, 'null']
        created_at: {type: string, format: date-time}
        quarantined:
          description: |
            Directories that were in a broker's place and are not its current directory. The server never deletes them by itself. Only in
            the description of a single cluster.
          type: array
          items:
            type: object
            required: [path, since, size_bytes, reason]
            properties:
              path: {type: string}
              since: {type: string, format: date-time}
              size_bytes: {type: integer, format: int64}
              reason: {type: string, examples: [no-identity, older-copy, replaced, other-cluster, other-broker, group-2]}
        topics:
          description: Only in the description of a single cluster
          type: array
          items:
            type: object
            required: [name, partitions]
            properties:
              name: {type: string}
              partitions: {type: array, items: {$ref: '#/components/schemas/Partition'}}

    Broker:
      type: object
      required: [id, host, port, state, directory]
      properties:
        id: {type: integer}
        host: {type: string}
        port: {type: integer}
        kafka_port: {description: 'The port that Kafka''s clients are told, if it is open', type: integer}
        state: {$ref: '#/components/schemas/BrokerState'}
        directory: {type: string}
        reason: {description: Why the broker has failed, or what it waits for, type: string}

    BrokerState:
      description: |
        - `running`: the broker takes part in the cluster.
        - `stopped`: somebody stopped it.
        - `waiting`: the server starts it as soon as the resource in `reason` is available.
        - `failed`: `reason` says why.
        - `unreachable`: its node does not answer.
      type: string
      enum: [running, stopped, waiting, failed, unreachable]

    Nodes:
      type: object
      required: [nodes, moves]
      properties:
        nodes:
          type: array
          items:
            type: object
            required: [id, url, state, leading, asked, voter, draining, zone, brokers]
            properties:
              id: {description: The number of the node, type: integer}
              url: {description: Where clients reach the node; empty while it does not answer, type: string}
              state: {type: string, enum: [up, unreachable]}
              leading: {description: Whether this node leads the deployment, type: boolean}
              asked: {description: Whether this is the node that answers this request, type: boolean}
              voter: {description: Whether it is one of the three nodes that agree on clusters and nodes, type: boolean}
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
                    size_bytes: {type: integer}
                    in_sync: {description: Whether the broker runs and has everything, type: boolean}
        moves:
          type: array
          items:
            type: object
            required: [cluster, broker, from, to, step, percent]
            properties:
              cluster: {type: string}
              broker: {type: integer}
              from: {type: integer}
              to: {type: integer}
              step: {description: The broker runs while it is copied; it stands still for the rest, type: string, enum: [copying, handing]}
              percent: {type: integer}

    BrokerChange:
      type: object
      required: [id, state]
      properties:
        id: {type: integer}
        state: {$ref: '#/components/schemas/BrokerState'}

    ClusterCheck:
      type: object
      required: [cluster, equal, complete, partitions]
      properties:
        cluster: {type: string}
        equal: {description: Whether the compared data is the same on all replicas and undamaged, type: boolean}
        complete: {description: Whether the check looked at every replica of every partition, type: boolean}
        cursor: {description: Where to continue, if the time was over before the end, type: string}
        partitions:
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
              end_offset: {description: The end of the range that all replicas had, exclusive, type: integer, format: int64}
              compared_offsets: {type: integer, format: int64}
              compared_bytes: {type: integer, format: int64}
              equal: {type: boolean}
              differing: {description: The brokers whose bytes differ from those of most, type: array, items: {type: integer}}
              damaged:
                description: Bytes that are not a whole record batch
                type: array
                items:
                  type: object
                  required: [broker, file, position_bytes, length_bytes, start_offset, next_offset]
                  properties:
                    broker: {type: integer}
                    file: {description: The path within the broker's directory, type: string}
                    position_bytes: {type: integer, format: int64}
                    length_bytes: {type: integer, format: int64}
                    start_offset: {type: integer, format: int64}
                    next_offset: {description: The end of the damage, exclusive, type: integer, format: int64}

    NewTopic:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {$ref: '#/components/schemas/TopicName'}
        cluster: {description: The only cluster by default, type: string}
        partitions: {description: By default the cluster's, type: integer, minimum: 1, maximum: 1000}
        retention_policies:
          description: |
            How many hours events stay after they were appended. Fractions are allowed; -1 means without limit. By default the cluster's.
          type: number
          minimum: -1
          maximum: 1000000
        retention_hours: {description: Another name of `retention_policies`, type: number, minimum: -1, maximum: 1000000}
        retention_ms: {description: The same in milliseconds, type: number, minimum: -1, maximum: 3600000000000}
        retention_bytes:
          description: How many bytes of each partition stay; -1 means all
          type: integer
          format: int64
          minimum: -1
          default: -1
        segment_bytes:
          description: How large a segment file grows before the next file begins
          type: integer
          minimum: 1024
          maximum: 1073741824
          default: 134217728
        compression: {$ref: '#/components/schemas/Compression', default: gzip}
        cleanup_policy:
          description: |
            `delete` removes events beyond the retention time or size. `compact` keeps the last event of each key instead.
            `compact,delete` does both.
          type: string
          enum: [delete, compact, 'compact,delete', 'delete,compact']
          default: delete
        max_record_bytes:
          description: The largest key, value and headers of an event together
          type: integer
          minimum: 1
          maximum: 3145728
          default: 1048576
        timestamp_type: {$ref: '#/components/schemas/TimestampType', default: create_time}

    TopicChange:
      type: object
      additionalProperties: false
      properties:
        cluster: {description: The only cluster that has the topic by default, type: string}
        partitions: {description: At least as many as there are, type: integer, minimum: 1, maximum: 1000}
        retention_policies: {description: How many hours events stay; -1 means without limit, type: number, minimum: -1, maximum: 1000000}
        retention_hours: {description: Another name of `retention_policies`, type: number, minimum: -1, maximum: 1000000}
        retention_ms: {description: The same in milliseconds, type: number, minimum: -1, maximum: 3600000000000}
        retention_bytes: {description: How many bytes of each partition stay; -1 means all, type: integer, format: int64, minimum: -1}
        segment_bytes:
          description: How large a segment file grows before the next file begins
          type: integer
          minimum: 1024
          maximum: 1073741824
        compression: {$ref: '#/components/schemas/Compression'}
        cleanup_policy:
          description: See `NewTopic`. It can be changed in both directions
          type: string
          enum: [delete, compact, 'compact,delete', 'delete,compact']
        max_record_bytes: {description: 'The largest key, value and headers of an event together', type: integer, minimum: 1, maximum: 3145728}
        timestamp_type: {$ref: '#/components/schemas/TimestampType'}

    Compression: {type: string, enum: [none, gzip, snappy, lz4, zstd]}

    TimestampType:
      description: With `create_time`, an event keeps its own `timestamp`. With `log_append_time`, it gets the time at which it is appended
      type: string
      enum: [create_time, log_append_time]

    Topic:
      type: object
      required:
        - topic_id
        - name
        - cluster
        - internal
        - num_partitions
        - retention_policies
        - retention_hours
        - retention_ms
        - retention_bytes
        - segment_bytes
        - compression
        - cleanup_policy
        - max_record_bytes
        - timestamp_type
        - created_at
        - partitions
      properties:
        topic_id: {type: string, format: uuid}
        name: {type: string}
        cluster: {type: string}
        internal: {description: Whether the topic is the system's own, type: boolean}
        num_partitions: {type: integer}
        retention_policies: {description: The same as `retention_hours`, type: number}
        retention_hours: {description: -1 means without limit, type: number}
        retention_ms: {type: integer, format: int64}
        retention_bytes: {description: -1 means all, type: integer, format: int64}
        segment_bytes: {type: integer, format: int64}
        compression: {$ref: '#/components/schemas/Compression'}
        cleanup_policy: {type: string, enum: [delete, compact, 'compact,delete']}
        max_record_bytes: {type: integer}
        timestamp_type: {$ref: '#/components/schemas/TimestampType'}
        created_at: {type: string, format: date-time}
        partitions: {type: array, items: {$ref: '#/components/schemas/Partition'}}

    TopicSummary:
      type: object
      required:
        - name
        - cluster
        - topic_id
        - internal
        - num_partitions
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
        internal: {description: Whether the topic is the system's own, type: boolean}
        num_partitions: {type: integer}
        events: {description: 'The offsets from the oldest event to the end; `null` while they are not known', type: [integer, 'null'], format: int64}
        size_bytes: {description: 'The size of one replica of each partition; `null` while it is not known', type: [integer, 'null'], format: int64}
        lag: {description: 'The events that the slowest group has not committed. Groups without active members count only if there are no others. `null` if no group reads the topic, or if it is not known', type: [integer, 'null'], format: int64}
        cleanup_policy: {type: string, enum: [delete, compact, 'compact,delete']}
        retention_ms: {description: -1 means without limit, type: integer, format: int64}
        published_per_second: {description: 'In the last ten seconds; `null` if that was not measured', type: [number, 'null']}
        read_per_second: {description: 'In the last ten seconds; `null` if that was not measured', type: [number, 'null']}

    TrafficHistory:
      type: object
      required: [interval_ms, until, published_events, published_bytes, read_events, read_bytes]
      properties:
        interval_ms: {type: integer}
        until: {description: The end of the last interval, type: integer, format: int64}
        published_events: {$ref: '#/components/schemas/HistoryNumbers'}
        published_bytes: {$ref: '#/components/schemas/HistoryNumbers'}
        read_events: {$ref: '#/components/schemas/HistoryNumbers'}
        read_bytes: {$ref: '#/components/schemas/HistoryNumbers'}

    LagHistory:
      type: object
      required: [interval_ms, until, lag]
      properties:
        interval_ms: {type: integer}
        until: {description: The end of the last interval, type: integer, format: int64}
        lag: {$ref: '#/components/schemas/HistoryNumbers'}

    HistoryNumbers:
      description: A number for each interval, the oldest first; `null` where it is not known
      type: array
      items: {type: [integer, 'null'], format: int64}

    Partition:
      type: object
      required: [partition, leader, replicas, start_offset, end_offset]
      properties:
        partition: {type: integer}
        leader: {description: The id of the leader's broker; `null` while there is no leader, type: [integer, 'null']}
        replicas: {description: The ids of the brokers that have a replica, type: array, items: {type: integer}}
        start_offset: {description: The offset of the oldest event, type: integer, format: int64}
        end_offset: {description: The offset that the next event gets, type: integer, format: int64}
        stable_offset: {description: 'Where readers wait for an open transaction. Only `GET /topic/{name}` says it.', type: integer}
        waits_for:
          description: That transaction
          type: object
          properties: {transactional_id: {type: string}, since: {type: string, format: date-time}}
        replica_details:
          description: Only in the description of a topic
          type: array
          items:
            type: object
            required: [broker, directory, start_offset, end_offset, size_bytes]
            properties:
              broker: {type: integer}
              directory: {type: string}
              start_offset: {type: integer, format: int64}
              end_offset: {type: integer, format: int64}
              size_bytes: {type: integer, format: int64}

    NewEvent:
      description: An event to publish. Without a value, it is a tombstone, which deletes its key from a compacted topic.
      type: object
      additionalProperties: false
      properties:
        id: {$ref: '#/components/schemas/EventId'}
        key: {description: Events of one key are in one partition, in their order, type: string}
        key_base64: {description: 'Instead of `key`: any bytes', type: string, contentEncoding: base64}
        value: {description: 'Any JSON, stored as it was written'}
        value_text: {description: 'Instead of `value`: text that is not JSON', type: string}
        value_base64: {description: 'Instead of `value`: any bytes', type: string, contentEncoding: base64}
        headers: {type: object, additionalProperties: {type: string}}
        header_list:
          description: 'Instead of `headers`: for repeated names and other bytes'
          type: array
          items: {$ref: '#/components/schemas/Header'}
        timestamp: {description: 'Milliseconds since 1970, by default the time of the request', type: integer, format: int64, minimum: 0}
        delay_ms: {description: The time for which queues hold the event back, type: integer, format: int64, minimum: 0, maximum: 2592000000}
        partition: {description: By default the key decides, type: integer, minimum: 0, maximum: 1000000}

    NewEvents:
      description: One event, or a list of `events`. The fields of an event cannot stand beside `events`.
      type: object
      additionalProperties: false
      properties:
        topic: {description: Required here unless it is in the query, $ref: '#/components/schemas/TopicName'}
        cluster: {description: The only cluster that has the topic by default, type: string}
        timeout_ms: {description: The longest time to wait for the commit, type: integer, minimum: 1, maximum: 60000, default: 10000}
        producer_id: {description: The id of a registered producer. It needs a `sequence`., type: integer, format: int64, minimum: 1}
        sequence:
          description: The number of this request. A repeated request has the same number.
          type: integer
          format: int64
          minimum: 0
        results: {description: 'For `events`: what the answer reports on', type: string, enum: [events, partitions]}
        events: {type: array, minItems: 1, maxItems: 100000, items: {$ref: '#/components/schemas/NewEvent'}}
        id: {$ref: '#/components/schemas/EventId'}
        key: {description: Events of one key are in one partition, in their order, type: string}
        key_base64: {description: 'Instead of `key`: any bytes', type: string, contentEncoding: base64}
        value: {description: 'Any JSON, stored as it was written'}
        value_text: {description: 'Instead of `value`: text that is not JSON', type: string}
        value_base64: {description: 'Instead of `value`: any bytes', type: string, contentEncoding: base64}
        headers: {type: object, additionalProperties: {type: string}}
        header_list:
          description: 'Instead of `headers`: for repeated names and other bytes'
          type: array
          items: {$ref: '#/components/schemas/Header'}
        timestamp: {description: 'Milliseconds since 1970, by default the time of the request', type: integer, format: int64, minimum: 0}
        delay_ms: {description: The time for which queues hold the event back, type: integer, format: int64, minimum: 0, maximum: 2592000000}
        partition: {description: By default the key decides, type: integer, minimum: 0, maximum: 1000000}

    Header:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string}
        value: {type: [string, 'null']}
        value_base64: {description: 'Instead of `value`: any bytes', type: string, contentEncoding: base64}

    Published:
      anyOf:
        - {$ref: '#/components/schemas/PublishedEvent'}
        - {$ref: '#/components/schemas/PublishedEvents'}
        - {$ref: '#/components/schemas/PublishedPartitions'}

    PublishedEvent:
      type: object
      required: [topic, partition, offset, timestamp, committed]
      properties:
        topic: {type: string}
        partition: {type: integer}
        offset: {type: integer, format: int64}
        timestamp: {type: integer, format: int64}
        committed: {type: boolean}
        repeated: {$ref: '#/components/schemas/Repeated'}
        id_window_ms: {$ref: '#/components/schemas/IdWindow'}

    PublishedEvents:
      type: object
      required: [topic, committed, events]
      properties:
        topic: {type: string}
        committed: {description: Whether all events are committed, type: boolean}
        id_window_ms: {$ref: '#/components/schemas/IdWindow'}
        events:
          description: An entry for each event, in the order of the request
          type: array
          items:
            type: object
            properties:
              partition: {type: integer}
              offset: {type: integer, format: int64}
              repeated: {$ref: '#/components/schemas/Repeated'}
              error: {$ref: '#/components/schemas/PublishError'}

    PublishedPartitions:
      type: object
      required: [topic, committed, count, partitions]
      properties:
        topic: {type: string}
        committed: {description: Whether all events are committed, type: boolean}
        count: {description: The number of committed events, type: integer, format: int64}
        repeated: {description: 'With ids: how many of them were there before', type: integer, format: int64}
        id_window_ms: {$ref: '#/components/schemas/IdWindow'}
        partitions:
          description: The events by the number of their partition
          type: object
          additionalProperties:
            type: object
            properties:
              first: {description: The offset of the first event, type: integer, format: int64}
              last: {description: The offset of the last event, type: integer, format: int64}
              count: {type: integer, format: int64}
              error: {$ref: '#/components/schemas/PublishError'}

    PublishError:
      description: Why events of a partition are not committed although others are
      type: object
      required: [code, retriable, appended]
      properties:
        code: {type: string}
        retriable: {type: boolean}
        appended: {enum: [false, unknown]}
        id: {description: 'With `id_reused`: the id that is to blame. The other events may be sent again.', type: string}

    EventId:
      description: |
        The name by which a repetition is recognized, such as the number of an order: up to 256 bytes. It counts within its partition, and
        chooses the partition of an event without a key. So a repetition may not be recognized after a topic got more partitions. Readers
        see the id as the header `ottla-id`.
      type: string
      minLength: 1
      maxLength: 256

    Repeated: {description: 'Present if the event was there before, as its id has shown', type: boolean}

    IdWindow:
      description: 'With ids: how far back the partitions remember all ids now. That is 24 hours, or less if the memory for ids is full.'
      type: integer
      format: int64

    Extent:
      type: object
      required: [first, last, count]
      properties:
        first: {description: The offset of the first event, type: integer, format: int64}
        last: {description: The offset of the last event, type: integer, format: int64}
        count: {type: integer, format: int64}

    Event:
      type: object
      required: [topic, partition, offset, timestamp]
      properties:
        topic: {type: string}
        partition: {type: integer}
        offset: {type: integer, format: int64}
        timestamp: {description: Milliseconds since 1970, type: integer, format: int64}
        delivery: {description: 'In a queue: how often the event was given', type: integer}
        lease: {description: 'For a worker: the lease of this event alone', type: string}
        reason: {description: 'For a dead letter: why it died', type: string}
        expires_at: {description: 'For a dead letter: about when retention may remove it', type: [string, 'null']}
        key: {description: '`null` if the event has no key', type: [string, 'null']}
        key_base64: {description: 'Instead of `key`: bytes that are not UTF-8', type: string, contentEncoding: base64}
        value: {description: 'Any JSON; `null` for a tombstone'}
        value_text: {description: 'Instead of `value`, with `text=true`: text that is not JSON', type: string}
        value_base64: {description: 'Instead of `value`: bytes that are not JSON', type: string, contentEncoding: base64}
        headers: {type: object, additionalProperties: {type: string}}
        header_list:
          description: 'Instead of `headers`: for repeated names and other bytes'
          type: array
          items: {$ref: '#/components/schemas/Header'}

    Events:
      description: A partition's events, or a consumer's
      anyOf:
        - {$ref: '#/components/schemas/PartitionEvents'}
        - {$ref: '#/components/schemas/ConsumerEvents'}

    PartitionEvents:
      type: object
      required: [topic, partition, events, next_offset, end_offset, topic_id]
      properties:
        topic: {type: string}
        partition: {type: integer}
        events: {type: array, items: {$ref: '#/components/schemas/Event'}}
        next_offset: {description: Continue here; offsets may have gaps, type: integer, format: int64}
        end_offset: {description: The offset that the next event of the partition gets, type: integer, format: int64}
        topic_id: {type: string, format: uuid}
        beyond_end:
          description: |
            `true` if the offset lies beyond the end, else left out. Such an offset belongs to another topic, or to a state that was lost:
            start over, or events are skipped.
          type: boolean
        leader:
          description: '`false` if the server could not ask a leader, so that newer events may be missing; else left out'
          type: boolean

    ConsumerEvents:
      type: object
      required: [consumer_id, group, generation, assignment, revoking, events, cursor]
      properties:
        consumer_id: {type: integer, format: int64}
        group: {type: string}
        generation: {description: It grows with each new assignment of the group, type: integer}
        assignment: {description: The partitions that the consumer owns, type: array, items: {$ref: '#/components/schemas/TopicPartition'}}
        revoking:
          description: The partitions that will move to another member. They give no further events. Commit them before the next poll.
          type: array
          items: {$ref: '#/components/schemas/TopicPartition'}
        events: {type: array, items: {$ref: '#/components/schemas/Event'}}
        cursor: {description: Continue here, type: string}
        skipped: {$ref: '#/components/schemas/Skipped'}

    FoundEvents:
      type: object
      required: [topic, events, scanned_events, remaining_events]
      properties:
        topic: {type: string}
        events: {description: The newest first; perhaps none, type: array, items: {$ref: '#/components/schemas/Event'}}
        scanned_events: {description: About the number of events that this request searched, type: integer, format: int64}
        remaining_events: {description: About the number of events that are still to be searched, type: integer, format: int64}
        cursor: {description: Go on here; left out if everything was searched, type: string}
        damaged:
          description: The offsets that could not be searched, as their bytes are damaged on all replicas; else left out
          type: array
          items:
            type: object
            required: [partition, from, to]
            properties:
              partition: {type: integer}
              from: {type: integer, format: int64}
              to: {description: The offset behind the last of them, type: integer, format: int64}
        leader:
          description: '`false` if the server could not ask a leader, so that newer events may be missing; else left out'
          type: boolean

    Line:
      description: A line of an answer in `application/x-ndjson`. Most are an `Event`; every other line has one of these fields.
      anyOf:
        - {$ref: '#/components/schemas/Event'}
        - type: object
          minProperties: 1
          properties:
            cursor: {description: 'With `cursors=true`: where to continue after the lines before this one', type: string}
            skipped: {$ref: '#/components/schemas/Skipped'}
            beyond_end:
              description: The requested offset is beyond the end of the partition
              type: object
              required: [topic, partition, offset, end_offset]
              properties:
                topic: {type: string}
                partition: {type: integer}
                offset: {type: integer, format: int64}
                end_offset: {type: integer, format: int64}
            error: {description: The reason why the stream ends here, $ref: '#/components/schemas/Problem'}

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
            description: Reading continues here. If it is lower than `from`, the partition was recovered without its end.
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
        cluster: {description: The only cluster that has the first topic by default, type: string}
        group: {description: 'By default the consumer is alone, in the group `consumer-<id>`', $ref: '#/components/schemas/Label'}
        from:
          description: Where to begin in partitions without a commit of the group
          $ref: '#/components/schemas/StartFrom'
          default: earliest
        session_timeout_ms:
          description: A consumer that is silent for longer loses its partitions to the other members
          type: integer
          minimum: 1000
          maximum: 3600000
          default: 45000
        client_id: {description: 'A name by which people recognize the consumer, such as its host', type: string, minLength: 1, maxLength: 249}
        auto_commit: {description: Whether each poll commits the events of the answers before it, type: boolean, default: true}

    Membership:
      type: object
      required: [consumer_id, group, generation, assignment, revoking]
      properties:
        consumer_id: {type: integer, format: int64}
        group: {type: string}
        generation: {type: integer}
        assignment: {description: The partitions that the consumer owns, type: array, items: {$ref: '#/components/schemas/TopicPartition'}}
        revoking:
          description: The partitions that will move to another member
          type: array
          items: {$ref: '#/components/schemas/TopicPartition'}
      examples:
        - {consumer_id: 2, group: g1, generation: 1, assignment: [{topic: liked, partition: 0}, {topic: liked, partition: 1}], revoking: []}

    Consumer:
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
      properties:
        consumer_id: {type: integer, format: int64}
        group: {type: string}
        cluster: {type: string}
        topics: {type: array, items: {type: string}}
        from: {description: '`earliest`, `latest` or milliseconds since 1970', type: [string, integer, 'null'], format: int64}
        session_timeout_ms: {type: [integer, 'null'], format: int64}
        auto_commit: {type: [boolean, 'null']}
        active: {description: Whether the consumer's session is alive, type: boolean}
        generation: {type: integer}
        assignment: {type: array, items: {$ref: '#/components/schemas/TopicPartition'}}
        revoking: {type: array, items: {$ref: '#/components/schemas/TopicPartition'}}
        created_at: {type: string, format: date-time}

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
        - num_partitions
      properties:
        member_id: {description: The consumer's name in its group, type: string}
        consumer_id: {description: '`null` if the consumer uses one of Kafka''s clients', type: [integer, 'null'], format: int64}
        group: {type: string}
        cluster: {type: string}
        protocol: {description: '`ottla` over HTTP; `classic` or `consumer` with Kafka''s clients', type: string}
        client_id: {description: 'The name that the client gave itself; `null` if it gave none', type: [string, 'null']}
        address: {description: 'The IP address from which the client joined; `null` if it is not known', type: [string, 'null']}
        active: {description: Whether the consumer's session is alive, type: boolean}
        last_seen_at: {description: The time of the consumer's last request, type: string, format: date-time}
        topics: {type: array, items: {type: string}}
        num_partitions: {description: The number of partitions that the consumer reads, type: integer}

    Commit:
      type: object
      additionalProperties: false
      properties:
        consumer_id: {type: integer, format: int64, minimum: 1}
        cursor: {description: The `cursor` of an answer, or the `id` of a server-sent event, type: string}
        offsets:
          type: array
          minItems: 1
          items:
            type: object
            additionalProperties: false
            required: [partition, offset]
            properties:
              topic: {description: May be left out if there is only one topic, type: string}
              partition: {type: integer, minimum: 0, maximum: 1000000}
              offset: {description: The offset of the next event, type: integer, format: int64, minimum: 0}
              metadata: {description: 'A note of your own, up to 4096 bytes', type: string, maxLength: 4096}
        group: {type: string}
        topic: {type: string}
        to: {$ref: '#/components/schemas/StartFrom'}
        cluster: {type: string}

    Progress:
      type: object
      required: [topic, partition, position, committed, end_offset, lag, lag_ms]
      properties:
        topic: {type: string}
        partition: {type: integer}
        position: {description: 'The next offset to deliver; `null` if it is not known', type: [integer, 'null'], format: int64}
        committed: {description: 'The committed offset; `null` if there is none', type: [integer, 'null'], format: int64}
        end_offset: {description: The offset that the next event of the partition gets, type: integer, format: int64}
        lag: {description: The number of offsets between the commit and the end, type: integer, format: int64}
        lag_ms: {description: 'The age of the oldest event that is not committed; `null` if it is not known', type: [integer, 'null'], format: int64}

    GroupState:
      description: |
        - `empty`: the group has no active member.
        - `balancing`: a partition is moving to another member.
        - `stable`: every partition has its owner.
      type: string
      enum: [empty, balancing, stable]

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
              client_id: {description: 'The name that the client gave itself; `null` if it gave none', type: [string, 'null']}
              address: {description: 'The IP address from which the client joined; `null` if it is not known', type: [string, 'null']}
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
            required: [topic, partition, owner, position, committed, end_offset, lag, lag_ms]
            properties:
              owner: {description: 'The consumer that owns the partition; `null` if there is none', type: [integer, 'null'], format: int64}
              topic: {type: string}
              partition: {type: integer}
              position: {description: 'The next offset to deliver; `null` if it is not known', type: [integer, 'null'], format: int64}
              committed: {description: 'The committed offset; `null` if there is none', type: [integer, 'null'], format: int64}
              end_offset: {description: The offset that the next event of the partition gets, type: integer, format: int64}
              lag: {description: The number of offsets between the commit and the end, type: integer, format: int64}
              lag_ms: {description: 'The age of the oldest event that is not committed; `null` if it is not known', type: [integer, 'null'], format: int64}
        lag: {description: The sum over all partitions, type: integer, format: int64}
        lag_ms: {description: 'The largest of all partitions; `null` if one is not known', type: [integer, 'null'], format: int64}
        offsets_topic: {description: The internal topic that has the group's commits, type: string}
        offsets_partition: {type: integer}

    NewTransaction:
      type: object
      additionalProperties: false
      properties:
        events: {type: array, items: {$ref: '#/components/schemas/TransactionEvent'}}
        consumer_id: {description: A consumer that was created with `auto_commit=false`, type: integer, format: int64, minimum: 1}
        cursor: {description: Commits up to this answer of the consumer, type: string}
        offsets: {$ref: '#/components/schemas/Commit/properties/offsets'}
        queue: {description: 'Instead of a consumer: the queue of `accept`', type: string}
        accept: {$ref: '#/components/schemas/Leases'}
        producer_id: {description: The id of a registered producer. It needs a `sequence`., type: integer, format: int64, minimum: 1}
        sequence: {description: A repeated request has the same number, type: integer, format: int64, minimum: 0}
        cluster: {description: 'By default that of the consumer, the queue or the first topic', type: string}
        timeout_ms: {description: The time after which the answer is 202, type: integer, minimum: 1, maximum: 60000, default: 10000}

    TransactionEvent:
      type: object
      additionalProperties: false
      required: [topic]
      properties:
        topic: {$ref: '#/components/schemas/TopicName'}
        key: {description: Events of one key are in one partition, in their order, type: string}
        key_base64: {description: 'Instead of `key`: any bytes', type: string, contentEncoding: base64}
        value: {description: 'Any JSON, stored as it was written'}
        value_text: {description: 'Instead of `value`: text that is not JSON', type: string}
        value_base64: {description: 'Instead of `value`: any bytes', type: string, contentEncoding: base64}
        headers: {type: object, additionalProperties: {type: string}}
        header_list:
          description: 'Instead of `headers`: for repeated names and other bytes'
          type: array
          items: {$ref: '#/components/schemas/Header'}
        timestamp: {description: 'Milliseconds since 1970, by default the time of the request', type: integer, format: int64, minimum: 0}
        delay_ms: {description: The time for which queues hold the event back, type: integer, format: int64, minimum: 0, maximum: 2592000000}
        partition: {description: By default the key decides, type: integer, minimum: 0, maximum: 1000000}

    CommittedTransaction:
      type: object
      required: [committed, count]
      properties:
        committed: {type: boolean}
        count: {description: The number of events, type: integer}
        repeated: {description: Present if an earlier request with this sequence has committed it, type: boolean}
        group: {type: string}
        offsets: {description: What this request has committed, type: array, items: {$ref: '#/components/schemas/PartitionOffset'}}

    OpenTransactions:
      type: object
      required: [transactions]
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
                description: Where readers wait for it
                type: array
                items:
                  type: object
                  properties: {topic: {type: string}, partition: {type: integer}, first_offset: {type: integer, format: int64}}

    NewQueue:
      type: object
      additionalProperties: false
      required: [name, topics]
      properties:
        name: {description: No consumer group may have it, $ref: '#/components/schemas/Label'}
        topics: {type: array, minItems: 1, maxItems: 100, items: {type: string}}
        cluster: {description: The only cluster that has the first topic by default, type: string}
        from: {description: Where to begin; earliest by default, $ref: '#/components/schemas/StartFrom'}
        lease_ms: {description: How long a worker has an event; at first 30000, type: integer, minimum: 1000, maximum: 43200000}
        max_deliveries: {description: After so many failures an event is dead; at first 5, type: integer, minimum: 1, maximum: 1000}
        ordered: {description: One worker at a time has events of a partition; a failure holds up the later ones, type: boolean}

    QueueChange:
      type: object
      additionalProperties: false
      properties:
        lease_ms: {description: How long a worker has an event; at first 30000, type: integer, minimum: 1000, maximum: 43200000}
        max_deliveries: {description: After so many failures an event is dead; at first 5, type: integer, minimum: 1, maximum: 1000}
        ordered: {description: One worker at a time has events of a partition; a failure holds up the later ones, type: boolean}
        paused: {description: Nobody gets events; verdicts still count, type: boolean}

    Queue:
      type: object
      required: [name, cluster, topics, lease_ms, max_deliveries, ordered, paused, webhook, new, in_flight, waiting, dead,
        accepted, expired, oldest_at, failing, by_topic]
      properties:
        name: {type: string}
        cluster: {type: string}
        topics: {type: array, items: {type: string}}
        lease_ms: {type: integer}
        max_deliveries: {type: integer}
        ordered: {type: boolean}
        paused: {type: boolean}
        webhook: {type: boolean}
        new: {description: Events that no worker has had, type: integer, format: int64}
        in_flight: {description: Events whose lease lasts, type: integer, format: int64}
        waiting: {description: Events that are delayed or will come again, type: integer, format: int64}
        dead: {description: Dead letters, type: integer, format: int64}
        accepted: {description: All events that were accepted, type: integer, format: int64}
        expired: {description: Unfinished or dead events that retention has removed, type: integer, format: int64}
        oldest_at: {description: About the timestamp of the oldest unfinished event, type: [string, 'null']}
        failing: {description: After 50 failures in a row no event dies until one is accepted, type: boolean}
        by_topic: {type: object, additionalProperties: {$ref: '#/components/schemas/QueueCounts'}}

    Queues:
      type: object
      required: [queues]
      properties:
        queues: {type: array, items: {$ref: '#/components/schemas/Queue'}}

    QueueCounts:
      type: object
      required: [new, in_flight, waiting, dead, accepted, expired, oldest_at, failing]
      properties:
        new: {description: Events that no worker has had, type: integer, format: int64}
        in_flight: {description: Events whose lease lasts, type: integer, format: int64}
        waiting: {description: Events that are delayed or will come again, type: integer, format: int64}
        dead: {description: Dead letters, type: integer, format: int64}
        accepted: {description: All events that were accepted, type: integer, format: int64}
        expired: {description: Unfinished or dead events that retention has removed, type: integer, format: int64}
        oldest_at: {description: About the timestamp of the oldest unfinished event, type: [string, 'null']}
        failing: {description: After 50 failures in a row no event dies until one is accepted, type: boolean}

    Leases: {description: A lease or a list of leases, type: [string, array], items: {type: string}}

    Take:
      type: object
      additionalProperties: false
      properties:
        max_events: {type: integer, minimum: 1, maximum: 1000, default: 1}
        wait_ms: {description: The longest wait for an event, type: integer, minimum: 0, maximum: 60000, default: 0}
        id: {description: Makes a request safe to repeat that finishes nothing. No other worker may use it., type: string}
        accept: {description: The events are done, $ref: '#/components/schemas/Leases'}
        release: {description: They come again later, $ref: '#/components/schemas/Leases'}
        reject: {description: They are dead letters, $ref: '#/components/schemas/Leases'}
        renew: {description: The worker needs more time, $ref: '#/components/schemas/Leases'}
        delay_ms:
          description: When released events are due again. By default after 1 s, doubled with each delivery, up to an hour.
          type: integer
          format: int64
          minimum: 0
          maximum: 2592000000
        reason: {description: What the list of dead letters shows, type: string, maxLength: 200}

    Ack:
      type: object
      additionalProperties: false
      properties:
        accept: {description: The events are done, $ref: '#/components/schemas/Leases'}
        release: {description: They come again later, $ref: '#/components/schemas/Leases'}
        reject: {description: They are dead letters, $ref: '#/components/schemas/Leases'}
        renew: {description: The worker needs more time, $ref: '#/components/schemas/Leases'}
        delay_ms:
          description: When released events are due again. By default after 1 s, doubled with each delivery, up to an hour.
          type: integer
          format: int64
          minimum: 0
          maximum: 2592000000
        reason: {description: What the list of dead letters shows, type: string, maxLength: 200}

    Acked:
      type: object
      required: [lost, lease_ms]
      properties:
        lost: {description: Leases whose events another worker has got or will get, type: array, items: {type: string}}
        lease_ms: {description: The time for which new and renewed leases last, type: integer}

    Taken:
      type: object
      required: [lost, lease_ms, lease, events]
      properties:
        lost: {description: Leases whose events another worker has got or will get, type: array, items: {type: string}}
        lease_ms: {description: The time for which new and renewed leases last, type: integer}
        lease: {description: The lease of all these events, type: [string, 'null']}
        events: {type: array, items: {$ref: '#/components/schemas/Event'}}

    DeadLetters:
      type: object
      required: [cursor, events]
      properties:
        cursor: {type: [string, 'null']}
        events: {type: array, items: {$ref: '#/components/schemas/Event'}}

    ChosenLetters:
      type: object
      additionalProperties: false
      properties:
        events:
          description: All dead letters if it is left out
          type: array
          items:
            type: object
            additionalProperties: false
            required: [topic, partition, offset]
            properties:
              topic: {type: string}
              partition: {type: integer, minimum: 0, maximum: 1000000}
              offset: {type: integer, format: int64, minimum: 0}

    Counted:
      type: object
      required: [count]
      properties:
        count: {type: integer, format: int64}

    NewWebhook:
      type: object
      additionalProperties: false
      required: [name, topics, url]
      properties:
        name: {description: No consumer group may have it, $ref: '#/components/schemas/Label'}
        topics: {type: array, minItems: 1, maxItems: 100, items: {type: string}}
        cluster: {description: The only cluster that has the first topic by default, type: string}
        from: {description: Where to begin; latest by default, $ref: '#/components/schemas/StartFrom'}
        url: {description: It needs https and a public address; the setting webhook_hosts allows others, type: string}
        max_deliveries: {description: After so many failures an event is dead; at first 10, type: integer, minimum: 1, maximum: 1000}
        ordered: {description: One worker at a time has events of a partition; a failure holds up the later ones, type: boolean}

    WebhookChange:
      type: object
      additionalProperties: false
      properties:
        url: {description: It needs https and a public address; the setting webhook_hosts allows others, type: string}
        max_deliveries: {description: After so many failures an event is dead; at first 10, type: integer, minimum: 1, maximum: 1000}
        ordered: {description: One worker at a time has events of a partition; a failure holds up the later ones, type: boolean}
        paused: {description: Nobody gets events; verdicts still count, type: boolean}
        new_secret: {description: Makes a new secret. For 24 hours the old one signs too., type: boolean}

    Webhook:
      type: object
      required: [name, cluster, topics, lease_ms, max_deliveries, ordered, paused, webhook, new, in_flight, waiting, dead,
        accepted, expired, oldest_at, failing, by_topic, url, secret, state, answers]
      properties:
        name: {type: string}
        cluster: {type: string}
        topics: {type: array, items: {type: string}}
        lease_ms: {type: integer}
        max_deliveries: {type: integer}
        ordered: {type: boolean}
        paused: {type: boolean}
        webhook: {type: boolean}
        new: {description: Events that no worker has had, type: integer, format: int64}
        in_flight: {description: Events whose lease lasts, type: integer, format: int64}
        waiting: {description: Events that are delayed or will come again, type: integer, format: int64}
        dead: {description: Dead letters, type: integer, format: int64}
        accepted: {description: All events that were accepted, type: integer, format: int64}
        expired: {description: Unfinished or dead events that retention has removed, type: integer, format: int64}
        oldest_at: {description: About the timestamp of the oldest unfinished event, type: [string, 'null']}
        failing: {description: After 50 failures in a row no event dies until one is accepted, type: boolean}
        by_topic: {type: object, additionalProperties: {$ref: '#/components/schemas/QueueCounts'}}
        url: {description: Only for operators, type: [string, 'null']}
        secret: {description: Only for operators, type: [string, 'null']}
        state: {description: A target that is down gets one request at a time, type: string, enum: [sending, down, paused]}
        answers: {description: The last 20 since this node leads, type: array, items: {$ref: '#/components/schemas/TargetAnswer'}}

    Webhooks:
      type: object
      required: [webhooks]
      properties:
        webhooks: {type: array, items: {$ref: '#/components/schemas/Webhook'}}

    TargetAnswer:
      type: object
      required: [at, status, detail, retry_after_ms]
      properties:
        at: {type: string, format: date-time}
        status: {description: 0 if no answer came, type: integer}
        detail: {type: string}
        retry_after_ms: {type: integer}
