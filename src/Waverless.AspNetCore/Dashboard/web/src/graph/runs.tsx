import { get, part, send } from '../api/client';
import { can } from '../api/session';
import type { SplitRun, SplitRunList, SplitStage } from '../api/types';
import { count, none } from '../format';
import { Badge, Button, Failure, Panel, Progress, When, type Tone } from '../ui/basics';
import { ask } from '../ui/dialog';
import { attempt } from '../ui/notices';
import { Table, type Column } from '../ui/table';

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

const isActive = ({ state }: SplitRun): boolean => state === 'receiving' || state === 'running';

const pathOf = (address: string): string => `runs/${address.split('/').map(part).join('/')}`;

/** Reads the runs that have not ended or have failed. Failed runs displace no other run. */
export async function readRuns(address: string, signal: AbortSignal): Promise<Runs> {
  const read = (state: string) => get<SplitRunList>(pathOf(address), { state }, signal);
  try {
    const [open, failed] = await Promise.all([read('receiving,running,ending'), read('failed')]);
    // A run can fail between the two responses.
    const rest = open.runs.filter((run) => !failed.runs.some(({ name }) => name === run.name));
    return { function: address, runs: [...rest, ...failed.runs], next: open.next ?? failed.next };
  } catch (failure) {
    return { function: address, runs: [], error: failure as Error };
  }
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

function StageProgress({ run, name }: { run: SplitRun; name: string }) {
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

export function RunsPanel({ of, reload }: { of: Runs; reload: () => void }) {
  const cancel = async ({ name }: SplitRun) => {
    const sure = await ask({
      title: `Cancel the run ${name}?`,
      text: 'Its remaining parts and shares are removed. Outputs that are already stored stay.',
      action: 'Cancel the run',
      danger: true,
    });
    const path = `${pathOf(of.function)}/${part(name)}`;
    if (sure && (await attempt('The run is ending.', () => send(path, { method: 'DELETE' })))) {
      reload();
    }
  };
  const stages = new Set(of.runs.flatMap((run) => run.stages.map((stage) => stage.function)));
  const columns: Column<SplitRun>[] = [
    { head: 'Run', cell: (run) => run.name },
    {
      head: 'State',
      width: '104px',
      cell: ({ state }) => <Badge tone={tones[state]}>{state}</Badge>,
    },
    ...[...stages].map((name): Column<SplitRun> => ({
      head: name,
      cell: (run) => <StageProgress run={run} name={name} />,
    })),
    { head: 'Error', minor: true, cell: ({ error }) => <span title={error}>{error ?? none}</span> },
    { head: 'Started', width: '124px', minor: true, cell: (run) => <When time={run.startedAt} /> },
  ];
  if (can('operate')) {
    columns.push({
      head: 'Action',
      width: '100px',
      cell: (run) =>
        isActive(run) && (
          <Button label={`Cancel ${run.name}`} onClick={() => void cancel(run)}>
            Cancel
          </Button>
        ),
    });
  }
  return of.runs.length === 0 && !of.next && !of.error ? null : (
    <Panel title={`Runs of ${of.function}`}>
      {of.error && <Failure error={of.error} retry={reload} />}
      {of.runs.length > 0 && (
        <Table
          caption={`Runs of ${of.function} that have not ended or have failed`}
          columns={columns}
          rows={of.runs}
          rowKey={(run) => run.name}
        />
      )}
      {of.next && (
        <p class="muted">There can be more runs. List them with 'waverless runs list'.</p>
      )}
    </Panel>
  );
}
