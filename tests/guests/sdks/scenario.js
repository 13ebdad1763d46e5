import { InvocationError, PayloadError, RefusedError, Response, RetryLaterError, app } from './waverless/index.js';

const YEAR_2100 = new Date(4102444800000);
const HOUR = 3600000;

/** @type {(isTrue: unknown) => asserts isTrue} */
function assert(isTrue) {
  if (!isTrue) throw new Error('Assertion failed.');
}

/** @type {(Type: Function, operation: () => unknown) => any} */
function thrown(Type, operation) {
  try {
    operation();
  } catch (error) {
    if (error instanceof Type) return error;
    throw error;
  }
  assert(false);
}

/** @param {Iterable<{key: string}>} entries */
const keys = (entries) => Array.from(entries, (entry) => entry.key).join('');

export const { handler, incomingHandler } = app({
  save(call) {
    call.set('k/big', call.text()).set('k/empty', '');
    call.set('k/ü', { a: [1] }, { lifetime: HOUR }).set('k/at', '🌍', { expiresAt: YEAR_2100 });
    call.set('k/gone', 'x').delete('k/gone');
    const parts = ['head', call.payload].values();
    call.setBlob('blob', parts, { contentType: 'text/x-test', fileName: 'ü.txt', lifetime: HOUR });
    // @ts-expect-error
    thrown(TypeError, () => call.set('k/gone', 'x', { ttl: 1 }));
    thrown(RangeError, () => call.set('k/gone', 'x', { lifetime: -1 }));
    thrown(TypeError, () => call.set('k/gone', Promise.resolve()));
    thrown(PayloadError, () => call.json());
    const error = thrown(RefusedError, () => call.set('undeclared', 'x'));
    assert(error.status === 'permission_denied');
    return error.message;
  },

  verify(call) {
    const big = call.get('k/big');
    assert(big?.text() === call.text() && big.expiresAt === null);
    assert(call.get('k/empty')?.text() === '' && call.get('k/gone') === null);
    assert(Number(call.get('k/ü')?.expiresAt) > Date.now() && call.get('k/ü')?.json().a[0] === 1);
    const [empty, gone, at] = call.getMany(['k/empty', 'k/gone', 'k/at']);
    assert(empty?.text() === '' && gone === null && Number(at?.expiresAt) === Number(YEAR_2100));
    assert(keys(call.scan('k/', { pageSize: 1 })) === 'k/atk/bigk/emptyk/ü');
    assert(keys(call.scan('k/at', { to: 'k/empty', reverse: true, limit: 1 })) === 'k/big');
    assert([...call.scan('k/big', { keysOnly: true })][0].value.length === 0);

    const failing = call.batch().requirePresent('k/big').requireAbsent('k/empty');
    assert(!failing.set('seen/discarded', 'batch').commit().committed);
    assert(call.batch().requireRevision('k/big', big.revision).set('seen/batch', 1).commit().committed);
    const lock = call.lock('k/lock');
    assert(lock.token > 0n);
    lock.release();
    call.lock('k/shared', { shared: true });

    const blob = call.openBlob('blob');
    assert(call.openBlob('k/gone') === null && blob?.length === big.value.length + 4);
    assert(blob.contentType === 'text/x-test' && blob.fileName === 'ü.txt' && blob.revision === big.revision);
    blob.seek(4);
    return blob;
  },

  dispatch(call) {
    call.enqueue('receive', 'retry');
    call.enqueue('receive', 'once', { idempotencyKey: 'once', orderingKey: 'order' });
    call.enqueue('receive', 'merged', { debounce: { key: 'd', quiet: 1, longest: HOUR } });
    call.enqueue('receive', 'discarded', { delay: HOUR });
    assert(call.enqueueJob('job', '', { priority: 'low', fairnessKey: 'ada', then: 'receive' }));
    call.setTimer('soon', 'tick', '🌍', { after: 1 });
    call.setTimer('far', 'tick', '', { at: YEAR_2100 });
    call.setTimer('leap', 'tick', '', { cron: '0 3 29 2 *', zone: 'UTC', misfire: 'skip' });
    call.setTimer('hourly', 'tick', '', { every: HOUR, overlap: true });
    call.startWorkflow('peer/approve', 40, { id: 'named', restart: true });
    return call.startWorkflow('peer/approve', 0);
  },

  decide(call) {
    call.deleteTimer('hourly');
    call.signalWorkflow('peer/approve', 'named', 'add', 2);
    call.cancelWorkflow('peer/approve', call.text());
  },

  receive(call) {
    assert(call.trigger === 'message' && call.peekEvents().some((event) => event.eventId === call.eventId));
    call.set(`seen/${call.text()}`, call.attempt);
    if (call.text() === 'retry' && call.attempt === 1) throw new Error('not yet');
  },

  job(call) {
    assert(call.priority === 'low' && call.request === null);
    call.reportProgress(0.5, 'half');
    call.appendOutput('row 🌍');
    return call.fairnessKey;
  },

  tick(call) {
    assert(call.trigger === 'timer' && call.timer && Number(call.timer.scheduled) > 0);
    call.set(`seen/${call.timer.name}`, call.payload);
  },

  changed(call) {
    assert(call.trigger === 'key_set' && call.revision > 0n);
    call.set(`seen/${call.key}`, call.value);
  },

  calls(call) {
    assert(thrown(InvocationError, () => call.invoke('peer/missing')).status === 'not_found');
    assert(thrown(InvocationError, () => call.invoke('reject')).status === 'bad_payload');
    assert(thrown(InvocationError, () => call.invoke('later')).retryAfter === 7000);
    assert(call.invoke('peer/echo', 'x', { idempotencyKey: 'once' }).status === 200);
    return call.invoke('peer/echo', call.payload);
  },

  outbound(call) {
    const { url, unlisted } = call.config;
    assert(thrown(RefusedError, () => call.fetch(unlisted)).status === 'permission_denied');
    assert(call.fetch(url, { method: 'PUT', body: ['ü'] }).json()[0] === 'ü');
    assert(!call.fetch(`${url}/ü ?`).ok);
    const body = call.request?.body;
    const reply = call.fetch(url, { method: 'PUT', headers: { 'X-In': 'tea' }, body, timeout: HOUR });
    assert(reply.status === 202 && reply.headers['x-out'] === 'tea');
    return reply;
  },

  web(call) {
    const { request, config } = call;
    assert(call.app === 'guest' && call.function === 'web' && call.trigger === 'http' && call.user === null);
    assert(request?.method === 'PUT' && request.subpath === '/items/a%20b' && request.query.get('q') === 'ü');
    assert(config.empty === '' && config.missing === undefined && call.secret('token') === 'geheim-ü');
    assert(!('token' in config));
    const before = performance.now();
    call.sleep(2);
    assert(performance.now() > before && call.deadline > new Date());
    call.log(crypto.randomUUID(), 'debug');
    console.log('logged', '🌍');
    const headers = { 'X-Out': request.headers['x-in'], 'X-Random': Math.random() };
    return new Response(call.payload, { status: 201, headers });
  },

  reject() {
    throw new PayloadError('no such product');
  },

  later() {
    throw new RetryLaterError(7);
  },

  boom(call) {
    call.set('seen/discarded', 'panic');
    throw new Error('the order has no customer');
  },
});
