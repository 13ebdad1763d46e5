import { Fields, all, bytesOf, field, find, numberOf, orEmpty } from "./fields";
import { ScanOptions } from "./options";
import * as raw from "./raw";
import { Tag } from "./raw";
import { FIRST_BYTES, Result, first, keep, must, textOf, textOrNull } from "./results";
import { Reader } from "./streams";

/** A key with its value. */
export class Entry {
  constructor(
    readonly keyBytes: ArrayBuffer,
    readonly value: ArrayBuffer,
    /** Revision of the commit that wrote the value. 0 for an uncommitted write of this invocation. */
    readonly revision: i64,
    /** 0 if the key does not expire. */
    readonly expiresAt: i64
  ) {}

  /** The key as UTF-8. */
  get key(): string {
    return textOf(this.keyBytes);
  }

  /** Returns the value as UTF-8. */
  text(): string {
    return textOf(this.value);
  }
}

function decode(fields: ArrayBuffer): Entry | null {
  const key = find(fields, Tag.Key);
  if (!key) return null;
  const revision = numberOf(find(fields, Tag.Revision));
  const expiresAt = numberOf(find(fields, Tag.ExpiresAtMs));
  return new Entry(key, orEmpty(find(fields, Tag.Value)), revision, expiresAt);
}

/** Reads a key, including uncommitted writes of this invocation. Null if the key does not exist. */
export function get<K>(key: K): Result<Entry | null> {
  const name = bytesOf(key);
  const meta = memory.data(16);
  const code = raw.kvGet(name, name.byteLength, first, FIRST_BYTES, meta);
  const value = keep(code);
  const entry = value ? new Entry(name, value, load<i64>(meta), load<i64>(meta, 8)) : null;
  return new Result<Entry | null>(code, entry);
}

/** Reads keys from one snapshot per partition. Returns an entry or null for each key. */
export function getMany<K>(keys: K[]): Result<Array<Entry | null>> {
  const fields = new Fields();
  for (let i = 0; i < keys.length; i++) fields.put(Tag.Key, bytesOf(keys[i]));
  const code = raw.kvGetMany(fields.buffer, fields.length, first, FIRST_BYTES);
  const entries = all(keep(code), Tag.Entry).map<Entry | null>((entry) => decode(entry));
  return new Result<Array<Entry | null>>(code, entries);
}

/** Reads the keys that begin with a prefix, in order. */
export function scan<K>(prefix: K, options: ScanOptions = {}): Scan {
  return new Scan(new Fields().put(Tag.Prefix, bytesOf(prefix)), options);
}

/** Reads the keys from `start` up to, but not including, `end`. */
export function scanRange<K>(start: K, end: K, options: ScanOptions = {}): Scan {
  return new Scan(new Fields().put(Tag.From, bytesOf(start)).put(Tag.To, bytesOf(end)), options);
}

/** Reads entries in pages. */
export class Scan {
  private page: ArrayBuffer[] = [];
  private cursor: ArrayBuffer | null = null;
  private hasMore: bool = true;
  private count: i32 = 0;

  constructor(private range: Fields, private options: ScanOptions) {}

  /** Returns the next entry, or null after the last one. */
  next(): Result<Entry | null> {
    let code = 0;
    while (!this.page.length && this.hasMore) code = this.readPage();
    return new Result<Entry | null>(code, this.page.length ? decode(this.page.pop()) : null);
  }

  private readPage(): i32 {
    const limit = this.options.limit, cursor = this.cursor;
    let size = this.options.pageSize;
    if (limit && (!size || limit - this.count < size)) size = limit - this.count;
    const fields = new Fields().number(Tag.Limit, size).number(Tag.Reverse, i64(this.options.reverse));
    fields.number(Tag.KeysOnly, i64(this.options.keysOnly));
    fields.append(this.range.buffer, this.range.length);
    if (cursor) fields.put(Tag.Cursor, cursor);

    const code = raw.kvScan(fields.buffer, fields.length, first, FIRST_BYTES);
    const page = keep(code);
    this.page = all(page, Tag.Entry).reverse();
    this.count += this.page.length;
    this.cursor = find(page, Tag.Cursor);
    this.hasMore = this.cursor !== null && (!limit || this.count < limit);
    return code;
  }
}

/** A lock on a key. The end of the invocation also releases it. */
export class Lock {
  constructor(private handle: i32) {}

  /** First part of the fencing token. */
  get epoch(): i64 {
    return numberOf(field(this.handle, Tag.Epoch));
  }

  /** Second part of the fencing token. */
  get revision(): i64 {
    return numberOf(field(this.handle, Tag.Revision));
  }

  release(): void {
    raw.close(this.handle);
  }
}

/** Waits for a lock, at most until the deadline. A shared lock allows other shared locks. */
export function lock<K>(key: K, shared: bool = false): Result<Lock> {
  const name = bytesOf(key);
  const handle = raw.lockAcquire(name, name.byteLength, i32(shared));
  return new Result<Lock>(handle, new Lock(handle));
}

/** A value of any size that is read as a stream. */
export class BlobReader extends Reader {
  get length(): i64 {
    return numberOf(field(this.handle, Tag.Length));
  }

  get revision(): i64 {
    return numberOf(field(this.handle, Tag.Revision));
  }

  get contentType(): string | null {
    return textOrNull(field(this.handle, Tag.ContentType));
  }

  get fileName(): string | null {
    return textOrNull(field(this.handle, Tag.FileName));
  }

  /** Sets the position of the next read. A position outside the blob fails the invocation. */
  seek(offset: i64): void {
    must(raw.blobSeek(this.handle, offset));
  }
}

/** Opens a value for reading. Null if the key does not exist. */
export function openBlob<K>(key: K): Result<BlobReader | null> {
  const name = bytesOf(key);
  const handle = raw.blobOpen(name, name.byteLength);
  return new Result<BlobReader | null>(handle, handle < 0 ? null : new BlobReader(handle));
}
