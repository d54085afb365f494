// Logs a Node client in once per attempt. LoginAttempt.java describes the input and the output.

import { readFileSync } from 'node:fs'
import process from 'node:process'

/**
 * @typedef {object} Attempt
 * @property {string} name also the value of the record
 * @property {string} bootstrap
 * @property {string} topic
 * @property {string} protocol
 * @property {?string} mechanism
 * @property {string} user
 * @property {string} secret a password or a token
 * @property {string} authority
 * @property {?string} certificate
 * @property {?string} key
 */

/**
 * @param {Attempt} attempt
 * @returns {import('node:tls').ConnectionOptions | undefined}
 */
function tlsOf ({ protocol, authority, certificate, key }) {
  if (!protocol.endsWith('SSL')) {
    return undefined
  }
  const identity = certificate ? { cert: readFileSync(certificate), key: readFileSync(key) } : {}
  return { ca: readFileSync(authority), ...identity }
}

/**
 * @param {Attempt} attempt
 * @returns {Promise<string>} the value that was consumed
 */
async function withKafkajs (attempt) {
  const { Kafka, logLevel } = (await import('kafkajs')).default
  const { name, topic, mechanism, user, secret } = attempt
  const kafka = new Kafka({
    brokers: [attempt.bootstrap],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30_000,
    authenticationTimeout: 30_000,
    retry: { initialRetryTime: 50, retries: 4 },
    ssl: tlsOf(attempt),
    sasl: mechanism && {
      mechanism, username: user, password: secret, oauthBearerProvider: async () => ({ value: secret })
    }
  })
  const producer = kafka.producer()
  const consumer = kafka.consumer({ groupId: name, maxWaitTimeInMs: 100 })
  try {
    await producer.connect()
    await producer.send({ topic, messages: [{ value: name }] })
    await consumer.connect()
    await consumer.subscribe({ topic, fromBeginning: true })
    return await new Promise((resolve, reject) => {
      consumer.on(consumer.events.CRASH, event => event.payload.restart || reject(event.payload.error))
      consumer.run({ eachMessage: async ({ message }) => resolve(message.value.toString()) }).catch(reject)
    })
  } finally {
    await consumer.disconnect()
    await producer.disconnect()
  }
}

/**
 * @param {Attempt} attempt
 * @returns {Promise<string>} the value that was consumed
 */
async function withPlatformatic (attempt) {
  const { Consumer, Producer, stringDeserializers, stringSerializers } = await import('@platformatic/kafka')
  const { name, topic, mechanism, user, secret } = attempt
  const options = { clientId: name, bootstrapBrokers: [attempt.bootstrap], connectTimeout: 30_000, retryDelay: 50 }
  if (tlsOf(attempt)) {
    options.tls = tlsOf(attempt)
  }
  if (mechanism) {
    options.sasl = mechanism === 'OAUTHBEARER' ? { mechanism, token: secret } : { mechanism, username: user, password: secret }
  }
  const producer = new Producer({ ...options, serializers: stringSerializers })
  const consumer = new Consumer({ ...options, groupId: name, deserializers: stringDeserializers, maxWaitTime: 100 })
  try {
    await producer.send({ messages: [{ topic, value: name }] })
    const stream = await consumer.consume({ topics: [topic], autocommit: false, mode: 'earliest' })
    const first = await stream[Symbol.asyncIterator]().next()
    return first.value.value
  } finally {
    await consumer.close(true)
    await producer.close()
  }
}

/**
 * @param {Error & { errors?: Error[] }} error
 * @returns {string} its message and those of its causes
 */
function describe (error) {
  const cause = error.errors?.[0] ?? error.cause
  return error.message.replaceAll('\n', ' ') + (cause ? `: ${describe(cause)}` : '')
}

const [client, attemptsFile] = process.argv.slice(2)
const roundTrip = { kafkajs: withKafkajs, platformatic: withPlatformatic }[client]
for (const attempt of JSON.parse(readFileSync(attemptsFile, 'utf8'))) {
  const outcome = await roundTrip(attempt).then(value => `consumed ${value}`, error => `failed ${describe(error)}`)
  process.stdout.write(`attempt ${attempt.name} ${outcome}\n`)
}
// A client whose login failed may keep a timer running.
process.exit(0)
