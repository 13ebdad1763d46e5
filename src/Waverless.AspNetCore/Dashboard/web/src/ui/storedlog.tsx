import type { InvocationDetail } from '../api/types';
import { clock } from '../format';

/** Shows the log lines that the history has stored for an invocation. */
export const StoredLog = ({ lines }: { lines: NonNullable<InvocationDetail['logs']> }) => (
  <ol class="log">
    {lines.map((line, index) => (
      <li key={index} class={line.level.toLowerCase()}>
        <time dateTime={line.time}>{clock(line.time)}</time>
        <span class="level">{line.level}</span>
        <span class="text">{line.text}</span>
      </li>
    ))}
  </ol>
);
