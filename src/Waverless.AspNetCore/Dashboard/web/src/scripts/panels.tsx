import { useState } from 'preact/hooks';
import { get } from '../api/client';
import type { ScriptFile, ScriptTrial, ScriptUsage } from '../api/types';
import { bytes, count, duration } from '../format';
import { useLoad } from '../load';
import { Facts, Missing, Panel } from '../ui/basics';
import { Result } from '../views/runagain';
import { pathOf } from './requests';

export const TrialResult = ({ trial }: { trial: ScriptTrial }) => (
  <>
    <Result
      dry
      replay={{
        ...trial,
        output: trial.output ? { text: trial.output, truncated: false } : undefined,
      }}
    />
    {trial.stackTrace && (
      <pre tabIndex={0} aria-label="Stack trace">
        {trial.stackTrace}
      </pre>
    )}
    {trial.logs.length > 0 && (
      <>
        <h3>Log</h3>
        <pre tabIndex={0} aria-label="Log">
          {trial.logs.map(({ level, text }) => `${level}: ${text}`).join('\n')}
        </pre>
      </>
    )}
  </>
);

export function Usage({ app }: { app: string }) {
  const { data, error, reload } = useLoad(
    (signal) => get<ScriptUsage>(`${pathOf(app)}/usage`, {}, signal),
    [app],
    5,
  );
  return (
    <Panel title="Total usage">
      {data === null ? (
        <Missing error={error} retry={reload} />
      ) : (
        <Facts
          items={[
            ['Calls', count(data.calls)],
            ['Failed', count(data.failures)],
            ['Processor time', duration(data.processorMs)],
            ['Input', bytes(data.inputBytes)],
            ['Output', bytes(data.outputBytes)],
            ['Store', bytes(data.storeBytes)],
            ['HTTP', bytes(data.httpBytes)],
            ['Grants and calls', bytes(data.callBytes)],
            ['Logs', bytes(data.logBytes)],
          ]}
        />
      )}
    </Panel>
  );
}

export function Declarations({ app, language }: { app: string; language: string }) {
  const [isOpen, setOpen] = useState(false);
  const { data, error, reload } = useLoad(
    async (signal) =>
      isOpen ? get<ScriptFile>(`${pathOf(app)}/declarations`, { language }, signal) : null,
    [app, language, isOpen],
  );
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Declarations of the context and the grants</summary>
      {data === null ? (
        <Missing error={error} retry={reload} />
      ) : (
        <pre tabIndex={0} aria-label={data.path}>
          {data.text}
        </pre>
      )}
    </details>
  );
}
