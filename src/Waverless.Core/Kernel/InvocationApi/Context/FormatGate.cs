using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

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

    /// <summary>Release 1.3.0, which adds scoped runs and messages for their mailboxes.</summary>
    Mailbox = 3,
}

/// <summary>A node below <see cref="FormatGate.Level"/>.</summary>
/// <param name="Level">The node's level.</param>
/// <param name="Reason">Sentences that name the node and the fix.</param>
internal sealed record OutdatedNode(FormatLevel Level, string Reason);

/// <summary>Finds the uses of a feature that nodes of a lower level would misread.</summary>
/// <remarks>The methods return the feature's name for an error message, or null.</remarks>
internal interface IFormatRule : IPlugin
{
    /// <summary>The level from which nodes understand all features of this rule.</summary>
    FormatLevel Level => FormatLevel.Tagged;

    string? FindInEvent(EventRecord record, FormatLevel level) => null;

    string? FindInRecord(in CommitOperation operation, FormatLevel level) => null;
}

/// <summary>Refuses work that a node of the cluster would misread. Thread-safe.</summary>
internal sealed partial class FormatGate
{
    public const FormatLevel Level = FormatLevel.Mailbox;

    private readonly ConcurrentDictionary<string, bool> _logged = new();

    /// <summary>Receives one warning for each feature and outdated node.</summary>
    public ILogger? Logger { get; set; }

    /// <summary>Set by a cluster before the node starts.</summary>
    public Func<OutdatedNode?>? FindOldest { get; set; }

    /// <summary>The oldest node from before release 1.2.0. Null if there is none.</summary>
    public OutdatedNode? Oldest => FindBelow(FormatLevel.Tagged);

    /// <summary>Returns the oldest node. Null if all nodes have at least the given level.</summary>
    public OutdatedNode? FindBelow(FormatLevel level) =>
        FindOldest?.Invoke() is { } oldest && oldest.Level < level ? oldest : null;

    /// <summary>Returns why a call cannot be sent to another node, or null.</summary>
    public string? FindError(Baggage baggage) =>
        baggage.IsEmpty || Oldest is not { } oldest
            ? null
            : ErrorOf(FeatureOf(baggage, oldest.Level), oldest);

    /// <summary>Returns the rejection of a commit's events and records, or null.</summary>
    public CommitResult? Check(Commit commit, Plugins plugins)
    {
        if (FindBelow(Level) is not { } oldest)
        {
            return null;
        }

        for (var reader = commit.Read(); reader.TryRead(out var operation); )
        {
            if (ErrorOf(FeatureOf(operation, oldest.Level, plugins), oldest) is { } error)
            {
                return CommitResult.Rejected(CommitRejection.Unavailable, error);
            }
        }

        return null;
    }

    private static string? FeatureOf(
        in CommitOperation operation,
        FormatLevel level,
        Plugins plugins
    )
    {
        var record = operation.Tag == CommitTag.Event ? EventRecord.Decode(operation.Value) : null;
        foreach (var rule in plugins.Of<IFormatRule>())
        {
            if (
                level < rule.Level
                && (
                    record is null
                        ? rule.FindInRecord(operation, level)
                        : rule.FindInEvent(record, level)
                )
                    is { } feature
            )
            {
                return feature;
            }
        }

        return record is null ? null : FeatureOf(record.Context.Baggage, level);
    }

    /// <summary>Returns the feature in a context that a node would misread, or null.</summary>
    public static string? FeatureOf(Baggage baggage, FormatLevel level) =>
        level >= FormatLevel.Tagged ? null
        : baggage.Tenant is not null ? "tenants (UseTenants)"
        : baggage.Owner is not null && baggage[BaggageTag.Header] is null
            ? "the owners of jobs (AuthorizeUsers)"
        : baggage[BaggageTag.Tags] is not null ? "tags"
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
