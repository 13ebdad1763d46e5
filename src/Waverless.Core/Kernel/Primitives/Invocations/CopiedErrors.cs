using System.Runtime.CompilerServices;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Keeps the code of an error that an engine, runtime or middleware of the host copies.</summary>
/// <remarks>
/// The public constructors take a status and a message, but no code. A copy is recognized by the instance of
/// its message, so an equal text from another source has no code.
/// </remarks>
internal static class CopiedErrors
{
    private static readonly ConditionalWeakTable<string, object> Codes = [];

    /// <summary>Returns the message to use. Only the errors of fences are tracked.</summary>
    public static string Track(string message, FailureCode code)
    {
        if (code == FailureCode.Repartitioned && message.Length > 0)
        {
            Codes.Add(message = new(message.AsSpan()), code);
        }

        return message;
    }

    /// <summary>Returns an error's own code, or else the code of the error that it copies.</summary>
    public static FailureCode CodeOf(FailureCode own, string? message) =>
        own == FailureCode.None && message is not null && Codes.TryGetValue(message, out var code)
            ? (FailureCode)code
            : own;
}
