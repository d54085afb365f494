#!/usr/bin/env node
// The command `tidelog` of a platform package. It ignores TIDELOG_BIN, which may name this command.
'use strict';

try {
  require('./main.js'); // Rejects an old Node.js.
  const program = require('./program.js').bundledProgram();
  process.execve?.(program, [program, ...process.argv.slice(2)], process.env);
} catch (error) {
  console.error(`tidelog: ${/** @type {Error} */ (error).message}`);
}
process.exitCode = 3;
