import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { post } from '../api/client';
import { deployments } from '../api/live';
import { can } from '../api/session';
import type { UploadResult } from '../api/types';
import { shortHash } from '../format';
import { Button, Failure } from '../ui/basics';
import { say } from '../ui/notices';

const nameOf = (file: File): string => file.name.replace(/\.zip$/i, '');

/** Whether an upload is in progress, and the error of the last upload. */
const busy = signal(false);
const refused = signal<{ names: string; error: Error } | null>(null);

/**
 * Uploads zip archives. The form field of each archive is named after its file, because the node
 * uses the name of the field as the name of the app.
 */
async function deploy(files: FileList | null | undefined): Promise<void> {
  const zips = [...(files ?? [])].filter((file) => /\.zip$/i.test(file.name));
  if (zips.length === 0) {
    say('Expected zip archives, each with app.yaml and the app’s artifact.', true);
    return;
  }
  refused.value = null;
  busy.value = true;
  const form = new FormData();
  for (const file of zips) {
    form.append(nameOf(file), file);
  }
  try {
    const { apps } = await post<UploadResult>('../../../appmgmt/upload_app', {}, form);
    say(`Deployed ${apps.map(({ app, version }) => `${app} (${shortHash(version)})`).join(', ')}`);
    for (const warning of apps.flatMap((app) => app.warnings ?? [])) {
      say(warning, true);
    }
    deployments.value++;
  } catch (failure) {
    refused.value = { names: zips.map((file) => file.name).join(', '), error: failure as Error };
  }
  busy.value = false;
}

export function DeployButton() {
  const picker = useRef<HTMLInputElement>(null);
  return !can('deploy') ? null : (
    <>
      <input
        ref={picker}
        type="file"
        accept=".zip"
        multiple
        class="unseen"
        aria-label="Zip archives of apps"
        tabIndex={-1}
        onChange={(event) => {
          void deploy(event.currentTarget.files);
          event.currentTarget.value = '';
        }}
      />
      <Button
        kind="primary"
        icon="upload"
        title="Select zip archives named after their apps. You can also drop them on this page."
        disabled={busy.value}
        onClick={() => picker.current!.click()}
      >
        {busy.value ? 'Deploying' : 'Deploy'}
      </Button>
    </>
  );
}

/**
 * Deploys zip archives that the user drops on its content. If an archive is rejected, the reason is
 * shown here.
 */
export function Upload({ children }: { children: ComponentChildren }) {
  const [isOver, setOver] = useState(false);
  useEffect(
    () => () => {
      refused.value = null;
    },
    [],
  );
  if (!can('deploy')) {
    return <>{children}</>;
  }
  return (
    <div
      class={`drop ${isOver ? 'over' : ''}`}
      onDragOver={(event) => (event.preventDefault(), setOver(true))}
      onDragLeave={(event) =>
        event.currentTarget.contains(event.relatedTarget as Node | null) || setOver(false)
      }
      onDrop={(event) => {
        event.preventDefault();
        setOver(false);
        void deploy(event.dataTransfer?.files);
      }}
    >
      {isOver && (
        <p class="drop-here" aria-hidden="true">
          Drop to deploy
        </p>
      )}
      {refused.value && (
        <Failure
          title={`${refused.value.names} was rejected. The running version has not changed.`}
          error={refused.value.error}
          close={() => (refused.value = null)}
        />
      )}
      {children}
    </div>
  );
}
