using System.Text;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Ends the events that a timer has created before it was deleted or changed.</summary>
/// <remarks>
/// The revision of a marker separates the generations of a timer. The marker outlasts the attempts that
/// were running, and the events that the sweeps have missed.
/// </remarks>
internal sealed class TimerOwner(EventParts parts, bool isEnabled) : IEventOwner
{
    private const long MarkerLifetimeMs = 7 * TimeSpan.MillisecondsPerDay;

    /// <summary>Ends the current generation of a timer.</summary>
    public static void End(Commit commit, string app, ReadOnlySpan<byte> key)
    {
        var request = new SweepRequest(Encoding.UTF8.GetString(key), app, Function: "");

        // The deletion also removes the deadline of an earlier marker.
        commit.Delete(MarkerOf(request.Owner), KeyArea.System);
        commit.PutFor(MarkerOf(request.Owner), default, MarkerLifetimeMs, KeyArea.System);
        request.AddTo(commit);
    }

    // The ordering key is the timer's key, after a number if runs may overlap.
    public string? NameOf(PendingEvent pending) =>
        isEnabled && pending is { Record.Kind: EventKind.Timer, IsOrdered: true }
            ? Encoding.UTF8.GetString(pending.OrderingKey.Span.TrimStart("0123456789"u8))
            : null;

    public async ValueTask<Commit?> FindEndAsync(FunctionLane lane, PendingEvent pending)
    {
        var (key, home, id) = (MarkerOf(NameOf(pending)!), lane.Partition.Id, pending.Id);

        // A replayed dead letter keeps its id, but has no cascade.
        var hasEnded =
            (await new RecordReader(parts.Engine, home).ReadEntryAsync(key))?.Number
                > pending.Position.Revision
            || (
                id.Source != home
                && pending.Record.Cascade.Depth > 0
                && id.Source.Number
                    < parts.Catalog.Current.Apps.GetValueOrDefault(home.App)?.Partitions.Count
                && (await new RecordReader(parts.Engine, id.Source).ReadEntryAsync(key))?.Number
                    > id.Revision
            );
        return hasEnded ? new() : null;
    }

    private static byte[] MarkerOf(string timer) => Encoding.UTF8.GetBytes($"ended/{timer}");
}
