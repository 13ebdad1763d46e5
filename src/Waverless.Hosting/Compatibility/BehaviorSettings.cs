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
    private const string Expected = "'1.0', '1.1', '1.2' or '1.3'";

    /// <summary>Returns the level that a value of the setting names. Null if the value is invalid.</summary>
    public static DefaultsLevel? LevelOf(string? defaults) =>
        defaults switch
        {
            null or "" => DefaultsLevel.V13,
            "1.0" => DefaultsLevel.V10,
            "1.1" => DefaultsLevel.V11,
            "1.2" => DefaultsLevel.V12,
            "1.3" => DefaultsLevel.V13,
            _ => null,
        };

    public static Behaviors Resolve(WaverlessOptions options, ILoggerFactory loggers)
    {
        var set = options.Compatibility;
        var level = LevelOf(options.Defaults) ?? DefaultsLevel.None;
        var only10 = level == DefaultsLevel.V10;
        var only11 = level == DefaultsLevel.V11;
        var from11 = level >= DefaultsLevel.V11;
        var from12 = level >= DefaultsLevel.V12;
        var from13 = level >= DefaultsLevel.V13;
        return new()
        {
            Level = level,
            Traps = level == DefaultsLevel.None ? WatchTraps(set, loggers) : TrapWarnings.None,
            JoinTraps = level is DefaultsLevel.None or DefaultsLevel.V12
                ? new(loggers.CreateLogger("Waverless.Defaults"))
                : TrapWarnings.None,

            ResumeCancelledBranches = set.ResumeCancelledBranches ?? only10,
            SharedBacklog = set.SharedBacklog ?? only10,
            KeepKeyPartsEscaped = set.KeepKeyPartsEscaped ?? only10,
            RestrictHealthChecks = set.RestrictHealthChecks ?? only10,
            SkipObjectValidation = set.SkipObjectValidation ?? only10,
            ReadCommittedSql = set.ReadCommittedSql ?? only10,
            TreatCancelledAsEnded = set.TreatCancelledAsEnded ?? only10,
            SkipReadOnlyMembers = only10,

            InterruptCancelledSteps = set.InterruptCancelledSteps ?? only11,
            AcceptHiddenLosses = set.RefuseLossyValues is null && only11,
            RequireWorkflowInput = only11,
            KeepServerBodyLimit = only11,
            InterruptAllRuntimes = only11,

            KeepKeyArguments = only10 || only11,
            KeepKeySpellings = only10 || only11,

            StopAbandonedWork = set.StopAbandonedWork ?? from11,
            FailJobsOnErrorStatus = set.FailJobsOnErrorStatus ?? from11,
            FailFastOnTooLarge = set.FailFastOnTooLarge ?? from11,
            InheritPriority = set.InheritPriority ?? from11,
            HideWorkflowTimers = set.HideWorkflowTimers ?? from11,
            RefuseLossyValues = set.RefuseLossyValues ?? (from11 ? true : null),
            StrictEndpoints = set.StrictStartup ?? from11,
            RefuseClusterAliases = set.StrictStartup ?? from11,

            KeepLargeResults = set.KeepLargeResults ?? from12,
            AuthorizeUsers = set.AuthorizeUsers ?? from12,
            RunFiltersInFunction = set.RunFiltersInFunction ?? from12,
            ClassifyBatchErrors = set.ClassifyBatchErrors ?? from12,
            StrictTimers = set.StrictTimers ?? from12,
            StrictJobs = set.StrictJobs ?? from12,
            LongTransactions = set.LongTransactions ?? from12,
            CompleteReads = set.CompleteReads ?? from12,
            DeadLetterUnreadableKeys = set.DeadLetterUnreadableKeys ?? from12,
            EraseWaitingEvents = set.EraseWaitingEvents ?? from12,
            EraseHistory = set.EraseHistory ?? from12,
            StrictCancellation = set.StrictCancellation ?? from12,
            ThrowOnRefusedWrites = set.ThrowOnRefusedWrites ?? from12,
            StrictEntities = set.StrictEntities ?? from12,
            QueryBeyondIndexes = set.QueryBeyondIndexes ?? from12,
            HideHttpContext = set.HideHttpContext ?? from12,
            EndLimitHolds = set.EndLimitHolds ?? from12,
            MergeAtQuota = set.MergeAtQuota ?? from12,
            DeleteUnusedSets = set.DeleteUnusedSets ?? from12,
            DenyUndeclaredBuckets = set.DenyUndeclaredBuckets ?? from12,
            UseHostJson = set.UseHostJson ?? from12,
            StrictWorkflowIds = set.StrictWorkflowIds ?? from12,
            StrictReplay = set.StrictReplay ?? from12,
            RethrowExceptions = set.RethrowExceptions ?? from12,
            TypedScripts = set.TypedScripts ?? from12,
            StrictCalls = set.StrictCalls ?? from12,
            DeclareCalls = set.DeclareCalls ?? from12,
            CountGuestMemory = set.CountGuestMemory ?? from12,
            RequireCgiAnswer = set.RequireCgiAnswer ?? from12,
            KeepScriptRestrictions = set.KeepScriptRestrictions ?? from12,
            PropagateContext = set.PropagateContext ?? from12,
            JoinServices = set.JoinServices ?? from12,
            StrictStartup = set.StrictStartup ?? from12,
            ApplyAllAttributes = set.ApplyAllAttributes ?? from12,
            StandByWhenIsolated = set.StandByWhenIsolated ?? from12,
            GradualUpdates = set.GradualUpdates ?? from12,
            KeepLocalCopies = set.KeepLocalCopies ?? from12,
            ReserveSqlConnections = set.ReserveSqlConnections ?? from12,
            ConnectContextsLate = set.ConnectContextsLate ?? from12,
            CompleteContexts = set.CompleteContexts ?? from12,
            LabelSqlTransactions = set.LabelSqlTransactions ?? from12,
            StrictBinding = from12,
            ChangeLogBytesMax =
                options.ChangeLogBytesMax ?? (from12 ? StorageLimits.ChangeLogBytesDefault : null),
            ChangeLogRetention =
                options.ChangeLogRetention ?? (from12 ? TimeSpan.FromDays(7) : null),
            DataFolderLockTimeout =
                options.DataFolderLockTimeout ?? TimeSpan.FromSeconds(from12 ? 100 : 0),

            RefuseOtherDataSources = from13,
            RefuseErasedTenants = from13,
            StrictMessageFormats = from13,
            PauseImportedWork = from13,
            StrictDelivery = from13,
            RouteOnlyHttpApps = from13,
            BindListsFromBody = from13,
            ReportFailingFunctions = from13,
            JoinAfterHostedServices = from13,
            ExactWorkflowEvents = from13,
            JoinHostCode = from13,
            StrictTools = from13,
            RefuseStaleMembers = from13,
            StrictBatches = from13,
            MarkSqlBySavepoint = from13,
            CheckContentRoot = from13,
            ReportFailedWorkflows = from13,
            ScopedWorkflows = from13 && set.StrictCancellation != false,
            SeparateParallelSteps = from13,
            CompareAllKeyCopies = from13,
        };
    }

    /// <summary>Returns a message for each invalid value and each unknown option.</summary>
    public static IEnumerable<string> Validate(WaverlessOptions options)
    {
        if (options.HasNestedDefaults)
        {
            yield return $"Waverless:Defaults is a list or a section; expected {Expected}.";
        }

        if (LevelOf(options.Defaults) is null)
        {
            yield return $"Waverless:Defaults is '{options.Defaults}'; expected {Expected}.";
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

    private static TrapWarnings WatchTraps(
        WaverlessCompatibilityOptions set,
        ILoggerFactory loggers
    )
    {
        var traps = new TrapWarnings(loggers.CreateLogger("Waverless.Defaults"));
        foreach (var option in typeof(WaverlessCompatibilityOptions).GetProperties())
        {
            if (option.GetValue(set) is not null)
            {
                traps.Silence(option.Name);
            }
        }

        return traps;
    }
}
