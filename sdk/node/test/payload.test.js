import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Batch } from '../src/batch.js';
import { Payload } from '../src/payload.js';
import { Response } from '../src/response.js';

test('Values whose JSON would be empty are refused', () => {
  assert.throws(() => new Payload(Promise.resolve(1)), /Await it/);
  assert.throws(() => new Payload({ tags: new Set(['a']) }), /The Set in 'tags'/);
  assert.throws(() => new Payload([new Map([['a', 1]])]), /The Map/);
  assert.equal(new Payload({ a: {}, b: new Map() }).text(), '{"a":{},"b":{}}');
});

test('An ArrayBuffer is bytes', () => {
  const { bytes, contentType } = new Payload(new Uint8Array([1, 2]).buffer);
  assert.deepEqual([[...bytes], contentType], [[1, 2], 'application/octet-stream']);
});

test('Text is decoded with its charset', () => {
  const bytes = Buffer.from('grüß', 'latin1');
  assert.equal(new Payload(bytes, 'text/plain; charset=ISO-8859-1').text(), 'grüß');
  assert.equal(new Payload('grüß', 'text/plain; charset=unknown').text(), 'grüß');
});

test('A header sets the content type of a response', () => {
  const headers = { 'Content-type': 'text/html' };
  assert.equal(new Response('<p>', { headers }).contentType, 'text/html');
  assert.equal(new Response('a,b', { headers, contentType: 'text/csv' }).contentType, 'text/csv');
  const absent = new Response(1, { headers: { 'content-type': null } });
  assert.equal(absent.contentType, 'application/json');
});

test('A misspelled option is logged once', (context) => {
  const { mock } = context.mock.method(console, 'error', () => {});
  new Batch().set('a', 1, { ttl: 5 }).set('b', 1, { ttl: 5 });
  const lines = mock.calls.map((call) => call.arguments[0]);
  assert.deepEqual(lines, ["set ignores the option 'ttl'; expected lifetime."]);
});
