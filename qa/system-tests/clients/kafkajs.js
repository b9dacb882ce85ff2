// kafkajs.
//
// produce SERVERS TOPIC COUNT          sends COUNT records with keys and headers
// consume SERVERS TOPIC GROUP          reads from the group's committed offsets to the end, and commits
// read SERVERS TOPICS SETTINGS         prints topic, partition, offset and value of all records; SETTINGS is JavaScript
// lag SERVERS TOPIC GROUP              commits offset 3 of partition 0, and deletes its records before offset 6
// follow SERVERS TOPIC GROUP           consumes with automatic commits until it is killed, and prints the values
// rewind SERVERS TOPIC GROUP           resets the group to the earliest offsets
const { Kafka, logLevel } = require('kafkajs')

const [action, servers, topic, last] = process.argv.slice(2)
const settings = action === 'read' ? new Function('fs', `return ${last}`)(require('fs')) : {}
const kafka = new Kafka({ brokers: servers.split(','), logLevel: logLevel.ERROR, ...settings })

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

async function read () {
  const topics = topic.split(',')
  const missing = new Set()
  await administer(async admin => {
    for (const name of topics) {
      for (const end of await admin.fetchTopicOffsets(name)) {
        if (end.high !== end.low) missing.add(`${name} ${end.partition} ${end.high - 1}`)
      }
    }
  })
  const consumer = kafka.consumer({ groupId: 'kafkajs', maxWaitTimeInMs: 200 })
  await consumer.connect()
  await consumer.subscribe({ topics, fromBeginning: true })
  await new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
    consumer.run({
      autoCommit: false, // each commit would be another record of __consumer_offsets
      eachMessage: async ({ topic, partition, message }) => {
        const position = `${topic} ${partition} ${message.offset}`
        console.log(`${position} ${message.value}`)
        missing.delete(position)
        if (missing.size === 0) resolve()
      }
    }).catch(reject)
  })
  await consumer.disconnect()
}

async function follow () {
  const consumer = kafka.consumer({ groupId: last })
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  await consumer.run({ autoCommitThreshold: 1, eachMessage: async ({ message }) => console.log(`${message.value}`) })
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

;({ produce, consume, read, follow, lag, rewind })[action]().catch(error => {
  console.error(error)
  process.exit(1)
})
