using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Limits of workflows.</summary>
internal static class WorkflowLimits
{
    /// <summary>Maximum number of steps before a workflow must continue as new.</summary>
    public const int StepsMax = 10_000;

    /// <summary>Number of additional steps that compensations can use.</summary>
    public const int CompensationStepsMax = 1_000;

    /// <summary>Maximum size of the history in bytes before a workflow must continue as new.</summary>
    public const int HistoryBytesMax = 8 * 1024 * 1024;

    /// <summary>Number of additional bytes that compensations can add to the history.</summary>
    public const int CompensationBytesMax = 1024 * 1024;

    /// <summary>
    /// Size of the history in bytes at which events and long results are no longer recorded.
    /// </summary>
    public const int StoredBytesMax = 11 * 1024 * 1024;

    /// <summary>Maximum size of the result of a step, a call or a workflow in bytes.</summary>
    public const int ResultBytesMax = MessageLimits.PayloadBytesMax;

    /// <summary>Maximum length of an id in UTF-8 bytes.</summary>
    public const int IdBytesMax = 200;

    /// <summary>Maximum length of the name of a step or an event in characters.</summary>
    public const int NameCharsMax = 200;

    /// <summary>Maximum length of an error in characters.</summary>
    public const int TextCharsMax = 1_024;

    /// <summary>
    /// Maximum size of the input of a call that is kept in the history, in bytes. Longer inputs are stored
    /// only in the message.
    /// </summary>
    public const int ShownBytesMax = 4 * 1024;

    /// <summary>
    /// Number of messages at which a commit is full. Further steps of the workflow go into the next commit.
    /// </summary>
    public const int MessagesPerCommit = MessageLimits.MessagesMax / 2;

    /// <summary>Number of writes at which a commit is full.</summary>
    public const int WritesPerCommit = 5_000;

    /// <summary>Size in bytes at which a commit is full.</summary>
    public const int BytesPerCommit = 4 * 1024 * 1024;

    /// <summary>Maximum number of workflows that one request reads from a partition.</summary>
    public const int ScannedMax = 1_000;

    /// <summary>
    /// Returns the delay before a mismatched history is compared with the workflow's code again: from 10
    /// seconds to 1 hour.
    /// </summary>
    /// <param name="checks">Number of comparisons that failed after the first one.</param>
    public static TimeSpan RecheckDelay(long checks) =>
        TimeSpan.FromSeconds(Math.Min(10L << (int)Math.Min(checks, 10), 3_600));

    /// <summary>Returns the reason why an id is not valid. Null if it is valid.</summary>
    public static string? RefuseId(string id) =>
        Refuse(id, IdBytesMax, System.Text.Encoding.UTF8.GetByteCount(id));

    /// <summary>Returns the reason why a name is not valid. Null if it is valid.</summary>
    public static string? RefuseName(string name) => Refuse(name, NameCharsMax, name.Length);

    /// <summary>Shortens an error to its maximum length.</summary>
    public static string Cut(string text) =>
        text.Length <= TextCharsMax ? text : text[..TextCharsMax];

    private static string? Refuse(string text, int max, int length) =>
        length is 0 || length > max ? $"has length {length}; expected 1 to {max}"
        : text.Any(char.IsControl) ? "contains control characters; expected none"
        : text.Contains('/') ? "contains '/'; expected none"
        : null;
}
