import * as outgoing from 'wasi:http/outgoing-handler@0.2.12';
import * as http from 'wasi:http/types@0.2.12';
import { RefusedError } from './errors.js';
import {
  EMPTY, Reader, decode, dispose, isStream, readOptions, toBytes, toHeaders, toNumber, toText, typeOf,
} from './values.js';

const METHODS = ['get', 'head', 'post', 'put', 'delete', 'connect', 'options', 'trace', 'patch'];
const FETCH = { method: toText, headers: Object, body: (body) => body, timeout: toNumber };

export class Response {
  constructor(body, options) {
    const read = readOptions(options, { status: Number, headers: Object, contentType: toText });
    this.body = body;
    this.status = read.status ?? 200;
    this.headers = read.headers ?? {};
    this.contentType = read.contentType ?? typeOf(body);
    if (!Number.isInteger(this.status) || this.status < 200 || this.status > 599) {
      throw new RangeError(`Expected a status from 200 to 599, not ${this.status}.`);
    }
  }
}

/** Waits for a pollable. WASI requires that a resource is dropped before its parent. */
export function wait(pollable) {
  pollable.block();
  pollable[dispose]();
}

/** Converts an error of WASI. Other errors stay as they are. */
function toError(error, subject) {
  if (!error?.payload?.tag) return error;
  const { tag, val } = error.payload;
  if (/denied|prohibited/i.test(tag)) {
    return new RefusedError('permission_denied', `${subject} is not allowed (${tag}). Check 'http_out' in app.yaml.`);
  }
  const reason = typeof val === 'string' ? val : (val?.toDebugString?.() ?? tag);
  return new RefusedError(/timeout/.test(tag) ? 'timed_out' : 'http_failed', `${subject} failed: ${reason}`);
}

function readHeaders(message) {
  const fields = message.headers();
  const pairs = fields.entries().map(([name, value]) => [name, decodeHeader(value)]);
  fields[dispose]();
  return { headers: toHeaders(pairs), headerList: pairs };
}

function decodeHeader(bytes) {
  try {
    return decode(bytes);
  } catch {
    return atob(bytes.toBase64());
  }
}

function toFields(headers, defaults) {
  const pairs = Symbol.iterator in headers ? [...headers] : Object.entries(headers);
  const given = toHeaders(pairs);
  pairs.push(...Object.entries(defaults).filter(([name, value]) => value && !(name in given)));
  const fields = new http.Fields();
  for (const [name, values] of pairs) {
    try {
      for (const value of [values ?? []].flat()) fields.append(toText(name), toBytes(String(value)));
    } catch (error) {
      throw new TypeError(`The header '${name}' cannot be set: ${error.payload?.tag ?? error}.`);
    }
  }
  return fields;
}

/** The bodies that are being read. The garbage collector could drop their resources in any order. */
export const openBodies = new Set();

function readBody(message, subject) {
  const body = message.consume();
  const stream = body.stream();
  let hasEnded = false;
  const close = () => {
    if (openBodies.delete(reader)) [stream, body, message].forEach((resource) => resource[dispose]());
  };
  const reader = new Reader((count) => {
    if (hasEnded) return EMPTY;
    if (!openBodies.has(reader)) throw new TypeError('The body is closed.');
    try {
      return stream.blockingRead(BigInt(count));
    } catch (error) {
      if (error?.payload?.tag !== 'closed') throw toError(error, subject);
      hasEnded = true;
      close();
      return EMPTY;
    }
  }, close);
  openBodies.add(reader);
  return reader;
}

function writeBody(body, content) {
  const stream = body.write();
  try {
    if (isStream(content)) {
      for (const part of content) {
        writePart(stream, toBytes(part));
        stream.blockingFlush();
      }
    } else {
      writePart(stream, content);
    }
  } finally {
    stream[dispose]();
  }
  http.OutgoingBody.finish(body, undefined);
}

function writePart(stream, bytes) {
  for (let offset = 0; offset < bytes.length; ) {
    const room = Number(stream.checkWrite());
    if (room === 0) wait(stream.subscribe());
    else stream.write(bytes.subarray(offset, (offset += room)));
  }
}

function decodePercents(text) {
  return text.replace(/(%[0-9a-f]{2})+/gi, (run) => {
    try {
      return decodeURIComponent(run);
    } catch {
      return run;
    }
  });
}

function cut(text, separator) {
  const index = text.indexOf(separator);
  return index < 0 ? [text, ''] : [text.slice(0, index), text.slice(index + 1)];
}

export function readRequest(request) {
  const method = request.method();
  const [subpath, queryString] = cut(request.pathWithQuery() ?? '/', '?');
  const query = new Map();
  for (const parameter of queryString.split('&').filter(Boolean)) {
    const [name, value] = cut(parameter.replaceAll('+', ' '), '=').map(decodePercents);
    if (!query.has(name)) query.set(name, value);
  }
  return {
    method: method.val ?? method.tag.toUpperCase(),
    subpath,
    query,
    queryString,
    ...readHeaders(request),
    body: readBody(request, 'Reading the request'),
  };
}

export function sendResponse(destination, result) {
  const { body, status, headers, contentType } = result instanceof Response ? result : new Response(result);
  const content = isStream(body) ? body : toBytes(body);
  const response = new http.OutgoingResponse(toFields(headers, { 'content-type': contentType }));
  response.setStatusCode(status);
  const outgoingBody = response.body();
  http.ResponseOutparam.set(destination, { tag: 'ok', val: response });
  try {
    writeBody(outgoingBody, content);
  } catch (error) {
    throw toError(error, 'Sending the response');
  }
}

function toRequest(method, url, fields) {
  const [, scheme, authority, target] = url;
  const request = new http.OutgoingRequest(fields);
  const tag = method.toLowerCase();
  const path = target.replace(/[^!-~]+/g, encodeURIComponent);
  try {
    request.setMethod(METHODS.includes(tag) ? { tag } : { tag: 'other', val: method });
    request.setScheme({ tag: scheme.toUpperCase() });
    request.setAuthority(authority);
    request.setPathWithQuery(path.startsWith('/') ? path : `/${path}`);
  } catch {
    throw new TypeError(`The method or the URL of the request to ${authority} is not valid.`);
  }
  return request;
}

function toLimits(timeout) {
  if (timeout === undefined) return undefined;
  const limits = new http.RequestOptions();
  limits.setFirstByteTimeout(timeout * 1_000_000n);
  limits.setBetweenBytesTimeout(timeout * 1_000_000n);
  return limits;
}

function exchange(request, content, limits) {
  const body = request.body();
  const future = outgoing.handle(request, limits);
  try {
    try {
      writeBody(body, content);
    } catch (error) {
      // If the stream broke, the response or its error gives the reason.
      body[dispose]();
      if (!/^(closed|last-operation-failed)$/.test(error?.payload?.tag)) throw error;
    }
    wait(future.subscribe());
    const outcome = future.get().val;
    if (outcome.tag === 'err') throw Object.assign(new Error(), { payload: outcome.val });
    return outcome.val;
  } finally {
    future[dispose]();
  }
}

export function fetch(url, options) {
  const { method = 'GET', headers = {}, body, timeout } = readOptions(options, FETCH);
  const parts = /^(https?):\/\/([^/?#@]+)((?:[/?][^#]*)?)(?:#|$)/i.exec(toText(url));
  if (!parts) throw new TypeError('Expected a URL that begins with http:// or https:// and has no user name.');
  const content = isStream(body) ? body : toBytes(body);
  const length = isStream(body) ? undefined : content.length;
  const fields = toFields(headers, { 'content-type': typeOf(body), 'content-length': length });
  const subject = `The request to ${parts[2]}`;
  try {
    const response = exchange(toRequest(method, parts, fields), content, toLimits(timeout));
    const status = response.status();
    const head = { status, ok: status >= 200 && status < 300, ...readHeaders(response) };
    return Object.assign(readBody(response, subject), head);
  } catch (error) {
    throw toError(error, subject);
  }
}
