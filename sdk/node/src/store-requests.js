import { setImmediate } from 'node:timers/promises';

const unhandled = new WeakSet();
const errors = new WeakMap();

/** Records the error of a rejected promise that no code has handled. */
export function noteUnhandled(error, promise) {
  if (!(error instanceof Error)) return;
  unhandled.add(error);
  errors.set(promise, error);
}

/** Records that code has handled such a promise after all. */
export function noteHandled(promise) {
  unhandled.delete(errors.get(promise));
}

/** The reads and writes of one call. Keeps a forgotten `await` from committing half of them. */
export class StoreRequests {
  #pending = new Set();
  #errors = [];

  /** @param {Promise<object>} answer */
  add(answer) {
    const settled = answer.then(
      () => this.#pending.delete(settled),
      (error) => {
        this.#pending.delete(settled);
        this.#errors.push(error);
      },
    );
    this.#pending.add(settled);
  }

  /** Waits for all requests and their successors. Throws an error that the function has missed. */
  async finish() {
    if (this.#pending.size === 0 && this.#errors.length === 0) return;
    do {
      await Promise.all(this.#pending);
      // Continuations send their requests, and Node.js reports unhandled rejections.
      await setImmediate();
    } while (this.#pending.size > 0);
    const missed = this.#errors.find((error) => unhandled.has(error));
    if (missed !== undefined) throw missed;
  }
}
