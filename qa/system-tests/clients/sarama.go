// Sarama, a client in Go. qa/checks/clients builds this program with Debian's package of it.
//
//	backlog SERVERS TOPIC COUNT    sends a record of 900 kB to each of COUNT partitions, in requests of 20 MB
//	read    SERVERS TOPIC COUNT    prints the first COUNT committed values of partition 0
package main

import (
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/Shopify/sarama"
)

func main() {
	servers, topic := strings.Split(os.Args[2], ","), os.Args[3]
	count, err := strconv.Atoi(os.Args[4])
	check(err)
	config := sarama.NewConfig()
	config.Version = sarama.V2_2_0_0
	config.Net.ReadTimeout, config.Net.WriteTimeout = time.Hour, time.Hour
	switch os.Args[1] {
	case "backlog":
		backlog(config, servers, topic, count)
	case "read":
		read(config, servers, topic, count)
	default:
		log.Fatal("unknown command: ", os.Args[1])
	}
}

func backlog(config *sarama.Config, servers []string, topic string, count int) {
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Timeout = time.Minute
	config.Producer.Retry.Max = 100
	config.Producer.Flush.Bytes = 20_000_000
	config.Producer.Flush.Frequency = 3 * time.Second
	producer, err := sarama.NewSyncProducer(servers, config)
	check(err)
	value := sarama.StringEncoder(strings.Repeat("v", 900_000))
	var messages []*sarama.ProducerMessage
	for partition := 0; partition < count; partition++ {
		messages = append(messages, &sarama.ProducerMessage{Topic: topic, Partition: int32(partition), Value: value})
	}
	check(producer.SendMessages(messages))
	for _, message := range messages {
		fmt.Println(message.Offset)
	}
}

func read(config *sarama.Config, servers []string, topic string, count int) {
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	consumer, err := sarama.NewConsumer(servers, config)
	check(err)
	partition, err := consumer.ConsumePartition(topic, 0, sarama.OffsetOldest)
	check(err)
	for ; count > 0; count-- {
		fmt.Println(string((<-partition.Messages()).Value))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
