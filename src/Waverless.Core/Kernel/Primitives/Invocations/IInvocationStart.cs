using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>The function, the partition and the cause of an invocation.</summary>
internal interface IInvocationStart
{
    FunctionAddress Address { get; }

    PartitionId Home { get; }

    TriggerKind Trigger { get; }

    /// <summary>Null if no event has started the function.</summary>
    EventRecord? Event { get; }
}
