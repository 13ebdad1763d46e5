import { get } from '../api/client';
import type { Counts } from '../api/types';
import { count } from '../format';
import { useLoad } from '../load';
import { filter, query } from '../router';
import { Choice } from './fields';
import { tenant } from './tenant';

/** Number of overview events between two loads (4 s). */
const beatsPerReading = 2;

/** Filter for the state of workflows or jobs, which shows how many are in each state. */
export function StateChoice(props: {
  of: 'workflows' | 'jobs';
  states: [state: string, text: string][];
}) {
  const scope = {
    app: query('app') || undefined,
    function: query('function') || undefined,
    tenant: tenant(),
  };
  const { data } = useLoad(
    (signal) => get<Counts>(`counts/${props.of}`, scope, signal),
    [scope.app, scope.function],
    beatsPerReading,
  );
  const isPartial = data !== null && (!data.complete || data.silent !== undefined);
  const counted = (text: string, number: number | undefined): string =>
    number === undefined ? text : `${text} (${count(number)}${isPartial ? '+' : ''})`;
  const all = data ? Object.values(data.states).reduce((sum, one) => sum + one, 0) : undefined;
  return (
    <Choice
      label="State"
      value={query('state')}
      options={[
        ['', counted('Any state', all)],
        ...props.states.map(([state, text]): [string, string] => [
          state,
          counted(text, data?.states[state]),
        ]),
      ]}
      onChange={(state) => filter({ state })}
    />
  );
}
