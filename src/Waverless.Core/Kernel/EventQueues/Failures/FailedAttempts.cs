using Waverless.Apps;

namespace Waverless.Events;

/// <summary>Records failed attempts in events.</summary>
internal static class FailedAttempts
{
    public static EventRecord WithFailure(
        this EventRecord record,
        long nowMs,
        ErrorClass error,
        string text,
        string? stackTrace
    )
    {
        var attempt = record.Attempt + 1;
        var last = new EventError(attempt, nowMs, error, text);
        return record.WithLastError(text) with
        {
            Attempt = attempt,
            Errors = EventErrors.Add(record.Errors, last),
            StackTrace = SensitiveNote.Add(stackTrace, SensitiveNote.Read(record.StackTrace)),
        };
    }

    /// <summary>Returns the record with the error of a run, without counting an attempt.</summary>
    public static EventRecord WithLastError(this EventRecord record, string text) =>
        record with
        {
            LastError = text.Length <= 1_024 ? text : text[..1_024],
        };
}
