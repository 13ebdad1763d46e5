import * as raw from "./raw";
import { Tag } from "./raw";
import { FIRST_BYTES, first, lookup, textOf, textOrNull } from "./results";

export const INVOCATION = 0;
export const LATEST_CALL = -1;
const HEAD_BYTES = 8;

/** A header or a claim. */
export class Pair {
  name: string = "";
  value: string = "";
}

export function bytesOf<T>(value: T): ArrayBuffer {
  if (isNullable<T>()) {
    ERROR("Expected a value that cannot be null.");
  } else if (isString<T>()) {
    return String.UTF8.encode(changetype<string>(value), false, String.UTF8.ErrorMode.REPLACE);
  } else if (value instanceof ArrayBuffer) {
    return changetype<ArrayBuffer>(value);
  } else if (value instanceof ArrayBufferView) {
    return value.buffer.slice(value.byteOffset, value.byteOffset + value.byteLength);
  } else {
    ERROR("Expected a string, an ArrayBuffer or a typed array.");
  }
  return unreachable();
}

export function orEmpty(bytes: ArrayBuffer | null): ArrayBuffer {
  return bytes ? bytes : new ArrayBuffer(0);
}

export function numberOf(bytes: ArrayBuffer | null, fallback: i64 = 0): i64 {
  return bytes ? load<i64>(changetype<usize>(bytes)) : fallback;
}

/** A buffer that grows. `text` and `number` add no field for null and 0. */
export class Fields {
  buffer: ArrayBuffer = new ArrayBuffer(0);
  length: i32 = 0;

  append(bytes: ArrayBuffer, count: i32): void {
    memory.copy(this.extend(count), changetype<usize>(bytes), count);
  }

  put(tag: Tag, value: ArrayBuffer): Fields {
    store<i64>(this.extend(HEAD_BYTES), i64(tag) | (i64(value.byteLength) << 32));
    this.append(value, value.byteLength);
    return this;
  }

  putNumber(tag: Tag, value: i64): Fields {
    const bytes = new ArrayBuffer(sizeof<i64>());
    store<i64>(changetype<usize>(bytes), value);
    return this.put(tag, bytes);
  }

  text(tag: Tag, value: string | null): Fields {
    return value === null ? this : this.put(tag, bytesOf<string>(value));
  }

  number(tag: Tag, value: i64): Fields {
    return value ? this.putNumber(tag, value) : this;
  }

  toBytes(): ArrayBuffer {
    return this.length == this.buffer.byteLength ? this.buffer : this.buffer.slice(0, this.length);
  }

  private extend(count: i32): usize {
    const start = this.length;
    this.length += count;
    if (this.length > this.buffer.byteLength) {
      const larger = new ArrayBuffer(start + this.length);
      memory.copy(changetype<usize>(larger), changetype<usize>(this.buffer), start);
      this.buffer = larger;
    }
    return changetype<usize>(this.buffer) + start;
  }
}

/** Returns the values of all fields with a tag. */
export function all(fields: ArrayBuffer | null, tag: Tag): ArrayBuffer[] {
  const values: ArrayBuffer[] = [];
  if (!fields) return values;
  for (let at = 0; at < fields.byteLength; ) {
    const head = changetype<usize>(fields) + at;
    const start = at + HEAD_BYTES;
    at = start + load<i32>(head, 4);
    if (load<i32>(head) == tag) values.push(fields.slice(start, at));
  }
  return values;
}

export function find(fields: ArrayBuffer | null, tag: Tag): ArrayBuffer | null {
  const values = all(fields, tag);
  return values.length ? values[0] : null;
}

export function encodePairs(pairs: Pair[]): ArrayBuffer {
  const fields = new Fields();
  for (let i = 0; i < pairs.length; i++) {
    fields.text(Tag.Name, pairs[i].name).text(Tag.Value, pairs[i].value);
  }
  return fields.toBytes();
}

export function pairsOf(fields: ArrayBuffer | null): Pair[] {
  const names = all(fields, Tag.Name), values = all(fields, Tag.Value);
  const pairs: Pair[] = [];
  for (let i = 0; i < names.length; i++) {
    pairs.push({ name: textOf(names[i]), value: textOf(values[i]) });
  }
  return pairs;
}

export function field(subject: i32, tag: Tag): ArrayBuffer | null {
  return lookup(raw.fieldGet(subject, tag, first, FIRST_BYTES));
}

export function headerOf(subject: i32, name: string): string | null {
  const text = bytesOf(name);
  return textOrNull(lookup(raw.headerGet(subject, text, text.byteLength, first, FIRST_BYTES)));
}
