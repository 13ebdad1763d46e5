import { abandon, begin } from "../host.js";
import { expectTimeouts } from "../timers.js";
import { AbortSignal, controlledSignals, onAbort } from "./abort.js";
import { Body, copy, refuseOtherOptions, take, wrap } from "./body.js";
import { Headers, TOKEN } from "./headers.js";
import { toResponse } from "./response.js";
import { formatUrl, parseUrl } from "./url-parser.js";
import { brand, quote, toOptions, toText } from "./webidl.js";

/**
 * The values of options that a client without a cache, cookies or an origin can honor. The first
 * value is the default.
 * @type {Record<string, unknown[]>}
 */
const CHOICES = {
  redirect: ["follow", "manual", "error"],
  cache: ["default", "no-store", "no-cache", "reload"],
  credentials: ["same-origin", "omit", "include"],
  mode: ["cors"],
  duplex: ["half"],
  keepalive: [false],
  referrerPolicy: ["", "no-referrer"],
};
const OPTIONS = ["method", "headers", "body", "signal", ...Object.keys(CHOICES)];

/** @type {(input: unknown) => string} */
function toUrl(input) {
  const text = toText(input);
  const url = parseUrl(text);
  if (!url) throw new TypeError(`Invalid URL: ${quote(text)}. A request needs an absolute URL.`);
  if (url.username || url.password) {
    throw new TypeError("A request's URL cannot contain credentials. Use the Authorization header.");
  }
  return formatUrl(url);
}

/** @type {(value: unknown) => string} */
function toMethod(value) {
  const method = `${value}`;
  if (!TOKEN.test(method) || /^(connect|trace|track)$/i.test(method)) {
    throw new TypeError(`The method ${quote(method)} is not allowed in a request.`);
  }
  return /^(delete|get|head|options|post|put)$/i.test(method) ? method.toUpperCase() : method;
}

export class Request extends Body {
  /** @type {string} */
  #url;
  /** @type {string} */
  #method;
  /** @type {AbortSignal | null | undefined} */
  #signal;
  /** @type {Record<string, unknown>} */
  #choices;

  static {
    for (const [name, [initial]] of Object.entries(CHOICES)) {
      Object.defineProperty(this.prototype, name, {
        configurable: true,
        /** @this {Request} */
        get() {
          return this.#choices[name] ?? initial;
        },
      });
    }
  }

  constructor(/** @type {unknown} */ input, init = {}) {
    const options = toOptions(init, "Request");
    refuseOtherOptions(options, OPTIONS, "a request");
    const source = input instanceof Request ? input : undefined;
    const url = source?.url ?? toUrl(input);
    const method = toMethod(options.method ?? source?.method ?? "GET");
    const headers = new Headers(options.headers ?? source?.headers);
    const { signal = source && source.#signal } = options;
    if (signal != null && !(signal instanceof AbortSignal)) {
      throw new TypeError("The option 'signal' must be an AbortSignal, such as controller.signal.");
    }
    const choices = source ? { ...source.#choices } : {};
    for (const name of Object.keys(CHOICES)) {
      if (options[name] === undefined) continue;
      if (!CHOICES[name].includes(options[name])) {
        const values = CHOICES[name].map((value) => JSON.stringify(value)).join(", ");
        throw new TypeError(`The option '${name}' of a request supports only ${values}.`);
      }
      choices[name] = options[name];
    }
    if ((options.body ?? source?.body) != null && (method === "GET" || method === "HEAD")) {
      throw new TypeError(`A ${method} request cannot have a body. Set the option 'method'.`);
    }
    super(options.body ?? (source && wrap(take(source.body))), headers);
    this.#url = url;
    this.#method = method;
    this.#signal = signal;
    this.#choices = choices;
  }

  get url() {
    return this.#url;
  }

  get method() {
    return this.#method;
  }

  get signal() {
    return (this.#signal ??= AbortSignal.any([]));
  }

  clone() {
    return new Request(this, { method: this.method, body: copy(this.body) });
  }
}

brand(Request, "method", "url", "headers");

export async function fetch(/** @type {unknown} */ input, init = {}) {
  const request = /** @type {Request & Record<string, unknown>} */ (new Request(input, init));
  const { method, headers, signal, redirect, cache } = request;
  signal.throwIfAborted();
  if (controlledSignals.has(signal)) expectTimeouts(1);
  if (!headers.has("accept")) headers.set("accept", "*/*");
  if (!headers.has("accept-encoding")) headers.set("accept-encoding", "identity");
  if (cache !== "default" && !headers.has("cache-control")) {
    headers.set("cache-control", cache === "no-cache" ? "max-age=0" : "no-cache");
  }
  const head = { url: request.url.split("#", 1)[0], method, headers: [...headers.entries()], redirect };
  const operation = begin("fetch", head, take(request.body) ?? undefined);
  const { promise, resolve, reject } = Promise.withResolvers();
  const unsubscribe = onAbort(signal, () => {
    abandon(operation);
    reject(signal.reason);
  });
  operation.then(resolve, (error) => reject(toNetworkError(error)));
  try {
    return toResponse(await promise, method);
  } finally {
    unsubscribe();
  }
}

/**
 * The standard requires a TypeError. If the script does not catch it, the message and the cause give the
 * invocation the status of the host's refusal.
 * @type {(error: Error & { code?: string }) => TypeError}
 */
function toNetworkError(cause) {
  const { name, message, code, stack } = cause;
  const error = Object.assign(new TypeError(message, { cause }), { code });
  const value = stack?.replace(`${name}:`, "TypeError:");
  return Object.defineProperty(error, "stack", { value, writable: true, configurable: true });
}
