import { Fields, bytesOf } from "./fields";
import * as raw from "./raw";
import { Outcome, Result, textOf } from "./results";

const PART_BYTES = 16384;

/** The input, a blob, or the body of an outbound response. */
export class Reader {
  constructor(readonly handle: i32) {}

  /** Reads into a buffer, and returns the number of bytes, which is 0 only at the end. */
  read(into: ArrayBuffer): Result<i32> {
    const count = raw.streamRead(this.handle, into, into.byteLength);
    return new Result<i32>(count, count);
  }

  /** Reads the rest. */
  bytes(): Result<ArrayBuffer> {
    const rest = new Fields();
    const code = this.readRest(rest);
    return new Result<ArrayBuffer>(code, rest.toBytes());
  }

  /** Reads the rest as UTF-8. */
  text(): Result<string> {
    const rest = new Fields();
    const code = this.readRest(rest);
    return new Result<string>(code, textOf(rest.toBytes()));
  }

  /** Ends the read. The end of the invocation does the same. */
  close(): void {
    raw.close(this.handle);
  }

  private readRest(rest: Fields): i32 {
    const part = new ArrayBuffer(PART_BYTES);
    let count: i32;
    while ((count = raw.streamRead(this.handle, part, PART_BYTES)) > 0) rest.append(part, count);
    return count;
  }
}

/** A new blob, or the body of an outbound request. */
export class Writer {
  constructor(readonly handle: i32) {}

  /** Appends bytes. */
  write<V>(value: V): Outcome {
    const bytes = bytesOf(value);
    return new Outcome(raw.streamWrite(this.handle, bytes, bytes.byteLength));
  }

  /** Drops the blob, or aborts the request. */
  discard(): void {
    raw.close(this.handle);
  }
}
