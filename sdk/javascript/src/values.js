export const PART_BYTES = 65536;
export const EMPTY = new Uint8Array();

// QuickJS has no TextEncoder. Its built-in conversions are much faster than a loop in JavaScript.
const hasCodec = typeof TextEncoder === 'function';

function encode(text) {
  if (hasCodec) return new TextEncoder().encode(text);
  return Uint8Array.fromBase64(btoa(unescape(encodeURIComponent(text.toWellFormed()))));
}

export function decode(bytes) {
  try {
    return hasCodec
      ? new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
      : decodeURIComponent(escape(atob(bytes.toBase64())));
  } catch (error) {
    throw error instanceof URIError ? new TypeError('The bytes are not UTF-8.') : error;
  }
}

const isBytes = (value) => ArrayBuffer.isView(value) || value instanceof ArrayBuffer;

export function toBytes(value) {
  if (value === undefined) return EMPTY;
  if (typeof value === 'string') return encode(value);
  if (value instanceof Payload) return value.bytes;
  if (value instanceof ArrayBuffer) return new Uint8Array(value);
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  if (isStream(value)) return join(value);
  if (value instanceof Promise || value?.[Symbol.asyncIterator]) {
    throw new TypeError('Expected a value, not a promise. Functions are synchronous: remove async and await.');
  }
  const json = JSON.stringify(value);
  if (json === undefined) throw new TypeError(`A ${typeof value} cannot be converted to JSON.`);
  return encode(json);
}

export function toKey(key) {
  if (typeof key === 'string' || isBytes(key)) return toBytes(key);
  throw new TypeError(`Expected a string or bytes as the key, not ${typeof key}.`);
}

/** Checks a text, because the bindings end the instance if an argument has the wrong type. */
export function toText(text) {
  if (typeof text !== 'string') throw new TypeError(`Expected a string, not ${typeof text}.`);
  return text.toWellFormed();
}

/** Converts a duration, a Date or a count to an unsigned 64-bit number. */
export function toNumber(value) {
  const number = Math.ceil(Number(value));
  if (Number.isSafeInteger(number) && number >= 0) return BigInt(number);
  throw new RangeError(`Expected a number that is not negative, not ${value}.`);
}

export function oneOf(...names) {
  return (name) => {
    if (names.includes(name)) return name;
    throw new RangeError(`Expected one of ${names.join(', ')}, not '${name}'.`);
  };
}

/**
 * Converts each option with the function of its name, and rejects unknown names.
 * @returns {Record<string, any>}
 */
export function readOptions(options, readers) {
  if (typeof (options ?? {}) !== 'object') throw new TypeError('Expected an object with options.');
  const read = {};
  for (const [name, value] of Object.entries(options ?? {})) {
    if (!Object.hasOwn(readers, name)) {
      throw new TypeError(`Unknown option '${name}'. Expected ${Object.keys(readers).join(', ')}.`);
    }
    if (value != null) read[name] = readers[name](value);
  }
  return read;
}

export function typeOf(value) {
  if (value === undefined) return '';
  if (value instanceof Payload) return value.contentType;
  if (typeof value === 'string') return 'text/plain; charset=utf-8';
  return isBytes(value) || isStream(value) ? 'application/octet-stream' : 'application/json';
}

export class Payload {
  constructor(value, contentType = typeOf(value)) {
    this.bytes = toBytes(value);
    this.contentType = contentType;
  }

  text() {
    return decode(this.bytes);
  }

  json() {
    return JSON.parse(this.text());
  }
}

export const dispose = Symbol.dispose ?? Symbol.for('dispose');

/** Bytes that are read in parts. `read` returns an empty part only at the end. */
export class Reader {
  constructor(read, close) {
    this.read = (count = PART_BYTES) => {
      if (!(count >= 1)) throw new RangeError(`Expected a count of at least 1, not ${count}.`);
      return read(Math.min(Math.floor(count), 2 ** 30));
    };
    this.close = this[dispose] = close;
  }

  *[Symbol.iterator]() {
    for (let part; (part = this.read()).length > 0; ) yield part;
  }

  bytes() {
    return join(this);
  }

  text() {
    return decode(this.bytes());
  }

  json() {
    return JSON.parse(this.text());
  }
}

export function isStream(value) {
  return value instanceof Reader || (typeof value?.next === 'function' && Symbol.iterator in value);
}

function join(stream) {
  const parts = Array.from(stream, toBytes);
  if (parts.length === 1) return parts[0];
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    whole.set(part, offset);
    offset += part.length;
  }
  return whole;
}

/** Returns headers by their names in lower case. Values with the same name are joined. */
export function toHeaders(pairs) {
  const headers = Object.create(null);
  for (const [name, value] of pairs) {
    const key = name.toLowerCase();
    headers[key] = key in headers ? `${headers[key]}${key === 'cookie' ? ';' : ','} ${value}` : value;
  }
  return headers;
}
