import { useRef } from 'preact/hooks';
import { get } from '../api/client';
import type { Invocation, InvocationList } from '../api/types';
import { useLoad, type Loaded } from '../load';

/**
 * Maximum delay with which a node reports an ended invocation. Consecutive queries overlap by this
 * time.
 */
const lateMs = 10_000;

export const endOf = (entry: Invocation): number =>
  new Date(entry.started).getTime() + (entry.durationMs ?? 0);

export const keyOf = (entry: Invocation): string => `${entry.node ?? 0}-${entry.id}`;

/** Loads the latest invocations. Later requests load only the invocations that have ended since. */
export function useNewest(
  app: string,
  limit: number,
  beats: number,
  tenant?: string,
): Loaded<Invocation[]> {
  const held = useRef<{ app: string; entries: Invocation[] }>({ app, entries: [] });
  return useLoad(
    async (signal) => {
      const old = held.current.app === app ? held.current.entries : [];
      const last = old.reduce((latest, entry) => Math.max(latest, endOf(entry)), 0);
      const since = last > 0 ? new Date(last - lateMs).toISOString() : undefined;
      const { invocations } = await get<InvocationList>(
        'invocations',
        { app, limit, since, tenant },
        signal,
      );
      const known = new Set(invocations.map(keyOf));
      // If the response reached the limit, invocations may be missing between it and the old
      // entries, so the old entries are discarded.
      const kept =
        invocations.length < limit ? old.filter((entry) => !known.has(keyOf(entry))) : [];
      held.current = { app, entries: [...invocations, ...kept].slice(0, limit) };
      return held.current.entries;
    },
    [app],
    beats,
  );
}
