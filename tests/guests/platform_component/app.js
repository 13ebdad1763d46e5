// Calls every function of the WIT package. The functions do the same as those of ../conformance.
import * as blobs from "waverless:platform/blobs@1.0.0";
import * as calls from "waverless:platform/calls@1.0.0";
import * as context from "waverless:platform/context@1.0.0";
import * as messages from "waverless:platform/messages@1.0.0";
import * as store from "waverless:platform/store@1.0.0";
import * as timers from "waverless:platform/timers@1.0.0";
import * as workflows from "waverless:platform/workflows@1.0.0";

const bytes = (text) => Uint8Array.from(text, (character) => character.charCodeAt(0));
const text = (array) => String.fromCharCode(...array);
const set = (key, value, expiry = null, batch = null) => store.set(bytes(key), bytes(value), expiry, batch);

function same(actual, expected) {
  if (actual !== expected) throw new Error(`${actual} is not ${expected}`);
}

function fails(code, action) {
  try {
    action();
  } catch (error) {
    same(error.payload?.code ?? error, code);
    return error.payload;
  }
  throw new Error(`expected ${code}`);
}

const functions = {
  keys() {
    set("k_a", "apple");
    const [none, old] = store.getMany([bytes("k_none"), bytes("k_old")]);
    same(none, null);
    same(text(old.value), "old");
    store.remove(bytes("k_old"), null);
    same(store.get(bytes("k_old")), null);
    fails("permission-denied", () => set("other", ""));
  },
  lifetimes() {
    set("k_1", "", { tag: "after", val: 1000n });
    set("k_2", "", { tag: "at", val: BigInt(Date.now() + 2000) });
    blobs.create(bytes("k_3"), null, null).set(3000n, null);
  },
  scans() {
    set("k_a", "a");
    const range = { prefix: bytes("k_"), limit: 1, reverse: true };
    const first = store.scan(range);
    same(text(first.entries[0].key), "k_old");
    same(text(store.scan({ ...range, cursor: first.cursor }).entries[0].key), "k_a");
    same(store.scan({ start: bytes("k_b"), end: bytes("k_z") }).entries.length, 1);
  },
  batches() {
    let batch = new store.Batch();
    batch.require(bytes("k_a"), { tag: "present" });
    fails("condition-failed", () => batch.commit());
    fails("invalid-state", () => batch.commit());
    batch = new store.Batch();
    fails("invalid-argument", () => set("k_a", "", { tag: "after", val: 0n }, batch));
    fails("invalid-argument", () => batch.commit());
    batch = new store.Batch();
    batch.require(bytes("k_a"), { tag: "absent" });
    batch.require(bytes("k_old"), { tag: "revision", val: store.get(bytes("k_old")).revision });
    set("k_a", "whole", null, batch);
    batch.commit();
  },
  locks() {
    const lock = store.acquire(bytes("k_a"), false);
    same(lock.token()[1] > 0n, true);
    set("k_a", "locked");
    lock[Symbol.dispose]();
  },
  blobs() {
    const writer = blobs.create(bytes("k_a"), "a/b", "c.d");
    writer.write(bytes("green tea"));
    writer.set(null, null);
    fails("invalid-state", () => writer.write(bytes("late")));
    const reader = blobs.open(bytes("k_a"));
    same(reader.describe().fileName, "c.d");
    same(text(reader.read(6n, 100)), "tea");
  },
  facts() {
    const { app, name, trigger, priority, remaining } = context.current();
    same([app, name, trigger, priority, remaining].join(), "guest,facts,host,normal,30000");
    same(context.secret("token"), "test-token");
    fails("permission-denied", () => context.secret("other"));
  },
  echo(input) {
    context.progress(0.5, "half");
    context.appendOutput("half");
    return input;
  },
  calls() {
    same(text(calls.call("echo", bytes("tea"), null).body), "tea");
    same(text(calls.call("keyed/key", [], { partitionKey: "acme" }).body), "acme");
    for (const _ of "12") same(text(calls.call("net/count", [], { idempotencyKey: "a" }).body), "1");
    fails("not-found", () => calls.call("net/none", [], null));
    same(fails("throttled", () => calls.call("give_up", [], null)).retryAfter, 2500n);
  },
  give_up() {
    context.fail({ code: "throttled", message: "out of tea", retryAfter: 2500n });
  },
  messages() {
    const send = (payload, options) => messages.send("net/sink", bytes(payload), options, null);
    send("late", { delay: 2000n, priority: "high", fairnessKey: "acme" });
    messages.send("keyed/key", [], { partitionKey: "acme" }, null);
    for (const round of "12") {
      send("1", { idempotencyKey: "a", orderingKey: "b" });
      send(round, { debounce: { key: "c", quiet: 1000n, delayMax: 5000n } });
    }
    fails("permission-denied", () => messages.send("net/closed", [], null, null));
  },
  jobs: () => bytes(messages.enqueueJob("echo", bytes("tea"), { onSuccess: "net/sink" }, null)),
  timers() {
    const start = (tag, val, options) =>
      timers.set({ name: tag, target: "ring", payload: [], schedule: { tag, val }, ...options }, null);
    start("at", BigInt(Date.now() + 1000));
    start("after", 2000n);
    start("every", 3000n, { overlap: true });
    start("cron", { expression: "4 * * * * *" }, { misfire: "all" });
    start("after", 500n, { name: "gone" });
    timers.remove("gone", null);
  },
  ring: (_, event) => bytes(event.timer.name),
  workflows() {
    same(workflows.start("net/flow", "40", { id: "a" }, null), "a");
    workflows.signal("net/flow", "a", "add", "2", null);
    workflows.start("net/flow", "0", { id: "b", delay: 500n }, null);
    workflows.cancel("net/flow", "b", null);
  },
  copy(key, event) {
    same(context.events().length, 3);
    set(`k_${text(key)[2]}`, text(event.change.value));
    if (text(event.change.value) === "bad") throw new Error("bad value");
  },
};

export const handler = {
  handle(name, input, event) {
    try {
      return functions[name](input, event) ?? [];
    } catch (error) {
      throw error.payload ?? { code: "failed", message: `${error}\n${error.stack}` };
    }
  },
};
