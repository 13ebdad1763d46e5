import { get, part, send } from '../api/client';
import type {
  Deployment,
  ScriptCheck,
  ScriptDraft,
  ScriptFile,
  ScriptSource,
  ScriptTrial,
  ScriptTrialRequest,
} from '../api/types';

export const pathOf = (app: string): string => `scripts/${part(app)}`;

async function sendJson<T>(method: 'POST' | 'PUT', path: string, body: unknown): Promise<T> {
  const response = await send(path, {
    method,
    body: JSON.stringify(body),
    type: 'application/json',
  });
  return (await response.json()) as T;
}

export const read = (app: string, version?: string) => get<ScriptSource>(pathOf(app), { version });

export const check = (app: string, files: ScriptFile[]) =>
  sendJson<ScriptCheck>('POST', `${pathOf(app)}/check`, { files });

export const run = (app: string, request: ScriptTrialRequest) =>
  sendJson<ScriptTrial>('POST', `${pathOf(app)}/try`, request);

export const deploy = (app: string, draft: ScriptDraft) =>
  sendJson<Deployment>('PUT', pathOf(app), draft);
