package waverless

import "time"

// Priority selects the order in which waiting work runs. The zero value inherits the priority of the
// invocation.
type Priority int

// The priorities.
const (
	PriorityLow Priority = iota + 1
	PriorityNormal
	PriorityHigh
)

func (f *fields) priority(priority Priority) {
	if priority != 0 {
		f.putNumber(tagPriority, int64(priority-PriorityLow))
	}
}

// Debounce merges the waiting messages with one key into one run, which gets the last payload.
type Debounce struct {
	Key     string
	Quiet   time.Duration // time from the last message to the run
	Longest time.Duration // longest time from the first message to the run
}

// EnqueueOptions are the options of [Enqueue].
type EnqueueOptions struct {
	Delay          time.Duration
	Priority       Priority
	IdempotencyKey string // a second message with the same key is dropped
	OrderingKey    string // messages with the same key are processed in order
	PartitionKey   string // selects the partition in which the function runs
	FairnessKey    string // tenant or other group
	Debounce       Debounce
}

// Enqueue sends a message to "app/function", or to a function of the same app, after the commit.
// The manifest must list the function under sends.
func (b *Batch) Enqueue(function string, payload []byte, options *EnqueueOptions) error {
	var f fields
	if options != nil {
		f.duration(tagDelayMs, options.Delay)
		f.priority(options.Priority)
		f.text(tagIdempotencyKey, options.IdempotencyKey)
		f.text(tagOrderingKey, options.OrderingKey)
		f.text(tagPartitionKey, options.PartitionKey)
		f.text(tagFairnessKey, options.FairnessKey)
		f.text(tagDebounceKey, options.Debounce.Key)
		f.duration(tagDebounceQuietMs, options.Debounce.Quiet)
		f.duration(tagDebounceMaxMs, options.Debounce.Longest)
	}
	return checkWrite(rawMessageSend(b.target(), function, view(payload), view(f)))
}

// JobOptions are the options of [EnqueueJob].
type JobOptions struct {
	Delay        time.Duration
	Priority     Priority
	OrderingKey  string
	PartitionKey string
	FairnessKey  string
	Then         string // function that runs after the job has succeeded
	OnFailure    string // function that runs after the job has failed
}

// EnqueueJob enqueues a job, and returns its id. The manifest must list the function under sends.
func (b *Batch) EnqueueJob(function string, payload []byte, options *JobOptions) (string, error) {
	var f fields
	if options != nil {
		f.duration(tagDelayMs, options.Delay)
		f.priority(options.Priority)
		f.text(tagOrderingKey, options.OrderingKey)
		f.text(tagPartitionKey, options.PartitionKey)
		f.text(tagFairnessKey, options.FairnessKey)
		f.text(tagThen, options.Then)
		f.text(tagOnFailure, options.OnFailure)
	}
	batch := b.target()
	id, err := outputWith(checkWrite, func(out *byte, size int32) int32 {
		return rawJobEnqueue(batch, function, view(payload), view(f), out, size)
	})
	return view(id), err
}

// ReportProgress reports progress from 0 to 1. It has no effect outside a job.
func ReportProgress(value float64, text string) error { return check(rawJobProgress(value, text)) }

// AppendOutput appends a text to the output of the job or the calling workflow, if there is one.
func AppendOutput(text string) error { return check(rawJobOutput(text)) }

// Misfire selects which of the missed occurrences of a timer run.
type Misfire int

// The last, none, or all of the missed occurrences run.
const (
	MisfireLast Misfire = iota
	MisfireSkip
	MisfireAll
)

// Schedule holds the times at which a timer is due. Set one of the first four fields. If all are
// zero, the timer is due at once.
type Schedule struct {
	At      time.Time
	After   time.Duration
	Every   time.Duration
	Cron    string
	Zone    string // time zone of Cron, such as "Europe/Berlin"
	Misfire Misfire
	Overlap bool // whether an occurrence can start while the previous one runs
}

// SetTimer sets or replaces a timer that starts a function of the same app.
func (b *Batch) SetTimer(name, function string, payload []byte, schedule Schedule) error {
	var f fields
	f.time(tagAtMs, schedule.At)
	f.duration(tagDelayMs, schedule.After)
	f.duration(tagIntervalMs, schedule.Every)
	f.text(tagCron, schedule.Cron)
	if len(f) == 0 {
		f.putNumber(tagDelayMs, 0)
	}
	f.text(tagZone, schedule.Zone)
	f.number(tagMisfire, int64(schedule.Misfire))
	f.flag(tagOverlap, schedule.Overlap)
	return checkWrite(rawTimerSet(b.target(), name, function, view(payload), view(f)))
}

// DeleteTimer deletes a timer, if it exists.
func (b *Batch) DeleteTimer(name string) error {
	return checkWrite(rawTimerDelete(b.target(), name))
}

// WorkflowOptions are the options of [StartWorkflow].
type WorkflowOptions struct {
	ID           string // by default, the node creates an id
	Delay        time.Duration
	PartitionKey string
	FairnessKey  string
	Restart      bool // whether to replace a workflow with this id that has ended
}

// StartWorkflow starts a workflow, and returns its id. The input is JSON or empty. The manifest
// must list the function under sends.
func (b *Batch) StartWorkflow(function string, input []byte, options *WorkflowOptions) (string, error) {
	var f fields
	if options != nil {
		f.text(tagID, options.ID)
		f.duration(tagDelayMs, options.Delay)
		f.text(tagPartitionKey, options.PartitionKey)
		f.text(tagFairnessKey, options.FairnessKey)
		f.flag(tagRestart, options.Restart)
	}
	batch := b.target()
	id, err := outputWith(checkWrite, func(out *byte, size int32) int32 {
		return rawWorkflowStart(batch, function, view(input), view(f), out, size)
	})
	return view(id), err
}

// SignalWorkflow sends an event to a running workflow. The data is JSON or empty.
func (b *Batch) SignalWorkflow(function, id, name string, data []byte) error {
	return checkWrite(rawWorkflowSignal(b.target(), function, id, name, view(data)))
}

// CancelWorkflow cancels a workflow.
func (b *Batch) CancelWorkflow(function, id string) error {
	return checkWrite(rawWorkflowCancel(b.target(), function, id))
}
