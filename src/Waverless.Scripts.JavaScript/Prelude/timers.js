import { HostError, cancel, isWaiting, request } from "./host.js";
import { define } from "./natives.js";

const DELAY_MAX = 2 ** 31 - 1;

/**
 * The operation on which each timer waits.
 * @type {Map<number, number>}
 */
const timers = new Map();

/** @type {Set<number>} */
const background = new Set();
let lastId = 0;

/**
 * @param {Function} callback
 * @param {unknown} delay
 * @param {unknown[]} args
 * @param {boolean} isRepeated
 */
function schedule(callback, delay, args, isRepeated) {
  if (typeof callback !== "function") throw new TypeError("The callback of a timer must be a function.");
  const ms = Math.min(Math.max(Math.trunc(Number(delay)) || 0, isRepeated ? 1 : 0), DELAY_MAX);
  const id = ++lastId;
  const wait = () => timers.set(id, request("sleep", { ms }, undefined, fire));
  /** @type {import("./host.js").Receiver} */
  const fire = (isError, json) => {
    if (isError) throw Object.assign(new HostError(), json);
    if (!isRepeated) clearTimeout(id);
    callback(...args);
    if (timers.has(id)) wait();
  };
  wait();
  return id;
}

/** @type {(callback: Function, delay?: number, ...args: unknown[]) => number} */
export const setTimeout = (callback, delay, ...args) => schedule(callback, delay, args, false);

/** @type {(callback: Function, delay?: number, ...args: unknown[]) => number} */
export const setInterval = (callback, delay, ...args) => schedule(callback, delay, args, true);

/** @param {number} [timer] */
export function clearTimeout(timer) {
  const id = Number(timer);
  cancel(timers.get(id) ?? 0);
  timers.delete(id);
  background.delete(id);
}

/**
 * Sets a timer that is cleared when the function has returned and its requests have ended.
 * @param {Function} callback
 * @param {number} delay
 */
export function setBackgroundTimeout(callback, delay) {
  const id = setTimeout(callback, delay);
  background.add(id);
  return id;
}

/**
 * The numbers of expected timeouts, by the id of the newest timer at that time, in ascending order.
 * @type {Map<number, number>}
 */
const timeouts = new Map();

/**
 * Lets some of the timers so far stay pending without a warning. Only their number is known, because the
 * engine does not show which promise or signal a timer settles.
 * @param {number} count
 */
export function expectTimeouts(count) {
  if (count > 0 && timers.size > 0) timeouts.set(lastId, (timeouts.get(lastId) ?? 0) + count);
}

for (const name of /** @type {const} */ (["race", "any"])) {
  const combine = Promise[name];
  define(Promise, {
    [name](/** @type {Iterable<unknown>} */ contenders) {
      return Reflect.apply(combine, this, [countLosers(contenders)]);
    },
  });
}

/** @param {Iterable<unknown>} contenders */
function* countLosers(contenders) {
  let count = 0;
  for (const contender of contenders) {
    count++;
    yield contender;
  }
  expectTimeouts(count - 1);
}

/** Clears the timers that need no warning, once the function has returned and its requests have ended. */
export function clearBackgroundTimers() {
  if (timers.size === 0 || isWaiting(timers.size)) return;
  const expected = [...timeouts];
  let spare = 0;
  for (const id of [...timers.keys()].reverse()) {
    while ((expected.at(-1)?.[0] ?? 0) >= id) spare += expected.pop()?.[1] ?? 0;
    if (!background.has(id) && spare-- === 0) return;
    clearTimeout(id);
  }
}

// The engine's own origin is the time at which the image was made.
const clock = Reflect.get(globalThis, "performance");

/** @type {{ ticks: number, date: number } | undefined} */
let origin;
const getOrigin = () => (origin ??= { ticks: clock.now(), date: Date.now() });

export const performance = {
  now() {
    const { ticks } = getOrigin();
    return clock.now() - ticks;
  },
  get timeOrigin() {
    return getOrigin().date;
  },
};
