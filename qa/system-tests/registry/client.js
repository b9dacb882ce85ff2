// Uses Confluent's Node serializers or the registry client of KafkaJS. Both send their records with KafkaJS. See qa/checks/registry.
const { Kafka, logLevel } = require('kafkajs');

const [client, action, ...topics] = process.argv.slice(2);
const { REGISTRY, BROKERS, TOKEN } = process.env;
const credentials = { username: 'app', password: TOKEN };
const kafka = new Kafka({ brokers: BROKERS.split(','), sasl: { mechanism: 'plain', ...credentials }, logLevel: logLevel.NOTHING });

const SCHEMAS = {
  avro: JSON.stringify({
    type: 'record',
    name: 'Order',
    namespace: 'shop',
    fields: [{ name: 'user', type: 'string' }, { name: 'cents', type: 'int' }],
  }),
  json: JSON.stringify({ type: 'object', properties: { user: { type: 'string' }, cents: { type: 'integer' } } }),
  protobuf: 'syntax = "proto3"; package shop; message Order { string user = 1; int32 cents = 2; }',
};

function kafkajsCodec(format, topic) {
  const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry');
  const registry = new SchemaRegistry({ host: REGISTRY, auth: credentials });
  return {
    async encode(order) {
      const { id } = await registry.register({ type: format.toUpperCase(), schema: SCHEMAS[format] }, { subject: `${topic}-value` });
      return registry.encode(id, order);
    },
    decode: (value) => registry.decode(value),
  };
}

/** Builds a message as generated code would, and makes its type known to the serializer. */
function protobufMessage(order, serializer) {
  const { create, createFileRegistry, fromJson } = require('@bufbuild/protobuf');
  const { FileDescriptorProtoSchema } = require('@bufbuild/protobuf/wkt');
  const field = [
    { name: 'user', jsonName: 'user', number: 1, type: 'TYPE_STRING', label: 'LABEL_OPTIONAL' },
    { name: 'cents', jsonName: 'cents', number: 2, type: 'TYPE_INT32', label: 'LABEL_OPTIONAL' },
  ];
  const file = { name: 'order.proto', package: 'shop', syntax: 'proto3', messageType: [{ name: 'Order', field }] };
  const type = createFileRegistry(fromJson(FileDescriptorProtoSchema, file), () => undefined).getMessage('shop.Order');
  serializer.registry.add(type);
  return create(type, order);
}

function confluentCodec(format, topic) {
  const confluent = require('@confluentinc/schemaregistry');
  const registry = new confluent.SchemaRegistryClient({
    baseURLs: [REGISTRY],
    basicAuthCredentials: { credentialsSource: 'USER_INFO', userInfo: `app:${TOKEN}` },
  });
  const [Serializer, Deserializer] = {
    avro: [confluent.AvroSerializer, confluent.AvroDeserializer],
    json: [confluent.JsonSerializer, confluent.JsonDeserializer],
    protobuf: [confluent.ProtobufSerializer, confluent.ProtobufDeserializer],
  }[format];
  const serializer = new Serializer(registry, confluent.SerdeType.VALUE, { autoRegisterSchemas: true });
  const deserializer = new Deserializer(registry, confluent.SerdeType.VALUE, {});
  return {
    encode: (order) => serializer.serialize(topic, format === 'protobuf' ? protobufMessage(order, serializer) : order),
    decode: (value) => deserializer.deserialize(topic, value),
  };
}

async function write(topic, codec) {
  const value = await codec.encode({ user: client, cents: 1250 });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, messages: [{ value }] });
  await producer.disconnect();
}

async function read(topic, codec) {
  const consumer = kafka.consumer({ groupId: `${client}-reads-${topic}`, maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  const values = [];
  await new Promise((resolve, reject) => {
    const eachMessage = async ({ message }) => {
      if (values.push(message.value) === 4) resolve();
    };
    consumer.run({ eachMessage }).catch(reject);
  });
  await consumer.disconnect();
  const orders = await Promise.all(values.slice(1).map(codec.decode));
  return orders.map((order) => `${order.user}:${order.cents}`);
}

function codecOf(topic) {
  const format = topic.split('-')[1];
  return client === 'kafkajs' ? kafkajsCodec(format, topic) : confluentCodec(format, topic);
}

async function main() {
  if (action === 'write') {
    await Promise.all(topics.map((topic) => write(topic, codecOf(topic))));
  } else {
    const orders = await Promise.all(topics.map((topic) => read(topic, codecOf(topic))));
    console.log(orders.flat().join('\n'));
  }
}

main();
