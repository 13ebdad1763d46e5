using System.Text;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Testing.Records;

namespace Waverless.Testing;

/// <summary>One run of a function.</summary>
public sealed record TestInvocation
{
    internal TestInvocation() { }

    /// <summary>Address of the function.</summary>
    public required FunctionAddress Function { get; init; }

    /// <summary>Kind of trigger that started the function.</summary>
    public required TriggerKind Trigger { get; init; }

    /// <summary>
    /// Input of the function: the payload of a call, a message, or the key that triggered the
    /// function.
    /// </summary>
    public required ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>Response of the function, or the reason why it failed.</summary>
    public required InvocationResult Result { get; init; }

    /// <summary>Time at which the function ended, on the clock of the test.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>Number of the attempt, beginning with 1.</summary>
    public required int Attempt { get; init; }

    /// <summary>The payload as UTF-8 text.</summary>
    public string Text => Encoding.UTF8.GetString(Payload.Span);

    internal FunctionJson Json { get; init; } = null!;

    /// <summary>Reads the payload, with the function's JSON context if it has one.</summary>
    /// <typeparam name="T">Type of the payload.</typeparam>
    /// <exception cref="JsonException">The payload is not valid JSON for the type.</exception>
    public T? Read<T>() => Json.Read<T>(Function, Payload.Span, contentType: null);

    /// <summary>Describes the invocation for the messages of failed assertions.</summary>
    public override string ToString() =>
        $"{Function} ({Trigger}, attempt {Attempt}): {Result.Status}"
        + (Result.Error is { } error ? $", {error}" : "");
}
