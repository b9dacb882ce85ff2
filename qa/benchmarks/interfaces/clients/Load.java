import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.client.consumer.OttlaWorker;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

// The loads of the Java libraries: Load LIBRARY MODE TOPIC FILE CONCURRENCY TOTAL.
//
// It prints its count ten times a second, or in the mode `print` a line per event. Both libraries
// start and end with strings, and have their default settings.

static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

final String url = System.getenv("OTTLA_URL");
final AtomicLong sent = new AtomicLong();
final LongAdder count = new LongAdder();
String mode;
String topic;
List<String> values;
int concurrency;
long total;

void main(String[] arguments) throws Exception {
  mode = arguments[1];
  topic = arguments[2];
  values = Files.readAllLines(Path.of(arguments[3]));
  concurrency = Integer.parseInt(arguments[4]);
  total = Long.parseLong(arguments[5]);
  boolean isOttla = arguments[0].equals("java");
  try (var timer = Executors.newScheduledThreadPool(1)) {
    if (!mode.equals("print")) {
      timer.scheduleAtFixedRate(() -> IO.println(count.sum()), 0, 100, TimeUnit.MILLISECONDS);
    }
    switch (mode) {
      case "work" -> OttlaWorker.of(url, topic).concurrency(concurrency).run(_ -> count.increment());
      case "consume", "run", "batches", "manual-commit", "print", "streams" ->
          onThreads(isOttla ? this::consume : this::consumeKafka);
      default -> (isOttla ? (Task) this::produce : (Task) this::produceKafka).run();
    }
  }
}

interface Task {
  void run() throws Exception;
}

String nextValue() {
  return values.get((int) (sent.getAndIncrement() % values.size()));
}

/** Returns 1, unless the value is missing. */
int use(String value) {
  if (mode.equals("print")) {
    IO.println(value);
  }
  return value.isEmpty() ? 0 : 1;
}

int use(List<ConsumerRecord> records) {
  int used = 0;
  for (var record : records) {
    used += use(record.valueText());
  }
  return used;
}

void onThreads(Task task) throws Exception {
  Callable<Void> call =
      () -> {
        task.run();
        return null;
      };
  try (var threads = Executors.newCachedThreadPool()) {
    for (Future<Void> result : threads.invokeAll(Collections.nCopies(concurrency, call))) {
      result.get();
    }
  }
}

void repeat(Task step) throws Exception {
  onThreads(() -> {
    while (sent.get() < total) {
      step.run();
      count.increment();
    }
  });
}

/** Reads the backlog again and again, each time in a new group. */
void consume() {
  while (true) {
    var config = ConsumerConfig.builder(url).group(UUID.randomUUID().toString());
    try (var consumer = new OttlaConsumer(config.autoCommit(!isManualCommit()).build())) {
      consumer.subscribe(topic);
      if (mode.equals("run") || mode.equals("batches")) {
        runHandler(consumer);
      } else {
        poll(consumer);
      }
    }
  }
}

boolean isManualCommit() {
  return mode.equals("manual-commit");
}

void poll(OttlaConsumer consumer) {
  for (long read = 0; read < total; ) {
    int polled = use(consumer.poll(POLL_TIMEOUT));
    if (isManualCommit()) {
      consumer.commitSync();
    }
    count.add(polled);
    read += polled;
  }
}

void runHandler(OttlaConsumer consumer) {
  long end = count.sum() + total;
  IntConsumer onHandled =
      events -> {
        count.add(events);
        if (count.sum() >= end) {
          consumer.wakeup();
        }
      };
  if (mode.equals("run")) {
    consumer.run(record -> onHandled.accept(use(record.valueText())));
  } else {
    consumer.runBatches(records -> onHandled.accept(use(records)));
  }
}

void produce() throws Exception {
  try (var producer = new OttlaProducer(ProducerConfig.builder(url).build())) {
    Supplier<ProducerRecord> next = () -> ProducerRecord.ofJson(topic, null, nextValue());
    repeat(
        switch (mode) {
          case "produce" -> () -> producer.send(next.get());
          case "produce-ids" -> () -> producer.send(next.get().withId("e" + sent));
          case "awaited" -> () -> producer.send(next.get()).join();
          default ->
              () ->
                  producer.sendTransaction(
                      List.of(next.get().withPartition(0), next.get().withPartition(1)), null);
        });
  }
}

Map<String, Object> kafkaConfig() {
  return new HashMap<>(Map.of("bootstrap.servers", System.getenv("KAFKA")));
}

/** Reads the backlog again and again. A stream has no group. */
void consumeKafka() {
  boolean isStream = mode.equals("streams");
  Map<String, Object> config = kafkaConfig();
  config.put("auto.offset.reset", "earliest");
  config.put("enable.auto.commit", !isStream && !isManualCommit());
  if (!isStream) {
    config.put("group.id", UUID.randomUUID().toString());
  }
  var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
  if (isStream) {
    consumer.assign(IntStream.range(0, 3).mapToObj(n -> new TopicPartition(topic, n)).toList());
  } else {
    consumer.subscribe(List.of(topic));
  }
  while (true) {
    for (long read = 0; read < total; ) {
      int polled = 0;
      for (var record : consumer.poll(POLL_TIMEOUT)) {
        polled += use(record.value());
      }
      if (isManualCommit()) {
        consumer.commitSync();
      }
      count.add(polled);
      read += polled;
    }
    consumer.seekToBeginning(consumer.assignment());
  }
}

void produceKafka() throws Exception {
  Map<String, Object> config = kafkaConfig();
  if (mode.equals("transact")) {
    config.put("transactional.id", UUID.randomUUID().toString());
  }
  try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
    Function<Integer, Future<?>> send =
        partition ->
            producer.send(
                new org.apache.kafka.clients.producer.ProducerRecord<>(
                    topic, partition, null, nextValue()));
    switch (mode) {
      case "produce" -> repeat(() -> send.apply(null));
      case "awaited" -> repeat(() -> send.apply(null).get());
      default -> {
        producer.initTransactions();
        repeat(() -> {
          producer.beginTransaction();
          send.apply(0);
          send.apply(1);
          producer.commitTransaction();
        });
      }
    }
  }
}
