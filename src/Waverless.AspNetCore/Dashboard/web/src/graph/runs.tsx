import { useRef } from 'preact/hooks';
import { get, part, remove } from '../api/client';
import { can } from '../api/session';
import type {
  CancelResult,
  Invocation,
  InvocationList,
  SplitFailure,
  SplitRun,
  SplitRunList,
  SplitStage,
} from '../api/types';
import { count, none } from '../format';
import { isCode, useLoad } from '../load';
import { href } from '../router';
import { Badge, Button, Empty, Failure, Panel, Progress, When, type Tone } from '../ui/basics';
import { ask } from '../ui/dialog';
import { attempt, refuse } from '../ui/notices';
import { Table, type Column } from '../ui/table';
import { hasTenants, withTenant } from '../ui/tenant';

/** The runs of one function that splits. */
export interface Runs extends SplitRunList {
  function: string;
  /** Why the runs could not be read. */
  error?: Error;
}

const tones: Record<SplitRun['state'], Tone> = {
  receiving: 'accent',
  running: 'accent',
  ending: 'quiet',
  succeeded: 'ok',
  failed: 'error',
  cancelled: 'quiet',
};

export const states = Object.keys(tones);

export const isActive = ({ state }: SplitRun): boolean =>
  state === 'receiving' || state === 'running';

export const pathOf = (address: string): string => `runs/${address.split('/').map(part).join('/')}`;

export const runsHref = (address: string): string => href(['apps', ...address.split('/'), 'runs']);

const runHref = (address: string, { name, tenant }: SplitRun): string =>
  href(['apps', ...address.split('/'), 'runs', name], { tenant });

/** Two tenants can use the same name. */
const idOf = ({ name, tenant }: SplitRun): string => `${tenant ?? ''}/${name}`;

const endedMax = 10;

/** Whether an invocation has processed a part or share of a run. Its key is `run/number`. */
const belongsTo = (run: SplitRun, { cause, started }: Invocation): boolean =>
  cause.key?.startsWith(`${run.name}/`) === true &&
  cause.replayOf === undefined &&
  Date.parse(started) >= Date.parse(run.startedAt);

/** Names a part or share. */
export function unitOf(run: SplitRun, task: Pick<SplitFailure, 'function' | 'part'>): string {
  const kind = task.function === run.stages[0]?.function ? 'part' : 'share';
  return `${kind} ${task.part} of ${task.function}`;
}

/** Reads the latest failed attempts of a run from the history, newest first. */
export async function readAttempts(
  address: string,
  run: SplitRun,
  signal: AbortSignal,
): Promise<Invocation[]> {
  const filters = {
    app: address.split('/')[0],
    outcome: 'failed',
    key: `${run.name}/`,
    since: run.startedAt,
    tenant: run.tenant,
  };
  const lists = await Promise.all(
    run.stages.map((stage) =>
      get<InvocationList>('invocations', { ...filters, function: stage.function }, signal),
    ),
  );
  return lists
    .flatMap((list) => list.invocations)
    .filter((one) => belongsTo(run, one))
    .sort((a, b) => Date.parse(b.started) - Date.parse(a.started));
}

/**
 * Reads the runs that have not ended or have failed, and some others. The node lists runs by name,
 * so a run that was shown is read by itself when it has left these lists.
 */
async function readRuns(address: string, shown: SplitRun[], signal: AbortSignal): Promise<Runs> {
  const read = (state: string, limit?: number) =>
    get<SplitRunList>(pathOf(address), { state, limit }, signal);
  const follow = (run: SplitRun) =>
    run.endedAt
      ? run
      : get<SplitRun>(`${pathOf(address)}/${part(run.name)}`, { tenant: run.tenant }, signal).catch(
          (failure: Error) => (isCode(failure, 'not_found') ? [] : Promise.reject(failure)),
        );
  try {
    const [open, failed, ended] = await Promise.all([
      read('receiving,running,ending'),
      read('failed'),
      read('succeeded,cancelled', endedMax),
    ]);
    // A run can end between the responses.
    const listed = new Map(
      [...open.runs, ...failed.runs, ...ended.runs].map((run) => [idOf(run), run]),
    );
    const left = await Promise.all(shown.filter((run) => !listed.has(idOf(run))).map(follow));
    const runs = [...listed.values(), ...left.flat().slice(0, endedMax)].sort(
      (a, b) => Date.parse(b.startedAt) - Date.parse(a.startedAt),
    );
    const next = open.next ?? failed.next ?? ended.next;
    return { function: address, runs, next };
  } catch (failure) {
    return { function: address, runs: [], error: failure as Error };
  }
}

/** Loads the runs of functions that split, and keeps them current. */
export function useRuns(addresses: string[]) {
  const shown = useRef<Runs[]>([]);
  const runsOf = (address: string) => shown.current.find((one) => one.function === address)?.runs;
  const loaded = useLoad(
    (signal) => Promise.all(addresses.map((one) => readRuns(one, runsOf(one) ?? [], signal))),
    [addresses.join()],
    1,
  );
  shown.current = loaded.data ?? [];
  return loaded;
}

const progressText = (done: number, total?: number): string =>
  total === undefined ? `${count(done)} done` : `${count(done)} of ${count(total)}`;

/** Returns the progress of a function, summed over its active runs. Undefined if it has none. */
export function progressOf(all: Runs[], address: string): string | undefined {
  const stages = all.flatMap(({ function: first, runs }) =>
    runs
      .filter(isActive)
      .flatMap((run) => run.stages)
      .filter((stage) => `${first.split('/')[0]}/${stage.function}` === address),
  );
  const sum = (of: (stage: SplitStage) => number) => stages.reduce((n, one) => n + of(one), 0);
  if (stages.length === 0) {
    return undefined;
  }
  const isKnown = stages.every((stage) => stage.total !== undefined);
  return progressText(
    sum((stage) => stage.done),
    isKnown ? sum((stage) => stage.total ?? 0) : undefined,
  );
}

export function StageProgress({ run, name }: { run: SplitRun; name: string }) {
  const stage = run.stages.find((one) => one.function === name);
  if (run.failedFunction === name && run.failedPart !== undefined) {
    const kind = stage === run.stages[0] ? 'part' : 'share';
    return <Badge tone="error">{`${kind} ${run.failedPart} failed`}</Badge>;
  }
  if (!stage) {
    return <>{none}</>;
  }
  const text = progressText(stage.done, stage.total);
  return stage.total && isActive(run) ? (
    <span title={text}>
      <Progress name={`Progress of ${name} in ${run.name}`} share={stage.done / stage.total} />
    </span>
  ) : (
    <>{text}</>
  );
}

const describeCancel = ({ cancelled }: CancelResult): string =>
  cancelled ? 'The run is ending.' : refuse('The run had already ended, and was not cancelled.');

export const RunState = ({ run }: { run: SplitRun }) => (
  <Badge tone={tones[run.state]}>{run.state}</Badge>
);

export function CancelRun(props: { address: string; run: SplitRun; reload: () => void }) {
  const { name, tenant } = props.run;
  const cancel = async () => {
    const sure = await ask({
      title: `Cancel the run ${name}?`,
      text: 'Its remaining parts and shares are removed. The outputs of earlier runs stay.',
      action: 'Cancel the run',
      danger: true,
    });
    const path = `${pathOf(props.address)}/${part(name)}`;
    if (sure && (await attempt(describeCancel, () => remove<CancelResult>(path, { tenant })))) {
      props.reload();
    }
  };
  return can('operate') && isActive(props.run) ? (
    <Button label={`Cancel ${name}`} onClick={cancel}>
      Cancel
    </Button>
  ) : null;
}

/** Returns the error of a failed run, or that of a failing part of an active run. */
function errorOf(run: SplitRun): string | undefined {
  const failure = isActive(run) ? run.failures?.[0] : undefined;
  return failure
    ? `Attempt ${failure.attempts} of ${unitOf(run, failure)} failed: ${failure.error}`
    : run.error;
}

export function RunTable(props: {
  address: string;
  runs: SplitRun[];
  reload: () => void;
  onEnd?: () => void;
}) {
  const { address, runs } = props;
  const stages = new Set(runs.flatMap((run) => run.stages.map((stage) => stage.function)));
  const columns: Column<SplitRun>[] = [
    { head: 'Run', cell: (run) => <a href={runHref(address, run)}>{run.name}</a> },
    { head: 'State', width: '104px', cell: (run) => <RunState run={run} /> },
    ...[...stages].map((name): Column<SplitRun> => ({
      head: name,
      cell: (run) => <StageProgress run={run} name={name} />,
    })),
    {
      head: 'Error',
      width: '30%',
      cell: (run) => {
        const error = errorOf(run);
        return error === undefined ? (
          none
        ) : (
          <a class="error-text" href={runHref(address, run)} title={error}>
            {error}
          </a>
        );
      },
    },
    { head: 'Started', width: '124px', minor: true, cell: (run) => <When time={run.startedAt} /> },
  ];
  if (can('operate')) {
    columns.push({
      head: 'Action',
      width: '100px',
      cell: (run) => <CancelRun address={address} run={run} reload={props.reload} />,
    });
  }
  return (
    <Table
      caption={`Runs of ${address}`}
      columns={hasTenants(address.split('/')[0]) ? withTenant(columns) : columns}
      rows={runs}
      rowKey={idOf}
      onEnd={props.onEnd}
    />
  );
}

export const RunsPanel = ({ of, reload }: { of: Runs; reload: () => void }) => (
  <Panel title={`Runs of ${of.function}`} actions={<a href={runsHref(of.function)}>All runs</a>}>
    {of.error && <Failure error={of.error} retry={reload} />}
    {of.runs.length > 0 ? (
      <RunTable address={of.function} runs={of.runs} reload={reload} />
    ) : (
      !of.error && !of.next && <Empty title="No runs" />
    )}
    {of.next && <p class="muted">There can be more runs, which the list of all runs shows.</p>}
  </Panel>
);
