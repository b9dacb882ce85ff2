"""Uses the Python client that OpenAPI Generator makes from openapi.yaml. The argument is the server's URL."""

import sys

import openapi_client as ottla

client = ottla.ApiClient(ottla.Configuration(host=sys.argv[1]))
topics = ottla.TopicsApi(client)
publishing = ottla.PublishingApi(client)
reading = ottla.ReadingApi(client)
queues = ottla.QueuesApi(client)
TOPIC = "python-orders"


def make_five_requests():
    cluster = ottla.ClustersApi(client).create_cluster(ottla.NewCluster(name="python", num_brokers=1, partitions=1, retention_hours=24))
    assert (cluster.num_brokers, cluster.retention_ms) == (1, 86_400_000), cluster
    assert topics.create_topic(ottla.NewTopic(name=TOPIC, cluster="python")).partitions == 1

    assert publishing.publish(ottla.NewEvents(topic=TOPIC, key="u42", value={"total": 99})).offset == 0
    batch = publishing.publish(ottla.NewEvents(topic=TOPIC, events=[ottla.NewEvent(value=15, headers={"source": "web"})]))
    assert batch.events[0].offset == 1, batch

    poll = reading.read(topic=TOPIC, wait_ms=50_000)
    assert [event.value for event in poll.events] == [{"total": 99}, 15], poll
    assert poll.events[0].key == "u42", poll
    commit = ottla.OffsetsApi(client).commit_offsets(ottla.Commit(consumer_id=poll.consumer_id))
    assert commit.committed[0].offset == 2, commit
    assert reading.read(topic=TOPIC, partition="0", var_from="earliest").next_offset == 2


def work_queue():
    queues.create_queue(ottla.NewQueue(name="python-jobs", cluster="python", topics=[TOPIC], var_from="earliest"))
    change = ottla.QueueChange(max_deliveries=5)
    assert queues.update_queue("python-jobs", cluster="python", queue_change=change).topics == [TOPIC]

    take = ottla.TakeRequest(max_events=2, wait_ms=50_000)
    first, second = queues.take_events("python-jobs", cluster="python", take_request=take).events
    ack = ottla.AckRequest(accept=[first.lease], reject=[second.lease])
    assert queues.ack_events("python-jobs", cluster="python", ack_request=ack).lost == []
    queue = queues.get_queue("python-jobs", cluster="python")
    assert (queue.accepted, queue.dead) == (1, 1), queue
    selection = ottla.JobSelection(all=True)
    assert queues.redrive_dead_letters("python-jobs", cluster="python", job_selection=selection).count == 1


def create_topic_with_settings():
    settings = {"retention_ms": 7_200_000, "cleanup_policy": "compact,delete", "compression": "lz4"}
    topic = topics.create_topic(ottla.NewTopic(name="python-users", cluster="python", configs={"segment.ms": "600000"}, **settings))
    assert (topic.retention_ms, topic.cleanup_policy, topic.compression) == (7_200_000, "compact,delete", "lz4"), topic
    assert topic.configs["segment.ms"] == "600000", topic


def delete_key():
    try:
        publishing.publish(ottla.NewEvents(topic="python-users", key="u42"))
        raise AssertionError("an unset value deleted the key")
    except ottla.ApiException as error:
        assert error.data.var_field == "value", error
    assert publishing.publish(ottla.NewEvents(topic="python-users", key="u42", value=None)).offset == 0


def read_error():
    try:
        publishing.publish(ottla.NewEvents(topic="missing", cluster="python", value=1))
        raise AssertionError("published to a missing topic")
    except ottla.ApiException as error:
        assert (error.data.code, error.data.may_be_appended) == ("topic_not_found", False), error


make_five_requests()
work_queue()
create_topic_with_settings()
delete_key()
read_error()
