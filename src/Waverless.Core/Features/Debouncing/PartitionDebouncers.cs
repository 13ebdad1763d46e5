using System.Collections.Immutable;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Debouncing;

/// <summary>The debouncers of one partition, which are created on first use. Thread-safe.</summary>
internal sealed class PartitionDebouncers(
    OwnedPartition partition,
    EventParts parts,
    Func<string, PendingEvent, bool> precedes
) : IPartitionHolder
{
    private ImmutableSortedDictionary<string, Debouncer> _all = ImmutableSortedDictionary.Create<
        string,
        Debouncer
    >(StringComparer.Ordinal);

    public void Add(string function, EventPosition? position)
    {
        var debouncer = Of(function);
        if (position is { } committed)
        {
            debouncer.Committed(committed);
        }
    }

    public bool Affects(string function, PendingEvent pending) =>
        IsNeeded(pending) || (IsPlainChange(pending) && Has(function));

    public async ValueTask<HeldClaim> ClaimAsync(string function, List<PendingEvent> events)
    {
        var (own, plain) = (Of(function), events.FindAll(IsPlainChange));

        // The preceding change can be newer, and cannot replace an event that has been claimed.
        var waits = events.Exists(one =>
            IsNeeded(one) && one.Record.Kind.IsKeyChange() && IsPreceded(function, one)
        );
        var isClaimed = !waits && await own.ClaimAsync([.. plain, .. events.Where(IsNeeded)]);
        foreach (var name in isClaimed && plain.Count > 0 ? own.OtherNames : [])
        {
            isClaimed &= await Of(name).ClaimAsync(plain);
        }
        return events.Count > 1 && (waits || events.Exists(pending => pending.IsConsumed))
                ? HeldClaim.Singly
            : isClaimed ? HeldClaim.Now
            : HeldClaim.Later;
    }

    /// <summary>Reports the ready events that a commit has removed.</summary>
    public void OnCommitted(Commit commit)
    {
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (
                operation is
                {
                    Tag: CommitTag.Complete or CommitTag.Reschedule or CommitTag.Bury,
                    State: EventState.Ready
                }
            )
            {
                foreach (var (_, debouncer) in _all)
                {
                    debouncer.Ended(operation.Position);
                }
            }
        }
    }

    public void Wake()
    {
        foreach (var (_, debouncer) in _all)
        {
            debouncer.Wake();
        }
    }

    public void Dispose()
    {
        foreach (var (_, debouncer) in _all)
        {
            debouncer.Dispose();
        }
    }

    // A retry already contains its last record.
    private static bool IsNeeded(PendingEvent pending) =>
        HeldEvent.IsDebounced(pending.Record) && pending.State == EventState.Ready;

    // A version of the function with a debounce can have left an older change of the key.
    private static bool IsPlainChange(PendingEvent pending) =>
        pending.Record.Kind.IsKeyChange() && !HeldEvent.IsDebounced(pending.Record);

    /// <summary>Returns whether any name of a function has had debounced events.</summary>
    private bool Has(string function) =>
        !_all.IsEmpty
        && (
            _all.ContainsKey(function)
            || (
                parts.Catalog.Current.TryFind(partition.Id.App, function, out var found)
                && found.Manifest.FormerNames is [_, ..] names
                && names.Any(_all.ContainsKey)
            )
        );

    /// <summary>Returns whether an event waits for one under another name of its function.</summary>
    private bool IsPreceded(string function, PendingEvent pending) =>
        Of(function).OtherNames.Any(name => precedes(name, pending));

    private Debouncer Of(string function)
    {
        if (!_all.ContainsKey(function))
        {
            ImmutableInterlocked.Update(
                ref _all,
                all =>
                    all.ContainsKey(function)
                        ? all
                        : all.Add(function, new(partition, function, parts, Wake))
            );
        }

        return _all[function];
    }
}
