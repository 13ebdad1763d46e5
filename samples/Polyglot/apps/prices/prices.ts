import { Status, config, fail, get, request, response } from "../../../../sdk/assemblyscript";

/** Takes "ISBN COPIES", and returns the total in cents. The app `stock` shares the list prices. */
export function quote(): void {
  const words = request.text().split(" ");
  const isbn = words[0], copies = i64.parse(words[1]);
  const price = get("@stock/price_" + isbn).unwrap();
  if (!price) {
    fail(Status.BadPayload, `The book ${isbn} is not in the catalog.`);
    return;
  }

  const discount = copies >= i64.parse(config("bulk_copies")!) ? i64.parse(config("bulk_percent")!) : 0;
  const total = (i64.parse(price.text()) * copies * (100 - discount)) / 100;
  response.write(total.toString());
}
