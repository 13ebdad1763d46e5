using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Computes the positions at which later reads of a lane can start. Not thread-safe: callers must hold
/// the lane's lock.
/// </summary>
internal sealed class LaneCursors(LaneFrontier frontier, SpilledKeys spilled)
{
    /// <summary>Number of ended events after which <see cref="AddTo"/> must be called.</summary>
    public const int EventsPerCursor = 1_024;

    private int _endedSinceCursor;

    /// <summary>
    /// Stops tracking a deleted event. Returns whether <see cref="AddTo"/> must be called.
    /// </summary>
    public bool Untrack(PendingEvent pending)
    {
        if (
            pending.State != EventState.Ready
            || !frontier.TryFind(pending.Position.Priority, out var band)
        )
        {
            return false;
        }

        band.Outstanding.Remove(pending.Position);
        if (++_endedSinceCursor < EventsPerCursor)
        {
            return false;
        }

        _endedSinceCursor = 0;
        return true;
    }

    /// <summary>
    /// Adds the function's cursors to a commit. A cursor is a position below which the function has
    /// no ready events.
    /// </summary>
    public void AddTo(Commit commit, ReadOnlySpan<byte> function)
    {
        foreach (var band in frontier.Bands)
        {
            if (band.Last.Revision == 0)
            {
                continue;
            }

            var lowest = band.Outstanding.Lowest is { } known
                ? band.Last with
                {
                    Revision = known.Revision,
                    Ordinal = known.Ordinal,
                }
                : NextPosition(band.Last);
            if (
                spilled.TryFindLowest(band.Priority, out var passed)
                && (passed.Value.Revision, passed.Value.Ordinal).CompareTo(
                    (lowest.Revision, lowest.Ordinal)
                ) < 0
            )
            {
                lowest = passed.Value;
            }

            commit.Cursor(function, lowest);
        }
    }

    public static EventPosition NextPosition(in EventPosition position) =>
        position with
        {
            Ordinal = position.Ordinal + 1,
        };
}
