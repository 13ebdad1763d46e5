using System.Text;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Testing.Records;

namespace Waverless.Testing;

/// <summary>A message that was sent to a function.</summary>
public sealed record TestMessage
{
    internal TestMessage() { }

    /// <summary>Address of the function that receives the message.</summary>
    public required FunctionAddress Function { get; init; }

    /// <summary>Content of the message.</summary>
    public required ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>Time at which the message was sent, on the clock of the test.</summary>
    public required DateTimeOffset Sent { get; init; }

    /// <summary>
    /// Time at which the message is due. For a delayed message, this is later than the time it was
    /// sent.
    /// </summary>
    public required DateTimeOffset Due { get; init; }

    /// <summary>The message as UTF-8 text.</summary>
    public string Text => Encoding.UTF8.GetString(Payload.Span);

    internal FunctionJson Json { get; init; } = null!;

    /// <summary>Reads the message, with the function's JSON context if it has one.</summary>
    /// <typeparam name="T">Type of the message.</typeparam>
    /// <exception cref="JsonException">The message is not valid JSON for the type.</exception>
    public T? Read<T>() => Json.Read<T>(Function, Payload.Span, contentType: null);

    /// <summary>Returns a description of the message for assertion failures.</summary>
    public override string ToString() => $"{Function}: {Text}";
}
