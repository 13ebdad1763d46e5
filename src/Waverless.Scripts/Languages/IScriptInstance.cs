using Waverless.Invocations;

namespace Waverless.Scripts.Languages;

/// <summary>One call in its fresh sandbox. Steps never overlap, but can run on different threads.</summary>
/// <remarks>
/// A step runs until the script has nothing left to run. Exceptions of the sandbox and of the
/// <see cref="IScriptHost"/> may leave a step: the run loop converts them to a status.
/// </remarks>
internal interface IScriptInstance : IDisposable
{
    /// <summary>Processor time of all steps so far, including a failed step. Read before disposal.</summary>
    TimeSpan ProcessorTime { get; }

    /// <summary>Calls the function.</summary>
    ValueTask<ScriptStep> StartAsync();

    /// <summary>
    /// Delivers the reply of an operation. Also called after the function has returned, for operations that
    /// it has not awaited. Such a step can still fail the call, and its output is ignored.
    /// </summary>
    ValueTask<ScriptStep> ResumeAsync(int id, ScriptReply reply);
}

internal enum ScriptState
{
    Waiting,
    Returned,
    Failed,
}

/// <summary>The state of a call after a step.</summary>
internal readonly record struct ScriptStep(
    ScriptState State,
    ReadOnlyMemory<byte> Output = default,
    ScriptFailure? Failure = null
)
{
    /// <summary>Whether the output is the body of a response instead of JSON.</summary>
    public bool IsRaw { get; init; }

    public static ScriptStep Waiting => default;

    /// <summary>Returns the step in which the function has returned.</summary>
    /// <param name="json">The result, in memory that outlives the instance. Empty if there is none.</param>
    public static ScriptStep Returned(ReadOnlyMemory<byte> json) => new(ScriptState.Returned, json);

    public static ScriptStep Failed(
        InvocationStatus status,
        string message,
        string? stack = null,
        string? code = null,
        bool isMisfit = false
    ) =>
        new(ScriptState.Failed, default, new(status, message, stack, code) { IsMisfit = isMisfit });
}

/// <summary>The reason why a call has failed. The run loop shortens and masks the texts.</summary>
/// <param name="Status">
/// <c>Failed</c> for an exception, <c>BadPayload</c> if the input does not fit the parameter, or the status
/// of a limit.
/// </param>
/// <param name="Message">Such as <c>TypeError: x is not a function</c>, without the function's name.</param>
/// <param name="Stack">The script's own frames, one per line. Null if unknown.</param>
/// <param name="Code">The <c>code</c> of an operation's error that was not caught. Otherwise null.</param>
internal sealed record ScriptFailure(
    InvocationStatus Status,
    string Message,
    string? Stack,
    string? Code
)
{
    /// <summary>Whether only another version of the script can read its input or another value.</summary>
    public bool IsMisfit { get; init; }
}
