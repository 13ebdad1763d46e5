package waverless

// Batch holds writes and conditions that take effect together or not at all. Create it with
// [NewBatch]. Close discards it.
type Batch struct{ resource }

// direct has the handle 0, whose writes join the function's transaction.
var direct Batch

func (b *Batch) target() int32 {
	if b.handle == 0 && b != &direct {
		panic("waverless: create a Batch with NewBatch")
	}
	return b.handle
}

// NewBatch opens an empty batch.
func NewBatch() (*Batch, error) {
	handle := rawBatchOpen()
	if handle < 0 {
		return nil, check(handle)
	}
	return &Batch{resource{handle: handle}}, nil
}

// RequireAbsent adds the condition that a key does not exist.
func (b *Batch) RequireAbsent(key string) error { return b.RequireRevision(key, -1) }

// RequirePresent adds the condition that a key exists.
func (b *Batch) RequirePresent(key string) error { return b.RequireRevision(key, -2) }

// RequireRevision adds the condition that a key has this revision.
func (b *Batch) RequireRevision(key string, revision int64) error {
	return checkWrite(rawBatchRequire(b.target(), key, revision))
}

// Commit writes the batch, and returns the revision, which is 0 in a transaction. It fails with
// ErrConditionFailed if a condition is not met, and with the error of a write that was not added.
func (b *Batch) Commit() (int64, error) {
	var outcome int64
	result := rawBatchCommit(b.release(), &outcome)
	if Status(result) != ErrConditionFailed {
		return outcome, checkWrite(result)
	}
	detail := check(result).(*Error)
	detail.FailedCondition = int(outcome)
	return 0, detail
}
