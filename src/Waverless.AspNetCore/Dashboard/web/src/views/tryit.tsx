import { useState } from 'preact/hooks';
import { part, post } from '../api/client';
import type { FunctionInfo, InvokeResult } from '../api/types';
import { duration } from '../format';
import { href } from '../router';
import { Button, Failure, Panel } from '../ui/basics';
import { bytesOf, Content } from '../ui/content';
import { Choice } from '../ui/fields';
import { Outcome } from '../ui/outcome';
import { hasTenants, tenant } from '../ui/tenant';

const types: [string, string][] = [
  ['application/json', 'JSON'],
  ['text/plain', 'Text'],
  ['application/octet-stream', 'Bytes'],
];

/** Form that calls a function with a payload. */
export function TryIt({ of }: { of: FunctionInfo }) {
  const [payload, setPayload] = useState('');
  const [type, setType] = useState(types[0]![0]);
  const [answer, setAnswer] = useState<InvokeResult | null>(null);
  const [error, setError] = useState<Error | null>(null);
  const [busy, setBusy] = useState(false);
  const [app = '', name = ''] = of.function.split('/');
  const isTenant = hasTenants(app);
  const label = isTenant ? 'Tenant' : 'Partition key';
  const [partition, setPartition] = useState(isTenant ? tenant() : '');
  const call = async () => {
    setBusy(true);
    setError(null);
    try {
      setAnswer(
        await post<InvokeResult>(
          `functions/${part(app)}/${part(name)}/invoke`,
          isTenant ? { tenant: partition } : { partition },
          payload,
          type,
        ),
      );
    } catch (failure) {
      setError(failure as Error);
    }
    setBusy(false);
  };
  return (
    <Panel title="Try it">
      <form
        class="tryit"
        onSubmit={(event) => {
          event.preventDefault();
          void call();
        }}
      >
        <textarea
          class="field code"
          aria-label="Payload"
          placeholder="Payload"
          rows={5}
          spellcheck={false}
          value={payload}
          onInput={(event) => setPayload(event.currentTarget.value)}
          onKeyDown={(event) => {
            if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
              void call();
            }
          }}
        />
        <div class="row">
          <Choice label="Payload type" value={type} options={types} onChange={setType} />
          <input
            class="field"
            aria-label={label}
            placeholder={label}
            spellcheck={false}
            value={partition}
            onInput={(event) => setPartition(event.currentTarget.value)}
          />
          <Button type="submit" kind="primary" icon="play" disabled={busy}>
            Call
          </Button>
          <span class="muted">The function really runs, with all its effects.</span>
        </div>
      </form>
      {error && <Failure error={error} />}
      {answer && (
        <div class="answer" aria-live="polite">
          <div class="row">
            <Outcome outcome={answer.outcome} />
            <span>{duration(answer.durationMs)}</span>
            {answer.node !== undefined && <span class="muted">node {answer.node}</span>}
            {answer.trace && <a href={href(['traces', answer.trace])}>Trace</a>}
          </div>
          {answer.error === undefined ? (
            <Content data={bytesOf(answer.body, answer.bodyBase64)} label="Response" />
          ) : (
            <pre class="error-text">{answer.error}</pre>
          )}
        </div>
      )}
    </Panel>
  );
}
