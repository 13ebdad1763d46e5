// The engine does not record the last match. Without these getters, older code would read undefined.
const NAMES = ["input", "lastMatch", "lastParen", "leftContext", "rightContext"];

for (const name of [...NAMES, ...Array.from("123456789_&+`'", (sign) => `$${sign}`)]) {
  Object.defineProperty(RegExp, name, {
    configurable: true,
    get() {
      throw new TypeError(`RegExp.${name} is not supported. Use the result of exec or match.`);
    },
  });
}

export {};
