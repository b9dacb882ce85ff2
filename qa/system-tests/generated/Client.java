import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.JSON;
import org.openapitools.client.api.ClustersApi;
import org.openapitools.client.api.ConsumersApi;
import org.openapitools.client.api.OffsetsApi;
import org.openapitools.client.api.PublishingApi;
import org.openapitools.client.api.QueuesApi;
import org.openapitools.client.api.ReadingApi;
import org.openapitools.client.api.TopicsApi;
import org.openapitools.client.model.AckRequest;
import org.openapitools.client.model.Commit;
import org.openapitools.client.model.JobSelection;
import org.openapitools.client.model.Event;
import org.openapitools.client.model.NewCluster;
import org.openapitools.client.model.NewEvent;
import org.openapitools.client.model.NewEvents;
import org.openapitools.client.model.NewQueue;
import org.openapitools.client.model.NewTopic;
import org.openapitools.client.model.QueueChange;
import org.openapitools.client.model.TakeRequest;

/**
 * Uses the Java client that OpenAPI Generator makes from {@code openapi.yaml}. The argument is the
 * server's URL.
 */
public final class Client {
  private static final String CLUSTER = "java";
  private static final String TOPIC = "java-orders";
  private static final String QUEUE = "java-jobs";

  private Client() {}

  public static void main(String[] arguments) throws ApiException {
    ApiClient client = new ApiClient().setBasePath(arguments[0]).setReadTimeout(0);
    makeFiveRequests(client);
    workQueue(new QueuesApi(client));
    createTopicWithSettings(new TopicsApi(client));
    deleteKey(new PublishingApi(client));
  }

  private static void makeFiveRequests(ApiClient client) throws ApiException {
    var newCluster =
        new NewCluster().name(CLUSTER).numBrokers(1).partitions(1).retentionHours(BigDecimal.TEN);
    var cluster = new ClustersApi(client).createCluster(newCluster);
    expect(1, cluster.getNumBrokers());
    expect(36_000_000, cluster.getRetentionMs().intValue());
    var topic = new TopicsApi(client).createTopic(new NewTopic().name(TOPIC).cluster(CLUSTER));
    expect(1, topic.getPartitions());

    var publishing = new PublishingApi(client);
    var single = new NewEvents().topic(TOPIC).key("u42").value(Map.of("status", "paid"));
    expect(0L, publishing.publish(single).execute().getOffset());
    var event = new NewEvent().value("sent").headers(Map.of("source", "web"));
    var batch = publishing.publish(new NewEvents().topic(TOPIC).addEventsItem(event)).execute();
    expect(1L, batch.getEvents().getFirst().getOffset());

    var reading = new ReadingApi(client);
    var poll = reading.read().topic(TOPIC).waitMs(50_000).execute();
    List<Object> values = poll.getEvents().stream().map(Event::getValue).toList();
    expect(List.of(Map.of("status", "paid"), "sent"), values);
    expect("u42", poll.getEvents().getFirst().getKey());
    var commit =
        new OffsetsApi(client).commitOffsets(new Commit().consumerId(poll.getConsumerId()));
    expect(2L, commit.getCommitted().getFirst().getOffset());
    var consumer = new ConsumersApi(client).getConsumer(poll.getConsumerId());
    expect("earliest", consumer.getFrom());
    var page = reading.read().topic(TOPIC).partition("0").from("earliest").execute();
    expect(2L, page.getNextOffset());
  }

  private static void workQueue(QueuesApi queues) throws ApiException {
    queues.createQueue(
        new NewQueue().name(QUEUE).cluster(CLUSTER).addTopicsItem(TOPIC).from("earliest"));
    var changed = queues.updateQueue(QUEUE, CLUSTER, new QueueChange().maxDeliveries(5));
    expect(List.of(TOPIC), changed.getTopics());

    var take = new TakeRequest().maxEvents(2).waitMs(50_000);
    List<Event> jobs = queues.takeEvents(QUEUE, CLUSTER, take).getEvents();
    var ack =
        new AckRequest()
            .addAcceptItem(jobs.get(0).getLease())
            .addRejectItem(jobs.get(1).getLease());
    expect(List.of(), queues.ackEvents(QUEUE, ack, CLUSTER).getLost());
    var queue = queues.getQueue(QUEUE, CLUSTER);
    expect(List.of(1L, 1L), List.of(queue.getAccepted(), queue.getDead()));
    JobSelection all = new JobSelection().all(true);
    expect(1L, queues.redriveDeadLetters(QUEUE, all, CLUSTER).getCount());
  }

  private static void createTopicWithSettings(TopicsApi topics) throws ApiException {
    var topic =
        topics.createTopic(
            new NewTopic()
                .name("java-users")
                .cluster(CLUSTER)
                .retentionMs(7_200_000L)
                .cleanupPolicy(NewTopic.CleanupPolicyEnum.COMPACT_DELETE)
                .compression("lz4")
                .putConfigsItem("segment.ms", "600000"));
    expect(7_200_000, topic.getRetentionMs().intValue());
    expect("compact,delete", topic.getCleanupPolicy());
    expect("lz4", topic.getCompression());
    expect("600000", topic.getConfigs().get("segment.ms"));
  }

  private static void deleteKey(PublishingApi publishing) throws ApiException {
    var event = new NewEvents().topic("java-users").key("u42");
    try {
      publishing.publish(event).execute();
      throw new AssertionError("an unset value deleted the key");
    } catch (ApiException e) {
      expect(true, e.getResponseBody().contains("\"field\":\"value\""));
    }
    JSON.setGson(JSON.getGson().newBuilder().serializeNulls().create());
    expect(0L, publishing.publish(event).execute().getOffset());
  }

  private static void expect(Object expected, Object actual) {
    if (!Objects.equals(expected, actual)) {
      throw new AssertionError("expected " + expected + ", but got " + actual);
    }
  }
}
