// Functions for SdkContract, which match those in tests/Waverless.FunctionProcess.
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { app, PayloadError, Response, RetryLaterError } from './waverless/index.js';

/** Returns the first word and the rest. */
const split = (text) => {
  const [first] = text.split(' ', 1);
  return [first, text.slice(first.length + 1)];
};

app({
  echo: (call) => call.payload,
  words: (call) => call.text().match(/\S+/g).map((word) => [word, 1]),
  add: (call) =>
    Object.entries(call.json()).map(([word, counts]) => [word, counts.reduce((a, b) => a + b)]),
  output: (call) => {
    try {
      call.appendOutput('\ud83d');
    } catch {
      call.appendOutput('refused \u{1f600}');
    }
    for (let number = 0; number < 3000; number++) call.appendOutput(`ä${number}`);
  },
  retry_later: (call) => {
    throw new RetryLaterError(call.json());
  },
  request: ({ request }) => {
    if (request === null) return 'none';
    const { method, path, query, headers } = request;
    return new Response(`${method} ${path} ${query.get('q')} ${headers['x-tenant']}`, {
      status: 404,
      headers: { 'X-Reason': 'sold out' },
    });
  },
  get: async (call) => (await call.get(call.text()))?.text() ?? 'none',
  set: (call) => call.set(...split(call.text())),
  scan: async (call) => {
    const found = [];
    for await (const entry of call.scan(call.text())) found.push(`${entry.key}=${entry.text()}`);
    return found.join(',');
  },
  condition: async (call) => {
    const key = call.text();
    const batch = call.batch().requireAbsent(`${key}-never`).requireAbsent(key).set(key, 'first');
    const result = await batch.commit();
    return result.committed ? 'committed' : `condition ${result.failedCondition} failed`;
  },
  call: (call) => call.invoke(...split(call.text())),
  lock: async (call) => {
    await call.lock(call.text());
    const number = Number((await call.get(call.text()))?.text() ?? 0) + 1;
    await call.set(call.text(), String(number));
    return String(number);
  },
  enqueue: (call) => call.enqueue(...split(call.text())),
  on_set: (call) => call.set(`seen_${call.key}`, `${call.attempt}`),
  fail: (call) => {
    throw new Error(call.text());
  },
  bad_payload: (call) => {
    throw new PayloadError(call.text());
  },
  spin: async (call) => {
    await once(call.signal, 'abort');
    console.log('spin was cancelled');
  },
  busy: async (call) => {
    // Uses a separate thread, because JavaScript code would block the thread that reads from the
    // node.
    const worker = new Worker('for (;;);', { eval: true });
    call.log('busy');
    await once(call.signal, 'abort');
    await worker.terminate();
  },
}).start();
