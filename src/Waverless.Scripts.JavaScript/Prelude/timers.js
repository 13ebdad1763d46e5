import { HostError, cancel, isWaiting, request } from "./host.js";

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

export function clearBackgroundTimers() {
  if (background.size > 0 && !isWaiting(timers.size)) background.forEach(clearTimeout);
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
