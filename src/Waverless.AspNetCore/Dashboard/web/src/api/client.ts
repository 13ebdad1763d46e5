import { batch, signal } from '@preact/signals';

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
  const answer = await fetch(address(path, call.query), {
    method: call.method ?? 'GET',
    headers,
    body: call.body,
    signal: call.signal,
    cache: 'no-store',
    credentials: 'same-origin',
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
  throw new ApiError(problem);
}

async function readProblem(answer: Response): Promise<Problem> {
  try {
    return { ...(await answer.json()), status: answer.status } as Problem;
  } catch {
    return { status: answer.status, code: 'unreadable', title: answer.statusText };
  }
}

export async function get<T>(path: string, query?: Query, signal?: AbortSignal): Promise<T> {
  return (await (await send(path, { query, signal })).json()) as T;
}

export async function post<T>(
  path: string,
  query?: Query,
  body?: BodyInit,
  type?: string,
): Promise<T> {
  return (await (await send(path, { method: 'POST', query, body, type })).json()) as T;
}

/** Encodes a text as one segment of a path. */
export const part = (text: string): string => encodeURIComponent(text);
