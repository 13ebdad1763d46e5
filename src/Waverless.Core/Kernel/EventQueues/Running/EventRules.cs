using Waverless.Apps;
using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>The decisions about events that differ between the levels of defaults. Thread-safe.</summary>
internal interface IEventRules
{
    /// <summary>Returns whether an event passes pauses and backlogs.</summary>
    bool IsUrgent(EventRecord record);

    /// <summary>Returns the values that all events of a batch must share.</summary>
    (string?, string?, string?) BatchScopeOf(Baggage baggage);

    RetryRule RuleOf(FunctionRetry retry, ErrorClass error);

    /// <summary>Called when a rule allows a retry, although it was not declared for the error.</summary>
    void OnDefaultRetry(ErrorClass error);

    /// <summary>Reports that a function has too many fairness keys.</summary>
    void OnTooManyKeys(BackgroundTasks tasks, FunctionAddress function, string reason);
}

/// <summary>The rules of the latest level.</summary>
internal sealed class EventRules : IEventRules
{
    public bool IsUrgent(EventRecord record) => record.Has(EventTraits.Stops);

    public (string?, string?, string?) BatchScopeOf(Baggage baggage) =>
        (baggage.Tenant, baggage.Scoped, baggage[BaggageTag.Culture]);

    public RetryRule RuleOf(FunctionRetry retry, ErrorClass error) =>
        retry.Of(error, isTooLargeFinal: true);

    public void OnDefaultRetry(ErrorClass error) { }

    public void OnTooManyKeys(BackgroundTasks tasks, FunctionAddress function, string reason) =>
        tasks.Health.GiveUp(QueueWork.Fairness, function, reason);
}
