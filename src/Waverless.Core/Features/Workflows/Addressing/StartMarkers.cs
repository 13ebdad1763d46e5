using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>
/// Makes a queued start visible by the id of its workflow. The commit that queues the start in the id's
/// partition also stores its record with a hash of the input. The turn that receives the start deletes it.
/// </summary>
/// <param name="catalog">Deployed apps.</param>
/// <param name="retention">Time for which the marker of a termination is kept.</param>
internal sealed partial class StartMarkers(AppCatalog catalog, TimeSpan retention) : IArrivalRule
{
    public const string Prefix = "workflow-start/";

    /// <summary>The message that only deletes outdated markers.</summary>
    public static WorkflowInput Check { get; } = new(WorkflowInputKind.Wake, Name: "markers");

    /// <summary>Returns the key of a marker. A plain start must not replace that of a restart.</summary>
    public static byte[] KeyOf(string function, string id, bool restarts) =>
        Encoding.UTF8.GetBytes($"{Prefix}{function}/{id}/{(restarts ? "again" : "")}");

    /// <summary>Returns the workflow of a key. Null if the key is not that of a start.</summary>
    public static (string Function, string Id)? Parse(ReadOnlySpan<byte> key) =>
        Encoding.UTF8.GetString(key).Split('/') is [_, var function, .. var id, "" or "again"]
            ? (function, string.Join('/', id))
            : null;

    /// <summary>Returns the key that stores the last termination that names its run.</summary>
    public static byte[] TerminationOf(string function, string id) =>
        [.. KeyOf(function, id, false), .. "end"u8];

    /// <summary>Returns whether a marker has the time and the input of a start.</summary>
    public static bool IsMarkerOf(EventRecord marker, EventRecord start) =>
        marker.CreatedMs == start.CreatedMs
        && (
            ReusedIds.OfMarker(marker.Payload.Span) is not { } hash
            || hash == ReusedIds.HashOf(start.Payload)
        );

    /// <summary>Adds a marker to a commit if the event is a start, or a termination with its run.</summary>
    /// <remarks>The store skips a repeated event but not its marker, so a check must follow.</remarks>
    public void Add(Commit commit, OutboxTarget target, EventRecord record, bool mayRepeat = false)
    {
        var (home, function, state, _, priority) = target;
        if (
            state != EventState.Ready
            || !record.Has(EventTraits.Starts | EventTraits.Terminates)
            || WorkflowInput.Of(record) is not { } input
            || input is { Stops: true, Step: 0 }
        )
        {
            return;
        }

        var id = Encoding.UTF8.GetString(record.OrderingKey.Span);
        var layout = catalog.Current.Apps.GetValueOrDefault(home.App)?.Partitions;
        if (layout?.DirectoryOf(id).Number != home.Number)
        {
            return;
        }

        if (input.Stops)
        {
            commit.PutFor(
                TerminationOf(function, id),
                record.Key.Span,
                (long)retention.TotalMilliseconds,
                KeyArea.System
            );
            return;
        }

        record = record with
        {
            Key = input.CarriesEvent ? (input with { Type = null }).Encode() : record.Key,
            Payload =
                input.Kind == WorkflowInputKind.Start && record.Stored is null
                    ? ReusedIds.ToMarker(record.Payload)
                    : default,
            Stored = null,
            Source = null,
            Cascade = default,
        };
        commit.Put(KeyOf(function, id, input.Restarts), record.ToBytes(), KeyArea.System);
        if (mayRepeat)
        {
            var (lane, check) = (
                Encoding.UTF8.GetBytes(function),
                record with
                {
                    Key = Check.Encode(),
                }
            );
            commit.AddEvent(EventCondition.Always, default, null, lane, state, 0, priority, check);
        }
    }

    public void Prepare(Delivery delivery, OutboxTarget target, EventRecord record, bool mayRepeat)
    {
        if (MayMiss(delivery.Source, target.Partition, record))
        {
            var function = new FunctionAddress(target.Partition.App, target.Function);
            delivery.Warning ??= logger => StartHidden(logger, function);
        }

        // A frozen partition accepts events but no marker, and waits for the outbox.
        if (record.Has(EventTraits.Addressed) && catalog.GateOf(target.Partition.App).IsOpen)
        {
            Add(delivery.Commit, target, record, mayRepeat);
        }
    }

    [LoggerMessage(
        1120,
        LogLevel.Warning,
        "Another app has started a workflow of {Function} during a repartitioning. Until the workflow runs, "
            + "its id may not be found, and its events and cancellations can be lost."
    )]
    private static partial void StartHidden(ILogger logger, FunctionAddress function);

    /// <summary>Returns whether a repartitioning can miss a start.</summary>
    private bool MayMiss(PartitionId source, PartitionId target, EventRecord record) =>
        source.App != target.App
        && record.Has(EventTraits.Starts)
        && catalog.Current.Apps.GetValueOrDefault(target.App) is { } app
        && (
            app.LayoutGate is { IsOpen: false, Involved: > 0 }
            || (
                app.Partitions.Former is [var former, ..]
                && record.CreatedMs <= former.EndedMs
                && app.Partitions.DirectoryOf(
                    Encoding.UTF8.GetString(record.OrderingKey.Span)
                ).Number != target.Number
            )
        );
}
