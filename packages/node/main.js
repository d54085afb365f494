// The entry point. An old Node.js cannot parse the other files, so this one keeps to the syntax of ES2015.
'use strict';

const NEEDED = 26;

// On import, a test runner reports the error once. From `start`, it would fail each test, and each hook that uses the broker.
if (parseInt(process.versions.node, 10) < NEEDED) {
  const error = new Error(
    `tidelog-testing needs Node.js ${NEEDED} or later, but this is Node.js ${process.versions.node};` +
      ` install Node.js ${NEEDED} from https://nodejs.org/en/download or with nvm.`
  );
  error.stack = error.message;
  throw error;
}

module.exports = require('./index.js');
