using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Timers;

namespace Waverless.Runtime;

/// <summary>Methods with which functions set and delete timers.</summary>
public static class FunctionContextTimerExtensions
{
    /// <summary>
    /// Sets a timer for a function of the same app. A timer with the same name is replaced. In an
    /// atomic function, the timer is committed with the function's writes.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="timer">The timer.</param>
    /// <exception cref="InvocationRefusedException">
    /// The function of the timer is not deployed, there are too many timers, or the store is full.
    /// </exception>
    public static ValueTask SetTimerAsync(this FunctionContext context, NamedTimer timer)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(timer);
        return CommitAsync(context, new KvBatch().SetTimer(timer), $"set the timer '{timer.Name}'");
    }

    /// <summary>
    /// Deletes a timer that was set by code. Has no effect if the timer does not exist. In an atomic
    /// function, the deletion is committed with the function's writes.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="name">Name of the timer.</param>
    /// <exception cref="ArgumentException">The name is not a valid timer name.</exception>
    /// <exception cref="InvocationRefusedException">The store rejected the change.</exception>
    public static ValueTask DeleteTimerAsync(this FunctionContext context, string name)
    {
        ArgumentNullException.ThrowIfNull(context);
        return CommitAsync(context, new KvBatch().DeleteTimer(name), $"delete the timer '{name}'");
    }

    private static async ValueTask CommitAsync(FunctionContext context, KvBatch batch, string what)
    {
        var result = await context.CommitAsync(batch);
        if (!result.IsCommitted)
        {
            throw CommitFailures.ToException(
                result,
                $"'{context.Address}' could not {what}: "
                    + (result.Reason ?? "the result of the commit is unknown.")
            );
        }
    }
}
