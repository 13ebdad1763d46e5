using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;

namespace Waverless.Hosting.Exports;

/// <summary>Pauses imported work, which can have run since its export.</summary>
internal sealed partial class ImportPauses(ScopeStore store)
{
    /// <summary>Number of pauses above which a function is paused instead of its fairness keys.</summary>
    private const int KeysMax = 16;

    private readonly HashSet<RuleScope> _scopes = [];

    public void Add(WorkItem item)
    {
        var (partition, function, state, _, _) = item.Target;
        if (item.Event is { } record && state != EventState.Dead)
        {
            Add(new(partition.App, function), record.FairnessKey);
        }
        else if (item.Kind?.WorkOf(item.Records[0]) is { } work)
        {
            Add(new(partition.App, work.Function), work.FairnessKey);
        }
    }

    /// <summary>Adds the work that starts a function with a fairness key, or null.</summary>
    public void Add(FunctionAddress function, string? key)
    {
        var (app, tenant) = store.Scope;
        key = key is null ? null : RuleScope.Encode(key);
        var isCovered = function.App == (app ?? function.App) && key == (tenant ?? key);
        var scope =
            isCovered || function.Function == KeySet.Lane
                ? new RuleScope(app, null, tenant)
                : new(function.App, function.Function, key);
        _scopes.Add(
            scope.Name is null || _scopes.Count < KeysMax || _scopes.Contains(scope)
                ? scope
                : scope with
                {
                    Key = null,
                }
        );
    }

    public async Task StoreAsync()
    {
        var logger = store.Node.Parts.Loggers.CreateLogger<ImportPauses>();
        foreach (var scope in _scopes)
        {
            if (await store.Node.RuleStore.PauseImportAsync(scope, store.Token) is [var silent, ..])
            {
                throw ScopeStore.Unavailable($"Node {silent} does not respond.");
            }

            var target = scope.ToTarget();
            LogPaused(logger, target);
        }
    }

    [LoggerMessage(
        1517,
        LogLevel.Warning,
        "The {Target} is paused, because its imported work can have run since the export. "
            + "Check the work, and run 'waverless flow resume'."
    )]
    private static partial void LogPaused(ILogger logger, FlowTarget target);
}
