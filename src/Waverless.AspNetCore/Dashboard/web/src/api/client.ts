import { batch, signal } from '@preact/signals';
import { parseJson } from './json';
import { noteGaps } from './silence';

/** URL of the API, relative to the path at which the host serves this page. */
const root = new URL('api/v1/', document.baseURI);
const keyName = 'waverless-key';

/** Problem details in an error response of the node (RFC 9457). */
export interface Problem {
  status: number;
  code: string;
  title?: string;
  detail?: string;
  app?: string;
  reasons?: string[];
  deployed?: string[];
  traceId?: string;
}

export class ApiError extends Error {
  constructor(readonly problem: Problem) {
    super(problem.detail ?? problem.title ?? `The node returned status ${problem.status}.`);
  }
}

/** A change whose response was lost can have happened. */
const unknownOutcome = (status: number): ApiError =>
  new ApiError({
    status,
    code: 'no_answer',
    title: 'The outcome is unknown',
    detail:
      'The node has not answered. Check whether the action has happened before you repeat it.',
  });

/** The reason why requests without an API key are rejected. Null if they are accepted. */
export const locked = signal<Problem | null>(null);

export type Query = Record<string, string | string[] | number | boolean | undefined | null>;

export interface Call {
  method?: 'GET' | 'POST' | 'PUT' | 'DELETE';
  query?: Query;
  body?: BodyInit;
  type?: string;
  signal?: AbortSignal;
}

/** Stores an API key for this tab until the tab is closed. The key is never part of a URL. */
export function signIn(key: string): void {
  sessionStorage.setItem(keyName, key);
  locked.value = null;
}

export const forgetKey = (): void => sessionStorage.removeItem(keyName);

export function signOut(): void {
  forgetKey();
  location.reload();
}

export const hasKey = (): boolean => sessionStorage.getItem(keyName) !== null;

function address(path: string, query: Query = {}): URL {
  const url = new URL(path, root);
  for (const [name, value] of Object.entries(query)) {
    if (Array.isArray(value)) {
      value.forEach((one) => url.searchParams.append(name, one));
    } else if (value !== undefined && value !== null && value !== '') {
      url.searchParams.set(name, String(value));
    }
  }
  return url;
}

export async function send(path: string, call: Call = {}): Promise<Response> {
  const headers = new Headers();
  const key = sessionStorage.getItem(keyName);
  if (key !== null) {
    headers.set('Authorization', `Bearer ${key}`);
  }
  if (call.type) {
    headers.set('Content-Type', call.type);
  }
  const isChange = (call.method ?? 'GET') !== 'GET';
  const answer = await fetch(address(path, call.query), {
    method: call.method ?? 'GET',
    headers,
    body: call.body,
    signal: call.signal,
    cache: 'no-store',
    credentials: 'same-origin',
  }).catch((failure: unknown) => {
    throw isChange && failure instanceof TypeError ? unknownOutcome(0) : failure;
  });
  if (answer.ok) {
    return answer;
  }
  const problem = await readProblem(answer);
  // A cancelled request has no problem details, and a late response says nothing about another key.
  call.signal?.throwIfAborted();
  if (answer.status === 401 && key === sessionStorage.getItem(keyName)) {
    batch(() => {
      locked.value = problem;
      if (problem.code === 'api_key_wrong') {
        forgetKey();
      }
    });
  }
  // A proxy reports a lost response with a status of its own.
  const isLost = isChange && problem.code === 'unreadable' && answer.status >= 500;
  throw isLost ? unknownOutcome(answer.status) : new ApiError(problem);
}

async function readProblem(answer: Response): Promise<Problem> {
  try {
    return { ...(await answer.json()), status: answer.status } as Problem;
  } catch {
    return { status: answer.status, code: 'unreadable', title: answer.statusText };
  }
}

/** Reads data. If the response lacks the data of a node, the page says so. */
export async function get<T>(path: string, query?: Query, signal?: AbortSignal): Promise<T> {
  const response = parseJson<T>(await (await send(path, { query, signal })).text());
  noteGaps(`${path}?${String(query?.['after'] ?? '')}`, response);
  return response;
}

/** Saves a response as a file. A link could not send the API key. A cut response saves nothing. */
export async function download(path: string, query: Query, file: string): Promise<void> {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(await (await send(path, { query })).blob());
  link.download = file;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

async function change<T>(path: string, call: Call): Promise<T> {
  const answer = await send(path, call);
  const text = await answer.text().catch(() => Promise.reject(unknownOutcome(0)));
  return parseJson<T>(text);
}

export const remove = <T>(path: string, query?: Query): Promise<T> =>
  change<T>(path, { method: 'DELETE', query });

export async function post<T>(
  path: string,
  query?: Query,
  body?: BodyInit,
  type?: string,
): Promise<T> {
  return change<T>(path, { method: 'POST', query, body, type });
}

/** Encodes a text as one segment of a path. */
export const part = (text: string): string => encodeURIComponent(text);
