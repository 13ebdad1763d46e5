const HIDDEN_FRAME = /\((\/prelude\/.*|native|missing)\)$|^ {4}at <input>/;

/** @param {unknown} stack */
export function framesOf(stack) {
  return typeof stack === "string"
    ? stack.split("\n").filter((line) => line.startsWith("    at ") && !HIDDEN_FRAME.test(line))
    : [];
}
