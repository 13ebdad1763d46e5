using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>Lets a .NET function read each event of its batch like a single event.</summary>
internal static class BatchInput
{
    /// <summary>Returns the invocation whose trigger, event and payload the context describes.</summary>
    public static Invocation Of(Invocation call) =>
        call.Batch?.Visited is { Index: > 0 } item ? call.WithEvent(item) : call;

    /// <summary>Like <see cref="Of"/>, for a read by the function.</summary>
    public static Invocation Read(Invocation call)
    {
        call.Batch?.Reads?.AddContext(call.Batch.Visited?.Index);
        return Of(call);
    }

    public static TriggerKind ReadTrigger(Invocation call)
    {
        call.Batch?.Reads?.AddTrigger();
        return Of(call).Trigger;
    }

    /// <summary>Returns the events to a function that processes them itself.</summary>
    public static IReadOnlyList<FunctionEvent> List(Invocation call)
    {
        call.Batch?.Reads?.AddList();
        return call.Events;
    }
}
