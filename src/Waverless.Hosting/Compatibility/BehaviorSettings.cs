using Microsoft.Extensions.Logging;
using Waverless.Apps.Reading;
using Waverless.Compatibility;
using Waverless.Storage;

namespace Waverless.Hosting;

/// <summary>
/// Resolves <c>Waverless:Defaults</c> into named behaviors. No other code reads that setting.
/// </summary>
internal static class BehaviorSettings
{
    private const string Latest = "1.2";

    public static Behaviors Resolve(WaverlessOptions options, ILoggerFactory loggers)
    {
        var isLatest = options.Defaults == Latest;
        var traps = isLatest ? TrapWarnings.None : new(loggers.CreateLogger("Waverless.Defaults"));
        return new()
        {
            Traps = traps,
            StopAbandonedWork = Choose(
                nameof(Behaviors.StopAbandonedWork),
                options.Compatibility.StopAbandonedWork,
                isLatest
            ),
            FailJobsOnErrorStatus = Choose(
                nameof(Behaviors.FailJobsOnErrorStatus),
                options.Compatibility.FailJobsOnErrorStatus,
                isLatest
            ),
            RunFiltersInFunction = options.Compatibility.RunFiltersInFunction ?? isLatest,
            AuthorizeUsers = options.Compatibility.AuthorizeUsers ?? isLatest,
            KeepLargeResults = options.Compatibility.KeepLargeResults ?? isLatest,
            CompleteReads = Choose(
                nameof(Behaviors.CompleteReads),
                options.Compatibility.CompleteReads,
                isLatest
            ),
            LongTransactions = Choose(
                nameof(Behaviors.LongTransactions),
                options.Compatibility.LongTransactions,
                isLatest
            ),
            StrictJobs = Choose(
                nameof(Behaviors.StrictJobs),
                options.Compatibility.StrictJobs,
                isLatest
            ),
            StrictTimers = Choose(
                nameof(Behaviors.StrictTimers),
                options.Compatibility.StrictTimers,
                isLatest
            ),
            FailFastOnTooLarge = Choose(
                nameof(Behaviors.FailFastOnTooLarge),
                options.Compatibility.FailFastOnTooLarge,
                isLatest
            ),
            ClassifyBatchErrors = options.Compatibility.ClassifyBatchErrors ?? isLatest,
            DeadLetterUnreadableKeys = Choose(
                nameof(Behaviors.DeadLetterUnreadableKeys),
                options.Compatibility.DeadLetterUnreadableKeys,
                isLatest
            ),
            InheritPriority = Choose(
                nameof(Behaviors.InheritPriority),
                options.Compatibility.InheritPriority,
                isLatest
            ),
            JoinServices = Choose(
                nameof(Behaviors.JoinServices),
                options.Compatibility.JoinServices,
                isLatest
            ),
            PropagateContext = Choose(
                nameof(Behaviors.PropagateContext),
                options.Compatibility.PropagateContext,
                isLatest
            ),
            RequireCgiAnswer = Choose(
                nameof(Behaviors.RequireCgiAnswer),
                options.Compatibility.RequireCgiAnswer,
                isLatest
            ),
            CountGuestMemory = Choose(
                nameof(Behaviors.CountGuestMemory),
                options.Compatibility.CountGuestMemory,
                isLatest
            ),
            KeepScriptRestrictions = Choose(
                nameof(Behaviors.KeepScriptRestrictions),
                options.Compatibility.KeepScriptRestrictions,
                isLatest
            ),
            DeclareCalls = Choose(
                nameof(Behaviors.DeclareCalls),
                options.Compatibility.DeclareCalls,
                isLatest
            ),
            TypedScripts = Choose(
                nameof(Behaviors.TypedScripts),
                options.Compatibility.TypedScripts,
                isLatest
            ),
            StrictCalls = Choose(
                nameof(Behaviors.StrictCalls),
                options.Compatibility.StrictCalls,
                isLatest
            ),
            RethrowExceptions = Choose(
                nameof(Behaviors.RethrowExceptions),
                options.Compatibility.RethrowExceptions,
                isLatest
            ),
            StrictReplay = Choose(
                nameof(Behaviors.StrictReplay),
                options.Compatibility.StrictReplay,
                isLatest
            ),
            StrictWorkflowIds = Choose(
                nameof(Behaviors.StrictWorkflowIds),
                options.Compatibility.StrictWorkflowIds,
                isLatest
            ),
            UseHostJson = Choose(
                nameof(Behaviors.UseHostJson),
                options.Compatibility.UseHostJson,
                isLatest
            ),
            DeleteUnusedSets = Choose(
                nameof(Behaviors.DeleteUnusedSets),
                options.Compatibility.DeleteUnusedSets,
                isLatest
            ),
            DenyUndeclaredBuckets = Choose(
                nameof(Behaviors.DenyUndeclaredBuckets),
                options.Compatibility.DenyUndeclaredBuckets,
                isLatest
            ),
            MergeAtQuota = Choose(
                nameof(Behaviors.MergeAtQuota),
                options.Compatibility.MergeAtQuota,
                isLatest
            ),
            EndLimitHolds = Choose(
                nameof(Behaviors.EndLimitHolds),
                options.Compatibility.EndLimitHolds,
                isLatest
            ),
            HideHttpContext = Choose(
                nameof(Behaviors.HideHttpContext),
                options.Compatibility.HideHttpContext,
                isLatest
            ),
            QueryBeyondIndexes = Choose(
                nameof(Behaviors.QueryBeyondIndexes),
                options.Compatibility.QueryBeyondIndexes,
                isLatest
            ),
            StrictEntities = Choose(
                nameof(Behaviors.StrictEntities),
                options.Compatibility.StrictEntities,
                isLatest
            ),
            ThrowOnRefusedWrites = Choose(
                nameof(Behaviors.ThrowOnRefusedWrites),
                options.Compatibility.ThrowOnRefusedWrites,
                isLatest
            ),
            StrictCancellation = Choose(
                nameof(Behaviors.StrictCancellation),
                options.Compatibility.StrictCancellation,
                isLatest
            ),
            EraseHistory = Choose(
                nameof(Behaviors.EraseHistory),
                options.Compatibility.EraseHistory,
                isLatest
            ),
            EraseWaitingEvents = Choose(
                nameof(Behaviors.EraseWaitingEvents),
                options.Compatibility.EraseWaitingEvents,
                isLatest
            ),
            ChangeLogBytesMax =
                options.ChangeLogBytesMax
                ?? (isLatest ? StorageLimits.ChangeLogBytesDefault : null),
            ChangeLogRetention =
                options.ChangeLogRetention ?? (isLatest ? TimeSpan.FromDays(7) : null),
            DataFolderLockTimeout =
                options.DataFolderLockTimeout ?? TimeSpan.FromSeconds(isLatest ? 100 : 0),
            HideWorkflowTimers = Choose(
                nameof(Behaviors.HideWorkflowTimers),
                options.Compatibility.HideWorkflowTimers,
                isLatest
            ),
            ResumeCancelledBranches = options.Compatibility.ResumeCancelledBranches ?? false,
            InterruptCancelledSteps = Choose(
                nameof(Behaviors.InterruptCancelledSteps),
                options.Compatibility.InterruptCancelledSteps,
                false
            ),
            SharedBacklog = options.Compatibility.SharedBacklog ?? false,
            RefuseLossyValues = options.Compatibility.RefuseLossyValues ?? (isLatest ? true : null),
            KeepKeyPartsEscaped = options.Compatibility.KeepKeyPartsEscaped ?? false,
            StrictBinding = Choose(nameof(Behaviors.StrictBinding), null, isLatest),
            ApplyAllAttributes = Choose(
                nameof(Behaviors.ApplyAllAttributes),
                options.Compatibility.ApplyAllAttributes,
                isLatest
            ),
            StrictStartup = Choose(
                nameof(Behaviors.StrictStartup),
                options.Compatibility.StrictStartup,
                isLatest
            ),
            StandByWhenIsolated = Choose(
                nameof(Behaviors.StandByWhenIsolated),
                options.Compatibility.StandByWhenIsolated,
                isLatest
            ),
            GradualUpdates = options.Compatibility.GradualUpdates ?? isLatest,
            KeepLocalCopies = options.Compatibility.KeepLocalCopies ?? isLatest,
            RestrictHealthChecks = options.Compatibility.RestrictHealthChecks == true,
            SkipObjectValidation = options.Compatibility.SkipObjectValidation == true,
            LabelSqlTransactions = Choose(
                nameof(Behaviors.LabelSqlTransactions),
                options.Compatibility.LabelSqlTransactions,
                isLatest
            ),
            CompleteContexts = Choose(
                nameof(Behaviors.CompleteContexts),
                options.Compatibility.CompleteContexts,
                isLatest
            ),
            ConnectContextsLate = Choose(
                nameof(Behaviors.ConnectContextsLate),
                options.Compatibility.ConnectContextsLate,
                isLatest
            ),
            ReserveSqlConnections = Choose(
                nameof(Behaviors.ReserveSqlConnections),
                options.Compatibility.ReserveSqlConnections,
                isLatest
            ),
            ReadCommittedSql = options.Compatibility.ReadCommittedSql == true,
            TreatCancelledAsEnded = options.Compatibility.TreatCancelledAsEnded == true,
        };

        bool Choose(string behavior, bool? chosen, bool otherwise)
        {
            if (chosen is not null)
            {
                traps.Silence(behavior);
            }

            return chosen ?? otherwise;
        }
    }

    /// <summary>Returns a message for each invalid value and each unknown option.</summary>
    public static IEnumerable<string> Validate(WaverlessOptions options)
    {
        if (options.HasNestedDefaults)
        {
            yield return $"Waverless:Defaults is a list or a section; expected '{Latest}'.";
        }

        if (options.Defaults is not (null or "" or Latest))
        {
            yield return $"Waverless:Defaults is '{options.Defaults}'; expected '{Latest}', or no value "
                + "for the behavior of earlier versions.";
        }

        string[] known =
        [
            .. typeof(WaverlessCompatibilityOptions).GetProperties().Select(one => one.Name),
        ];
        foreach (
            var key in options.CompatibilityKeys.Except(known, StringComparer.OrdinalIgnoreCase)
        )
        {
            var expected = Suggestion.For(key, known) ?? string.Join(" or ", known);
            yield return $"Waverless:Compatibility:{key} is not an option; expected {expected}.";
        }
    }
}
