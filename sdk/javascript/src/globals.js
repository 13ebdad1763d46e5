// Adds the globals that QuickJS lacks.
import * as logging from 'wasi:logging/logging@0.1.0-draft';
import * as random from 'wasi:random/random@0.2.12';
import { describe } from './errors.js';
import { toBytes } from './values.js';

const RANDOM_BYTES = 1024;
let isRunning = false;

/** Marks the end of the build, which runs the top level of each module without a node. */
export function beginRunning() {
  isRunning = true;
}

function requireNode(operation) {
  if (isRunning) return;
  throw new Error(`${operation} is only available in a function. The top level of a module runs during the build.`);
}

function logAt(level) {
  return (...values) => {
    requireNode('The console');
    logging.log(level, '', values.map(describe).join(' '));
  };
}

function getRandomValues(array) {
  requireNode('Randomness');
  toBytes(array).set(random.getRandomBytes(BigInt(array.byteLength)));
  return array;
}

function randomUUID() {
  const bytes = getRandomValues(new Uint8Array(16));
  bytes[6] = (bytes[6] & 0x0f) | 0x40;
  bytes[8] = (bytes[8] & 0x3f) | 0x80;
  return bytes.toHex().replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

Object.assign(globalThis, {
  console: {
    debug: logAt('debug'), log: logAt('info'), info: logAt('info'), warn: logAt('warn'), error: logAt('error'),
  },
  crypto: { getRandomValues, randomUUID },
});

// The engine's seed is fixed during the build, so every instance would get the same numbers.
const words = new Uint32Array(RANDOM_BYTES / 4);
let left = 0;
Math.random = () => {
  if (left === 0) left = getRandomValues(words).length;
  return ((words[--left] >>> 11) * 2 ** 32 + words[--left]) / 2 ** 53;
};
