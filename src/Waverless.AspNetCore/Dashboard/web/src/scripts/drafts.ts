import { signal } from '@preact/signals';
import { can, session } from '../api/session';
import type { ScriptFile } from '../api/types';

/** A script with changes that are not deployed. */
export interface Draft {
  files: ScriptFile[];
  /** The version from which the draft began. Empty for a new app. */
  replaces: string;
}

/** Drafts by app. They outlive the editor, so that opening another view loses no changes. */
export const drafts = signal<ReadonlyMap<string, Draft>>(new Map());

addEventListener('beforeunload', (event) => {
  if (drafts.value.size > 0) {
    event.preventDefault();
  }
});

export function setDraft(app: string, draft: Draft | null): void {
  const next = new Map(drafts.value);
  if (draft === null) {
    next.delete(app);
  } else {
    next.set(app, draft);
  }
  drafts.value = next;
}

export const canEditScripts = (): boolean =>
  can('deploy') && session.value?.scriptLanguages !== undefined;
