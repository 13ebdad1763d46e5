using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;

namespace Waverless.Compatibility;

/// <summary>The rules for events on a host that keeps behaviors of earlier releases.</summary>
internal sealed class EarlierEventRules(IEventRules latest, Behaviors behaviors) : IEventRules
{
    public static IEventRules Adapt(IEventRules latest, Behaviors behaviors) =>
        behaviors
            is {
                StrictCancellation: true,
                PropagateContext: true,
                FailFastOnTooLarge: true,
                EndLimitHolds: true
            }
            ? latest
            : new EarlierEventRules(latest, behaviors);

    public bool IsUrgent(EventRecord record) =>
        behaviors.StrictCancellation && latest.IsUrgent(record);

    public (string?, string?, string?) BatchScopeOf(Baggage baggage) =>
        behaviors.PropagateContext ? latest.BatchScopeOf(baggage) : default;

    public RetryRule RuleOf(FunctionRetry retry, ErrorClass error) =>
        behaviors.FailFastOnTooLarge ? latest.RuleOf(retry, error) : retry.Of(error);

    public void OnDefaultRetry(ErrorClass error)
    {
        if (error == ErrorClass.TooLarge)
        {
            behaviors.Traps.Report(
                nameof(Behaviors.FailFastOnTooLarge),
                "An event or step has exceeded a limit on sizes or reads, and each retry repeats its effects."
            );
        }
    }

    public void OnTooManyKeys(BackgroundTasks tasks, FunctionAddress function, string reason)
    {
        if (behaviors.EndLimitHolds)
        {
            latest.OnTooManyKeys(tasks, function, reason);
        }
    }
}
