// Finds the program: TIDELOG_BIN, then the one in a platform package, then the PATH.
'use strict';
const fs = require('node:fs');
const path = require('node:path');

const BUNDLE = path.join(__dirname, 'bundle');

function findProgram() {
  if (!process.env.TIDELOG_BIN && fs.existsSync(BUNDLE)) return bundledProgram();
  const name = process.env.TIDELOG_BIN || 'tidelog';
  const directories = name === path.basename(name) ? (process.env.PATH ?? '').split(path.delimiter) : [''];
  const files = process.platform === 'win32' ? [`${name}.cmd`, name] : [name];
  const found = directories
    .flatMap((directory) => files.map((file) => path.resolve(directory, file)))
    .find((file) => fs.existsSync(file) && fs.statSync(file).isFile());
  if (found) return found;
  throw new Error(
    `Cannot find the program ${name}. On Linux, install the package that contains it, which` +
      ' `./dev dist npm-runtime` builds. Or add the bin directory of a Tidelog to the PATH,' +
      ' or set TIDELOG_BIN to its bin/tidelog. To use a running broker, set TIDELOG_TEST_API_URL.',
  );
}

function bundledProgram() {
  const platform = JSON.parse(fs.readFileSync(path.join(BUNDLE, 'platform.json'), 'utf8'));
  // Each combination of system, processor and C library has its own dynamic loader.
  if (!fs.existsSync(platform.loader)) {
    throw new Error(
      `This package contains Tidelog for another platform: ${platform.name}. Install the small package,` +
        " tidelog-testing-VERSION.tgz, and a Tidelog that uses this machine's Java.",
    );
  }
  return path.join(BUNDLE, 'bin', 'tidelog');
}

module.exports = { bundledProgram, findProgram };
