using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Invocations;

/// <summary>Observes the invocations and events of a node under test. Thread-safe.</summary>
internal interface IInvocationObserver
{
    /// <summary>Returns the fault to inject into an invocation.</summary>
    InvocationFault FaultOf(Invocation call) => InvocationFault.None;

    /// <summary>Called when an invocation has started, including each rerun after a conflict.</summary>
    void Began(Invocation call);

    /// <summary>Called when an invocation has ended, including a run whose commit had a conflict.</summary>
    void Ended(in InvocationEnd end);

    /// <summary>
    /// Called when an event has been committed in the partition of its function. Must not block,
    /// because the store waits for this call.
    /// </summary>
    void Committed(FunctionAddress function, PendingEvent pending);
}
