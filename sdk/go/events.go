package waverless

import (
	"iter"
	"time"
)

// Trigger is the cause of an invocation.
type Trigger int

// The triggers.
const (
	TriggerHost Trigger = iota
	TriggerHTTP
	TriggerRPC
	TriggerKeySet
	TriggerKeyDelete
	TriggerMessage
	TriggerTimer
	TriggerKeyExpired
)

// Event is a key event, message or due timer. Fields that do not apply to the trigger are zero.
type Event struct {
	ID        string // the same in all attempts
	Trigger   Trigger
	Attempt   int    // starts at 1
	Payload   []byte // of a message or timer
	Key       string
	Revision  int64
	Value     []byte // nil without "value: at_event"
	Timer     string // name of the timer
	Scheduled time.Time
	Missed    int // number of skipped occurrences
}

func decodeEvent(f fields) Event {
	return Event{
		ID:        view(f.find(tagID)),
		Trigger:   Trigger(number(f.find(tagTrigger))),
		Attempt:   int(number(f.find(tagAttempt))),
		Payload:   f.find(tagPayload),
		Key:       view(f.find(tagKey)),
		Revision:  number(f.find(tagRevision)),
		Value:     f.find(tagValue),
		Timer:     view(f.find(tagName)),
		Scheduled: unixTime(number(f.find(tagAtMs))),
		Missed:    int(number(f.find(tagMissed))),
	}
}

// Events begins each event of the invocation in turn. Writes belong to the current event. Only a
// function with "batch" has several events.
func Events() iter.Seq[Event] {
	return func(yield func(Event) bool) {
		for {
			next := lookup(func(out *byte, size int32) int32 { return rawEventNext(out, size) })
			if next == nil || !yield(decodeEvent(next)) {
				return
			}
		}
	}
}

// PeekEvents returns all events of the invocation without beginning any.
func PeekEvents() (events []Event) {
	for event := range fields(field(subjectInvocation, tagEvents)).all(tagEvent) {
		events = append(events, decodeEvent(event))
	}
	return events
}

// FailEvent discards the writes of the current event, which is retried. It needs "batch".
func FailEvent(reason string) error { return checkWrite(rawEventFail(reason)) }
