using Waverless.Apps;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>The queues of all functions on a node. Thread-safe.</summary>
internal sealed class FunctionQueues
{
    /// <summary>Describes the functions that have events. The time grows with the events in memory.</summary>
    public List<QueueState> Describe(string? app, int keysMax) => [];

    /// <summary>Returns the number of waiting and running events of a function, in constant time.</summary>
    public long CountOf(FunctionAddress function) => 0;

    /// <summary>Returns the number of waiting and running events of a key, in constant time.</summary>
    public long CountOf(FunctionAddress function, string? key) => 0;

    /// <summary>Returns what a stored event of this node waits for. Null if the event is running.</summary>
    public FlowWait? Explain(PartitionId partition, string function, PendingEvent stored) => null;
}
