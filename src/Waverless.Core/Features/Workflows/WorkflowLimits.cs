using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Limits of workflows.</summary>
internal static class WorkflowLimits
{
    /// <summary>Maximum number of steps before a workflow must call <c>ContinueAsNew</c>.</summary>
    public const int StepsMax = 10_000;

    /// <summary>Replaces <see cref="StepsMax"/> in a scoped run.</summary>
    /// <remarks>
    /// Further steps throw until the workflow continues as new. Compensations can add as many steps again.
    /// </remarks>
    public const int ScopedStepsMax = 50_000;

    /// <summary>Replaces <see cref="HistoryBytesMax"/> in a scoped run.</summary>
    /// <remarks>
    /// The next step throws. Compensations can add half as much. Events and parallel steps can fill the
    /// history to twice this size. Further events then become dead letters, and a step with a large result
    /// fails.
    /// </remarks>
    public const int ScopedBytesMax = 16 * 1024 * 1024;

    /// <summary>Maximum number of open children and calls at <c>ContinueAsNew</c>.</summary>
    /// <remarks>Each turn rewrites them with the status.</remarks>
    public const int EarlierCallsMax = 2_500;

    /// <summary>Number of additional steps that compensations can use.</summary>
    public const int CompensationStepsMax = 1_000;

    /// <summary>Maximum history size in bytes before a workflow must call <c>ContinueAsNew</c>.</summary>
    public const int HistoryBytesMax = 8 * 1024 * 1024;

    /// <summary>Number of additional bytes that compensations can add to the history.</summary>
    public const int CompensationBytesMax = 1024 * 1024;

    /// <summary>
    /// History size in bytes at which a workflow rejects new events and replaces long step results
    /// with an error.
    /// </summary>
    public const int StoredBytesMax = 11 * 1024 * 1024;

    /// <summary>Maximum size in bytes of the result of a workflow, and of its reply to a request.</summary>
    /// <remarks>A larger one fails. Steps and calls have <see cref="PayloadLimits.KeptBytesMax"/>.</remarks>
    public const int ResultBytesMax = MessageLimits.PayloadBytesMax;

    /// <summary>Maximum length of a workflow id in UTF-8 bytes.</summary>
    public const int IdBytesMax = 200;

    /// <summary>Maximum number of characters in a step name or an event name.</summary>
    public const int NameCharsMax = 200;

    /// <summary>Maximum number of characters in an error message.</summary>
    public const int TextCharsMax = 1_024;

    /// <summary>
    /// Number of characters in the stack traces of one history at which later errors are stored without
    /// a stack trace. The rest of the history's size limit remains for results and events.
    /// </summary>
    public const int StackTraceCharsMax = 256 * 1024;

    /// <summary>
    /// Maximum size in bytes of a call input that the history keeps. Longer inputs are stored only in
    /// the message to the called function.
    /// </summary>
    public const int CallInputBytesMax = 4 * 1024;

    /// <summary>
    /// Number of messages that a workflow collects in one commit before it starts a new commit.
    /// </summary>
    public const int MessagesPerCommit = 500;

    /// <summary>
    /// Number of writes that a workflow collects in one commit before it starts a new commit.
    /// </summary>
    public const int WritesPerCommit = 5_000;

    /// <summary>
    /// Number of bytes that a workflow collects in one commit before it starts a new commit.
    /// </summary>
    public const int BytesPerCommit = 4 * 1024 * 1024;

    /// <summary>Maximum number of workflows that one list request scans across all partitions.</summary>
    /// <remarks>The list continues on the next page.</remarks>
    public const int ScannedMax = 1_000;

    /// <summary>Maximum number of refused steps in a status, and of warnings in one turn.</summary>
    /// <remarks>
    /// Further ones are not reported. Also the unreadable events of a history that become dead letters before
    /// its end.
    /// </remarks>
    public const int ReportedMax = 100;

    /// <summary>
    /// Returns the delay before the next check of a workflow whose code does not match its history.
    /// The delay grows from 10 seconds to 1 hour.
    /// </summary>
    /// <param name="checks">Number of failed checks, not counting the first one.</param>
    public static TimeSpan RecheckDelay(long checks) =>
        TimeSpan.FromSeconds(Math.Min(10L << (int)Math.Min(checks, 10), 3_600));

    /// <summary>Returns the reason why an id is not valid. Null if it is valid.</summary>
    public static string? ValidateId(string id) =>
        Validate(id, IdBytesMax, System.Text.Encoding.UTF8.GetByteCount(id));

    /// <summary>Returns the reason why a name is not valid. Null if it is valid.</summary>
    public static string? ValidateName(string name) => Validate(name, NameCharsMax, name.Length);

    /// <summary>Truncates an error message to <see cref="TextCharsMax"/> characters.</summary>
    public static string Truncate(string text) =>
        text.Length <= TextCharsMax ? text : text[..TextCharsMax];

    private static string? Validate(string text, int max, int length) =>
        length is 0 || length > max ? $"has length {length}; expected 1 to {max}"
        : text.Any(char.IsControl) ? "must not contain control characters"
        : text.Contains('/') ? "must not contain '/'"
        : null;
}
