using System.Runtime.CompilerServices;
using Waverless.Sql;

namespace Waverless.Workflows;

/// <summary>A step whose queued SQL did not commit in a shared transaction.</summary>
/// <remarks>
/// The workflow's code has already received the result, so the turn runs again. The step then awaits the same
/// statements instead of repeating its code, and can fail, time out or be cancelled like any other step.
/// </remarks>
internal sealed class UnsentStep(HistoryItem outcome, ISharedTransaction queued)
{
    private static readonly ConditionalWeakTable<object, Dictionary<long, UnsentStep>> Turns = [];

    /// <summary>Returns null if the step's code must run.</summary>
    public static UnsentStep? Take(object message, long step) =>
        Turns.TryGetValue(message, out var steps) && steps.Remove(step, out var found)
            ? found
            : null;

    public void KeepFor(object message) =>
        Turns.GetOrAdd(message, static _ => [])[outcome.Step] = this;

    public Task<byte[]> ResumeAsync(IServiceProvider scope)
    {
        queued.QueueAgain(scope);
        return Task.FromResult(outcome.Data.ToArray());
    }
}
