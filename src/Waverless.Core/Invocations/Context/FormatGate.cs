using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Timers;

namespace Waverless.Invocations;

/// <summary>The forms of work that a node understands. The values are stored.</summary>
internal enum FormatLevel
{
    /// <summary>Release 1.0.0.</summary>
    Fixed = 0,

    /// <summary>Release 1.1.0, which adds debounce and <c>CarryScoped</c>.</summary>
    Carried = 1,

    /// <summary>Release 1.2.0, which adds tagged fields.</summary>
    Tagged = 2,
}

/// <summary>A node below <see cref="FormatGate.Level"/>.</summary>
/// <param name="Level">The node's level.</param>
/// <param name="Reason">Sentences that name the node and the fix.</param>
internal sealed record OutdatedNode(FormatLevel Level, string Reason);

/// <summary>Refuses work that a node of the cluster would misread. Thread-safe.</summary>
internal sealed partial class FormatGate
{
    public const FormatLevel Level = FormatLevel.Tagged;

    private readonly ConcurrentDictionary<string, bool> _logged = new();

    /// <summary>Receives one warning for each feature and outdated node.</summary>
    public ILogger? Logger { get; set; }

    /// <summary>Set by a cluster before the node starts.</summary>
    public Func<OutdatedNode?>? FindOldest { get; set; }

    /// <summary>Null if all nodes understand all work of this node.</summary>
    public OutdatedNode? Oldest => FindOldest?.Invoke();

    /// <summary>Returns why a call cannot be sent to another node, or null.</summary>
    public string? FindError(Baggage baggage) =>
        baggage.IsEmpty || Oldest is not { } oldest
            ? null
            : ErrorOf(FeatureOf(baggage, oldest.Level), oldest);

    /// <summary>Returns the rejection of a commit's events and timers, or null.</summary>
    public CommitResult? Check(Commit commit, bool propagates)
    {
        if (Oldest is not { } oldest)
        {
            return null;
        }

        for (var reader = commit.Read(); reader.TryRead(out var operation); )
        {
            if (ErrorOf(FeatureOf(operation, oldest.Level, propagates), oldest) is { } error)
            {
                return CommitResult.Rejected(CommitRejection.Unavailable, error);
            }
        }

        return null;
    }

    private static string? FeatureOf(
        in CommitOperation operation,
        FormatLevel level,
        bool propagates
    )
    {
        if (
            operation is { Tag: CommitTag.Put, Area: KeyArea.System }
            && TimerKeys.IsTimer(operation.Key)
        )
        {
            var baggage = TimerRecord.Decode(operation.Value)?.Context.Baggage ?? default;
            return baggage.Scoped is null
                ? FeatureOf(baggage, level)
                : "CarryScoped() with a timer";
        }

        if (
            operation.Tag != CommitTag.Event
            || EventRecord.Decode(operation.Value) is not { } record
        )
        {
            return null;
        }

        var isStart = propagates && WorkflowInput.Of(record) is { IsStart: true };
        return record.Timing is DebounceTiming && level < FormatLevel.Carried ? "debounce"
            : propagates
            && record
                is {
                    Timing: DebounceTiming,
                    Kind: EventKind.Message,
                    Context.Baggage.Scoped: not null
                }
                ? "CarryScoped() with debounce"
            : isStart && record.Context.Baggage.Scoped is not null ? "CarryScoped() with a workflow"
            : FeatureOf(record.Context.Baggage, level);
    }

    private static string? FeatureOf(Baggage baggage, FormatLevel level) =>
        baggage.Compartment is not null ? "tenants (UseTenants)"
        : baggage.Owner is not null && baggage[BaggageTag.Header] is null
            ? "the owners of jobs (AuthorizeUsers)"
        : baggage.NeedsTags ? "headers"
        : baggage.Scoped is not null && level < FormatLevel.Carried ? "CarryScoped()"
        : null;

    [LoggerMessage(1301, LogLevel.Warning, "Work was refused. {Error}")]
    private static partial void LogRefused(ILogger logger, string error);

    private string? ErrorOf(string? feature, OutdatedNode node)
    {
        var error = feature is null ? null : $"The cluster cannot use {feature} yet. {node.Reason}";
        if (error is not null && Logger is not null && _logged.TryAdd(error, true))
        {
            LogRefused(Logger, error);
        }

        return error;
    }
}
