import {
  Fields, LATEST_CALL, Pair, bytesOf, encodePairs, field, headerOf, numberOf, pairsOf,
} from "./fields";
import { FetchOptions, InvokeOptions } from "./options";
import * as raw from "./raw";
import { Status, Tag } from "./raw";
import { FIRST_BYTES, Result, first, keep, textOf, textOrNull } from "./results";
import { Reader, Writer } from "./streams";

/** The response of a called function. */
export class Reply {
  body: ArrayBuffer = new ArrayBuffer(0);
  /** The HTTP status that the function set, or 200. A status such as 404 is no error. */
  status: i32 = 200;
  contentType: string | null = null;
  headers: Pair[] = [];

  /** Returns the body as UTF-8. */
  text(): string {
    return textOf(this.body);
  }
}

/** Calls `app/function`, or a function of the same app. The function must declare `rpc`. */
export function invoke<V>(target: string, payload: V, options: InvokeOptions = {}): Result<Reply> {
  const to = bytesOf(target), bytes = bytesOf(payload);
  const fields = new Fields()
    .text(Tag.IdempotencyKey, options.idempotencyKey)
    .text(Tag.PartitionKey, options.partitionKey);
  const code = raw.call(
    to, to.byteLength, bytes, bytes.byteLength, fields.buffer, fields.length, first, FIRST_BYTES
  );
  const body = keep(code);
  if (!body) {
    const delay = code == Status.Throttled ? numberOf(field(LATEST_CALL, Tag.RetryAfterMs)) : 0;
    return new Result<Reply>(code, {}, delay);
  }
  return new Result<Reply>(code, {
    body,
    status: i32(numberOf(field(LATEST_CALL, Tag.Status))),
    contentType: textOrNull(field(LATEST_CALL, Tag.ContentType)),
    headers: pairsOf(field(LATEST_CALL, Tag.Headers)),
  });
}

/** The response to an outbound request, whose body is a stream. */
export class Response extends Reader {
  get status(): i32 {
    return i32(numberOf(field(this.handle, Tag.Status)));
  }

  get headers(): Pair[] {
    return pairsOf(field(this.handle, Tag.Headers));
  }

  /** Returns a header, whose name is in any case. Repeated headers are joined with commas. */
  header(name: string): string | null {
    return headerOf(this.handle, name);
  }
}

/** An outbound request whose body is written in parts. */
export class Upload extends Writer {
  /** Ends the body, and waits for the response. */
  finish(): Result<Response> {
    return send(this.handle, new ArrayBuffer(0));
  }
}

function open(method: string, url: string, options: FetchOptions): i32 {
  const verb = bytesOf(method), to = bytesOf(url);
  const fields = new Fields()
    .put(Tag.Headers, encodePairs(options.headers))
    .number(Tag.TimeoutMs, options.timeout);
  return raw.httpOpen(verb, verb.byteLength, to, to.byteLength, fields.buffer, fields.length);
}

function send(handle: i32, body: ArrayBuffer): Result<Response> {
  const code = handle < 0 ? handle : raw.httpSend(handle, body, body.byteLength);
  if (code < 0 && handle > 0) raw.close(handle);
  return new Result<Response>(code, new Response(handle));
}

/** Sends a request to a host in `http_out`. The body can be empty. A status such as 404 is no error. */
export function fetch<V>(
  method: string, url: string, body: V, options: FetchOptions = {}
): Result<Response> {
  return send(open(method, url, options), bytesOf(body));
}

/** Opens a request to a host in `http_out`, so that you can write its body in parts. */
export function upload(method: string, url: string, options: FetchOptions = {}): Result<Upload> {
  const handle = open(method, url, options);
  return new Result<Upload>(handle, new Upload(handle));
}
