// Confluent's serializers, for SchemaRegistryIT.
// schemas.mjs write URL DIRECTORY   prints each case as "NAME BASE64"
// schemas.mjs read URL DIRECTORY    checks that the lines of DIRECTORY/encoded hold the same values

import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import console from 'node:console'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import process from 'node:process'

const require = createRequire(import.meta.resolve('./serializers/package.json'))
// Not the package's index, which loads the clients of several clouds.
const load = (name) => require(`./node_modules/@confluentinc/schemaregistry/dist/${name}.js`)
const { SchemaRegistryClient } = load('schemaregistry-client')
const { SerdeType, SubjectNameStrategyType } = load('serde/serde')
const { AvroDeserializer, AvroSerializer } = load('serde/avro')
const { JsonDeserializer, JsonSerializer } = load('serde/json')
const { ProtobufDeserializer, ProtobufSerializer } = load('serde/protobuf')
const { create, createFileRegistry, createMutableRegistry, fromBinary, toJson } = require('@bufbuild/protobuf')
const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt')
const avsc = require('avsc')

const [mode, url, directory] = process.argv.slice(2)
const client = new SchemaRegistryClient({ baseURLs: [url], createAxiosDefaults: { proxy: false } })
if (url.includes('/apis/ccompat/')) {
  // Apicurio 3.3 stores a descriptor as it is, and responds with status 500 when asked to convert it to a descriptor.
  const send = client.restService.handleRequest.bind(client.restService)
  client.restService.handleRequest = (path, ...rest) => send(mode === 'read' ? path.replace('&format=serialized', '') : path, ...rest)
}
const text = (name) => readFileSync(`${directory}/${name}`, 'utf8')
const byTopic = { subjectNameStrategyType: SubjectNameStrategyType.TOPIC }

/** JavaScript's own numbers have 53 bits. */
const LONG = avsc.types.LongType.__with({
  fromBuffer: (bytes) => bytes.readBigInt64LE(),
  toBuffer: (number) => Buffer.from(BigInt64Array.of(number).buffer),
  fromJSON: BigInt,
  toJSON: Number,
  isValid: (number) => typeof number === 'bigint',
  compare: (a, b) => Number(a - b)
})
const avroOptions = () => ({ ...byTopic, wrapUnions: true, typeHook: (schema) => ((schema.type ?? schema) === 'long' ? LONG : undefined) })

async function register(topic, schemaType, file, name, referenced) {
  await client.register(`${topic}-customer`, { schemaType, schema: text(referenced) })
  const references = [{ name, subject: `${topic}-customer`, version: 1 }]
  await client.register(`${topic}-value`, { schemaType, schema: text(file), references })
}

const plain = (value) => JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? `${part}n` : part))

const avro = {
  value: {
    id: 9007199254740993n,
    customer: { name: 'Zoë 🌊', age: null },
    status: 'FAILED',
    note: { string: 'a "b"\n' },
    code: { long: -9223372036854775808n },
    payment: { 'shop.Cash': { change: -5 } },
    total: Buffer.from([0xfb, 0x1e]),
    day: 19874,
    at: 1717156800123456n,
    opens: 30600000,
    token: '123e4567-e89b-12d3-a456-426614174000',
    raw: Buffer.from([0, 255, 128]),
    hash: Buffer.from([1, 2]),
    stock: { north: [1n, 2n], south: [] },
    weight: 1.5,
    share: 0.1,
    gift: true
  },
  async write(topic) {
    await register(topic, 'AVRO', 'order.avsc', 'shop.Customer', 'customer.avsc')
    return new AvroSerializer(client, SerdeType.VALUE, { ...avroOptions(), useLatestVersion: true }).serialize(topic, this.value)
  },
  async check(topic, bytes) {
    assert.equal(plain(await new AvroDeserializer(client, SerdeType.VALUE, avroOptions()).deserialize(topic, bytes)), plain(this.value))
  }
}

const json = {
  value: { id: 9007199254740991, customer: { name: 'Zoë 🌊', age: null }, code: 'x', stock: { north: [1, 2.5] } },
  async write(topic) {
    await register(topic, 'JSON', 'order.json', 'customer.json', 'customer.json')
    return new JsonSerializer(client, SerdeType.VALUE, { ...byTopic, useLatestVersion: true, validate: true }).serialize(topic, this.value)
  },
  async check(topic, bytes) {
    assert.deepEqual(await new JsonDeserializer(client, SerdeType.VALUE, { ...byTopic, validate: true }).deserialize(topic, bytes), this.value)
  }
}

const types = createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync(`${directory}/shop.descriptors`)))

function protobuf(name, fields) {
  const type = types.getMessage(name)
  const value = create(type, fields)
  return {
    write: (topic) =>
      new ProtobufSerializer(client, SerdeType.VALUE, { ...byTopic, autoRegisterSchemas: true, registry: createMutableRegistry(types) })
        .serialize(topic, value),
    async check(topic, bytes) {
      const read = await new ProtobufDeserializer(client, SerdeType.VALUE, { ...byTopic }).deserialize(topic, bytes)
      assert.equal(read.$typeName, name)
      assert.deepEqual(toJson(type, read), toJson(type, value))
    }
  }
}

const cases = {
  avro,
  json,
  protobuf: protobuf('shop.Order', {
    id: -9007199254740993n,
    serial: 18446744073709551615n,
    customer: { name: 'Zoë 🌊', age: 0 },
    status: 1,
    payment: { case: 'cash', value: -5 },
    raw: Uint8Array.of(0, 255, 128),
    lines: { first: { sku: 'A-1', count: -2 } },
    flags: { 7: true },
    changes: [1n, -9223372036854775808n],
    placedAt: { seconds: 1717156800n, nanos: 123000000 },
    took: { seconds: -1n, nanos: -500000000 },
    note: 'hi',
    extra: { list: [1.5, null, 'x'] },
    share: 0.1,
    zone: 4294967295
  }),
  nested: protobuf('shop.Refund.Line', { sku: 'A-1', count: 2 })
}

if (mode === 'write') {
  for (const [name, one] of Object.entries(cases)) {
    console.log(name, (await one.write(`node-${name}`)).toString('base64'))
  }
} else {
  for (const line of text('encoded').trim().split('\n')) {
    const [name, bytes] = line.split(' ')
    await cases[name].check(`node-${name}`, Buffer.from(bytes, 'base64'))
    console.log(name)
  }
}
