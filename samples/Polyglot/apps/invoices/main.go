// Issues invoices. The counter, the invoice and the message are one commit, so the numbers have no gaps.
package main

import (
	"errors"
	"strconv"
	"strings"

	"waverless"
)

//go:wasmexport issue
func issue() { waverless.Run(issueInvoice) }

// issueInvoice takes "ORDER ISBN COPIES CENTS".
func issueInvoice() error {
	payload, err := waverless.Payload()
	if err != nil {
		return err
	}
	words := strings.Split(string(payload), " ")
	if len(words) != 4 {
		return waverless.BadPayload("Expected 4 words.")
	}
	number, err := nextNumber()
	if err != nil {
		return err
	}

	order, isbn, copies, cents := words[0], words[1], words[2], words[3]
	invoice := "Invoice " + number + ": " + copies + " × " + isbn + ", " + cents + " cents"
	return errors.Join(
		waverless.Set("last_number", []byte(number), nil),
		waverless.Set("invoice_"+order, []byte(invoice), nil),
		waverless.Enqueue("shop/update", []byte(order+" invoiced"), nil),
	)
}

func nextNumber() (string, error) {
	entry, err := waverless.Get("last_number")
	if entry == nil {
		return "1", err
	}
	last, err := strconv.Atoi(string(entry.Value))
	return strconv.Itoa(last + 1), err
}

func main() {}
