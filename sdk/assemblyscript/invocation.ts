import { Trigger } from "./events";
import { INVOCATION, Pair, bytesOf, encodePairs, field, headerOf, numberOf, pairsOf } from "./fields";
import { Priority } from "./options";
import * as raw from "./raw";
import { Status, Tag } from "./raw";
import { FIRST_BYTES, Result, first, keep, lookup, must, textOf, textOrNull } from "./results";
import { Reader } from "./streams";

const INPUT = 1;
const RESPONSE = 2;
const NANOSECONDS_PER_MILLISECOND: i64 = 1_000_000;

function detail(tag: Tag): ArrayBuffer | null {
  return field(INVOCATION, tag);
}

/** The running invocation. For the node's clocks, use `Date.now` and `performance.now`. */
export namespace invocation {
  /** Returns the name of the app. */
  export function app(): string { return textOf(detail(Tag.App)); }
  /** Returns the name of the function. */
  export function functionName(): string { return textOf(detail(Tag.Function)); }
  /** Returns the id of the invocation in the node's log. */
  export function id(): string { return textOf(detail(Tag.Invocation)); }
  /** Returns the key that selected the partition. */
  export function partitionKey(): string | null { return textOrNull(detail(Tag.PartitionKey)); }
  /** Returns the tenant or other group of the invocation. */
  export function fairnessKey(): string | null { return textOrNull(detail(Tag.FairnessKey)); }
  /** Returns the `traceparent` value of W3C Trace Context. */
  export function traceparent(): string | null { return textOrNull(detail(Tag.Traceparent)); }
  /** Returns the `tracestate` value of W3C Trace Context. */
  export function tracestate(): string | null { return textOrNull(detail(Tag.Tracestate)); }
  /** Returns the cause of the invocation. */
  export function trigger(): Trigger { return i32(numberOf(detail(Tag.Trigger))); }
  /** Returns the number of the attempt, from 1. */
  export function attempt(): i32 { return i32(numberOf(detail(Tag.Attempt))); }
  /** Returns the priority, which messages inherit. */
  export function priority(): Priority { return i32(numberOf(detail(Tag.Priority))); }
  /** Returns the milliseconds until the deadline. */
  export function remaining(): i64 { return raw.clockNow(2) / NANOSECONDS_PER_MILLISECOND; }
}

/**
 * The input: the body of a request, the payload of a call, message or timer, or the key of a key
 * event. The details of HTTP are empty for other triggers.
 */
export namespace request {
  /** Returns the input as a stream. */
  export function body(): Reader { return new Reader(INPUT); }
  /** Reads the rest of the input. */
  export function bytes(): ArrayBuffer { return body().bytes().unwrap(); }
  /** Reads the rest of the input as text. Fails with `BadPayload` if the input is not UTF-8. */
  export function text(): string { return textOf(bytes(), Status.BadPayload); }
  /** Returns the size of the input in bytes, or -1 if it is unknown. */
  export function length(): i64 { return numberOf(detail(Tag.Length), -1); }
  /** Returns the media type of the input, if it is known. */
  export function contentType(): string | null { return textOrNull(detail(Tag.ContentType)); }
  /** Returns the HTTP method, if a request started the function. */
  export function method(): string | null { return textOrNull(detail(Tag.Method)); }
  /** Returns the whole path. */
  export function path(): string { return textOf(detail(Tag.Path)); }
  /** Returns the path below the function, which is empty or begins with a slash. */
  export function subpath(): string { return textOf(detail(Tag.Subpath)); }
  /** Returns the query string without the question mark. */
  export function query(): string { return textOf(detail(Tag.Query)); }
  /** Returns the name of the signed-in user. */
  export function user(): string | null { return textOrNull(detail(Tag.User)); }
  /** Returns the claims of the signed-in user. */
  export function claims(): Pair[] { return pairsOf(detail(Tag.Claims)); }
  /** Returns a header, whose name is in any case. Repeated headers are joined with commas. */
  export function header(name: string): string | null { return headerOf(INVOCATION, name); }
  /** Returns all headers. */
  export function headers(): Pair[] { return pairsOf(detail(Tag.Headers)); }
}

/** The response. An invalid status or header fails the invocation. */
export namespace response {
  /**
   * Sets the status, from 200 to 599, and the headers. A status from 500, or from 400 for an event,
   * discards the transaction, unless the response has the header `Waverless-Commit: true`.
   */
  export function start(status: i32, headers: Pair[] = []): void {
    const fields = encodePairs(headers);
    must(raw.responseStart(status, fields, fields.byteLength));
  }

  /** Appends to the body. */
  export function write<V>(value: V): void {
    const bytes = bytesOf(value);
    must(raw.streamWrite(RESPONSE, bytes, bytes.byteLength));
  }

  /** Sends the response so far, if the response can be streamed. */
  export function flush(): void {
    must(raw.responseFlush());
  }
}

/** Returns a value of the function's `config`. */
export function config(name: string): string | null {
  const text = bytesOf(name);
  return textOrNull(lookup(raw.configGet(text, text.byteLength, first, FIRST_BYTES)));
}

/** Returns a secret that the function lists under `secrets`. `NotFound` if the host has no value. */
export function secret(name: string): Result<string> {
  const text = bytesOf(name);
  const code = raw.secretGet(text, text.byteLength, first, FIRST_BYTES);
  return new Result<string>(code, textOf(keep(code)));
}

/** The level of a log line, as in .NET. */
export const enum Severity { Trace, Debug, Information, Warning, Error, Critical }

/** Writes a line to the node's log. */
export function log(message: string, severity: Severity = Severity.Information): void {
  const text = bytesOf(message);
  must(raw.log(severity, text, text.byteLength));
}

/** Reports progress from 0 to 1. Has no effect outside a job. */
export function reportProgress(value: f64, message: string = ""): void {
  const text = bytesOf(message);
  must(raw.jobProgress(value, text, text.byteLength));
}

/** Appends a text to the output of the job or the calling workflow, if there is one. */
export function appendOutput(item: string): void {
  const text = String.UTF8.encode(item, false, String.UTF8.ErrorMode.ERROR);
  must(raw.jobOutput(text, text.byteLength));
}

/** Waits for some milliseconds, at most until the deadline. */
export function sleep(time: i64): void {
  must(raw.sleep(min(time, i64.MAX_VALUE / NANOSECONDS_PER_MILLISECOND) * NANOSECONDS_PER_MILLISECOND));
}

/** Returns cryptographically secure bytes. */
export function random(count: i32): ArrayBuffer {
  const bytes = new ArrayBuffer(count);
  raw.randomFill(bytes, count);
  return bytes;
}
