// Random values, digests and HMAC. The host computes all of them.
import { explainMissing } from "../errors.js";
import { fillRandom, native } from "../host.js";
import { brand, concat, internal, isObject, quote, tagOf, toBytes, unsupported } from "./webidl.js";

/** Set by the standard. */
const RANDOM_BYTES_MAX = 65536;

/** @type {Record<string, number>} */
const BLOCK_BITS = { "SHA-1": 512, "SHA-256": 512, "SHA-384": 1024, "SHA-512": 1024 };

/** @typedef {{ bytes: Uint8Array, hash: string, isExtractable: boolean, usages: string[] }} Secret */

/** @type {(key: unknown) => Secret} */
let secretOf;

export class CryptoKey {
  #secret;

  static {
    secretOf = (key) => {
      if (key instanceof CryptoKey) return key.#secret;
      throw new TypeError("The key must be a CryptoKey. Await crypto.subtle.importKey().");
    };
  }

  constructor(/** @type {symbol} */ key, /** @type {Secret} */ secret) {
    if (key !== internal) throw new TypeError("Create a CryptoKey with crypto.subtle.importKey().");
    this.#secret = secret;
  }

  get type() {
    return "secret";
  }

  get extractable() {
    return this.#secret.isExtractable;
  }

  get algorithm() {
    const { hash, bytes } = this.#secret;
    return { name: "HMAC", hash: { name: hash }, length: bytes.length * 8 };
  }

  get usages() {
    return [...this.#secret.usages];
  }
}

brand(CryptoKey, "type", "extractable", "algorithm", "usages");

/** @type {(algorithm: any, supported: string[]) => string} */
function requireAlgorithm(algorithm, supported) {
  const given = isObject(algorithm) ? algorithm.name : algorithm;
  const fix = `Use ${supported.join(" or ")}.`;
  if (given === undefined) throw new TypeError(`The algorithm or its hash is missing. ${fix}`);
  const name = `${given}`.toUpperCase();
  if (!supported.includes(name)) throw unsupported(`The algorithm ${quote(`${given}`)}`, fix);
  return name;
}

/** @type {(algorithm: any) => string} */
function hashOfHmac(algorithm) {
  requireAlgorithm(algorithm, ["HMAC"]);
  return requireAlgorithm(algorithm.hash, Object.keys(BLOCK_BITS));
}

/** @type {(format: string) => void} */
function requireRaw(format) {
  if (format !== "raw") throw unsupported(`The key format ${quote(`${format}`)}`, 'Use "raw".');
}

/** @type {(bytes: Uint8Array, hash: string, extractable: unknown, uses: string[]) => CryptoKey} */
function createKey(bytes, hash, extractable, uses) {
  const usages = [...new Set(uses)].sort();
  if (!usages.length || usages.some((usage) => usage !== "sign" && usage !== "verify")) {
    throw new DOMException('The usages of an HMAC key are "sign" and "verify".', "SyntaxError");
  }
  return new CryptoKey(internal, { bytes, hash, isExtractable: Boolean(extractable), usages });
}

/** @type {(usage: string, algorithm: unknown, key: unknown, data: unknown) => Uint8Array} */
function hmac(usage, algorithm, key, data) {
  requireAlgorithm(algorithm, ["HMAC"]);
  const { bytes, hash, usages } = secretOf(key);
  if (!usages.includes(usage)) {
    throw new DOMException(`The key's usages do not include "${usage}".`, "InvalidAccessError");
  }
  const json = JSON.stringify({ hash, keyLength: bytes.length });
  return native("hmac", json, concat(bytes, toBytes(data, `${usage}()`)));
}

/** @type {Record<string, (...values: any[]) => Promise<unknown>>} */
const subtle = {
  async digest(algorithm, data) {
    const hash = requireAlgorithm(algorithm, Object.keys(BLOCK_BITS));
    return native("digest", JSON.stringify({ hash }), toBytes(data, "digest()")).buffer;
  },
  async importKey(format, data, algorithm, extractable, usages) {
    const hash = hashOfHmac(algorithm);
    requireRaw(format);
    const bytes = toBytes(data, "importKey()").slice();
    if (!bytes.length) throw new DOMException("The key is empty.", "DataError");
    if (algorithm.length !== undefined && Number(algorithm.length) !== bytes.length * 8) {
      throw new DOMException(`The key's length is ${bytes.length * 8} bits.`, "DataError");
    }
    return createKey(bytes, hash, extractable, usages);
  },
  async generateKey(algorithm, extractable, usages) {
    const hash = hashOfHmac(algorithm);
    const bits = algorithm.length ?? BLOCK_BITS[hash];
    if (!(bits > 0 && bits % 8 === 0)) {
      throw new DOMException("The key's length must be a positive multiple of 8.", "OperationError");
    }
    return createKey(getRandomValues(new Uint8Array(bits / 8)), hash, extractable, usages);
  },
  async exportKey(format, key) {
    requireRaw(format);
    const { bytes, isExtractable } = secretOf(key);
    if (!isExtractable) throw new DOMException("The key is not extractable.", "InvalidAccessError");
    return bytes.slice().buffer;
  },
  async sign(algorithm, key, data) {
    return hmac("sign", algorithm, key, data).buffer;
  },
  async verify(algorithm, key, signature, data) {
    const given = toBytes(signature, "verify()");
    const expected = hmac("verify", algorithm, key, data);
    // All bytes are compared, so that the time does not reveal the first difference.
    const difference = expected.reduce((bits, byte, i) => bits | (byte ^ given[i]), 0);
    return given.length === expected.length && difference === 0;
  },
};

for (const name of ["encrypt", "decrypt", "deriveBits", "deriveKey", "wrapKey", "unwrapKey"]) {
  subtle[name] = async () => {
    throw unsupported(`crypto.subtle.${name}()`, "Only digests and HMAC are available.");
  };
}

/** @type {<T>(array: T) => T} */
function getRandomValues(array) {
  const bytes = toBytes(array, "getRandomValues()");
  if (!/int/i.test(tagOf(array))) {
    throw new DOMException("getRandomValues() needs a typed array of integers.", "TypeMismatchError");
  }
  if (bytes.length > RANDOM_BYTES_MAX) {
    const message = `getRandomValues() fills at most ${RANDOM_BYTES_MAX} bytes in one call.`;
    throw new DOMException(message, "QuotaExceededError");
  }
  fillRandom(bytes);
  return array;
}

function randomUUID() {
  const bytes = new Uint8Array(16);
  fillRandom(bytes);
  // Version 4 and its variant, as in RFC 9562.
  bytes[6] = (bytes[6] & 0x0f) | 0x40;
  bytes[8] = (bytes[8] & 0x3f) | 0x80;
  return bytes.toHex().replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

export const crypto = { getRandomValues, randomUUID, subtle };

explainMissing(
  crypto,
  ["createHash", "createHmac", "randomBytes", "randomInt", "timingSafeEqual"],
  "Use crypto.subtle or crypto.getRandomValues.",
);
