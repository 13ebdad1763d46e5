using Microsoft.Extensions.Logging;

namespace Waverless.Scripts.Languages;

/// <summary>
/// Everything that a running script can ask of its host. No method blocks. All arguments are untrusted. An
/// exception ends the invocation.
/// </summary>
internal interface IScriptHost
{
    /// <inheritdoc cref="Invocations.INodeHost.HoldsOthersBack"/>
    bool HoldsOthersBack => false;

    /// <summary>Starts an operation. Its reply arrives in a later step.</summary>
    /// <param name="id">Number with which the script recognizes the reply.</param>
    /// <param name="operation">Name of the operation, such as <c>store.get</c>.</param>
    /// <param name="json">Arguments of the operation.</param>
    /// <param name="body">Value, payload or HTTP body. Empty if the operation has none.</param>
    void Begin(
        int id,
        ReadOnlySpan<byte> operation,
        ReadOnlySpan<byte> json,
        ReadOnlySpan<byte> body
    );

    /// <summary>Runs an operation that never waits, such as reading the invocation's trigger.</summary>
    ScriptReply Ask(ReadOnlySpan<byte> operation, ReadOnlySpan<byte> json, ReadOnlySpan<byte> body);

    void Log(LogLevel level, ReadOnlySpan<byte> text);
}

/// <summary>The result of an operation. An error's JSON has a <c>code</c> and a <c>message</c>.</summary>
internal readonly record struct ScriptReply(
    bool IsError,
    ReadOnlyMemory<byte> Json,
    ReadOnlyMemory<byte> Body = default
);
