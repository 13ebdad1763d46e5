// For checking the rules in this folder. The page's "API" button shows the generated declarations.
interface Grants {
  prices(sku: string): Promise<number>;
}
