using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Waverless.Invocations;

namespace Waverless.Scripts;

/// <summary>The result of <see cref="IScripts.TryAsync"/>. The app's secrets are masked in it.</summary>
public sealed record ScriptTrial
{
    /// <summary>Status of the run. <c>NotCallable</c> if the script has <see cref="Errors"/>.</summary>
    public required InvocationStatus Status { get; init; }

    /// <summary>The function's result as text, usually JSON. Null if there is none.</summary>
    public string? Output { get; init; }

    /// <summary>Description of the failure. Null if the function succeeded.</summary>
    public string? Error { get; init; }

    /// <summary>The script's stack at the failure. Null if there is none.</summary>
    public string? StackTrace { get; init; }

    /// <summary>Errors in the source or the manifest that prevented the run.</summary>
    public IReadOnlyList<ScriptProblem> Errors { get; init; } = [];

    /// <summary>Duration of the run, without compiling.</summary>
    public TimeSpan Duration { get; init; }

    /// <summary>The first 1,000 lines that the function has logged.</summary>
    public IReadOnlyList<ScriptLogLine> Logs { get; init; } = [];

    /// <summary>Changes that the function would have committed. Empty if it failed.</summary>
    public IReadOnlyList<ScriptWrite> Writes { get; init; } = [];

    /// <summary>Messages and jobs that the function would have sent. Empty if it failed.</summary>
    public IReadOnlyList<ScriptMessage> Messages { get; init; } = [];

    /// <summary>Whether the output is read by the rules for JavaScript.</summary>
    [JsonIgnore]
    internal bool IsTyped { get; init; }
}

/// <summary>A log line of a <see cref="ScriptTrial"/>.</summary>
/// <param name="Elapsed">Time since the start of the run.</param>
/// <param name="Level">Severity of the line.</param>
/// <param name="Text">Text of the line.</param>
public sealed record ScriptLogLine(TimeSpan Elapsed, LogLevel Level, string Text);

/// <summary>A change of a key in a <see cref="ScriptTrial"/>.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The new value. Empty for a deletion.</param>
/// <param name="IsDelete">Whether the key would have been deleted.</param>
public sealed record ScriptWrite(string Key, ReadOnlyMemory<byte> Value, bool IsDelete)
{
    /// <summary>The value as text. Null for a deletion, or if the value is not UTF-8.</summary>
    public string? Text => IsDelete ? null : Hosting.Api.UserData.TextOf(Value.Span);
}

/// <summary>A message in a <see cref="ScriptTrial"/>.</summary>
/// <param name="Function">Address of the receiver.</param>
/// <param name="Payload">Content of the message.</param>
/// <param name="Delay">Delay of the delivery. Zero for none.</param>
public sealed record ScriptMessage(string Function, ReadOnlyMemory<byte> Payload, TimeSpan Delay)
{
    /// <summary>The payload as text. Null if the payload is not UTF-8.</summary>
    public string? Text => Hosting.Api.UserData.TextOf(Payload.Span);
}
