// The second argument of every function. No member uses `this`, so that scripts can destructure it.
import { explainMissing, missingMembers } from "./errors.js";
import { ask, begin, decodeUtf8 } from "./host.js";
import { parse, quote, stringify, stringifyMarked, stringifyStored } from "./json.js";
import { guard, guardMethods } from "./promises.js";
import { URLSearchParams } from "./web/globals.js";
import { receivedHeaders } from "./web/headers.js";

const MISSING_MEMBERS_MAX = 8;

/**
 * Adds the script's options to the arguments of an operation. The host refuses unknown options.
 * @param {object} args
 * @param {unknown} options
 */
function withOptions(args, options) {
  if (options === undefined) return args;
  if (typeof options !== "object" || options instanceof Date) {
    throw new TypeError(`The options must be an object with named members, but are '${String(options)}'.`);
  }
  return { ...options, ...args };
}

/** @type {(key: unknown, options?: unknown) => object | string} Usually JSON, which is faster. */
const keyOf = (key, options) =>
  typeof key === "string" && options === undefined ? `{"key":${quote(key)}}` : withOptions({ key }, options);

/**
 * @param {string} key
 * @param {Uint8Array} bytes
 */
function parseStored(key, bytes) {
  try {
    return parse(bytes);
  } catch (cause) {
    throw new TypeError(`The value of key '${key}' is not JSON. Read it with store.getBytes.`, { cause });
  }
}

/** @type {(name: string, bytes: Uint8Array) => any} */
function parseResponse(name, bytes) {
  try {
    return parse(bytes);
  } catch (cause) {
    throw new SyntaxError(`The response of '${name}' is not JSON. Give it a content type.`, { cause });
  }
}

/** @type {ScriptStore} */
const store = {
  async get(key) {
    const { json, body } = await begin("store.get", keyOf(key));
    return json ? parseStored(key, body) : undefined;
  },
  async getBytes(key) {
    const { json, body } = await begin("store.get", keyOf(key, { binary: true }));
    return json ? body : undefined;
  },
  async set(key, value, options) {
    await begin("store.set", keyOf(key, options), stringifyStored(value));
  },
  async setBytes(key, bytes, options) {
    if (!(bytes instanceof Uint8Array)) throw new TypeError("store.setBytes needs a Uint8Array.");
    await begin("store.set", keyOf(key, options), bytes);
  },
  async delete(key) {
    await begin("store.delete", keyOf(key));
  },
  async list(options) {
    const args = typeof options === "string" ? { prefix: options } : withOptions({}, options);
    const { json, body } = await begin("store.list", args);
    const entries = [];
    let end = 0;
    for (const { key, length } of json.entries) {
      const bytes = body.subarray(end, (end += length));
      /** @type {any} */
      let value;
      // Values are parsed on first use, so that a value with bytes does not fail the whole page.
      entries.push({
        key,
        get value() {
          return (value ??= parseStored(key, bytes));
        },
      });
    }
    return { entries, cursor: json.cursor ?? undefined };
  },
  async listKeys(options) {
    const args = typeof options === "string" ? { prefix: options } : withOptions({}, options);
    const { json } = await begin("store.list", { ...args, keysOnly: true });
    const keys = [];
    for (const { key } of json.entries) keys.push(key);
    return { keys, cursor: json.cursor ?? undefined };
  },
};

/** @type {(operation: string, name: string, input: unknown, options: unknown) => ReturnType<typeof begin>} */
const invoke = (operation, name, input, options) =>
  input instanceof Uint8Array && operation !== "timer.set"
    ? begin(operation, withOptions({ function: name, binary: true }, options), input)
    : begin(operation, withOptions({ function: name }, options), stringifyMarked(input));

/** @type {ScriptInvocation | undefined} */
let invocation;

/** @type {ScriptRequest | undefined} */
let request;

/** @type {ScriptServices} */
export const context = {
  store,
  grants: Object.create(null),
  get invocation() {
    return (invocation ??= ask("invocation").json);
  },
  get request() {
    const json = request ? undefined : ask("request").json;
    if (json) {
      /** @type {Uint8Array | undefined} */
      let body;
      request = { ...json, headers: receivedHeaders(json.headers), query: new URLSearchParams(json.query) };
      Object.defineProperty(request, "body", { get: () => (body ??= ask("request.body").body) });
      explainMissing(Object(request), ["json", "text"], "Use the input, or the bytes in request.body.");
    }
    return request;
  },
  config: (name) => ask("config", { name }).json ?? undefined,
  secret: (name) => ask("secret", { name }).json,
  progress(value, text) {
    ask("progress", { value, text });
  },
  appendOutput(text) {
    ask("output", { text });
  },
  async call(name, input, options) {
    const { json, body } = await invoke("call", name, input, options);
    const type = json.contentType ?? "application/json";
    if (/[/+]json\b/i.test(type)) return body.length === 0 ? undefined : parseResponse(name, body);
    return /^text\//i.test(type) ? (decodeUtf8(body, true) ?? body) : body;
  },
  async send(name, input, options) {
    await invoke("send", name, input, options);
  },
  async startJob(name, input, options) {
    return (await invoke("job", name, input, options)).json;
  },
  timers: {
    async set(name, target, input, schedule) {
      await invoke("timer.set", target, input, withOptions({ name }, schedule));
    },
    async delete(name) {
      await begin("timer.delete", { name });
    },
  },
};

guardMethods(store, "store.");
guardMethods(context);
guardMethods(context.timers, "timers.");

// The engine's error for a missing grant is only "not a function". The recorded name completes it.
const recorder = new Proxy(Object.prototype, {
  get(target, name, receiver) {
    const isMissing = typeof name === "string" && !(name in target) && name !== "then" && name !== "toJSON";
    if (isMissing && missingMembers.size < MISSING_MEMBERS_MAX) {
      missingMembers.add(receiver === store ? `store.${name}` : name);
    }
    return Reflect.get(target, name, receiver);
  },
});
for (const object of [context, context.grants, store]) Object.setPrototypeOf(object, recorder);

/** @param {string[]} names */
export function addGrants(names) {
  for (const name of names) {
    const head = stringify({ name });
    /** @param {unknown[]} args */
    const start = async (...args) => {
      const { body } = await begin(
        "grant",
        head,
        stringifyMarked(args.includes(undefined) ? { ...args } : args),
      );
      return body.length === 0 ? undefined : parse(body);
    };
    const value = guard(name, start);
    Object.defineProperty(context, name, { value, enumerable: true });
    Object.defineProperty(context.grants, name, { value, enumerable: true });
  }
}
