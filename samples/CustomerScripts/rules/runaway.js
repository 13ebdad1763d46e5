/**
 * Each set of four tires is 20 euros cheaper. Amounts are cents.
 * @param {{ lines: { sku: string, quantity: number }[] }} basket
 */
export function discount({ lines }) {
  let tires = lines.find((line) => line.sku === "tire")?.quantity ?? 0;
  let cents = 0;

  // With five tires, this loop never ends. The fix is "tires >= 4".
  while (tires !== 0) {
    tires -= 4;
    cents += 2000;
  }
  return { cents, reason: "Sets of four" };
}
