using Waverless.Compatibility;
using Waverless.Events;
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
        if (call.Batch is { Visited: null, IsInMiddleware: false } batch)
        {
            batch.HasReadFirst = true;
        }

        return Of(call);
    }

    /// <summary>Returns all events to a function that processes them itself.</summary>
    public static IReadOnlyList<FunctionEvent> List(Invocation call)
    {
        if (call.Batch is { IsInMiddleware: false } batch)
        {
            batch.HasListed = true;
        }

        return call.Events;
    }

    /// <summary>Calls a function for the remaining events, if it has read only the first one.</summary>
    /// <param name="call">An invocation with a batch.</param>
    /// <param name="behaviors">Decides whether the remaining events are only reported.</param>
    /// <param name="first">The function's first call.</param>
    /// <param name="state">The argument of <paramref name="again"/>.</param>
    /// <param name="again">Calls the function again.</param>
    public static async ValueTask<InvocationResult> CompleteAsync<TState>(
        Invocation call,
        Behaviors behaviors,
        ValueTask<InvocationResult> first,
        TState state,
        Func<TState, ValueTask<InvocationResult>> again
    )
    {
        var (batch, result) = (call.Batch!, await first);
        if (
            batch
            is not {
                HasReadFirst: true,
                HasListed: false,
                Current: EventBatch.AllEvents,
                Events.Count: > 1
            }
        )
        {
            return result;
        }

        if (!behaviors.StrictCalls)
        {
            behaviors.Traps.Report(
                nameof(Behaviors.StrictCalls),
                $"'{call.Address}' has read only the first event of its batch. Use ForEachAsync."
            );
            return result;
        }

        for (var next = 1; next < batch.Events.Count && HasSucceeded(result); next++)
        {
            batch.Begin(batch.Events[next]);
            result = await again(state);
        }

        // An error status can discard the SQL of all events. After a failure, each event runs alone.
        return result.IsCompleted && !HasSucceeded(result)
            ? InvocationResult.Fail(
                InvocationStatus.Failed,
                $"'{call.Address}' has responded to an event of its batch with status {result.HttpStatus}."
            )
            : result;

        static bool HasSucceeded(in InvocationResult result) =>
            result is { IsCompleted: true, HttpStatus: < 400 };
    }
}
