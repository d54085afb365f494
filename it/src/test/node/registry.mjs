// The registry clients of Confluent and of KafkaJS: registry.mjs URL. It prints "ok" at its end.

import assert from 'node:assert/strict'
import console from 'node:console'
import { createRequire } from 'node:module'
import process from 'node:process'

const require = createRequire(import.meta.resolve('./serializers/package.json'))
const { SchemaRegistryClient } = require('./node_modules/@confluentinc/schemaregistry/dist/schemaregistry-client.js')
const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry')

const url = process.argv[2]
// New ones, so that no cache responds.
const confluent = () => new SchemaRegistryClient({ baseURLs: [url], createAxiosDefaults: { proxy: false } })
const kafkajs = () => new SchemaRegistry({ host: url }, { PROTOBUF: { messageName: 'R' } })

const record = (name, ...fields) => JSON.stringify({ type: 'record', namespace: 'js', name, fields })
const closed = ($id, properties) => JSON.stringify({ $id, type: 'object', properties, additionalProperties: false })
const proto = (fields) => `syntax = "proto3"; import "part.proto"; message R { Part part = 1; ${fields} }`
const PART = { name: 'part', type: 'js.Part' }
const REF = { $ref: 'https://example.com/part' }
// The name of a reference, its schema, the first version, a compatible one, and an incompatible one.
const FORMATS = {
  AVRO: ['js.Part', record('Part', { name: 'a', type: 'int' }), record('R', PART), record('R', PART, { name: 'b', type: 'int', default: 0 }),
    record('R', PART, { name: 'c', type: 'int' })],
  JSON: [REF.$ref, closed(REF.$ref, { a: { type: 'integer' } }), closed('r', { part: REF }), closed('r', { part: REF, b: { type: 'integer' } }),
    closed('r', { part: REF, b: { type: 'string' } })],
  PROTOBUF: ['part.proto', 'syntax = "proto3"; message Part { int32 a = 1; }', proto(''), proto('int32 b = 2;'), proto('string b = 2;')]
}
const fails = (code, promise) => assert.rejects(promise, { status: Number(`${code}`.slice(0, 3)), errorCode: code })

for (const [type, [name, part, ...texts]] of Object.entries(FORMATS)) {
  const subject = `js-${type}-value`
  const references = [{ name, subject: `js/${type}`, version: 1 }]
  await confluent().register(references[0].subject, { schemaType: type, schema: part })
  const [first, second, broken] = texts.map((schema) => ({ type, schemaType: type, schema, references }))

  await kafkajs().register(first, { subject })
  const { id } = await kafkajs().register(second, { subject })
  assert.equal(await kafkajs().getLatestSchemaId(subject), id)
  const value = { part: { a: 1 }, b: 2 }
  assert.deepEqual(JSON.parse(JSON.stringify(await kafkajs().decode(await kafkajs().encode(id, value)))), value)
  await assert.rejects(kafkajs().register(broken, { subject }), { status: 409, message: /incompatible/ })
  await assert.rejects(kafkajs().getSchema(999999), { status: 404 })

  assert.equal(await confluent().register(subject, second), id)
  assert.equal(await confluent().getVersion(subject, second), 2)
  assert.equal(await confluent().testSubjectCompatibility(subject, broken), false)
  await fails(40901, confluent().register(subject, broken))
  await fails(42201, confluent().register(subject, { ...first, schema: '{' }))
  await fails(40401, confluent().getAllVersions('none'))
  await fails(40402, confluent().getSchemaMetadata(subject, 9))
  await fails(40403, confluent().getId(subject, broken))
  await fails(42203, confluent().updateCompatibility(subject, 'SOME'))
  await fails(42206, confluent().deleteSubject(references[0].subject))
  await fails(40405, confluent().deleteSubject(subject, true))
  assert.deepEqual(await confluent().deleteSubject(subject), [1, 2])
}
console.log('ok')
