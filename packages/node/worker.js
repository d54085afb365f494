// Sends the requests to the test API. A thread has its own copy of node:http, which the mocks of a test do not reach.
'use strict';
const http = require('node:http');
const https = require('node:https');
const { text } = require('node:stream/consumers');
const tls = require('node:tls');
const { parentPort, workerData: trusted } = require('node:worker_threads');

if (trusted) {
  // Only if the list has others: with --use-openssl-ca, it omits the certificates that OpenSSL finds.
  const usual = new Set([...tls.getCACertificates('bundled'), ...tls.getCACertificates('extra')]);
  if (!usual.isSupersetOf(new Set(trusted))) tls.setDefaultCACertificates(trusted);
}

parentPort?.on('message', async ({ url, body, timeout, port }) => {
  const options = { method: body ? 'POST' : 'GET', headers: { 'Content-Type': 'application/json' }, agent: false, timeout };
  try {
    /** @type {http.IncomingMessage} */
    const response = await new Promise((resolve, reject) => {
      const call = (url.startsWith('https:') ? https : http).request(url, options, resolve);
      call.on('error', reject).on('timeout', () => call.destroy(new Error(`timeout after ${timeout} ms`))).end(body);
    });
    port.postMessage({ status: response.statusCode, text: await text(response) });
  } catch (error) {
    port.postMessage({ error: String(error) });
  }
});
