using Microsoft.Extensions.Logging;
using Waverless.Apps;

namespace Waverless.Events;

/// <summary>Finds the event that ends the process, and makes it a dead letter.</summary>
/// <remarks>The README of the event queues describes the steps.</remarks>
internal sealed partial class IsolationStage(
    EventParts parts,
    Isolation isolation,
    EventSettlement settlement
) : CommonStage
{
    public override bool AppliesTo(in EventWork work)
    {
        var marks = work.Lane.Partition.Marks;
        for (var index = 0; index < (work.Batch?.Pending.Count ?? 1); index++)
        {
            var pending = work.Batch?.Pending[index] ?? work.Event;
            if (pending.Suspicion.IsSuspect || marks.Concerns(pending))
            {
                return true;
            }
        }

        return isolation.IsHolding;
    }

    public override async ValueTask<EarlyEnd?> EnterAsync(EventWork work)
    {
        var partition = work.Lane.Partition;
        var events = EventsOf(work);
        events.ForEach(partition.Marks.Recall);
        if (events.Exists(pending => pending.Suspicion.IsSuspect))
        {
            return events.Count > 1 ? EarlyEnd.Singly : await EnterAloneAsync(work);
        }

        if (!await isolation.WaitAsync(partition))
        {
            return EarlyEnd.Later;
        }

        await partition.Marks.BeginAsync(work.Lane, events);
        return null;
    }

    public override void Exit(in EventWork work)
    {
        var written =
            work.Event.SuspectRun?.EndAsync() ?? work.Lane.Partition.Marks.EndAsync(EventsOf(work));
        parts.Tasks.Health.Observe(written, "the marks of events");
    }

    private static List<PendingEvent> EventsOf(in EventWork work) =>
        [.. work.Batch?.Pending ?? [work.Event]];

    [LoggerMessage(
        1131,
        LogLevel.Warning,
        "Event {Event} of function {Function} runs alone, because a process has ended {Deaths} times while "
            + "it ran the event. Other events wait for up to {Limit}."
    )]
    private static partial void LogAlone(
        ILogger logger,
        EventId @event,
        FunctionAddress function,
        int deaths,
        TimeSpan limit
    );

    /// <summary>A workflow first stores the error in its status, in a run without its code.</summary>
    private async ValueTask<EarlyEnd?> ConvictAsync(EventWork work)
    {
        var (function, lane, pending, _, _) = work;
        isolation.HasFoundCulprit = true;
        if (
            function.Manifest.IsWorkflow
            && pending.Record.Has(EventTraits.Addressed)
            && pending.Suspicion.DeathsAlone == Suspicion.DeathsAloneMax
        )
        {
            // Middleware still runs, and can be the cause.
            var next = pending.Suspicion.AfterDeath(isInTurn: true, isAlone: true);
            await lane.Partition.Marks.MarkAsync(lane, pending, next);
            return null;
        }

        await settlement.BlameAsync(lane, pending, EventTarget.Of(function));
        return EarlyEnd.Settled;
    }

    private async ValueTask<EarlyEnd?> EnterAloneAsync(EventWork work)
    {
        var (function, lane, pending, _, _) = work;
        if (pending.Suspicion.IsCulprit)
        {
            return await ConvictAsync(work);
        }

        var turn = new IsolationTurn(pending.Suspicion.Rank, GetLimit);
        var run = new SuspectRun(lane, pending, turn);
        turn.Expire = run.ExpireAsync;
        if (!await isolation.EnterAsync(turn, lane.Partition))
        {
            turn.End();
            return EarlyEnd.Later;
        }

        LogAlone(parts.Logger, pending.Id, function.Address, pending.Suspicion.Deaths, turn.Limit);
        pending.SuspectRun = run;
        await run.BeginAsync(await turn.Began);
        return null;

        TimeSpan GetLimit()
        {
            if (isolation.HasFoundCulprit && pending.Suspicion is { DeathsAlone: 0 } own)
            {
                pending.Suspicion = own with { Deaths = Suspicion.SuspectDeaths };
            }

            return pending.Suspicion.TurnFor(function.Manifest.Limits.Timeout);
        }
    }
}
