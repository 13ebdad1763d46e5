import * as raw from "./raw";
import { Status } from "./raw";

/** The buffer that each import with a result tries first. */
export const FIRST_BYTES = 256;
export const first = new ArrayBuffer(FIRST_BYTES);

// The node keeps the message of the latest error only.
let errorCount = 0;

/** Returns the whole result of an import, or null after an error. */
export function keep(length: i32): ArrayBuffer | null {
  if (length < 0) return null;
  if (length <= FIRST_BYTES) return first.slice(0, length);
  const whole = new ArrayBuffer(length);
  raw.resultRead(whole, length);
  return whole;
}

/** Fails the invocation if an import returned an error. */
export function must(result: i32): i32 {
  if (result < 0) new Outcome(result).check();
  return result;
}

/** Returns the result of an import whose only expected error is `Absent`. */
export function lookup(length: i32): ArrayBuffer | null {
  return length == Status.Absent ? null : keep(must(length));
}

export function textOrNull(bytes: ArrayBuffer | null): string | null {
  return bytes ? textOf(bytes) : null;
}

/** Decodes UTF-8, or fails the invocation with the status. */
export function textOf(bytes: ArrayBuffer | null, status: Status = Status.Failed): string {
  if (!bytes) return "";
  // The decoder turns invalid bytes into other characters, or drops them.
  const text = String.UTF8.decode(bytes);
  const again = String.UTF8.encode(text, false, String.UTF8.ErrorMode.REPLACE);
  const length = bytes.byteLength;
  const start = changetype<usize>(bytes);
  if (again.byteLength != length || memory.compare(changetype<usize>(again), start, length) != 0) {
    end(status, "The text is not UTF-8.", 0);
  }
  return text;
}

/** An operation that the node rejected, or a call that did not complete. */
export class Failure {
  constructor(
    readonly status: Status,
    /** Empty if another operation failed before `error` was read. */
    readonly message: string,
    /** Milliseconds until a retry, for `Status.Throttled`. */
    readonly retryAfter: i64
  ) {}
}

/**
 * The outcome of an operation. AssemblyScript cannot catch exceptions, so errors are values. A failed
 * write whose `error` is not read fails the invocation.
 */
export class Outcome {
  private failure: Failure | null = null;
  private errorNumber: i32 = 0;

  constructor(private code: i32, private retryAfter: i64 = 0) {
    if (code < 0 && code != Status.Absent) this.errorNumber = ++errorCount;
  }

  /** Null after a success. Reading this property marks the error as handled. */
  get error(): Failure | null {
    if (this.errorNumber && !this.failure) {
      const isLatest = this.errorNumber == errorCount;
      const message = isLatest ? textOf(keep(raw.errorRead(first, FIRST_BYTES))) : "";
      this.failure = new Failure(this.code, message, this.retryAfter);
    }
    return this.failure;
  }

  /** Fails the invocation with the error, if there is one. */
  check(): void {
    const error = this.error;
    if (error) end(error.status, error.message, error.retryAfter);
  }
}

/** The outcome of an operation that returns a value. */
export class Result<T> extends Outcome {
  private value: T;

  constructor(code: i32, value: T, retryAfter: i64 = 0) {
    super(code, retryAfter);
    this.value = value;
  }

  /** Returns the value, or fails the invocation with the error. */
  unwrap(): T {
    this.check();
    return this.value;
  }
}

function end(status: Status, message: string, retryAfter: i64): void {
  const text = String.UTF8.encode(message, false, String.UTF8.ErrorMode.REPLACE);
  raw.fail(status, text, text.byteLength, retryAfter);
}

/**
 * Ends the invocation and discards its transaction. With `Status.BadPayload`, an HTTP caller gets the
 * status 400, and an event is not retried.
 */
export function fail(status: Status, message: string): void {
  end(status, message, 0);
}

/** Ends the invocation, and asks for a retry after some milliseconds. An HTTP caller gets 429. */
export function retryLater(delay: i64): void {
  end(Status.Throttled, "The function asked for a later retry.", delay);
}
