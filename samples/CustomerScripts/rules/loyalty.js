/**
 * Every third order of a customer is 10% cheaper. Amounts are cents.
 * @param {{ customer: string, lines: { sku: string, quantity: number }[] }} basket
 * @param {ScriptContext} context
 */
export async function discount({ customer, lines }, { prices, store }) {
  let total = 0;
  for (const { sku, quantity } of lines) {
    total += (await prices(sku)) * quantity;
  }

  const key = `orders_${customer}`;
  const orders = ((await store.get(key)) ?? 0) + 1;
  await store.set(key, orders);
  console.log("Priced", { customer, orders, total });

  return orders % 3 === 0
    ? { cents: Math.floor(total / 10), reason: `10% off for ${customer}` }
    : { cents: 0, reason: `Stamp ${orders % 3} of 3` };
}
