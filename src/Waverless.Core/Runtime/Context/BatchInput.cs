using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>Lets a .NET function read each event of its batch like a single event.</summary>
internal static class BatchInput
{
    /// <summary>Returns the invocation whose trigger, event and payload the context describes.</summary>
    public static Invocation Of(Invocation call) =>
        call.Batch?.Visited is { Index: > 0 } item ? call.WithEvent(item) : call;

    /// <summary>Like <see cref="Of"/>, for a read of the payload, the arguments or the key.</summary>
    public static Invocation Read(Invocation call)
    {
        if (call.Batch is { Visited: null } batch)
        {
            batch.HasReadFirst = true;
        }

        return Of(call);
    }

    /// <summary>Returns all events to a function that processes them itself.</summary>
    public static IReadOnlyList<FunctionEvent> List(Invocation call)
    {
        call.Batch?.HasListed = true;
        return call.Events;
    }

    /// <summary>Calls a function for the remaining events, if it has read only the first one.</summary>
    /// <param name="batch">The events of the invocation.</param>
    /// <param name="first">The function's first call.</param>
    /// <param name="state">The argument of <paramref name="call"/>.</param>
    /// <param name="call">Calls the function again.</param>
    public static async ValueTask<InvocationResult> CompleteAsync<TState>(
        EventBatch batch,
        ValueTask<InvocationResult> first,
        TState state,
        Func<TState, ValueTask<InvocationResult>> call
    )
    {
        var result = await first;
        if (batch is { HasReadFirst: true, HasListed: false, Current: EventBatch.AllEvents })
        {
            for (var next = 1; next < batch.Events.Count && result.IsCompleted; next++)
            {
                batch.Begin(batch.Events[next]);
                result = await call(state);
            }
        }

        return result;
    }
}
