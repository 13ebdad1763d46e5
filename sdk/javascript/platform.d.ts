// The part of the SDK that needs only the WIT package. All operations are synchronous, and throw
// RefusedError if the node rejects them. Durations are milliseconds.

/** The kind of an error. */
export type Status =
  | 'not_found' | 'not_callable' | 'bad_payload' | 'payload_too_large' | 'queue_full' | 'overloaded'
  | 'unavailable' | 'timed_out' | 'cancelled' | 'failed' | 'trapped' | 'stack_exhausted' | 'out_of_memory'
  | 'permission_denied' | 'too_large' | 'conflict' | 'idempotency_key_refused' | 'idempotency_key_reused'
  | 'idempotency_key_busy' | 'storage_full' | 'storage_failed' | 'too_many_reads' | 'lock_lost' | 'diverged'
  | 'quota_exceeded' | 'node_lost' | 'deadlock' | 'throttled' | 'condition_failed' | 'invalid_argument'
  | 'invalid_state' | 'http_failed';

export type Trigger = 'host' | 'http' | 'rpc' | 'key_set' | 'key_delete' | 'key_expired' | 'message' | 'timer';

export type Priority = 'low' | 'normal' | 'high';

/**
 * A string is sent as UTF-8, bytes and a Payload unchanged, a Reader or a generator as its parts, and
 * any other value as JSON.
 */
export type Value = unknown;

/** Keys consist of bytes. A string is converted to UTF-8. */
export type Key = string | Uint8Array;

/** Headers with names in lower case. Values with the same name are joined. */
export type Headers = Readonly<Record<string, string | undefined>>;

/** Base class for errors between a function and its node. */
export class WaverlessError extends Error {
  protected constructor();
  readonly status: Status;
  /** Time until a retry. Null unless the status is `throttled`. */
  readonly retryAfter: number | null;
}

/** The node rejected an operation. The function can catch the error and continue. */
export class RefusedError extends WaverlessError {}

/** A called function did not complete. */
export class InvocationError extends WaverlessError {}

/** Rejects the payload. An HTTP caller gets the status 400, and an event is not retried. */
export class PayloadError extends WaverlessError {
  constructor(message: string, options?: ErrorOptions);
}

/** The function must run again later. An event uses no attempt, and an HTTP caller gets 429. */
export class RetryLaterError extends WaverlessError {
  /** @param after Seconds, a time, or the value of a Retry-After header. Default: one second. */
  constructor(after?: number | string | Date | null);
}

export interface Content {
  /** @throws TypeError if the bytes are not UTF-8. */
  text(): string;
  /** @throws SyntaxError if the text is not JSON. */
  json<T = any>(): T;
}

/** Bytes with a content type. */
export class Payload {
  /** @param contentType Default: depends on the value, which is text, bytes or JSON. */
  constructor(value: Value, contentType?: string);
  readonly bytes: Uint8Array;
  readonly contentType: string;
}
export interface Payload extends Content {}

/** The response of a called function. */
export interface Reply extends Payload {
  /** The HTTP status that the function set, or 200. A status such as 404 is no error. */
  readonly status: number;
  readonly headers: Headers;
}

/** A stream of bytes. Iterating it, `bytes`, `text` and `json` read the rest. */
export interface Reader extends Content, Iterable<Uint8Array>, Disposable {
  /** Returns up to `count` bytes, by default 64 KiB, and none only at the end. */
  read(count?: number): Uint8Array;
  bytes(): Uint8Array;
  close(): void;
}

export interface BlobReader extends Reader {
  readonly length: number;
  readonly revision: bigint;
  readonly contentType: string | null;
  readonly fileName: string | null;
  /** Sets the position of the next read, from 0 to the length. */
  seek(offset: number): void;
}

/** A key with its value. */
export interface Entry extends Content {
  readonly key: string;
  readonly keyBytes: Uint8Array;
  readonly value: Uint8Array;
  /** Revision of the commit that wrote the value. 0 for an uncommitted write of this invocation. */
  readonly revision: bigint;
  readonly expiresAt: Date | null;
}

/** A key event, message or due timer. */
export interface Event {
  /** The same in all attempts. Empty for HTTP, calls and host code. */
  readonly eventId: string;
  readonly trigger: Trigger;
  /** Number of the attempt, from 1. */
  readonly attempt: number;
  readonly payload: Payload;
  /** The key that changed. Empty for other triggers. */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  /** Revision of the commit that changed the key. */
  readonly revision: bigint;
  /** Value of the key. Null without `value: at_event`. */
  readonly value: Uint8Array | null;
  /** Null unless a timer is due. `missed` is the number of skipped occurrences. */
  readonly timer: { readonly name: string; readonly scheduled: Date; readonly missed: number } | null;
}

export interface DeliveryOptions {
  /** Minimum time before the function runs. */
  delay?: number;
  /** Selects the partition in which the function runs. */
  partitionKey?: string;
  /** Tenant or other group. Default: the key of the invocation. */
  fairnessKey?: string;
}

export interface QueueOptions extends DeliveryOptions {
  /** Default: the priority of the invocation. */
  priority?: Priority;
  /** Messages with the same key are processed in order. */
  orderingKey?: string;
}

export interface EnqueueOptions extends QueueOptions {
  /** A second message with the same key is dropped. */
  idempotencyKey?: string;
  /**
   * Merges the waiting messages with this key into one run, which is due `quiet` after the last
   * message, but at most `longest` after the first.
   */
  debounce?: { key: string; quiet?: number; longest?: number };
}

export interface JobOptions extends QueueOptions {
  /** Function that runs after the job has succeeded. */
  then?: string;
  /** Function that runs after the job has failed. */
  onFailure?: string;
}

export interface WorkflowOptions extends DeliveryOptions {
  /** By default, the node creates an id. */
  id?: string;
  /** Whether to replace a workflow with this id that has ended. */
  restart?: boolean;
}

export type Schedule = ({ at: Date } | { after: number } | { every: number } | { cron: string; zone?: string }) & {
  /** Selects which of the missed occurrences run. Default: `last`. */
  misfire?: 'last' | 'skip' | 'all';
  /** Whether an occurrence can start while the previous one runs. */
  overlap?: boolean;
};

export interface BlobOptions {
  contentType?: string;
  fileName?: string;
  /** By default, the key does not expire. */
  lifetime?: number;
}

/** `name` is `app/function`, or a function of the same app, that the manifest lists under `sends`. */
export interface Writes {
  set(key: Key, value: Value, options?: { lifetime?: number } | { expiresAt?: Date }): this;
  delete(key: Key): this;
  /** Writes a value of any size. A Reader or a generator is written part by part. */
  setBlob(key: Key, content: Value, options?: BlobOptions): this;
  /** Sends a message, which starts a function after the commit. */
  enqueue(name: string, payload?: Value, options?: EnqueueOptions): this;
  /** Enqueues a job, and returns its id. */
  enqueueJob(name: string, payload?: Value, options?: JobOptions): string;
  /** Sets or replaces a timer that starts a function of the same app. */
  setTimer(timer: string, target: string, payload: Value, schedule: Schedule): this;
  deleteTimer(timer: string): this;
  /** Starts a workflow with the input as JSON, and returns its id. */
  startWorkflow(name: string, input?: unknown, options?: WorkflowOptions): string;
  /** Sends an event to a running workflow, with the data as JSON. */
  signalWorkflow(name: string, id: string, event: string, data?: unknown): this;
  cancelWorkflow(name: string, id: string): this;
}

export type CommitResult =
  /** `revision` is 0 in a transaction, which commits at the end of the invocation. */
  | { readonly committed: true; readonly revision: bigint }
  /** `reason` names the condition that was not met. The batch then has no effect. */
  | { readonly committed: false; readonly reason: string };

/** Writes and conditions that take effect together or not at all. */
export interface Batch extends Writes {
  requireAbsent(key: Key): this;
  requirePresent(key: Key): this;
  requireRevision(key: Key, revision: bigint): this;
  commit(): CommitResult;
  discard(): void;
}

export interface ScanOptions {
  /** End of the range, exclusive. Without it, the scan reads all keys that start with `from`. */
  to?: Key;
  reverse?: boolean;
  /** Whether to load no values. The entries then have empty values. */
  keysOnly?: boolean;
  /** Maximum number of entries. */
  limit?: number;
  /** Number of entries that are read at once. */
  pageSize?: number;
}

/** A lock on a key. The end of the invocation also releases it. */
export interface Lock extends Disposable {
  /** Fencing token of 128 bits, which increases with each lock on the key. */
  readonly token: bigint;
  release(): void;
}

export interface InvokeOptions {
  /** Repeated calls with the same key run once. */
  idempotencyKey?: string;
  /** Selects the partition in which the function runs. */
  partitionKey?: string;
}

/** The running invocation and its operations. A text is empty if it has no value. */
export interface Platform extends Writes {
  readonly app: string;
  readonly function: string;
  /** Id of the invocation in the node's log. */
  readonly invocation: string;
  readonly trigger: Trigger;
  readonly attempt: number;
  readonly priority: Priority;
  readonly deadline: Date;
  readonly partitionKey: string;
  readonly fairnessKey: string;
  readonly traceparent: string;
  readonly tracestate: string;
  /** Name of the signed-in user of an HTTP request. */
  readonly user: string | null;
  readonly claims: readonly (readonly [type: string, value: string])[];

  /** Returns all events of the invocation. With `batch`, the function is called for each of them. */
  peekEvents(): Event[];
  /** Reads a key, including uncommitted writes of this invocation. Null if the key does not exist. */
  get(key: Key): Entry | null;
  /** Reads keys from one snapshot per partition. */
  getMany(keys: readonly Key[]): (Entry | null)[];
  /** Reads keys in order, in pages. */
  scan(from: Key, options?: ScanOptions): Generator<Entry, void, void>;
  /** Opens a value of any size. Null if the key does not exist. */
  openBlob(key: Key): BlobReader | null;
  /** Creates an empty batch. */
  batch(): Batch;
  /** Waits for a lock, at most until the deadline. A shared lock allows other shared locks. */
  lock(key: Key, options?: { shared?: boolean }): Lock;
  /** Calls a function that declares `rpc`. @throws InvocationError */
  invoke(name: string, payload?: Value, options?: InvokeOptions): Reply;
  /** Returns a secret that the function lists under `secrets`. Throws if the host has no value. */
  secret(name: string): string;
  /** Reports progress from 0 to 1. Has no effect outside a job. */
  reportProgress(value: number, text?: string): void;
  /** Appends a text to the output of the job or the calling workflow, if there is one. */
  appendOutput(text: string): void;
  /** Ends the invocation with an error and discards its transaction, even inside `try`. */
  fail(error: unknown): never;
}

/** The running invocation, for code that has no Call, such as a web framework built with jco. */
export const platform: Platform;
