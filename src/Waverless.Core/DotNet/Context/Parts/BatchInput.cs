using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>Lets a .NET function read each event of its batch like a single event.</summary>
internal static class BatchInput
{
    /// <summary>Returns the invocation whose trigger, event and payload the context describes.</summary>
    public static Invocation Of(Invocation call) =>
        call.Batch?.Visited is { Index: > 0 } item ? call.WithEvent(item) : call;
}
