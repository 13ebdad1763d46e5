// Each call of a method writes one entry to the app's log.
import { framesOf } from "../frames.js";
import { log } from "../host.js";
import { inspect } from "./inspect.js";
import { isObject } from "./webidl.js";

// Values of LogLevel in .NET.
const DEBUG = 1;
const INFORMATION = 2;
const WARNING = 3;
const ERROR = 4;

const ROWS_MAX = 100;

/** @type {Map<string, number>} */
const counts = new Map();
/** @type {Map<string, number>} */
const startTimes = new Map();
let indent = "";

/** @type {(value: unknown) => string} */
const plain = (value) => (typeof value === "string" ? value : inspect(value));

/** @type {(specifier: string, value: any) => string} */
function convert(specifier, value) {
  try {
    switch (specifier) {
      case "%s": {
        const isBuiltIn = Array.isArray(value) || value instanceof Error || value instanceof Date;
        const hasText = isObject(value) && value.toString !== Object.prototype.toString;
        return hasText && !isBuiltIn ? String(value) : plain(value);
      }
      case "%d":
        return inspect(typeof value === "bigint" ? value : Number(value));
      case "%i":
        return inspect(typeof value === "bigint" ? value : parseInt(value, 10));
      case "%f":
        return inspect(parseFloat(value));
      case "%j":
        return `${JSON.stringify(value)}`;
      case "%c":
        return "";
      default:
        return inspect(value);
    }
  } catch {
    return inspect(value);
  }
}

/** @type {(values: unknown[]) => string} */
function format(values) {
  const template = values[0];
  if (values.length < 2 || typeof template !== "string" || !template.includes("%")) {
    return values.map(plain).join(" ");
  }
  let next = 1;
  const text = template.replace(/%[sdifjoOc%]/g, (specifier) => {
    if (specifier === "%%") return "%";
    return next < values.length ? convert(specifier, values[next++]) : specifier;
  });
  return [text, ...values.slice(next).map(plain)].join(" ");
}

/** @type {(level: number, text: string) => void} */
const write = (level, text) => log(level, indent ? text.replace(/^/gm, indent) : text);

/** @type {(level: number) => (...values: unknown[]) => void} */
const writer =
  (level) =>
  (...values) =>
    write(level, format(values));

/** @type {(title: string, values: unknown[]) => string} */
const titled = (title, values) => (values.length ? `${title}: ${format(values)}` : title);

/** @param {unknown[]} values */
function group(...values) {
  if (values.length) write(INFORMATION, format(values));
  indent += "  ";
}

/** @type {(label?: string, ...values: unknown[]) => void} */
function timeLog(label = "default", ...values) {
  const start = startTimes.get(`${label}`);
  if (start === undefined) return write(WARNING, `Timer '${label}' does not exist.`);
  const elapsed = (performance.now() - start).toFixed(3);
  write(INFORMATION, [`${label}: ${elapsed}ms`, ...values.map(plain)].join(" "));
}

/** @type {(data: any, columns?: string[]) => void} */
function table(data, columns) {
  const all = isObject(data) ? Object.entries(data) : [];
  if (!all.length) return write(INFORMATION, plain(data));
  const rows = all.slice(0, ROWS_MAX).map(([index, row]) => {
    return { index, cells: isObject(row) && Object.keys(row).length ? row : { Values: row } };
  });
  const names = columns ?? [...new Set(rows.flatMap((row) => Object.keys(row.cells)))];
  const grid = [["(index)", ...names.map(String)]];
  for (const { index, cells } of rows) {
    grid.push([index, ...names.map((name) => (name in cells ? inspect(cells[name], 1) : ""))]);
  }
  const widths = grid[0].map((_, i) => Math.max(...grid.map((row) => row[i].length)));
  const lines = grid.map((row) =>
    row
      .map((cell, i) => cell.padEnd(widths[i]))
      .join(" | ")
      .trimEnd(),
  );
  if (all.length > ROWS_MAX) lines.push(`... ${all.length - ROWS_MAX} more rows`);
  write(INFORMATION, lines.join("\n"));
}

/** @type {Console} */
export const console = {
  debug: writer(DEBUG),
  log: writer(INFORMATION),
  info: writer(INFORMATION),
  dirxml: writer(INFORMATION),
  warn: writer(WARNING),
  error: writer(ERROR),
  table,
  timeLog,
  group,
  groupCollapsed: group,
  groupEnd() {
    indent = indent.slice(2);
  },
  clear() {
    indent = "";
  },
  assert(condition, ...values) {
    if (!condition) write(ERROR, titled("Assertion failed", values));
  },
  trace(...values) {
    write(INFORMATION, [titled("Trace", values), ...framesOf(new Error().stack)].join("\n"));
  },
  dir(value, options) {
    write(INFORMATION, inspect(value, options?.depth === null ? Infinity : options?.depth));
  },
  count(label = "default") {
    const count = (counts.get(`${label}`) ?? 0) + 1;
    counts.set(`${label}`, count);
    write(INFORMATION, `${label}: ${count}`);
  },
  countReset(label = "default") {
    counts.delete(`${label}`);
  },
  time(label = "default") {
    if (startTimes.has(`${label}`)) write(WARNING, `Timer '${label}' already exists.`);
    else startTimes.set(`${label}`, performance.now());
  },
  timeEnd(label = "default") {
    timeLog(label);
    startTimes.delete(`${label}`);
  },
};
