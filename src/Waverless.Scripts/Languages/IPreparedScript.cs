using Waverless.Invocations;

namespace Waverless.Scripts.Languages;

/// <summary>A script from which calls can start. Thread-safe. Disposed after its last instance.</summary>
internal interface IPreparedScript : IDisposable
{
    /// <summary>Names of the script's functions, as they appear in a manifest.</summary>
    IReadOnlyList<string> Exports { get; }

    IReadOnlyList<ScriptDiagnostic> Warnings => [];

    /// <summary>Memory that disposing the script frees.</summary>
    long Bytes { get; }

    /// <summary>Creates the state of one call. Runs none of the script's code.</summary>
    IScriptInstance CreateInstance(in ScriptCall call);
}

/// <summary>One call of a script's function.</summary>
/// <param name="Export">Index of the function in <see cref="IPreparedScript.Exports"/>.</param>
/// <param name="Input">Valid JSON in UTF-8, or bytes. Empty if the call has no input.</param>
/// <param name="IsBinary">Whether the function receives the input as an array of bytes.</param>
/// <param name="Host">Serves the script's operations.</param>
/// <param name="Invocation">Has the deadline, on the node's clock, and the function's memory limit.</param>
/// <param name="OutputBytesMax">A longer result is not copied, and fails with <c>TooLarge</c>.</param>
/// <param name="Cancellation">Interrupts a running step.</param>
internal readonly record struct ScriptCall(
    int Export,
    ReadOnlyMemory<byte> Input,
    bool IsBinary,
    IScriptHost Host,
    Invocation Invocation,
    int OutputBytesMax,
    CancellationToken Cancellation
)
{
    /// <summary>Whether the input comes from an HTTP request.</summary>
    public bool IsRequest { get; init; }
}
