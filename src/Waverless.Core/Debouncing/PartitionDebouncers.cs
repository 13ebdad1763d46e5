using System.Collections.Immutable;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>The debouncers of one partition, which are created on first use. Thread-safe.</summary>
internal sealed class PartitionDebouncers(
    OwnedPartition partition,
    EventParts parts,
    Func<string, PendingEvent, bool> precedes
) : IDisposable
{
    private ImmutableSortedDictionary<string, Debouncer> _all = ImmutableSortedDictionary.Create<
        string,
        Debouncer
    >(StringComparer.Ordinal);

    /// <summary>Returns whether any name of a function has had debounced events.</summary>
    public bool Has(string function) =>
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
    public bool IsPreceded(string function, PendingEvent pending) =>
        Of(function).OtherNames.Any(name => precedes(name, pending));

    public Debouncer Of(string function)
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

    /// <summary>Continues after the partition has been opened, or after its work has been held.</summary>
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
}
