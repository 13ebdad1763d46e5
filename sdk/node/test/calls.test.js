import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { decodeFrame } from '../src/wire/frame.js';
import { Host } from './host.js';

const everything = fileURLToPath(new URL('apps/everything.js', import.meta.url));
const golden = JSON.parse(readFileSync(new URL('../../golden/frames.json', import.meta.url)));
let host;

before(async () => {
  host = await Host.start(everything);
});
after(() => host.stop());

const text = async (...call) => (await host.call(...call)).body.toString();
const json = async (...call) => JSON.parse(await text(...call));

test('A process sends its name and its functions when it connects', () => {
  const { protocol, app, secret, pid, functions, checkpoints, restored } = host.hello;
  assert.deepEqual(
    { protocol, app, secret, pid, checkpoints, restored },
    { protocol: 1, app: 'test', secret: 'once', pid: host.pid, checkpoints: true, restored: false },
  );
  assert.ok(functions.includes('hello'));
});

test('The content type of a response matches its value', async () => {
  const types = [];
  for (const name of ['hello', 'greet', 'page', 'bytes', 'logs']) {
    types.push((await host.call(name, '{"name":"Ada"}')).contentType);
  }
  assert.deepEqual(types, [
    'text/plain; charset=utf-8', 'application/json', 'text/html', 'application/octet-stream', '',
  ]);
  assert.deepEqual(await json('greet', '{"name":"Ada"}'), { greeting: 'good day', name: 'Ada' });
});

test('A payload is passed on unchanged', async () => {
  const payload = Buffer.from([0, 1, 254, 255]);
  const answer = await host.call('echo', payload, { contentType: 'image/x' });
  assert.deepEqual([answer.body, answer.contentType], [payload, 'image/x']);
});

test('A function reads the request, and sets the status and headers', async () => {
  // POST /shop/grün?a=1&b=%20 with the headers Host: localhost and an empty X-Empty.
  const { bytes } = golden.find(({ frame }) => frame.call?.request);
  const { request } = decodeFrame(Buffer.from(bytes, 'hex'), 0, bytes.length / 2).body;
  const result = await host.call('requested', undefined, { trigger: 2, request });
  const headers = { host: 'localhost', 'x-empty': '' };
  const expected = ['POST', '/shop/grün', 'a=1&b=%20', ['1'], headers];
  assert.deepEqual(JSON.parse(result.body), expected);
  assert.equal(result.httpStatus, 404);
  assert.deepEqual(result.headers, [
    { name: 'X-Reason', value: 'sold out' },
    { name: 'Set-Cookie', value: 'a=1' },
    { name: 'Set-Cookie', value: 'b=2' },
  ]);
});

test('Other triggers have no request, and a response can be empty', async () => {
  const { httpStatus, body, contentType } = await host.call('requested');
  assert.deepEqual([httpStatus, body.length, contentType], [204, 0, '']);
});

test('A function can return a response of the Fetch API', async () => {
  const { httpStatus, body, contentType, headers } = await host.call('fetched');
  assert.deepEqual([httpStatus, String(body), contentType], [201, '{"name":"Ada"}', 'application/json']);
  assert.ok(headers.some(({ name, value }) => name === 'location' && value === '/ada'));
});

test('A call contains the name and time of its timer', async () => {
  const timer = { name: 'report', scheduledMs: 1767225600000n, missed: 3 };
  const expected = { name: 'report', scheduled: '2026-01-01T00:00:00.000Z', missed: 3 };
  assert.deepEqual(await json('due', undefined, { trigger: 8, timer }), expected);
});

test('A call contains its trigger', async () => {
  const fields = {
    trigger: 4,
    key: Buffer.from('order_7'),
    revision: 2n ** 60n,
    value: Buffer.from('new'),
    eventId: 'e1',
    attempt: 3,
    timeoutMs: 5000,
    traceparent: '00-1-2-01',
    tracestate: 'acme=1',
    invocation: 12n,
  };
  assert.deepEqual(await json('about', undefined, fields), {
    function: 'about',
    trigger: 'key_set',
    key: 'order_7',
    revision: String(2n ** 60n),
    value: 'new',
    eventId: 'e1',
    attempt: 3,
    seconds: 5,
    traceparent: '00-1-2-01',
    tracestate: 'acme=1',
    invocation: '12',
    hasPayload: false,
  });
  assert.equal((await json('about', '')).hasPayload, true);
});

test('Keys are read as they were written', async () => {
  assert.deepEqual((await host.call('bytes')).body, Buffer.from([0, 255, 128]));
  assert.equal(await text('missing'), 'true');
});

test('A batch takes effect once, and reports the failed condition', async () => {
  const [first, second] = await json('move');
  assert.equal(first.committed, true);
  assert.deepEqual([second.committed, second.failedCondition], [false, 0]);
  assert.equal(host.store.get('to').value.toString(), 'three');
  assert.equal(host.store.has('from'), false);
  const [message] = host.messages;
  assert.deepEqual(
    [message.function, message.payload.toString(), message.delayMs, message.priority],
    ['mail', '{"coins":3}', 10n, -1],
  );
});

test('A scan continues over several pages up to its limit', async () => {
  const expected = ['list_alist_a', 'list_blist_b', 'list_clist_c', 'list_a'];
  assert.deepEqual(await json('list'), expected);
});

test('A lock has a token and is released once', async () => {
  assert.equal(await text('guard'), '7');
});

test('A function calls another one, and gets the reason if the call fails', async () => {
  assert.deepEqual(await json('relay'), [
    'through',
    'text/x-echo',
    { error: 'InvocationError', status: 'not_found', message: "There is no 'nobody'." },
  ]);
});

test('A function that fails ends its own call', async () => {
  const running = host.begin('waits');
  const { status, error } = await host.call('fails');
  assert.deepEqual([status, error], [1, 'Error: out of ink']);
  assert.match(host.logs.at(-1).message, /out of ink\n.*everything\.js/s);
  assert.match((await host.call('throwsAnything')).error, /null prototype/);
  assert.match((await host.call('throwsUnspeakable')).error, /cannot be read/);
  await host.call('forgets');
  assert.equal(await text('hello', 'still'), 'hello still');
  host.send(running.id, 'cancel', {});
  await running.result;
});

test('An invalid response is an error with the reason', async () => {
  assert.deepEqual((await host.call('greet', '{')).status, 2);
  assert.deepEqual((await host.call('nobody')).status, 5);
  const large = await host.call('tooLarge');
  assert.deepEqual([large.status, /maximum is 1048576/.test(large.error)], [8, true]);
  assert.match((await host.call('noJson')).error, /BigInt/);
  assert.match((await json('wrongUse')).message, /lifetime is 0/);
});

test('A cancelled call is notified, and has no further effects', async () => {
  const { id, result } = host.begin('waits');
  host.send(id, 'cancel', {});
  await result;
  assert.equal(host.logs.at(-1).message, 'true cancelled');
  assert.equal(host.store.has('late'), false);
});

test('A log entry contains the id of its call', async () => {
  const { id, result } = host.begin('logs');
  await result;
  const { call, severity, message } = host.logs.at(-1);
  assert.deepEqual([call, severity, message], [BigInt(id), 3, 'a line']);
});

test('Log entries are dropped if the node reads too slowly', async () => {
  const before = host.logs.length;
  await host.call('floods');
  const logged = host.logs.slice(before);
  assert.ok(logged.length >= 64 && logged.length < 100, `${logged.length} entries came`);
  assert.ok(logged.every(({ message }) => message.length === 16_384));
});

test('Large frames do not cause a log entry to be dropped', async () => {
  await host.call('floods');
  await host.call('logsBehindWrites');
  assert.equal(host.logs.at(-1).message.slice(0, 10), 'behind');
});

test('Requests above the limit of the node wait', async () => {
  assert.equal(await text('many'), '200');
  assert.ok(host.waitingMost <= host.requestsMax, `${host.waitingMost} waited at once`);
});

test('Responses that are ready at the same time are sent together', async () => {
  host.countArrivals();
  await host.callTogether('hello', 50);
  assert.equal(host.countArrivals(), 1);
});

test('A ping is answered while functions run', async () => {
  const { id, result } = host.begin('waits');
  assert.equal((await host.ask(9999, 'ping', {})).kind, 'pong');
  host.send(id, 'cancel', {});
  await result;
});

test('A call waits for the reads and writes that its function has not awaited', async () => {
  assert.equal(await text('unawaited'), 'returned');
  assert.ok(['a', 'b', 'c'].every((name) => host.store.has(`unawaited_${name}`)));
});

test('A refusal that the function has not awaited fails the call', async () => {
  assert.equal((await host.call('unawaitedRefusal')).status, 7);
});

test('A refusal that the function handles later does not fail the call', async () => {
  assert.equal(await text('lateCatch'), 'caught');
});
