// @platformatic/kafka.
//
// produce SERVERS TOPIC COUNT          sends COUNT records with keys and headers
// consume SERVERS TOPIC GROUP          reads from the group's committed offsets to the end, and commits
// follow SERVERS TOPIC GROUP           consumes with automatic commits until it is killed, and prints the values
const { Admin, Consumer, Producer, stringDeserializers, stringSerializers } = require('@platformatic/kafka')

const [action, servers, topic, last] = process.argv.slice(2)
const client = { clientId: 'reference-client', bootstrapBrokers: servers.split(',') }

async function produce () {
  const producer = new Producer({ ...client, serializers: stringSerializers, idempotent: true })
  const messages = [...Array(Number(last)).keys()].map(i => ({ topic, key: `k${i}`, value: `v${i}`, headers: { h: `h${i}` } }))
  await producer.send({ messages })
  await producer.close()
}

async function consume () {
  const consumer = new Consumer({ ...client, groupId: last, deserializers: stringDeserializers, autocommit: false })
  const ends = (await consumer.listOffsets({ topics: [topic] })).get(topic)
  await consumer.joinGroup({})
  const partitions = [...ends.keys()]
  const next = (await consumer.listCommittedOffsets({ topics: [{ topic, partitions }] })).get(topic)
  const stream = await consumer.consume({ topics: [topic], mode: 'committed', fallbackMode: 'earliest' })
  for await (const message of stream) {
    console.log(`${message.key} ${message.value} ${message.headers.get('h')}`)
    next[message.partition] = message.offset + 1n
    if (next[message.partition] >= ends[message.partition]) await message.commit()
    if (ends.every((end, partition) => end === 0n || next[partition] >= end)) break
  }
  await stream.close()
  await consumer.close(true)
}

async function follow () {
  const consumer = new Consumer({ ...client, groupId: last, deserializers: stringDeserializers, autocommit: true })
  for await (const message of await consumer.consume({ topics: [topic], mode: 'earliest' })) {
    console.log(message.value)
  }
}

({ produce, consume, follow })[action]().catch(error => {
  console.error(error)
  process.exit(1)
})
