using Waverless.Events;

namespace Waverless.Transactions;

/// <summary>Decides which events of a batch must have the results of single runs.</summary>
internal interface IBatchRules
{
    /// <summary>Returns whether the current event needs its own calls and key events.</summary>
    bool Isolates(EventBatch batch);
}

/// <summary>Isolates every event that has begun.</summary>
internal sealed class BatchRules : IBatchRules
{
    public bool Isolates(EventBatch batch) => batch.Current != EventBatch.AllEvents;
}
