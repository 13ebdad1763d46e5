// A WASI command that reads JSON and writes JSON.
package main

import (
	"encoding/json"
	"os"
)

func main() {
	var order struct {
		Item  string
		Count int
	}
	if err := json.NewDecoder(os.Stdin).Decode(&order); err != nil {
		panic(err)
	}
	json.NewEncoder(os.Stdout).Encode(map[string]any{"item": order.Item, "total": 2.5 * float64(order.Count)})
}
