export function equal(actual, expected) {
  const [got, wanted] = [actual, expected].map((value) => JSON.stringify(value));
  if (got !== wanted) throw new Error(`Expected ${wanted}, but got ${got}.`);
}

/** Checks that the action throws or rejects with an error whose name and message match the pattern. */
export async function fails(action, pattern) {
  try {
    await action();
  } catch (error) {
    if (pattern.test(`${error.name}: ${error.message}`)) return error;
    throw new Error(`Expected ${pattern} from ${action}, but got ${error}`, { cause: error });
  }
  throw new Error(`Expected ${pattern} from ${action}`);
}

export const utf8 = (text) => new TextEncoder().encode(text);
export const hex = (bytes) =>
  Array.from(new Uint8Array(bytes), (b) => b.toString(16).padStart(2, "0")).join("");
