// Greets the caller and stores the latest name in a key. app.yaml defines the triggers.
import { app } from './waverless/index.js';

export const { handler, incomingHandler } = app({
  hello(call) {
    const name = call.text() || 'world';
    call.set('greeting_last', name);
    return `hello ${name}`;
  },
});
