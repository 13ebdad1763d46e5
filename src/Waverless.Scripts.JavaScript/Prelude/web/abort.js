import { setBackgroundTimeout } from "../timers.js";
import { Event, EventTarget } from "./events.js";
import { brand, internal } from "./webidl.js";

/** @type {(signal: AbortSignal, reason: unknown) => void} */
let abort;

/**
 * Registers an action that runs before the signal's listeners, which cannot suppress it.
 * Returns a function that removes the action.
 * @type {(signal: AbortSignal, action: () => void) => () => void}
 */
export let onAbort;

export class AbortSignal extends EventTarget {
  /** @type {unknown} Undefined until the signal is aborted. */
  #reason;
  /** @type {Set<() => void>} */
  #actions = new Set();
  /** @type {AbortSignal[]} */
  #followers = [];
  /** @type {Function | null} */
  #handler = null;
  #callHandler = (/** @type {Event} */ event) => this.#handler?.(event);

  static {
    abort = (first, reason = new DOMException("This operation was aborted", "AbortError")) => {
      if (first.aborted) return;
      // All signals are marked before the first listener runs.
      const signals = new Set([first]);
      for (const signal of signals) {
        signal.#reason = reason;
        for (const follower of signal.#followers) if (!follower.aborted) signals.add(follower);
      }
      for (const signal of signals) {
        for (const action of signal.#actions) action();
        signal.dispatchEvent(new Event("abort"));
      }
    };
    onAbort = (signal, action) => {
      signal.#actions.add(action);
      return () => signal.#actions.delete(action);
    };
  }

  /** @param {symbol} key */
  constructor(key) {
    if (key !== internal) throw new TypeError("Create an AbortSignal with new AbortController().");
    super();
  }

  /** @param {unknown} reason */
  static abort(reason) {
    const signal = new AbortSignal(internal);
    abort(signal, reason);
    return signal;
  }

  /** @param {number} milliseconds */
  static timeout(milliseconds) {
    if (!(milliseconds >= 0 && milliseconds <= Number.MAX_SAFE_INTEGER)) {
      throw new TypeError("AbortSignal.timeout() needs a finite number of milliseconds from 0.");
    }
    const signal = new AbortSignal(internal);
    // Created here, so that the stack shows the script's line.
    const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError");
    setBackgroundTimeout(() => abort(signal, reason), Math.min(milliseconds, 2 ** 31 - 1));
    return signal;
  }

  /** @param {Iterable<AbortSignal>} sources */
  static any(sources) {
    const signal = new AbortSignal(internal);
    for (const source of sources) {
      if (!(source instanceof AbortSignal)) throw new TypeError("AbortSignal.any() needs signals.");
      if (source.aborted) abort(signal, source.reason);
      else source.#followers.push(signal);
    }
    return signal;
  }

  get aborted() {
    return this.#reason !== undefined;
  }

  get reason() {
    return this.#reason;
  }

  get onabort() {
    return this.#handler;
  }

  set onabort(handler) {
    this.#handler = typeof handler === "function" ? handler : null;
    if (this.#handler) this.addEventListener("abort", this.#callHandler);
    else this.removeEventListener("abort", this.#callHandler);
  }

  throwIfAborted() {
    if (this.aborted) throw this.#reason;
  }
}

/** @type {WeakSet<AbortSignal>} */
export const controlledSignals = new WeakSet();

export class AbortController {
  #signal = new AbortSignal(internal);

  constructor() {
    controlledSignals.add(this.#signal);
  }

  get signal() {
    return this.#signal;
  }

  /** @param {unknown} reason */
  abort(reason) {
    abort(this.#signal, reason);
  }
}

brand(AbortSignal, "aborted");
brand(AbortController, "signal");
