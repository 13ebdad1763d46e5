// JSON that crosses the boundary of the sandbox. A value either keeps its meaning, or causes an error.
import { formatNumber } from "./locales.js";
import { natives } from "./natives.js";

const { parse: parseText, stringify: toText, rawJSON } = /** @type {any} */ (JSON);
const { getPrototypeOf, keys, prototype: plain } = Object;
const { isArray } = Array;
const INTEGER_MAX = Number.MAX_SAFE_INTEGER;
const ADVICE = new Map([
  ["Map", "Use Object.fromEntries(map)."],
  ["Set", "Use [...set]."],
  ["Promise", "Await it first."],
  ["Error", "Throw it, or use its message."],
  ["ArrayBuffer", "Use new Uint8Array(buffer)."],
]);

/** A JSON number with more digits than a `number` has. It can be passed on, but not used in arithmetic. */
export class ExactNumber {
  /** @param {string} text */
  constructor(text) {
    if (typeof text !== "string" || !/^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$/.test(text)) {
      throw new TypeError("An ExactNumber needs a string with a JSON number, such as '0.1'.");
    }
    this.text = text;
    Object.freeze(this);
  }

  toString() {
    return this.text;
  }

  toFixed(digits = 0) {
    const options = { minimumFractionDigits: digits, maximumFractionDigits: digits };
    return this.toLocaleString(undefined, options).replaceAll(",", "");
  }

  /** @param {Parameters<typeof formatNumber>} args */
  toLocaleString(...args) {
    return formatNumber.apply(this.text, args);
  }

  toJSON() {
    return rawJSON(this.text);
  }

  valueOf() {
    throw new TypeError(
      `${this.text} does not fit a JavaScript number. Use parseFloat(value) to round it, or String(value).`,
    );
  }
}

export const { parse } = natives;

/**
 * Parses JSON in which the host has found numbers that do not fit a `number`.
 * @param {string} text
 * @param {string} numbers These numbers, separated by spaces.
 */
export function parseExact(text, numbers) {
  const inexact = new Set(numbers.split(" "));
  /** @type {(key: string, value: unknown, context: { source: string }) => unknown} */
  const revive = (_, value, { source }) => {
    if (typeof value !== "number" || !inexact.has(source)) return value;
    return /^-?\d+$/.test(source) ? BigInt(source) : new ExactNumber(source);
  };
  return parseText(text, revive);
}

/**
 * @param {object} holder
 * @param {string} key
 * @param {string} what
 */
function refusal(holder, key, what, advice = "") {
  const place = isArray(holder) ? `Element ${key}` : key === "" ? "The value" : `Property '${key}'`;
  return new TypeError(`${place} is ${what}, which JSON cannot represent. ${advice}`.trimEnd());
}

/**
 * @this {any}
 * @param {string} key
 * @param {any} value
 * @returns {unknown}
 */
function replace(key, value) {
  const type = typeof value;
  if (type === "number") {
    if (value <= INTEGER_MAX && value >= -INTEGER_MAX) return value;
    if (!Number.isFinite(value)) throw refusal(this, key, String(value));
    // Plain digits would claim a precision that the number does not have.
    return rawJSON(value.toExponential());
  }
  if (type === "string" || type === "boolean") return value;
  if (value === null) {
    if (this[key] instanceof Date) throw refusal(this, key, "an invalid Date");
    return null;
  }
  if (type === "object") {
    if (getPrototypeOf(value) === plain) return value;
    if (!isArray(value)) return replaceInstance(this, key, value);
    if (value.length > 0 || keys(value).length === 0) return value;
    throw refusal(this, key, "an array with names instead of elements", "Use an object.");
  }
  if (type === "bigint") return rawJSON(String(value));
  if (value !== undefined) throw refusal(this, key, `a ${type}`);
  if (isArray(this)) throw refusal(this, key, "undefined", "Use null.");
  return undefined;
}

/**
 * @param {object} holder
 * @param {string} key
 * @param {any} value
 */
function replaceInstance(holder, key, value) {
  if (getPrototypeOf(value) === null) return value;
  const kind = plain.toString.call(value).slice("[object ".length, -1);
  if (kind === "Uint8Array") return value.toBase64();
  if (["Number", "String", "Boolean", "BigInt"].includes(kind)) {
    return replace.call(holder, key, value.valueOf());
  }
  if (kind !== "Object") throw refusal(holder, key, `of type ${kind}`, ADVICE.get(kind));
  if (keys(value).length === 0) {
    const what = `of type ${value.constructor?.name} without properties of its own`;
    throw refusal(holder, key, what, "Add a toJSON method.");
  }
  return value;
}

/**
 * @param {unknown} value
 * @returns {string} Undefined if the value is undefined.
 */
export function stringify(value) {
  return toText(value, replace);
}

/**
 * Also refuses bytes, which the script would read back as a string.
 * @param {unknown} stored
 * @returns {string}
 */
export function stringifyStored(stored) {
  /** @type {typeof replace} */
  function replaceStored(key, value) {
    if (value instanceof Uint8Array) throw refusal(this, key, "a Uint8Array", "Use setBytes or toBase64.");
    return replace.call(this, key, value);
  }
  const text = toText(stored, replaceStored);
  if (text === undefined) throw refusal({}, "", "undefined", "Use null, or delete the key.");
  return text;
}
