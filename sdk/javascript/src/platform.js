import * as blobs from 'waverless:platform/blobs@1.0.0';
import * as calls from 'waverless:platform/calls@1.0.0';
import * as context from 'waverless:platform/context@1.0.0';
import * as store from 'waverless:platform/store@1.0.0';
import { InvocationError, attempt, toFailure } from './errors.js';
import {
  EMPTY, Payload, Reader, decode, dispose, readOptions, toBytes, toHeaders, toKey, toNumber, toText,
} from './values.js';
import { Batch, Writes } from './writes.js';

// The names of the SDK for Node.js, where they differ from those of the WIT package.
const TRIGGERS = { call: 'rpc', 'key-set': 'key_set', 'key-deleted': 'key_delete', 'key-expired': 'key_expired' };
const toTrigger = (name) => TRIGGERS[name] ?? name;
const toCount = (value) => Math.min(Number(toNumber(value)), 2 ** 31 - 1);
const SCAN = { to: toKey, reverse: Boolean, keysOnly: Boolean, limit: toCount, pageSize: toCount };

class Entry {
  constructor({ key, value, revision, expiresAt }) {
    this.keyBytes = key;
    this.value = value;
    this.revision = revision;
    this.expiresAt = expiresAt == null ? null : new Date(Number(expiresAt));
  }

  get key() { return decode(this.keyBytes); }
  text() { return decode(this.value); }
  json() { return JSON.parse(this.text()); }
}

const toEntry = (found) => (found ? new Entry(found) : null);

export function toEvent({ id, trigger, attempt, payload, change, timer }) {
  return {
    eventId: id,
    trigger: toTrigger(trigger),
    attempt,
    payload: new Payload(payload),
    keyBytes: change?.key ?? EMPTY,
    get key() { return decode(this.keyBytes); },
    revision: change?.revision ?? 0n,
    value: change?.value ?? null,
    timer: timer ? { ...timer, scheduled: new Date(Number(timer.scheduled)) } : null,
  };
}

/** Keeps no state, because one object is created during the build and serves all invocations. */
export class Platform extends Writes {
  get app() { return context.current().app; }
  get function() { return context.current().name; }
  get invocation() { return context.current().id; }
  get trigger() { return toTrigger(context.current().trigger); }
  get attempt() { return context.current().attempt; }
  get priority() { return context.current().priority; }
  get deadline() { return new Date(Date.now() + Number(context.current().remaining)); }
  get partitionKey() { return context.current().partitionKey ?? ''; }
  get fairnessKey() { return context.current().fairnessKey ?? ''; }
  get traceparent() { return context.current().traceparent ?? ''; }
  get tracestate() { return context.current().tracestate ?? ''; }
  get user() { return context.current().user ?? null; }
  get claims() { return context.current().claims; }

  peekEvents() {
    return context.events().map(toEvent);
  }

  get(key) {
    return toEntry(attempt(() => store.get(toKey(key))));
  }

  getMany(keys) {
    return attempt(() => store.getMany(keys.map(toKey))).map(toEntry);
  }

  *scan(from, options) {
    let { to, reverse, keysOnly, limit = Infinity, pageSize = Infinity } = readOptions(options, SCAN);
    const range = to ? { start: toKey(from), end: to, reverse } : { prefix: toKey(from), reverse };
    for (let cursor; limit > 0; ) {
      const size = Math.min(limit, pageSize);
      const part = { ...range, cursor, limit: size < Infinity ? size : undefined };
      const page = attempt(() => (keysOnly ? store.scanKeys(part) : store.scan(part)));
      yield* page.entries.map(toEntry);
      limit -= page.entries.length;
      cursor = page.cursor;
      if (!cursor) return;
    }
  }

  batch() {
    return new Batch();
  }

  lock(key, options) {
    const { shared = false } = readOptions(options, { shared: Boolean });
    const lock = attempt(() => store.acquire(toKey(key), shared));
    const [epoch, revision] = lock.token();
    const release = () => {
      if (heldLocks.delete(lock)) lock[dispose]();
    };
    heldLocks.add(lock);
    return { token: (epoch << 64n) | revision, release, [dispose]: release };
  }

  openBlob(key) {
    const blob = attempt(() => blobs.open(toKey(key)));
    if (!blob) return null;
    const { length, revision, contentType, fileName } = blob.describe();
    let position = 0n;
    const read = (count) => {
      const part = attempt(() => blob.read(position, count));
      position += BigInt(part.length);
      return part;
    };
    return Object.assign(new Reader(read, () => blob[dispose]()), {
      length: Number(length),
      revision,
      contentType: contentType ?? null,
      fileName: fileName ?? null,
      seek(offset) { position = toNumber(offset); },
    });
  }

  invoke(name, payload, options) {
    const read = readOptions(options, { idempotencyKey: toText, partitionKey: toText });
    const reply = attempt(() => calls.call(toText(name), toBytes(payload), read), InvocationError);
    const head = { status: reply.status, headers: toHeaders(reply.headers) };
    return Object.assign(new Payload(reply.body, reply.contentType ?? ''), head);
  }

  secret(name) {
    return attempt(() => context.secret(toText(name)));
  }

  reportProgress(value, text = '') {
    context.progress(Number(value), toText(text));
  }

  appendOutput(text) {
    if (toText(text) !== text) {
      throw new TypeError('The output item has half of a surrogate pair. Split text between characters.');
    }
    attempt(() => context.appendOutput(text));
  }

  fail(error) {
    context.fail(toFailure(error));
  }
}

/** Keeps the garbage collector from releasing a lock that the function does not store in a variable. */
const heldLocks = new Set();

export const platform = new Platform();
