import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Batch } from '../src/batch.js';

test('a message carries its debounce', () => {
  const send = (debounce) => new Batch((all) => all[0]).enqueue('f', '', { debounce }).commit();
  assert.deepEqual(send({ key: 'k', quiet: 2, longest: 30 }).enqueue.debounce, {
    key: 'k',
    quietMs: 2,
    longestMs: 30,
  });
  assert.throws(() => send({ key: 'k', quiet: 2 }), /debounce.longest is 0/);
});
