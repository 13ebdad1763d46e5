import * as blobs from 'waverless:platform/blobs@1.0.0';
import * as messages from 'waverless:platform/messages@1.0.0';
import * as store from 'waverless:platform/store@1.0.0';
import * as timers from 'waverless:platform/timers@1.0.0';
import * as workflows from 'waverless:platform/workflows@1.0.0';
import { attempt } from './errors.js';
import { dispose, isStream, oneOf, readOptions, toBytes, toKey, toNumber, toText } from './values.js';

const DELIVERY = { delay: toNumber, partitionKey: toText, fairnessKey: toText };
const QUEUE = { ...DELIVERY, priority: oneOf('low', 'normal', 'high'), orderingKey: toText };
const MESSAGE = { ...QUEUE, idempotencyKey: toText, debounce: toDebounce };
const JOB = { ...QUEUE, then: toText, onFailure: toText };
const WORKFLOW = { ...DELIVERY, id: toText, restart: Boolean };
const BLOB = { contentType: toText, fileName: toText, lifetime: toNumber };
const TIMES = { at: toNumber, after: toNumber, every: toNumber, cron: toText };
const TIMER = { ...TIMES, zone: toText, misfire: oneOf('last', 'skip', 'all'), overlap: Boolean };

function toDebounce(options) {
  const read = readOptions(options, { key: toText, quiet: toNumber, longest: toNumber });
  return { key: toText(read.key), quiet: read.quiet ?? 0n, delayMax: read.longest ?? 0n };
}

function toExpiry(options) {
  const { lifetime, expiresAt } = readOptions(options, { lifetime: toNumber, expiresAt: toNumber });
  if (lifetime === undefined) return expiresAt === undefined ? undefined : { tag: 'at', val: expiresAt };
  if (expiresAt !== undefined) throw new TypeError('Expected either lifetime or expiresAt, not both.');
  return { tag: 'after', val: lifetime };
}

function toSchedule(options) {
  const { zone, misfire, overlap, ...times } = readOptions(options, TIMER);
  const [tag, ...others] = Object.keys(times);
  if (!tag || others.length > 0 || (zone && tag !== 'cron')) {
    throw new TypeError('Expected one of at, after, every and cron. Only cron has a zone.');
  }
  const val = tag === 'cron' ? { expression: times.cron, zone } : times[tag];
  return { schedule: { tag, val }, misfire, overlap };
}

const toJson = (value) => JSON.stringify(value) ?? '';

/** Writes to a batch, or without one to the function's transaction. */
export class Writes {
  #batch;

  constructor(batch) {
    this.#batch = batch;
  }

  set(key, value, options) {
    if (value === undefined) throw new TypeError('The value is undefined. To remove a key, call delete.');
    attempt(() => store.set(toKey(key), toBytes(value), toExpiry(options), this.#batch));
    return this;
  }

  delete(key) {
    attempt(() => store.remove(toKey(key), this.#batch));
    return this;
  }

  setBlob(key, content, options) {
    const { contentType, fileName, lifetime } = readOptions(options, BLOB);
    const writer = attempt(() => blobs.create(toKey(key), contentType, fileName));
    try {
      for (const part of isStream(content) ? content : [content]) attempt(() => writer.write(toBytes(part)));
      attempt(() => writer.set(lifetime, this.#batch));
    } finally {
      writer[dispose]();
    }
    return this;
  }

  enqueue(name, payload, options) {
    attempt(() => messages.send(toText(name), toBytes(payload), readOptions(options, MESSAGE), this.#batch));
    return this;
  }

  enqueueJob(name, payload, options) {
    const { then, ...others } = readOptions(options, JOB);
    const job = { ...others, onSuccess: then };
    return attempt(() => messages.enqueueJob(toText(name), toBytes(payload), job, this.#batch));
  }

  setTimer(name, target, payload, schedule) {
    const timer = { name: toText(name), target: toText(target), payload: toBytes(payload) };
    attempt(() => timers.set({ ...timer, ...toSchedule(schedule) }, this.#batch));
    return this;
  }

  deleteTimer(name) {
    attempt(() => timers.remove(toText(name), this.#batch));
    return this;
  }

  startWorkflow(name, input, options) {
    const read = readOptions(options, WORKFLOW);
    return attempt(() => workflows.start(toText(name), toJson(input), read, this.#batch));
  }

  signalWorkflow(name, id, event, data) {
    attempt(() => workflows.signal(toText(name), toText(id), toText(event), toJson(data), this.#batch));
    return this;
  }

  cancelWorkflow(name, id) {
    attempt(() => workflows.cancel(toText(name), toText(id), this.#batch));
    return this;
  }
}

export class Batch extends Writes {
  #batch;

  constructor(batch = new store.Batch()) {
    super(batch);
    this.#batch = batch;
  }

  requireAbsent(key) {
    return this.#require(key, { tag: 'absent' });
  }

  requirePresent(key) {
    return this.#require(key, { tag: 'present' });
  }

  requireRevision(key, revision) {
    return this.#require(key, { tag: 'revision', val: BigInt(revision) });
  }

  commit() {
    try {
      return { committed: true, revision: attempt(() => this.#batch.commit()) };
    } catch (error) {
      if (error.status !== 'condition_failed') throw error;
      return { committed: false, reason: error.message };
    } finally {
      this.discard();
    }
  }

  discard() {
    this.#batch[dispose]();
  }

  #require(key, condition) {
    attempt(() => this.#batch.require(toKey(key), condition));
    return this;
  }
}
