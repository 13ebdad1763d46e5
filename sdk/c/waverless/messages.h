// Messages, jobs, timers, workflows and events. Include platform.h instead of this file.
//
// `function` is "app/function", or a function of the same app. The manifest must list the function
// under `sends`, except for timers.
#ifndef WAVERLESS_MESSAGES_H
#define WAVERLESS_MESSAGES_H

#include "base.h"

// ---- Messages and jobs ---------------------------------------------------------------------
typedef enum {
  WV_PRIORITY_INHERITED,
  WV_PRIORITY_LOW,
  WV_PRIORITY_NORMAL,
  WV_PRIORITY_HIGH,
} wv_priority;

// Returns the priority of the invocation.
static inline wv_priority wv_current_priority(void) {
  return (wv_priority)(wv_field_number(WV_INVOCATION, WV_TAG_PRIORITY) + WV_PRIORITY_LOW);
}

static inline void wv_option_priority_(wv_buffer_ *fields, wv_priority priority) {
  if (priority) wv_put_number_(fields, WV_TAG_PRIORITY, priority - WV_PRIORITY_LOW);
}

typedef struct {
  int64_t delay_ms;
  wv_priority priority;
  wv_bytes idempotency_key;   // a second message with the same key is dropped
  wv_bytes ordering_key;      // messages with the same key are processed in order
  wv_bytes partition_key;     // selects the partition in which the function runs
  wv_bytes fairness_key;      // tenant or other group
  wv_bytes debounce_key;      // waiting messages with the same key become one run
  int64_t debounce_quiet_ms;  // time from the last message to the run
  int64_t debounce_max_ms;    // longest time from the first message to the run
} wv_enqueue_options;

// Sends a message, which starts a function after the commit.
WV_CHECKED wv_status wv_enqueue(wv_handle batch, wv_bytes function, wv_bytes payload,
                                const wv_enqueue_options *options) {
  wv_buffer_ fields = {0};
  if (options) {
    wv_option_number_(&fields, WV_TAG_DELAY_MS, options->delay_ms);
    wv_option_priority_(&fields, options->priority);
    wv_option_(&fields, WV_TAG_IDEMPOTENCY_KEY, options->idempotency_key);
    wv_option_(&fields, WV_TAG_ORDERING_KEY, options->ordering_key);
    wv_option_(&fields, WV_TAG_PARTITION_KEY, options->partition_key);
    wv_option_(&fields, WV_TAG_FAIRNESS_KEY, options->fairness_key);
    wv_option_(&fields, WV_TAG_DEBOUNCE_KEY, options->debounce_key);
    wv_option_number_(&fields, WV_TAG_DEBOUNCE_QUIET_MS, options->debounce_quiet_ms);
    wv_option_number_(&fields, WV_TAG_DEBOUNCE_MAX_MS, options->debounce_max_ms);
  }
  return wv_raw_message_send(batch, WV_IN_(function), WV_IN_(payload), WV_IN_(fields));
}

typedef struct {
  int64_t delay_ms;
  wv_priority priority;
  wv_bytes ordering_key, partition_key, fairness_key;
  wv_bytes then;        // function that runs after the job has succeeded
  wv_bytes on_failure;  // function that runs after the job has failed
} wv_job_options;

// Enqueues a job. `id` can be null.
WV_CHECKED wv_status wv_enqueue_job(wv_handle batch, wv_bytes function, wv_bytes payload,
                                    const wv_job_options *options, wv_bytes *id) {
  wv_buffer_ fields = {0};
  if (options) {
    wv_option_number_(&fields, WV_TAG_DELAY_MS, options->delay_ms);
    wv_option_priority_(&fields, options->priority);
    wv_option_(&fields, WV_TAG_ORDERING_KEY, options->ordering_key);
    wv_option_(&fields, WV_TAG_PARTITION_KEY, options->partition_key);
    wv_option_(&fields, WV_TAG_FAIRNESS_KEY, options->fairness_key);
    wv_option_(&fields, WV_TAG_THEN, options->then);
    wv_option_(&fields, WV_TAG_ON_FAILURE, options->on_failure);
  }
  char first[WV_FIRST_BYTES_];
  int32_t len = wv_raw_job_enqueue(batch, WV_IN_(function), WV_IN_(payload), WV_IN_(fields), first,
                                   sizeof first);
  return wv_keep_(len, first, id);
}

// Reports progress from 0 to 1. Has no effect outside a job.
WV_CHECKED wv_status wv_report_progress(double value, wv_bytes text) {
  return wv_raw_job_progress(value, WV_IN_(text));
}

// Appends a text to the output of the job or the calling workflow, if there is one.
WV_CHECKED wv_status wv_append_output(wv_bytes text) { return wv_raw_job_output(WV_IN_(text)); }

// ---- Timers --------------------------------------------------------------------------------
// Which of the missed occurrences of a timer run.
typedef enum { WV_MISFIRE_LAST, WV_MISFIRE_SKIP, WV_MISFIRE_ALL } wv_misfire;

// Set one of the first four members. If all are zero, the timer is due at once.
typedef struct {
  int64_t at_ms;  // Unix time
  int64_t delay_ms;
  int64_t interval_ms;
  wv_bytes cron;
  wv_bytes zone;  // time zone of `cron`, such as "Europe/Berlin"
  wv_misfire misfire;
  bool overlap;  // whether an occurrence can start while the previous one runs
} wv_schedule;

// Sets or replaces a timer that starts a function of the same app.
WV_CHECKED wv_status wv_set_timer(wv_handle batch, wv_bytes name, wv_bytes function,
                                  wv_bytes payload, wv_schedule schedule) {
  wv_buffer_ fields = {0};
  wv_option_number_(&fields, WV_TAG_AT_MS, schedule.at_ms);
  wv_option_number_(&fields, WV_TAG_INTERVAL_MS, schedule.interval_ms);
  wv_option_(&fields, WV_TAG_CRON, schedule.cron);
  if (schedule.delay_ms || !fields.len) wv_put_number_(&fields, WV_TAG_DELAY_MS, schedule.delay_ms);
  wv_option_(&fields, WV_TAG_ZONE, schedule.zone);
  wv_option_number_(&fields, WV_TAG_MISFIRE, schedule.misfire);
  wv_option_number_(&fields, WV_TAG_OVERLAP, schedule.overlap);
  return wv_raw_timer_set(batch, WV_IN_(name), WV_IN_(function), WV_IN_(payload), WV_IN_(fields));
}

// Deletes a timer, if it exists.
WV_CHECKED wv_status wv_delete_timer(wv_handle batch, wv_bytes name) {
  return wv_raw_timer_delete(batch, WV_IN_(name));
}

// ---- Workflows -----------------------------------------------------------------------------
typedef struct {
  wv_bytes id;  // by default, the node creates an id
  int64_t delay_ms;
  wv_bytes partition_key, fairness_key;
  bool restart;  // whether to replace a workflow with this id that has ended
} wv_workflow_options;

// Starts a workflow. The input is JSON or empty. `id` can be null.
WV_CHECKED wv_status wv_start_workflow(wv_handle batch, wv_bytes function, wv_bytes input,
                                       const wv_workflow_options *options, wv_bytes *id) {
  wv_buffer_ fields = {0};
  if (options) {
    wv_option_(&fields, WV_TAG_ID, options->id);
    wv_option_number_(&fields, WV_TAG_DELAY_MS, options->delay_ms);
    wv_option_(&fields, WV_TAG_PARTITION_KEY, options->partition_key);
    wv_option_(&fields, WV_TAG_FAIRNESS_KEY, options->fairness_key);
    wv_option_number_(&fields, WV_TAG_RESTART, options->restart);
  }
  char first[WV_FIRST_BYTES_];
  int32_t len = wv_raw_workflow_start(batch, WV_IN_(function), WV_IN_(input), WV_IN_(fields), first,
                                      sizeof first);
  return wv_keep_(len, first, id);
}

// Sends an event to a running workflow. The data is JSON or empty.
WV_CHECKED wv_status wv_signal_workflow(wv_handle batch, wv_bytes function, wv_bytes id,
                                        wv_bytes name, wv_bytes data) {
  return wv_raw_workflow_signal(batch, WV_IN_(function), WV_IN_(id), WV_IN_(name), WV_IN_(data));
}

// Cancels a workflow.
WV_CHECKED wv_status wv_cancel_workflow(wv_handle batch, wv_bytes function, wv_bytes id) {
  return wv_raw_workflow_cancel(batch, WV_IN_(function), WV_IN_(id));
}

// ---- Events --------------------------------------------------------------------------------
// Values of the field TRIGGER.
typedef enum {
  WV_TRIGGER_HOST,
  WV_TRIGGER_HTTP,
  WV_TRIGGER_RPC,
  WV_TRIGGER_KEY_SET,
  WV_TRIGGER_KEY_DELETE,
  WV_TRIGGER_MESSAGE,
  WV_TRIGGER_TIMER,
  WV_TRIGGER_KEY_EXPIRED,
} wv_trigger;

// Members that do not apply to the trigger are zero.
typedef struct {
  wv_bytes id;  // the same in all attempts
  wv_trigger trigger;
  int64_t attempt;   // starts at 1
  wv_bytes payload;  // of a message or timer
  wv_bytes key;
  wv_bytes value;  // only with `value: at_event`
  int64_t revision;
  wv_bytes timer;        // name of the timer
  int64_t scheduled_ms;  // Unix time
  int64_t missed;        // number of skipped occurrences
} wv_event;

static inline wv_event wv_event_(wv_bytes fields) {
  return (wv_event){
      .id = wv_find_(fields, WV_TAG_ID),
      .trigger = (wv_trigger)wv_number_(wv_find_(fields, WV_TAG_TRIGGER)),
      .attempt = wv_number_(wv_find_(fields, WV_TAG_ATTEMPT)),
      .payload = wv_find_(fields, WV_TAG_PAYLOAD),
      .key = wv_find_(fields, WV_TAG_KEY),
      .value = wv_find_(fields, WV_TAG_VALUE),
      .revision = wv_number_(wv_find_(fields, WV_TAG_REVISION)),
      .timer = wv_find_(fields, WV_TAG_NAME),
      .scheduled_ms = wv_number_(wv_find_(fields, WV_TAG_AT_MS)),
      .missed = wv_number_(wv_find_(fields, WV_TAG_MISSED)),
  };
}

// Begins the next event of the invocation, to which later writes belong. Returns false at the end.
static inline bool wv_next_event(wv_event *event) {
  char first[WV_FIRST_BYTES_];
  wv_bytes fields;
  wv_status status = wv_keep_(wv_raw_event_next(first, sizeof first), first, &fields);
  if (status && status != WV_ABSENT) wv_fail(status, wv_handle_error());
  *event = wv_event_(fields);
  return fields.data;
}

// Takes the next event from the value of WV_TAG_EVENTS without beginning it. False at the end.
static inline bool wv_peek_event(wv_bytes *events, wv_event *event) {
  wv_bytes fields = wv_take_(events, WV_TAG_EVENT);
  *event = wv_event_(fields);
  return fields.data;
}

// Discards the writes of the current event, which is retried. Needs `batch` in the manifest.
WV_CHECKED wv_status wv_fail_event(wv_bytes reason) { return wv_raw_event_fail(WV_IN_(reason)); }

#endif
