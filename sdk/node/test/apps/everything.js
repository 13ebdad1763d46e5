// Functions for the tests in test/*.test.js. Each uses one feature.
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { app, Payload, RefusedError, Response as Reply } from 'waverless';

const attempted = async (action) => {
  try {
    return await action();
  } catch (error) {
    return { error: error.name, status: error.status, message: error.message };
  }
};

const functions = {
  echo: (call) => call.payload ?? undefined,
  hello: async (call) => `hello ${call.text()}`,
  greet: async (call) => ({ greeting: call.config.greeting, name: call.json().name }),
  page: () => new Payload('<p>hello</p>', 'text/html'),
  about: (call) => ({
    function: call.function,
    trigger: call.trigger,
    key: call.key,
    revision: String(call.revision),
    value: call.value?.toString(),
    eventId: call.eventId,
    attempt: call.attempt,
    seconds: Math.round((call.deadline - Date.now()) / 1000),
    traceparent: call.traceparent,
    tracestate: call.tracestate,
    invocation: String(call.invocation),
    hasPayload: call.payload !== null,
  }),
  requested: ({ request }) => {
    if (request === null) return new Reply(undefined, { status: 204 });
    const { method, path, queryString, query, headers } = request;
    return new Reply([method, path, queryString, query.getAll('a'), headers], {
      status: 404,
      headers: { 'X-Reason': 'sold out', 'Set-Cookie': ['a=1', 'b=2'] },
    });
  },
  fetched: () => Response.json({ name: 'Ada' }, { status: 201, headers: { Location: '/ada' } }),
  due: ({ timer }) => timer,
  bytes: async (call) => {
    await call.set('binary', new Uint8Array([0, 255, 128]));
    return (await call.get(Buffer.from('binary'))).value;
  },
  missing: async (call) => (await call.get('nothing')) === null,
  move: async (call) => {
    await call.set('from', { coins: 3 }, { lifetime: 1500 });
    const { revision } = await call.get('from');
    const move = () =>
      call.batch()
        .requireRevision('from', revision)
        .requireAbsent('to')
        .set('to', 'three')
        .delete('from', { revision })
        .enqueue('mail', { coins: 3 }, { delay: 10, priority: 'low', orderingKey: 'coins' })
        .commit();
    const outcomes = [await move(), await move()];
    return outcomes.map((outcome) => ({ ...outcome, revision: String(outcome.revision) }));
  },
  list: async (call) => {
    for (const name of ['list_a', 'list_b', 'list_c', 'other']) await call.set(name, name);
    const found = [];
    for await (const entry of call.scan('list_')) found.push(entry.key + entry.text());
    for await (const entry of call.scan('list_', { limit: 1 })) found.push(entry.key);
    return found;
  },
  guard: async (call) => {
    const lock = await call.lock('door');
    await lock.release();
    await lock.release();
    return String(lock.token);
  },
  giveUp: async (call) => {
    const result = await attempted(() => call.lock('door', { signal: AbortSignal.timeout(5) }));
    await call.get('nothing');
    return result.error;
  },
  relay: async (call) => {
    const answer = await call.invoke('echo', 'through');
    return [answer.text(), answer.contentType, await attempted(() => call.invoke('nobody'))];
  },
  refused: (call) => attempted(() => call.get('forbidden')),
  refusedUnhandled: (call) => call.get('forbidden'),
  wrongUse: (call) => attempted(() => call.set('key', 'value', { lifetime: 0 })),
  fails: () => {
    throw new Error('out of ink');
  },
  throwsAnything: () => {
    throw Object.create(null);
  },
  throwsUnspeakable: () => {
    throw Object.assign(new Error(), { message: Object.create(null) });
  },
  forgets: async () => void Promise.reject(new Error('left behind')),
  unawaited: (call) => {
    ['a', 'b', 'c'].forEach(async (name) => {
      await call.get(name);
      await call.set(`unawaited_${name}`, name);
    });
    return 'returned';
  },
  unawaitedRefusal: async (call) => {
    call.get('forbidden');
    await call.set('after', 'refusal');
  },
  lateCatch: async (call) => {
    const refused = call.get('forbidden');
    await call.get('first');
    await call.get('second');
    return refused.catch(() => 'caught');
  },
  tooLarge: () => Buffer.alloc(2 << 20),
  noJson: () => 10n,
  logs: (call) => call.log('a line', 'warning'),
  floods: (call) => {
    for (let i = 0; i < 1000; i++) call.log('x'.repeat(20_000));
  },
  logsBehindWrites: async (call) => {
    const writes = ['a', 'b', 'c'].map((key) => call.set(key, Buffer.alloc(900_000)));
    call.log('behind');
    await Promise.all(writes);
  },
  waits: async (call) => {
    await once(call.signal, 'abort');
    const late = await attempted(() => call.set('late', 'write'));
    call.log(`${call.signal.reason instanceof RefusedError} ${late.status}`);
  },
  many: async (call) => {
    const reads = Array.from({ length: 200 }, (_, i) => call.get(`key_${i}`));
    return (await Promise.all(reads)).length;
  },
  random: () => [Math.random(), randomUUID(), randomBytes(8).toString('hex')],
};

app(functions, { checkpoints: true })
  .beforeCheckpoint(() => console.error('closing'))
  .afterRestore(() => console.error('going on'))
  .start();
