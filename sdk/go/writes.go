package waverless

import "time"

// These writes join the function's transaction, or commit at once with "commit: immediate".

// Set writes a value.
func Set(key string, value []byte, options *SetOptions) error {
	return direct.Set(key, value, options)
}

// Delete deletes a key, if it exists.
func Delete(key string) error {
	return direct.Delete(key)
}

// SetBlob makes a blob the value of its key. With lifetime 0, the key does not expire.
func SetBlob(blob *BlobWriter, lifetime time.Duration) error {
	return direct.SetBlob(blob, lifetime)
}

// Enqueue sends a message to "app/function", or to a function of the same app, after the commit.
// The manifest must list the function under sends.
func Enqueue(function string, payload []byte, options *EnqueueOptions) error {
	return direct.Enqueue(function, payload, options)
}

// EnqueueJob enqueues a job, and returns its id. The manifest must list the function under sends.
func EnqueueJob(function string, payload []byte, options *JobOptions) (string, error) {
	return direct.EnqueueJob(function, payload, options)
}

// SetTimer sets or replaces a timer that starts a function of the same app.
func SetTimer(name, function string, payload []byte, schedule Schedule) error {
	return direct.SetTimer(name, function, payload, schedule)
}

// DeleteTimer deletes a timer, if it exists.
func DeleteTimer(name string) error {
	return direct.DeleteTimer(name)
}

// StartWorkflow starts a workflow, and returns its id. The input is JSON or empty. The manifest
// must list the function under sends.
func StartWorkflow(function string, input []byte, options *WorkflowOptions) (string, error) {
	return direct.StartWorkflow(function, input, options)
}

// SignalWorkflow sends an event to a running workflow. The data is JSON or empty.
func SignalWorkflow(function, id, name string, data []byte) error {
	return direct.SignalWorkflow(function, id, name, data)
}

// CancelWorkflow cancels a workflow.
func CancelWorkflow(function, id string) error {
	return direct.CancelWorkflow(function, id)
}
