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
        return record with
        {
            Attempt = attempt,
            LastError = text.Length <= 1_024 ? text : text[..1_024],
            Errors = EventErrors.Add(record.Errors, last),
            StackTrace = SensitiveNote.Add(stackTrace, SensitiveNote.Read(record.StackTrace)),
        };
    }
}
