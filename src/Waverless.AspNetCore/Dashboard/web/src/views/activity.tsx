import { get } from '../api/client';
import type { Point, Series } from '../api/types';
import { bytes, count, duration, percent, rate } from '../format';
import { useLoad } from '../load';
import { filter, query } from '../router';
import { Empty, Failure, Panel } from '../ui/basics';
import { Chart, type Line } from '../ui/chart';
import { Segments } from '../ui/fields';

const ranges: [string, string][] = [
  ['15', '15 min'],
  ['60', '1 h'],
  ['1440', '24 h'],
];

/**
 * Number of overview events between two loads. The time series has steps of 10 s, so more frequent
 * loads would show nothing new.
 */
const beatsPerStep = 5;

const range = (): string => query('minutes') || '15';

function Range() {
  return (
    <Segments
      label="Period"
      value={range()}
      options={ranges}
      onChange={(minutes) => filter({ minutes: minutes === '15' ? undefined : minutes })}
    />
  );
}

type Pick = (point: Point) => number | undefined;

/**
 * Charts of the rate, latency and resource usage of all functions, of an app or of one function.
 */
export function Activity(props: { app?: string; function?: string }) {
  return (
    <Panel title="Activity" actions={<Range />}>
      <Charts {...props} />
    </Panel>
  );
}

function Charts(props: { app?: string; function?: string }) {
  const minutes = range();
  const { data, error, reload } = useLoad(
    (signal) =>
      get<Series>('overview/series', { minutes, app: props.app, function: props.function }, signal),
    [minutes, props.app, props.function],
    beatsPerStep,
  );
  if (data === null) {
    return error ? <Failure error={error} retry={reload} /> : <div class="charts waiting-charts" />;
  }
  if (data.points.length === 0) {
    return <Empty title="No measurements yet" />;
  }
  const times = data.points.map((point) => new Date(point.time).getTime() / 1_000);
  const line = (name: string, color: string, pick: Pick, fill = false): Line => ({
    name,
    color,
    fill,
    values: data.points.map((point) => pick(point) ?? null),
  });
  const perSecond =
    (pick: Pick): Pick =>
    (point) =>
      (pick(point) ?? 0) / data.stepSeconds;
  const common = { times, group: 'activity' };
  const isAll = props.app === undefined;
  return (
    <div class="charts">
      <Chart
        {...common}
        title="Invocations per second"
        step={0.1}
        format={rate}
        lines={[
          line(
            'all',
            '--accent',
            perSecond((point) => point.invocations),
            true,
          ),
          line(
            'failed',
            '--error',
            perSecond((point) => point.failures),
            true,
          ),
        ]}
      />
      <Chart
        {...common}
        title="Run time"
        format={duration}
        lines={[
          line('p50', '--line-1', (point) => point.p50Ms),
          line('p95', '--line-2', (point) => point.p95Ms),
          line('p99', '--line-3', (point) => point.p99Ms),
        ]}
      />
      <Chart
        {...common}
        title="Cold starts"
        step={1}
        format={count}
        lines={[line('cold starts', '--violet', (point) => point.coldStarts, true)]}
      />
      {isAll && (
        <Chart
          {...common}
          title="Backlog"
          step={1}
          format={count}
          lines={[line('waiting events', '--violet', (point) => point.backlog, true)]}
        />
      )}
      {isAll && (
        <Chart
          {...common}
          title="Processors"
          format={percent}
          lines={[line('in use', '--accent', (point) => point.cpu, true)]}
        />
      )}
      {isAll && (
        <Chart
          {...common}
          title="Memory"
          binary
          format={bytes}
          lines={[line('resident', '--accent', (point) => point.memoryBytes, true)]}
        />
      )}
    </div>
  );
}
