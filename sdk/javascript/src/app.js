import * as clock from 'wasi:clocks/monotonic-clock@0.2.12';
import * as settings from 'wasi:config/store@0.2.0-draft';
import * as logging from 'wasi:logging/logging@0.1.0-draft';
import { PayloadError, describe, toFailure } from './errors.js';
import { beginRunning } from './globals.js';
import { Response, fetch, openBodies, readRequest, sendResponse, wait } from './http.js';
import { Platform, platform, toEvent } from './platform.js';
import { EMPTY, Payload, oneOf, toBytes, toNumber } from './values.js';

const LEVELS = {
  trace: 'trace', debug: 'debug', information: 'info', warning: 'warn', error: 'error', critical: 'critical',
};
const toSeverity = oneOf(...Object.keys(LEVELS));

class Call extends Platform {
  #payload;
  #event;

  constructor(request, payload, event) {
    super();
    this.request = request;
    this.#payload = payload;
    this.#event = event;
  }

  get payload() {
    if (this.#payload) return this.#payload;
    const { method, queryString, body, headers } = this.request;
    const hasBody = method !== 'GET' && method !== 'HEAD';
    return (this.#payload = new Payload(hasBody ? body : queryString, headers['content-type']));
  }

  get trigger() { return this.#event?.trigger ?? super.trigger; }
  get attempt() { return this.#event?.attempt ?? super.attempt; }
  get eventId() { return this.#event?.eventId ?? ''; }
  get key() { return this.#event?.key ?? ''; }
  get keyBytes() { return this.#event?.keyBytes ?? EMPTY; }
  get revision() { return this.#event?.revision ?? 0n; }
  get value() { return this.#event?.value ?? null; }
  get timer() { return this.#event?.timer ?? null; }
  get config() { return Object.setPrototypeOf(Object.fromEntries(settings.getAll()), null); }

  text() {
    return this.#parse('UTF-8', (payload) => payload.text());
  }

  json() {
    return this.#parse('JSON', (payload) => payload.json());
  }

  fetch(url, options) {
    return fetch(url, options);
  }

  log(message, severity = 'information') {
    logging.log(LEVELS[toSeverity(severity)], '', describe(message));
  }

  sleep(time) {
    wait(clock.subscribeDuration(toNumber(time) * 1_000_000n));
  }

  #parse(format, parse) {
    const payload = this.payload;
    try {
      return parse(payload);
    } catch (cause) {
      if (!(cause instanceof SyntaxError || cause instanceof TypeError)) throw cause;
      throw new PayloadError(`The payload is not ${format}: ${cause.message}`, { cause });
    }
  }
}

/** Returns the result for a trigger other than HTTP, which has a body only. */
function toBody(result) {
  if (!(result instanceof Response)) return toBytes(result);
  if (result.status < 300) return toBytes(result.body);
  const isFinal = result.status >= 400 && result.status < 500 && result.status !== 429;
  const message = `The function returned the status ${result.status}, which only an HTTP client can receive.`;
  throw isFinal ? new PayloadError(message) : new Error(message);
}

export function app(functions) {
  for (const [name, handler] of Object.entries(functions)) {
    if (typeof handler !== 'function' || handler.constructor.name.startsWith('Async')) {
      throw new TypeError(`'${name}' must be a function without async. All operations are synchronous.`);
    }
  }

  function run(name, call, finish) {
    beginRunning();
    try {
      if (Object.hasOwn(functions, name)) return finish(functions[name](call));
      throw new Error(`app.yaml declares '${name}', but app() got only: ${Object.keys(functions).join(', ')}.`);
    } finally {
      openBodies.forEach((body) => body.close());
    }
  }

  return {
    handler: {
      handle(name, input, event) {
        try {
          return run(name, new Call(null, new Payload(input), event && toEvent(event)), toBody);
        } catch (error) {
          throw Object.assign(new Error(), { payload: toFailure(error) });
        }
      },
    },
    incomingHandler: {
      handle(request, destination) {
        try {
          run(platform.function, new Call(readRequest(request)), (result) => sendResponse(destination, result));
        } catch (error) {
          platform.fail(error);
        }
      },
    },
  };
}
