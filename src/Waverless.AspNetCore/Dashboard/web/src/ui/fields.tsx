import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { Button } from './basics';

interface Common {
  label: string;
  value: string;
  onChange: (value: string) => void;
}

const typingPauseMs = 250;

/** Text filter that is applied when the user stops typing. */
export function SearchField({ label, value, onChange, hint }: Common & { hint?: string }) {
  const [text, setText] = useState(value);
  // A deferred effect would erase text that is typed before the first paint.
  useLayoutEffect(() => setText(value), [value]);
  useEffect(() => {
    if (text === value) {
      return undefined;
    }
    const timer = setTimeout(() => onChange(text), typingPauseMs);
    return () => clearTimeout(timer);
  }, [text]);
  return (
    <input
      type="search"
      class="field"
      aria-label={label}
      placeholder={hint ?? label}
      value={text}
      spellcheck={false}
      autocomplete="off"
      onInput={(event) => setText(event.currentTarget.value)}
    />
  );
}

export function Choice(props: Common & { options: [value: string, text: string][] }) {
  return (
    <select
      class="field"
      aria-label={props.label}
      value={props.value}
      onChange={(event) => props.onChange(event.currentTarget.value)}
    >
      {props.options.map(([value, text]) => (
        <option key={value} value={value}>
          {text}
        </option>
      ))}
    </select>
  );
}

/** Selection of one of a few options, which are all visible. */
export function Segments(props: Common & { options: [value: string, text: string][] }) {
  return (
    <div class="segments" role="group" aria-label={props.label}>
      {props.options.map(([value, text]) => (
        <button
          key={value}
          type="button"
          aria-pressed={value === props.value}
          onClick={() => props.onChange(value)}
        >
          {text}
        </button>
      ))}
    </div>
  );
}

/** Pauses and resumes the updates of a live list. */
export function PauseButton(props: { paused: boolean; onChange: (paused: boolean) => void }) {
  const { paused } = props;
  return (
    <Button
      icon={paused ? 'play' : 'pause'}
      pressed={paused}
      onClick={() => props.onChange(!paused)}
    >
      {paused ? 'Resume' : 'Pause'}
    </Button>
  );
}
