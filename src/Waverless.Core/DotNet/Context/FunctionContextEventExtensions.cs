using System.Buffers;
using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Runtime.Managed.Rules;

namespace Waverless.Runtime;

/// <summary>Extension methods for functions that process events.</summary>
public static class FunctionContextEventExtensions
{
    /// <summary>
    /// Starts processing an event in a function with the <c>batch</c> setting. Writes that an atomic
    /// function makes after this call belong to the event and are discarded if the event fails.
    /// Writes made before the first call of this method belong to the whole invocation.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="item">One of the invocation's events. Events must be started in order.</param>
    /// <exception cref="InvalidOperationException">
    /// The event does not belong to this invocation, or a later event was already started.
    /// </exception>
    public static void Begin(this FunctionContext context, FunctionEvent item)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(item);
        context.Call.Batch?.Begin(item);
    }

    /// <summary>
    /// Calls a handler for each event of the invocation. If the handler throws, only that event
    /// fails, and the remaining events are still processed. Later events with the same key are
    /// skipped and retried after the failed one. In a function without <c>batch</c>, the exception
    /// is not caught. A request for a later retry postpones the event and all remaining events.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="handler">Handler that processes one event.</param>
    public static async ValueTask ForEachAsync(
        this FunctionContext context,
        Func<FunctionEvent, ValueTask> handler
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(handler);
        var batch = context.Call.Batch;
        foreach (var item in context.Call.BeginEvents())
        {
            if (batch is null)
            {
                await handler(item);
                continue;
            }

            try
            {
                await handler(item);

                // The next event must see the queued statements of this event, and must not save its changes.
                if (
                    batch is { Only: null, HasFailed: false, Events.Count: > 1 }
                    && !context.Gate.IsClosed
                    && context.Resources.NeedsSave
                    && !(context.Resources.HasUnsavedChanges && batch.TrySplit())
                )
                {
                    await context.Resources.SaveAsync();
                }
            }
            catch (Exception failure)
                when (Throttle.Of(failure, context.Resources.Environment.Time) is { } later)
            {
                batch.RetryRestLater(later.ToResult(failure.Message));
            }
            catch (Exception failure)
                when (failure is not (OutOfMemoryException or OperationCanceledException))
            {
                if (
                    failure is InvocationRefusedException { Status: InvocationStatus.TooLarge }
                    && context.Host is INodeHost { HasUsedStore: true }
                )
                {
                    batch.OnLimitReached();
                }

                batch.HasBadPayload |=
                    failure is InvocationRefusedException { Status: InvocationStatus.BadPayload };
                batch.Fail(
                    item,
                    InvocationResult.Fail(StatusOf(context, failure), failure.Message) with
                    {
                        Code = InvocationRefusedException.MisfitIn(failure),
                        StackTrace = StackTraces.Of(failure),
                    }
                );
            }
        }
    }

    /// <summary>
    /// Returns whether the event's key has been written or deleted since the event. The later
    /// change raises its own event if the function has a matching trigger.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="item">A key event.</param>
    /// <exception cref="InvalidOperationException">The event is not a key event.</exception>
    /// <exception cref="InvocationRefusedException">The store failed.</exception>
    public static async ValueTask<bool> IsSupersededAsync(
        this FunctionContext context,
        FunctionEvent item
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(item);
        var key =
            item.Key
            ?? throw new InvalidOperationException("The event has no key; expected a key event.");
        var read = await context.GetAsync(key, new ArrayBufferWriter<byte>());
        return read.Found
            ? OwnRevision.Stored(read.Number) > item.Revision
            : item.Kind == EventKind.KeySet;
    }

    private static InvocationStatus StatusOf(FunctionContext context, Exception failure) =>
        InvocationOutcome.OfRefusal(context, failure) is { } refusal
            ? FailureMapping.StatusInBatch(refusal.Status)
            : InvocationStatus.Failed;
}
