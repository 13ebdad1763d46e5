// Greets the caller and stores the latest name in a key. app.yaml defines the triggers.
package main

import (
	"cmp"

	"waverless"
)

//go:wasmexport hello
func hello() {
	waverless.Run(func() error {
		payload, err := waverless.Payload()
		if err != nil {
			return err
		}
		name := cmp.Or(string(payload), "world")
		if err := waverless.Set("greeting_last", []byte(name), nil); err != nil {
			return err
		}
		return waverless.Respond([]byte("hello " + name))
	})
}

// The compiler requires main, but the node calls only the exported functions.
func main() {}
