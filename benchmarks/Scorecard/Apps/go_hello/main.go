// A WASI command that greets.
package main

import "fmt"

func main() {
	fmt.Println("hello")
}
