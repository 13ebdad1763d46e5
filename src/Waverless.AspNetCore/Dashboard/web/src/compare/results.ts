/**
 * Types of the result files of `waverless bench` and `waverless experiments` (docs/internals/experiments.md).
 */

export interface Latency {
  minMs?: number;
  meanMs?: number;
  p50Ms?: number;
  p75Ms?: number;
  p90Ms?: number;
  p95Ms?: number;
  p99Ms?: number;
  p999Ms?: number;
  p9999Ms?: number;
  maxMs?: number;
}

export interface Run {
  name: string;
  labels?: Record<string, string>;
  time?: string;
  loop?: 'open' | 'closed';
  durationMs?: number;
  ratePerSecond?: number;
  achievedPerSecond?: number;
  requests?: number;
  errors?: number;
  failures?: Record<string, number>;
  latency?: Latency;
  histogram?: { toMs: number; count: number }[];
  cost?: { cpuSeconds?: number; gigabyteSeconds?: number; perThousand?: number };
  costPerformance?: number;
}

export interface LoadedRun extends Run {
  id: string;
  file: string;
  title: string;
}

const format = 'waverless-bench/1';

/** Parses a result file. */
export function readResults(file: string, text: string): LoadedRun[] {
  let read: { format?: unknown; title?: unknown; runs?: unknown };
  try {
    read = JSON.parse(text) as typeof read;
  } catch {
    throw new Error(`${file} is not valid JSON; expected a result file of 'waverless bench'.`);
  }
  if (read === null || read.format !== format || !Array.isArray(read.runs)) {
    throw new Error(`${file} is not a result file; expected "format": "${format}" and "runs".`);
  }
  return (read.runs as Run[]).map((run, index) => ({
    ...run,
    name: String(run.name ?? `run ${index + 1}`),
    id: `${file}#${index}`,
    file,
    title: String(read.title ?? file),
  }));
}

export const labelOf = (run: Run, name: string): string => run.labels?.[name] ?? '';

export function labelNames(runs: Run[]): string[] {
  return [...new Set(runs.flatMap((run) => Object.keys(run.labels ?? {})))];
}

/**
 * Names the runs by the labels in which they differ. Without such labels, the runs keep their own
 * names.
 */
export function nameRuns(runs: LoadedRun[]): Map<string, string> {
  const differing = labelNames(runs).filter(
    (name) => new Set(runs.map((run) => labelOf(run, name))).size > 1,
  );
  const byLabels = runs.map((run) =>
    differing
      .map((name) => labelOf(run, name))
      .filter(Boolean)
      .join(', '),
  );
  const areUnique = new Set(byLabels).size === runs.length && byLabels.every(Boolean);
  const names = runs.map((run, index) => (areUnique ? byLabels[index]! : run.name));
  return new Map(
    runs.map((run, index) => {
      const name = names[index]!;
      const isTwice = names.indexOf(name) !== names.lastIndexOf(name);
      return [run.id, isTwice ? `${name} (${run.file})` : name];
    }),
  );
}
