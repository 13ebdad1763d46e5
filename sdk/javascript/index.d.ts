import type { Content, Event, Headers, Payload, Platform, Reader, Value } from './platform.js';

export * from './platform.js';

export type Severity = 'trace' | 'debug' | 'information' | 'warning' | 'error' | 'critical';

/** An array sets several headers with the same name. */
export type HeaderValues = Record<string, string | number | readonly string[] | undefined>;

export interface Head {
  readonly headers: Headers;
  /** The headers as they were received, without joined values. */
  readonly headerList: readonly (readonly [name: string, value: string])[];
}

/** The HTTP request that started a function. */
export interface Request extends Head {
  /** Such as `GET`. */
  readonly method: string;
  /** Path below the function as it was sent. Begins with a slash. */
  readonly subpath: string;
  /** The first value of each parameter of the query string. */
  readonly query: ReadonlyMap<string, string>;
  /** Query string without the question mark, as it was sent. */
  readonly queryString: string;
  /** The body as a stream. Use either this or the payload of the call. */
  readonly body: Reader;
}

export interface ResponseOptions {
  /** From 200 to 599. Default: 200. */
  status?: number;
  headers?: HeaderValues;
  /** Default: depends on the body, which is text, bytes or JSON. */
  contentType?: string;
}

/**
 * A response for an HTTP client. A status from 500 discards the transaction, unless the response has
 * the header `Waverless-Commit: true`. Other triggers get the body only, and a status from 300 fails
 * their invocation. An event is not retried after a status from 400 to 499 other than 429.
 */
export class Response {
  /** @param body A Reader or a generator is sent part by part. */
  constructor(body?: Value, options?: ResponseOptions);
  readonly status: number;
}

export interface FetchOptions {
  /** Default: `GET`. */
  method?: string;
  headers?: HeaderValues;
  body?: Value;
  /** Longest wait for the response, and for each part of its body, in milliseconds. */
  timeout?: number;
}

/** The response to an outbound request. Read it to the end, or close it. */
export interface FetchResponse extends Head, Reader {
  readonly status: number;
  /** Whether the status is from 200 to 299. */
  readonly ok: boolean;
}

/** One call of a function. Its `text` and `json` read the payload, and throw PayloadError. */
export interface Call extends Platform, Event, Content {
  /** The body of a request, the query of a `GET`, the key of a key event, or the sender's payload. */
  readonly payload: Payload;
  /** Null unless an HTTP request started the function. */
  readonly request: Request | null;
  /** Settings from `config` in the manifest. */
  readonly config: Readonly<Record<string, string>>;

  /** Sends a request to a host in `http_out`. A status such as 404 is no error. Redirects are not followed. */
  fetch(url: string, options?: FetchOptions): FetchResponse;
  /** Writes a line to the node's log. */
  log(message: unknown, severity?: Severity): void;
  /** Waits for some milliseconds, at most until the deadline. */
  sleep(time: number): void;
}

/** Returns a value, a Response, or undefined for no body. It cannot be `async`. */
export type FunctionHandler = (call: Call) => Value;

/**
 * Creates the exports of a component from functions with their names in the manifest:
 * `export const { handler, incomingHandler } = app({ ... })`.
 */
export function app(functions: Record<string, FunctionHandler>): { handler: object; incomingHandler: object };
