// The body of a request or response. A body is always complete and in memory.
import { decodeUtf8, encodeUtf8 } from "../host.js";
import { parse } from "../json.js";
import { brand, isObject, tagOf, toBytes, unsupported } from "./webidl.js";

/** @import { Headers } from './headers.js' */
/** @typedef {string | Uint8Array | null} Content Null if there is no body. */

/**
 * The content of each body that has not been read.
 * @type {WeakMap<BodyHandle, Content>}
 */
const unread = new WeakMap();

/**
 * The content encoding of each received body that is compressed, and therefore cannot be read.
 * @type {WeakMap<BodyHandle, string>}
 */
export const compressed = new WeakMap();

/** The value of `body`. A script can pass it to another request or response, or discard it. */
class BodyHandle {
  async cancel() {
    unread.delete(this);
  }
}

function refuseStream() {
  throw unsupported("Reading a body as a stream", "Use text(), json(), bytes() or arrayBuffer().");
}

for (const key of ["getReader", "pipeThrough", "pipeTo", "tee", "values", Symbol.asyncIterator]) {
  Object.defineProperty(BodyHandle.prototype, key, { value: refuseStream });
}
brand(BodyHandle);

/** @type {(body: BodyHandle | null) => Content} */
function peek(body) {
  if (body && compressed.has(body)) {
    const fix = "Request the body without compression, which is the default.";
    throw unsupported(`A response with 'Content-Encoding: ${compressed.get(body)}'`, fix);
  }
  const content = body && unread.get(body);
  if (content !== undefined) return content;
  throw new TypeError("The body has already been read. To read it twice, call clone() first.");
}

/** @type {(body: BodyHandle | null) => Content} */
export function take(body) {
  const content = peek(body);
  if (body) unread.delete(body);
  return content;
}

/**
 * Takes ownership of the content, without copying it.
 * @type {(content: Content) => BodyHandle | null}
 */
export function wrap(content) {
  if (content === null) return null;
  const body = new BodyHandle();
  unread.set(body, content);
  return body;
}

/** @type {(body: BodyHandle | null) => BodyHandle | null} */
export const copy = (body) => wrap(peek(body)?.slice() ?? null);

/**
 * Converts a script's value, and adds its content type if the headers have none.
 * @type {(value: any, headers: Headers) => BodyHandle | null}
 */
function toBody(value, headers) {
  if (value == null) return null;
  if (value instanceof BodyHandle) {
    peek(value);
    return value;
  }
  if (value instanceof ArrayBuffer || ArrayBuffer.isView(value)) {
    return wrap(toBytes(value, "A body").slice());
  }
  // The standard would send "[object Object]".
  if (isObject(value) && (Array.isArray(value) || [undefined, {}.toString].includes(value.toString))) {
    throw new TypeError(
      `A body must be text, bytes or URLSearchParams, but got ${tagOf(value)}. ` +
        "For JSON, use JSON.stringify(value).",
    );
  }
  if (!headers.has("content-type")) {
    const isForm = tagOf(value) === "URLSearchParams";
    const type = isForm ? "application/x-www-form-urlencoded" : "text/plain";
    headers.set("content-type", `${type};charset=UTF-8`);
  }
  return wrap(`${value}`.toWellFormed());
}

/** The members that Request and Response share. */
export class Body {
  #headers;
  #body;

  constructor(/** @type {unknown} */ body, /** @type {Headers} */ headers) {
    this.#headers = headers;
    this.#body = toBody(body, headers);
  }

  get headers() {
    return this.#headers;
  }

  get body() {
    return this.#body;
  }

  get bodyUsed() {
    return this.#body !== null && !unread.has(this.#body);
  }

  async text() {
    return this.#takeText();
  }

  async json() {
    return parse(this.#takeText());
  }

  async bytes() {
    return this.#takeBytes();
  }

  async arrayBuffer() {
    return this.#takeBytes().buffer;
  }

  async blob() {
    throw unsupported("Blob", "Use bytes() or arrayBuffer().");
  }

  async formData() {
    throw unsupported("FormData", "For a URL-encoded form, pass text() to URLSearchParams.");
  }

  #takeText() {
    const content = take(this.#body) ?? "";
    const text = typeof content === "string" ? content : (decodeUtf8(content, false) ?? "");
    return text[0] === "\ufeff" ? text.slice(1) : text;
  }

  #takeBytes() {
    const content = take(this.#body) ?? "";
    return typeof content === "string" ? encodeUtf8(content) : content;
  }
}

/**
 * Refuses an option that would have no effect, such as a misspelled one.
 * @type {(options: Record<string, unknown>, names: string[], place: string) => void}
 */
export function refuseOtherOptions(options, names, place) {
  if (options instanceof Body) return;
  for (const name of Object.keys(options)) {
    if (options[name] === undefined || names.includes(name)) continue;
    const fix = name === "timeout" ? "signal: AbortSignal.timeout(ms)" : names.join(", ");
    throw new TypeError(`The option '${name}' of ${place} is not supported. Use ${fix}.`);
  }
}
