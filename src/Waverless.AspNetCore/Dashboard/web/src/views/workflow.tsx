import { useState } from 'preact/hooks';
import { get, part, post } from '../api/client';
import { can } from '../api/session';
import type { Workflow, WorkflowChangeResult, WorkflowDetail, WorkflowStep } from '../api/types';
import { useLoad } from '../load';
import { filter, functionHref } from '../router';
import { Needs } from '../shell/rights';
import { Badge, Button, Code, Facts, Failure, When, type Tone } from '../ui/basics';
import { Content, contentOf } from '../ui/content';
import { Detail } from '../ui/detail';
import { ask, Dialog } from '../ui/dialog';
import { attempt } from '../ui/notices';
import { StackTrace } from '../ui/stack';
import { Table, type Column } from '../ui/table';
import { RetrySteps } from './retry';

export const states: Record<Workflow['state'], [tone: Tone, text: string]> = {
  running: ['accent', 'running'],
  needsAttention: ['warning', 'needs attention'],
  succeeded: ['ok', 'succeeded'],
  failed: ['error', 'failed'],
  cancelled: ['quiet', 'cancelled'],
  terminated: ['quiet', 'terminated'],
};

export const State = ({ workflow }: { workflow: Workflow }) =>
  workflow.failingStep !== undefined ? (
    <Badge tone="warning">step failing</Badge>
  ) : (
    <Badge tone={states[workflow.state][0]}>{states[workflow.state][1]}</Badge>
  );

const hasEnded = ({ state }: Workflow): boolean =>
  state !== 'running' && state !== 'needsAttention';

const beatsPerReading = 1;
const mask = '"***"';

/** History of a workflow, with the actions that change it. */
export function WorkflowDetail(props: {
  of: string;
  id: string;
  tenant: string;
  onDone: () => void;
}) {
  const { of, id, tenant, onDone } = props;
  const path = `workflows/${of.split('/').map(part).join('/')}/${part(id)}`;
  const { data, error, reload } = useLoad(
    (signal) => get<WorkflowDetail>(path, { tenant }, signal),
    [path],
    beatsPerReading,
  );
  const [picked, setPicked] = useState<number | null>(null);
  const change = async (done: string, action: string, query = {}, body?: string) => {
    const send = async () => {
      if (
        !(await post<WorkflowChangeResult>(`${path}/${action}`, { ...query, tenant }, body))
          .accepted
      ) {
        throw new Error('Nothing has changed, because the workflow had already ended.');
      }
    };
    const isChanged = await attempt(done, send);
    reload();
    onDone();
    return isChanged;
  };
  const confirm = async (action: string, title: string, text: string, done: string) => {
    if (await ask({ title, text, action: title.replace(/\?$/, ''), danger: true })) {
      await change(done, action);
    }
  };
  const [retried, setRetried] = useState<number | null>(null);
  const steps = data?.history ?? [];
  const step = picked === null ? undefined : steps[picked];
  return (
    <Detail
      title="Workflow"
      onClose={() => filter({ id: undefined, of: undefined, owner: undefined })}
    >
      {error && <Failure error={error} />}
      {data && (
        <>
          <Facts
            items={[
              ['Function', <a href={functionHref(data.function)}>{data.function}</a>],
              ['Id', <Code>{data.id}</Code>],
              [data.tenant ? 'Tenant' : 'Partition key', data.partitionKey],
              ['State', <State workflow={data} />],
              ['Tags', data.tags?.join(', ')],
              ['Status', JSON.stringify(data.customStatus)],
              ['Waits for', data.waitsFor?.join(', ')],
              [
                'Unread events',
                data.unreadEvents &&
                  Object.entries(data.unreadEvents)
                    .map(([name, count]) => `${name} (${String(count)})`)
                    .join(', '),
              ],
              ['Failing step', data.failingStep],
              ['Refused steps', data.refusedSteps?.join(', ')],
              ['Changed inputs', data.changedInputs?.join(' ')],
              ['Created', <When time={data.createdAt} />],
              ['Ended', data.endedAt && <When time={data.endedAt} />],
            ]}
          />
          {!can('operate') ? (
            <Needs role="operate" to="change this workflow" />
          ) : (
            <div class="row">
              {!hasEnded(data) && (
                <>
                  <Button
                    icon="close"
                    onClick={() =>
                      void confirm(
                        'cancel',
                        'Cancel the workflow?',
                        'It stops waiting, and its compensations run.',
                        'The workflow is being cancelled.',
                      )
                    }
                  >
                    Cancel the workflow
                  </Button>
                  <Button
                    icon="trash"
                    onClick={() =>
                      void confirm(
                        'terminate',
                        'Terminate the workflow?',
                        'It ends at once. Its compensations do not run.',
                        'The workflow was terminated.',
                      )
                    }
                  >
                    Terminate
                  </Button>
                </>
              )}
              {data.state === 'needsAttention' && (
                <Button icon="play" onClick={() => void change('The workflow continues.', 'retry')}>
                  Try again
                </Button>
              )}
              <Button icon="undo" onClick={() => setRetried(0)}>
                Run again from the start
              </Button>
            </div>
          )}
          {data.error && (
            <>
              <h3>Error</h3>
              <pre>{data.error}</pre>
              <StackTrace text={data.stackTrace} />
            </>
          )}
          <h3>Steps</h3>
          <Table
            caption="Steps"
            columns={columns(setPicked, steps, hasEnded(data))}
            rows={steps}
            rowKey={(item) => String(steps.indexOf(item))}
            selected={String(picked)}
            onPick={(item) => setPicked(steps.indexOf(item))}
          />
          {step && (
            <StepDetail
              step={step}
              onRetry={can('operate') && step.step > 0 ? () => setRetried(step.step) : undefined}
            />
          )}
          {!hasEnded(data) && can('operate') && (
            <SendEvent
              send={(name, text) => change('The event was sent.', `events/${part(name)}`, {}, text)}
            />
          )}
          {retried !== null && (
            <RunAgain
              step={retried}
              path={path}
              tenant={tenant}
              input={steps.find((item) => item.kind === 'start')?.input}
              onClose={() => setRetried(null)}
              run={async (undone, input) => {
                const query = { step: retried, undone };
                if (await change('The workflow runs again.', 'retry', query, input)) {
                  setRetried(null);
                  setPicked(null);
                }
              }}
            />
          )}
          {(data.result ?? data.resultBase64) !== undefined && (
            <>
              <h3>Result</h3>
              <Content
                data={contentOf(data.result, data.resultBase64)}
                named={data.namedResult}
                label="Result"
              />
            </>
          )}
        </>
      )}
    </Detail>
  );
}

const columns = (
  pick: (index: number) => void,
  all: WorkflowStep[],
  isOver: boolean,
): Column<WorkflowStep>[] => [
  { head: 'No.', width: '56px', numeric: true, cell: (step) => step.step || '' },
  {
    head: 'Step',
    cell: (step) => (
      <button type="button" class="link" onClick={() => pick(all.indexOf(step))}>
        {step.kind} {step.name}
      </button>
    ),
  },
  {
    head: 'State',
    width: '84px',
    cell: (step) =>
      step.endedAt === undefined && !isOver ? (
        <Badge tone={step.error ? 'warning' : 'accent'}>{step.error ? 'retrying' : 'waits'}</Badge>
      ) : step.undone ? (
        <Badge tone="quiet">undone</Badge>
      ) : (
        step.error && <Badge tone="error">failed</Badge>
      ),
  },
  { head: 'Time', width: '108px', cell: (step) => <When time={step.endedAt ?? step.startedAt} /> },
];

function StepDetail({ step, onRetry }: { step: WorkflowStep; onRetry?: () => void }) {
  const hasInput = (step.input ?? step.inputBase64) !== undefined;
  const hasResult = (step.result ?? step.resultBase64) !== undefined;
  return (
    <>
      <h3>
        Selected: {step.kind} {step.name}
      </h3>
      <Facts
        items={[
          ['Started', <When time={step.startedAt} />],
          ['Ended', step.endedAt && <When time={step.endedAt} />],
          ['Due', step.dueAt && <When time={step.dueAt} />],
          ['Failed attempts', step.failedAttempts],
          ['Child workflow', step.child],
        ]}
      />
      {step.error && <pre>{step.error}</pre>}
      <StackTrace text={step.stackTrace} />
      {hasInput && (
        <>
          <h3>Input of the step</h3>
          <Content
            data={contentOf(step.input, step.inputBase64)}
            named={step.namedInput}
            label="Input"
          />
        </>
      )}
      {hasResult && (
        <>
          <h3>Result of the step</h3>
          <Content
            data={contentOf(step.result, step.resultBase64)}
            named={step.namedResult}
            label="Step result"
          />
        </>
      )}
      {onRetry && (
        <div class="row">
          <Button icon="undo" onClick={onRetry}>
            Run again from this step
          </Button>
        </div>
      )}
    </>
  );
}

/** Asks for a confirmation, because the effects of the steps happen again. */
function RunAgain(props: {
  step: number;
  path: string;
  tenant: string;
  input: unknown;
  run: (undone: string, input?: string) => Promise<void>;
  onClose: () => void;
}) {
  const recorded = JSON.stringify(props.input, null, 2) ?? '';
  const [input, setInput] = useState(recorded);
  const [undone, setUndone] = useState('');
  // The API masks sensitive fields. A changed input would replace their values by the mask.
  const isMasked = input !== recorded && recorded.includes(mask) && input.includes(mask);
  const title = `Run again from ${props.step === 0 ? 'the start' : `step ${props.step}`}?`;
  return (
    <Dialog title={title} onClose={props.onClose} class="small">
      <form
        class="tryit"
        onSubmit={(event) => {
          event.preventDefault();
          // An unchanged input is not sent, because JavaScript changes numbers with many digits.
          void props.run(undone, input === recorded ? undefined : input);
        }}
      >
        <h2>{title}</h2>
        <RetrySteps path={props.path} tenant={props.tenant} step={props.step} undone={undone} />
        <input
          class="field"
          aria-label="Steps that OnFailure has undone"
          placeholder="Steps that OnFailure has undone, such as 1,3, or none"
          value={undone}
          onInput={(event) => setUndone(event.currentTarget.value)}
        />
        <p class="muted">
          The retry undoes no earlier effects. You can change the input of the workflow:
        </p>
        <textarea
          class="field code"
          aria-label="Input of the workflow"
          rows={6}
          spellcheck={false}
          value={input}
          onInput={(event) => setInput(event.currentTarget.value)}
        />
        {isMasked && <p role="alert">Replace each {mask} by the value of the sensitive field.</p>}
        <div class="row end">
          <Button onClick={props.onClose}>Cancel</Button>
          <Button type="submit" kind="danger" disabled={isMasked}>
            Run again
          </Button>
        </div>
      </form>
    </Dialog>
  );
}

function SendEvent({ send }: { send: (name: string, data: string) => Promise<unknown> }) {
  const [name, setName] = useState('');
  const [data, setData] = useState('');
  return (
    <form
      class="tryit"
      onSubmit={(event) => {
        event.preventDefault();
        void send(name, data);
      }}
    >
      <h3>Send an event</h3>
      <input
        class="field"
        aria-label="Name of the event"
        placeholder="Name"
        required
        value={name}
        onInput={(event) => setName(event.currentTarget.value)}
      />
      <textarea
        class="field code"
        aria-label="Data of the event"
        placeholder="Data as JSON"
        rows={2}
        spellcheck={false}
        value={data}
        onInput={(event) => setData(event.currentTarget.value)}
      />
      <div class="row">
        <Button type="submit">Send the event</Button>
      </div>
    </form>
  );
}
