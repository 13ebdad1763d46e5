import { computed, signal } from '@preact/signals';
import { get } from './client';
import type { Session } from './types';

export const session = signal<Session | null>(null);

/** Whether the node runs a different version than the one that this page belongs to. */
export const isOutdated = signal(false);

export type Role = Session['role'];

const ranks: Record<Role, number> = { view: 0, operate: 1, deploy: 2 };

/** Returns whether the caller has a role or a higher one. */
export const can = (role: Role): boolean =>
  session.value !== null && ranks[session.value.role] >= ranks[role];

export const clustered = computed(() => session.value?.clustered === true);

export async function readSession(): Promise<void> {
  const before = session.value;
  const read = await get<Session>('session');
  isOutdated.value ||= before !== null && before.version !== read.version;
  session.value = read;
}
