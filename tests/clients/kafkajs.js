// kafkajs.
//
// produce SERVERS TOPIC COUNT          sends COUNT records with keys and headers
// consume SERVERS TOPIC GROUP          reads what the group has not committed, and commits it
// lag SERVERS TOPIC GROUP              commits offset 3 of partition 0, and deletes its records before offset 6
// rewind SERVERS TOPIC GROUP           resets the group to the earliest offsets
const { Kafka, logLevel } = require('kafkajs')

const [action, servers, topic, last] = process.argv.slice(2)
const kafka = new Kafka({ brokers: servers.split(','), logLevel: logLevel.ERROR })

async function produce () {
  const producer = kafka.producer({ idempotent: true })
  await producer.connect()
  const messages = [...Array(Number(last)).keys()].map(i => ({ key: `k${i}`, value: `v${i}`, headers: { h: `h${i}` } }))
  await producer.send({ topic, messages })
  await producer.disconnect()
}

async function consume () {
  const admin = kafka.admin()
  await admin.connect()
  const [{ partitions }] = await admin.fetchOffsets({ groupId: last, topics: [topic] })
  const committed = new Map(partitions.map(one => [one.partition, Math.max(0, Number(one.offset))]))
  const ends = await admin.fetchTopicOffsets(topic)
  const missing = new Set(ends.filter(end => committed.get(end.partition) < Number(end.offset)).map(end => end.partition))
  await admin.disconnect()
  // A consumer that stops waits for its last fetch.
  const consumer = kafka.consumer({ groupId: last, maxWaitTimeInMs: 200 })
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  const done = new Promise(resolve => {
    consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => {
      if (payload.offsetLag === '0') missing.delete(payload.partition)
      if (missing.size === 0) resolve()
    })
  })
  await consumer.run({
    eachMessage: async ({ message }) => console.log(`${message.key} ${message.value} ${message.headers.h}`)
  })
  await done
  await consumer.disconnect()
}

async function administer (steps) {
  const admin = kafka.admin()
  await admin.connect()
  await steps(admin)
  await admin.disconnect()
}

const lag = () => administer(async admin => {
  await admin.setOffsets({ groupId: last, topic, partitions: [{ partition: 0, offset: '3' }] })
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '6' }] })
})

const rewind = () => administer(admin => admin.resetOffsets({ groupId: last, topic, earliest: true }))

;({ produce, consume, lag, rewind })[action]().catch(error => {
  console.error(error)
  process.exit(1)
})
