import { setTimeout as sleep } from 'node:timers/promises';
import { app } from './waverless/index.js';

let readyAt;

await app({
  // Works for 200 ms, and passes the call on.
  work: async (call) => {
    const until = performance.now() + 200;
    if (call.text() === 'waiting') await sleep(200);
    while (performance.now() < until);
    await call.enqueue(process.env.NEXT, call.text());
  },

  // Reports when the process became ready, in Unix milliseconds.
  tick: (call) => call.enqueue(process.env.NEXT, String(readyAt ?? Date.now())),
}).start();
readyAt = Date.now();
